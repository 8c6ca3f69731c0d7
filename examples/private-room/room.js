// Shows one private room on another origin than Herald. The user signs in on Herald's own page, by the OAuth 2.0
// authorization code flow with PKCE, so this page never sees a password. docs/develop/clients.md explains how to run it.
import { Herald, textOf } from "../herald.js";

const { herald: issuer = "", client = "", room = "" } = document.body.dataset;
const redirectUri = location.origin + location.pathname;

/** @param {string} id */
const element = (id) => /** @type {HTMLElement} */ (document.getElementById(id));
/** @param {string | Error} status */
const report = (status) => (element("status").textContent = status instanceof Error ? status.message : status);
/** @param {Uint8Array} bytes */
const base64url = (bytes) =>
  btoa(String.fromCharCode(...bytes))
    .replaceAll("+", "-")
    .replaceAll("/", "_")
    .replaceAll("=", "");
const random = () => base64url(crypto.getRandomValues(new Uint8Array(32)));

// Sends the browser to Herald. Only this tab knows the verifier, so a stolen code is useless.
async function startSignIn() {
  const state = random(),
    verifier = random();
  const digest = await crypto.subtle.digest("SHA-256", new TextEncoder().encode(verifier));
  sessionStorage.setItem("sign-in", JSON.stringify({ state, verifier }));
  location.assign(
    `${issuer}/oauth/authorize?${new URLSearchParams({
      response_type: "code",
      client_id: client,
      redirect_uri: redirectUri,
      scope: "openid stream",
      state,
      code_challenge: base64url(new Uint8Array(digest)),
      code_challenge_method: "S256",
    })}`,
  );
}

/**
 * Checks Herald's redirect, and returns a function that fetches access tokens: first for the code, then with the latest
 * refresh token. The tokens stay in memory.
 * @param {URLSearchParams} response @returns {() => Promise<string>}
 */
function finishSignIn(response) {
  const { state, verifier } = JSON.parse(sessionStorage.getItem("sign-in") ?? "{}");
  sessionStorage.removeItem("sign-in");
  history.replaceState(null, "", redirectUri);
  if (response.get("state") !== state || response.get("iss") !== issuer) throw new Error("This tab did not start that sign-in.");
  if (response.has("error")) throw new Error(`Sign-in failed: ${response.get("error_description") ?? response.get("error")}`);
  /** @type {Record<string, string>} */
  let grant = {
    grant_type: "authorization_code",
    code: response.get("code") ?? "",
    redirect_uri: redirectUri,
    code_verifier: verifier,
  };
  return async () => {
    const body = new URLSearchParams({ ...grant, client_id: client });
    const tokens = await (await fetch(`${issuer}/oauth/token`, { method: "POST", body })).json();
    if (tokens.error) throw new Error(`Reload the page to sign in again: ${tokens.error_description}`);
    grant = { grant_type: "refresh_token", refresh_token: tokens.refresh_token };
    return tokens.access_token;
  };
}

/** @param {Herald} herald */
async function showRoom(herald) {
  const { login } = await herald.identify();
  /** @param {import("../herald.js").RoomMessage} message */
  const lineOf = (message) => `${message.activity.authenticated_user}: ${textOf(message)}`;
  herald.subscribe({
    to: room,
    room: (message) =>
      element("messages").append(
        Object.assign(document.createElement("li"), { id: message.name.join("/"), textContent: lineOf(message) }),
      ),
    edited: (message) => document.getElementById(message.name.join("/"))?.replaceChildren(lineOf(message)),
    deleted: (name) => document.getElementById(name.join("/"))?.remove(),
    connected: () => report(`Signed in as ${login}.`),
    disconnected: report,
  });
  const composer = /** @type {HTMLFormElement} */ (element("composer"));
  composer.onsubmit = (event) => {
    event.preventDefault();
    herald.publish(String(new FormData(composer).get("text")), { to: room }).catch(report);
    composer.reset();
  };
  composer.hidden = false;
  element("sign-in").hidden = true;
}

async function main() {
  element("sign-in").onclick = () => startSignIn().catch(report);
  const response = new URLSearchParams(location.search);
  if (response.has("state")) await showRoom(new Herald(issuer, { token: finishSignIn(response) }));
}

main().catch(report);
