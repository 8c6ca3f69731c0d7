// A program written for this release's herald.js. It uses the new options and arguments:  program.mjs CLIENT URL
import { readFileSync } from "node:fs";

const [path, address] = process.argv.slice(2);
const { Herald, textOf } = await import(path);

const ann = new Herald(address, { login: "ann", password: readFileSync("ann.app", "utf8").trim() });
console.log("identify:", (await ann.identify()).login, ann.me.uuid);
const to = "@general";
const file = await ann.upload(Buffer.from("Pizza"), { name: "menu.txt" });
await ann.publish("the menu", to, { files: [file.id] });
const [message] = (await ann.history({ to })).messages;
await ann.react(message, "👍");
await ann.pin(message);
await ann.edit(message, "the new menu");
const [edited] = (await ann.history({ to })).messages;
console.log("edit:", textOf(edited), edited.files.length, edited.reactions.length, edited.pinned);
await ann.delete(edited);
ann.close();
