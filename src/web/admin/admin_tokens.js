// The dialog that lists the admin tokens. Only a command on the server can create or revoke them.
import { box, closer, inRow, make, name } from "../dom.js";
import { date, list } from "../list.js";
import { expiryText, hasExpired } from "./expiry.js";

/** @param {AdminToken} token */
function row({ id, label, scopes, created_at: created, expires_at: expires }) {
  const expiry = !expires ? "Never expires" : `${hasExpired(expires) ? "Expired" : "Expires"} on ${expiryText(expires)}`;
  return make(
    "li",
    "names",
    make("b", {}, name(label)),
    make("div", "small", scopes ? `Only ${scopes.join(", ")}` : "Full rights", " · ", expiry),
    make("div", "soft small", `Created ${date(created)} · ID `, make("code", { translate: false }, id)),
  );
}

/** @param {Herald} herald */
export async function adminTokens(herald) {
  const body = make("ul", "form");
  const ask = async (/** @type {string} */ after) => {
    const { tokens: rows, next } = await herald.request("GET", `/v1/admin-tokens?limit=1000${after}`);
    return { rows, next };
  };
  const tokens = list(body, ask, row, (count) => (count ? [] : ["There are no admin tokens."]));
  await tokens.load();
  box(
    "Admin tokens",
    make(
      "p",
      "soft",
      "A token belongs to no user. To revoke one, run this on the server: ",
      make("code", {}, "herald admin token revoke ID"),
    ),
    body,
    tokens.foot,
    inRow(closer("Close")),
  );
}
