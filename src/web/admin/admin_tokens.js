// The dialog that lists and revokes the admin tokens. Only a command on the server can create them.
import { box, fill, focusedCloser, inRow, make, name } from "../dom.js";
import { Refused } from "../herald.js";
import { date, list, rowButton } from "../list.js";
import { confirmAction } from "../panel.js";
import { expiryText, hasExpired } from "./expiry.js";

/** @param {AdminToken} token */
function facts({ id, label, scopes, created_at: created, expires_at: expires }) {
  const expiry = !expires ? "Never expires" : `${hasExpired(expires) ? "Expired" : "Expires"} on ${expiryText(expires)}`;
  return make(
    "div",
    "grow names",
    make("b", {}, name(label)),
    make("div", "small", scopes ? `Only ${scopes.join(", ")}` : "Full rights", " · ", expiry),
    make("div", "soft small", `Created ${date(created)} · ID `, make("code", { translate: false }, id)),
  );
}

// Resolves to false if the admin cancels.
/** @param {Herald} herald @param {AdminToken} token */
async function revoke(herald, token) {
  const consequence =
    "Programs that use this token lose access at once. Its password links, sign-up links and access tokens end, and the outgoing webhooks that it configured are paused.";
  if (!(await confirmAction("Revoke this admin token?", [consequence], "Revoke token", true, facts(token)))) return false;
  await herald.request("DELETE", `/v1/admin-tokens/${token.id}`).catch((why) => {
    // Another admin was faster, or the response to an earlier attempt was lost.
    if (!(why instanceof Refused && why.code === "token_absent")) throw why;
  });
  return true;
}

/** @param {Herald} herald */
export async function adminTokens(herald) {
  const body = make("ul", "form tokens"),
    result = make("p", { className: "names", role: "status", tabIndex: -1, hidden: true });
  const ask = async (/** @type {string} */ after) => {
    const { tokens: rows, next } = await herald.request("GET", `/v1/admin-tokens?limit=1000${after}`);
    return { rows, next };
  };
  /** @param {AdminToken} token */
  const row = (token) => {
    const act = async () => {
      if (!(await revoke(herald, token))) return false;
      await tokens.load();
      fill(result, "The token “", name(token.label), "” was revoked.");
      result.hidden = false;
      result.focus();
    };
    return make("li", "row", facts(token), rowButton("Revoke…", token.label, act));
  };
  const tokens = list(body, ask, row, (count) => (count ? [] : ["There are no admin tokens."]));
  await tokens.load();
  box(
    "Admin tokens",
    make(
      "p",
      "soft",
      "A token belongs to no user. To create one, run this on the server: ",
      make("code", {}, "herald admin token add LABEL"),
    ),
    result,
    body,
    tokens.foot,
    inRow(focusedCloser("Close")),
  );
}
