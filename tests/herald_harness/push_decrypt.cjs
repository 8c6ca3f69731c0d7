// Decrypts pushes with the library http_ece, whose path is the argument. Each line of the input is a JSON object with `body`,
// `key` and `auth` in base64url. Each line of the output has the `payload` in base64, or an `error`.
const { createECDH } = require("node:crypto");
const { createInterface } = require("node:readline");
const ece = require(process.argv[2]);

createInterface({ input: process.stdin }).on("line", (line) => {
  const { body, key, auth } = JSON.parse(line);
  const privateKey = createECDH("prime256v1");
  privateKey.setPrivateKey(key, "base64url");
  try {
    const payload = ece.decrypt(Buffer.from(body, "base64url"), { version: "aes128gcm", privateKey, authSecret: auth });
    console.log(JSON.stringify({ payload: payload.toString("base64") }));
  } catch (why) {
    console.log(JSON.stringify({ error: String(why) }));
  }
});
