// A program written for this release's herald.js. It uses the new methods and options:  program.mjs CLIENT URL
const [path, address] = process.argv.slice(2);
const { Herald, textOf } = await import(path);

const [ann, bob] = ["ann", "bob"].map((login) => new Herald(address, { login, password: `${login}-password` }));
const to = "@general";
const { id } = await ann.publish("Which room?", to);
await ann.edit({ id, to }, "Which place?");
await bob.followThread(to, id);
await ann.publish("The library", to, { thread: id, inRoom: true });
const reply = await ann.publish("Upstairs", to, { thread: id });
const { messages } = await bob.history({ to, replies: false, limit: 2 });
console.log(["timeline:", ...messages.map(textOf)].join(" | "));
await bob.markRead({ to }, reply.id, { replies: false });
console.log("rooms:", (await bob.rooms({ replies: false }))[0].unread);
const [thread] = (await bob.threads()).threads;
console.log("threads:", textOf(thread.root), thread.unread);
await bob.markThreadRead(to, id, reply.id);
console.log("markThreadRead:", (await bob.getThread(to, id)).unread);
await bob.unfollowThread(to, id);
console.log("unfollowThread:", (await bob.getThread(to, id)).following);
const room = await ann.createRoom("cards", { temporary: true });
for (const temporary of [true, false]) console.log("listRooms:", (await ann.listRooms({ temporary })).length);
await ann.deleteRoom(room.uuid);
ann.close();
bob.close();
