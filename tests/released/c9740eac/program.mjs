// A program written for this release's herald.js:  program.mjs CLIENT URL
// It needs the admin ann and the user bob in the group node, and the files that clients.session creates.
import { readFileSync } from "node:fs";

const [path, address] = process.argv.slice(2);
const { Herald, Refused, note, textOf } = await import(path);

const read = (file) => readFileSync(file, "utf8").trim();
const print = (label, value) => console.log(`${label}: ${JSON.stringify(value)}`);
async function texts(messages) {
  const all = [];
  for await (const message of messages) all.push(textOf(message));
  return all;
}
// Returns a listener, and a function that waits for the next call of one of its callbacks.
function listen(options, ...names) {
  const waiting = {}, next = (name) => new Promise((resolve) => (waiting[name] = resolve));
  return [{ ...options, ...Object.fromEntries(names.map((name) => [name, (value) => waiting[name]?.(value)])) }, next];
}

const ann = new Herald(address), backend = new Herald(new URL(address), { token: read("backend.token") });
print("signIn", (await ann.signIn("ann", "ann-password")).login);
const { uuid } = await (await ann.ask("GET", "/v1/identities?login=bob")).json();
const bob = new Herald(address, { token: async () => (await backend.request("POST", `/v1/identities/${uuid}/tokens`, {})).access_token });
print("identify", (await bob.identify()).login);

async function useMessages() {
  const [everything, atAnn] = listen({ rooms: "all" }, "connected", "message", "room");
  const [oneRoom, atBob] = listen({ to: "node", websocket: true }, "connected", "room", "edited", "read", "deleted");
  const [unsubscribe, leave] = await Promise.all([ann.subscribe(everything), bob.subscribe(oneRoom), atAnn("connected"), atBob("connected")]);
  await ann.publish(note("public", "ann"));
  const [received, { id }] = await Promise.all([atBob("room"), ann.publish("page 12", { to: "node", key: "k2" })]);
  print("room", [received.to, textOf(received), received.id === id]);
  print("repeated", (await ann.publish("page 12", { to: "node", key: "k2" })).id === id);
  print("cursor", unsubscribe() !== "");
  await backend.publish("built", { to: "node", as: "bob" });
  await ann.publish("hello again", { with: "bob" });
  print("messages", await texts(bob.messages({ to: "node", after: 0, limit: 1 })));
  print("history", (await ann.history({ with: "bob", limit: 1 })).messages.map(textOf));
  print("search", await texts(bob.search("PAGE", { to: "node" })));
  print("online", (await ann.members("node", { online: true })).some(({ login }) => login === "bob"));

  print("edited", textOf((await Promise.all([atBob("edited"), ann.edit(id, "page 21")]))[0]));
  print("read", (await Promise.all([atBob("read"), bob.markRead({ to: "node" }, id)]))[0].read === id);
  print("unread", (await ann.rooms()).find(({ to }) => to === "node").unread);
  print("deleted", (await Promise.all([atBob("deleted"), ann.delete(id)]))[0][1] === id);

  await backend.setMember("node", "ann", { muted: true });
  print("refused", await ann.publish("muted", { to: "node" }).catch((why) => [why instanceof Refused, why.status, why.code]));
  await backend.purge({ by: "bob", to: "node" });
  while ((await texts(ann.messages({ to: "node" }))).length > 0); // The server deletes in the background.
  print("takeBack", ann.takeBack("urn:uuid:unknown"));
  leave();
}

async function useRoomsAndFiles() {
  const { to } = await ann.createRoom("trees", { topic: "Trees" });
  print("listRooms", (await bob.listRooms({ q: "tre" })).map((room) => [room.name, room.joined]));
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
  print("avatarUrl", ann.avatarUrl(ann.me.uuid));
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
}

async function useThreads() {
  const { to } = await ann.createRoom("topics");
  await bob.joinRoom(to);
  const { id } = await ann.publish("Which room?", to);
  await ann.edit({ id, to }, "Which place?");
  await bob.followThread(to, id);
  await ann.publish("The library", to, { thread: id, inRoom: true });
  const reply = await ann.publish("Upstairs", to, { thread: id });
  const { messages } = await bob.history({ to, replies: false, limit: 2 });
  console.log(["timeline:", ...messages.map(textOf)].join(" | "));
  await bob.markRead({ to }, reply.id, { replies: false });
  console.log("rooms:", (await bob.rooms({ replies: false })).find((room) => room.to === to).unread);
  const [thread] = (await bob.threads()).threads;
  console.log("threads:", textOf(thread.root), thread.unread);
  await bob.markThreadRead(to, id, reply.id);
  console.log("markThreadRead:", (await bob.getThread(to, id)).unread);
  await bob.unfollowThread(to, id);
  console.log("unfollowThread:", (await bob.getThread(to, id)).following);
  print("thread", (await ann.history({ to, thread: id })).messages.map(textOf));
  print("fold", (await ann.history({ to, fold: reply.id })).messages.at(-1).replies.count);
  const room = await ann.createRoom("cards", { temporary: true });
  for (const temporary of [true, false]) console.log("listRooms:", (await ann.listRooms({ temporary })).length);
  await ann.deleteRoom(room.uuid);
  await ann.deleteRoom(to);
}

async function useHabits() {
  const to = "@general", { id } = await bob.publish("Remember this", to);
  const [listener, next] = listen({ to, last: 0 }, "habit");
  const subscription = ann.subscribe(listener);
  await subscription.ready;
  print("markUnread", (await Promise.all([next("habit"), ann.markUnread(to, id)]))[0].marked.id === id);
  subscription();
  await ann.markUnread(to, null);
  for (const change of ["save", "unsave"]) {
    await ann[change](id);
    print("saved", (await ann.history({ saved: true })).messages.map(textOf));
  }
  await ann.setStatus(ann.me.uuid, { text: "At lunch" });
  print("getStatus", (await ann.getStatus(ann.me.uuid)).text);
}

async function useAnAppPassword() {
  const bot = new Herald(address, { login: "ann", password: read("ann.app") });
  const [listener, next] = listen({ last: 0, withJson: true }, "message");
  await bot.subscribe(listener).ready;
  const [{ json }] = await Promise.all([next("message"), bot.publish({ text: "Hello", count: 7 })]);
  print("withJson", JSON.parse(json).activity);
  const to = "@general";
  const file = await bot.upload(Buffer.from("Pizza"), { name: "menu.txt" });
  await bot.publish("the menu", to, { files: [file.id] });
  const [message] = (await bot.history({ to, files: true })).messages;
  await bot.react(message, "👍");
  await bot.pin(message);
  await bot.edit(message, "the new menu");
  const [edited] = (await bot.history({ to, files: true })).messages;
  console.log("edit:", textOf(edited), edited.files.length, edited.reactions.length, edited.pinned);
  await bot.delete(edited);
  bot.close();
}

for (const part of [useMessages, useRoomsAndFiles, useThreads, useHabits, useAnAppPassword]) await part();
await ann.signOut();
print("openSession", [ann.me, (await ann.openSession({ login: "bob", password: "bob-password" })).login]);
for (const herald of [ann, bob, backend]) herald.close();
