// A program written for this release's herald.js. It uses the new option:  program.mjs CLIENT URL
const [path, address] = process.argv.slice(2);
const { Herald } = await import(path);

const ann = new Herald(address, { login: "ann", password: "ann-password" });
let receive;
const received = new Promise((resolve) => (receive = resolve));
await ann.subscribe({ message: receive, withJson: true }).ready;
await ann.publish({ text: "Hello", count: 7 });
console.log("withJson:", JSON.stringify(JSON.parse((await received).json).activity));
ann.close();
