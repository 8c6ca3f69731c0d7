// oidc-provider with its own development pages, which accept any login and password. Its argument is a JSON file of options.
import { readFileSync } from "node:fs";

const { modules, issuer, client } = JSON.parse(readFileSync(process.argv[2], "utf8"));
const { default: Provider } = await import(`${modules}/oidc-provider/lib/index.js`);

const provider = new Provider(issuer, {
  clients: [{ ...client, token_endpoint_auth_method: "client_secret_post" }],
  claims: { email: ["email", "email_verified"], profile: ["name", "preferred_username"], groups: ["groups"] },
  findAccount: (_, sub) => ({
    accountId: sub,
    claims: () => ({ sub, email: `${sub}@acme.example`, email_verified: true, groups: sub === "outsider" ? [] : ["staff"] }),
  }),
});
// The development pages would load a font from the internet.
provider.use((context, next) => (context.set("Content-Security-Policy", "default-src 'none'"), next()));
provider.listen(new URL(issuer).port, "127.0.0.1");
