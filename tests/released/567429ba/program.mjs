// A program written for this release's herald.js. It calls the new methods:  program.mjs CLIENT URL
import { readFileSync } from "node:fs";

const [path, address] = process.argv.slice(2);
const { Herald } = await import(path);
const print = (label, value) => console.log(`${label}: ${JSON.stringify(value)}`);

const ann = new Herald(address), bob = new Herald(address, { token: readFileSync("bob.token", "utf8").trim() });
const { uuid } = await ann.signIn("ann", "ann-password");
const { to } = await ann.createRoom("node", { topic: "Trees" });
print("listRooms", (await bob.listRooms({ q: "nod" })).map((room) => [room.name, room.joined]));
await bob.joinRoom(to);
await ann.setTopic({ to }, "Code");
await bob.setNotify({ to }, "all");
print("getRoom", [(await bob.getRoom(to)).topic, (await bob.rooms()).find((room) => room.to === to).notify]);

const file = await ann.upload(new Blob(["Pizza"]), { name: "menu.txt" });
await ann.typing({ to });
const { id } = await ann.publish("the menu", to, { files: [file.id] });
print("download", [await (await bob.download(file.id)).text(), bob.fileUrl(file.id)]);
print("files", (await ann.files()).files.map(({ name }) => name));
await bob.react(id, "👍");
await bob.pin(id);
const [message] = (await bob.history({ to, pinned: true })).messages;
print("marked", [message.reactions[0].emoji, message.pinned, message.files.length]);
await bob.unreact(id, "👍");
await bob.unpin(id);
await ann.deleteFile(file.id);
const [plain] = (await bob.history({ to })).messages;
print("unmarked", [plain.reactions, plain.pinned, plain.files]);
print("reply", (await bob.reply(message, "thanks")).id > id);

await ann.setAvatar("ann", new Blob([readFileSync("picture.png")]));
print("avatarUrl", ann.avatarUrl(uuid));
await ann.removeAvatar("ann");
await ann.block("bob");
print("blocks", (await ann.blocks()).map(({ login }) => login));
await ann.unblock("bob");
await bob.leaveRoom(to);
await ann.addRoomMember(to, "bob", { muted: true });
print("roomMembers", (await ann.roomMembers(to)).map(({ login, muted }) => [login, muted]).sort());
await ann.removeRoomMember(to, "bob");
print("updateRoom", (await ann.updateRoom(to, { archived: true })).archived);
await ann.deleteRoom(to);
ann.close();
bob.close();
