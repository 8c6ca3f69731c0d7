// A program written for this release's herald.js. It calls every method:  program.mjs CLIENT URL BACKEND_TOKEN
const [path, address, token] = process.argv.slice(2);
const { Herald, Refused, note } = await import(path);

const print = (label, value) => console.log(`${label}: ${JSON.stringify(value)}`);
const text = (message) => message.activity.object.content;
async function texts(messages) {
  const all = [];
  for await (const message of messages) all.push(text(message));
  return all;
}
// Returns a listener, and a function that waits for the next call of one of its callbacks.
function listen(options, ...names) {
  const waiting = {}, next = (name) => new Promise((resolve) => (waiting[name] = resolve));
  return [{ ...options, ...Object.fromEntries(names.map((name) => [name, (value) => waiting[name]?.(value)])) }, next];
}

const ann = new Herald(address), backend = new Herald(new URL(address), { token });
print("signIn", (await ann.signIn("ann", "ann-password")).login);
const { uuid } = await (await ann.ask("GET", "/v1/identities?login=bob")).json();
const bob = new Herald(address, { token: async () => (await backend.request("POST", `/v1/identities/${uuid}/tokens`, {})).access_token });
print("identify", (await bob.identify()).login);

const [everything, atAnn] = listen({ rooms: "all" }, "connected", "message", "room");
const [oneRoom, atBob] = listen({ to: "node", websocket: true }, "connected", "room", "edited", "read", "deleted");
const [unsubscribe] = await Promise.all([ann.hear(everything), bob.subscribe(oneRoom), atAnn("connected"), atBob("connected")]);
await ann.say(note("public", "ann"));
const [received, { id }] = await Promise.all([atBob("room"), ann.publish("page 12", { to: "node", key: "k2" })]);
print("room", [received.to, text(received), received.id === id]);
print("repeated", (await ann.publish("page 12", { to: "node", key: "k2" })).id === id);
print("cursor", unsubscribe() !== "");
await backend.publish("built", { to: "node", as: "bob" });
await ann.publish("hello again", { with: "bob" });
print("messages", await texts(bob.messages({ to: "node", after: 0, limit: 1 })));
print("history", (await ann.history({ with: "bob", limit: 1 })).messages.map(text));
print("search", await texts(bob.search("PAGE", { to: "node" })));
print("online", (await ann.members("node", { online: true })).some(({ login }) => login === "bob"));

print("edited", text((await Promise.all([atBob("edited"), ann.edit(id, "page 21")]))[0]));
print("read", (await Promise.all([atBob("read"), bob.markRead({ to: "node" }, id)]))[0].read === id);
print("unread", (await ann.rooms()).find(({ to }) => to === "node").unread);
print("deleted", (await Promise.all([atBob("deleted"), ann.delete(id)]))[0][1] === id);

await backend.setMember("node", "ann", { muted: true });
print("refused", await ann.publish("muted", { to: "node" }).catch((why) => [why instanceof Refused, why.status, why.code]));
await backend.purge({ by: "bob", to: "node" });
while ((await texts(ann.messages({ to: "node" }))).length > 0); // The server deletes in the background.
print("takeBack", ann.takeBack("urn:uuid:unknown"));
await ann.signOut();
print("openSession", [ann.me, (await ann.openSession({ login: "bob", password: "bob-password" })).login]);
process.exit();
