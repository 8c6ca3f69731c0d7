// A program written for this release's herald.js. It uses the new methods and options:  program.mjs CLIENT URL
const [path, address] = process.argv.slice(2);
const { Herald, textOf } = await import(path);

const [ann, bob] = ["ann", "bob"].map((login) => new Herald(address, { login, password: `${login}-password` }));
const to = "@general";
const { id } = await ann.publish("Which room?", to);
await bob.publish("The library", to, { thread: id });
await ann.reply((await ann.history({ to })).messages[0], "Agreed");
const thread = (await ann.history({ to, thread: id })).messages;
console.log(["thread:", ...thread.map(textOf)].join(" | "));
const [folded] = (await ann.history({ to, fold: thread[0].id })).messages;
console.log("fold:", textOf(folded), folded.replies.count);
for (const level of ["none", null]) {
  await ann.setNotify({ to }, level);
  console.log("setNotify:", (await ann.rooms())[0].notify);
}
ann.close();
bob.close();
