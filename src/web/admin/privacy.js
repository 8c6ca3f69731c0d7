// The switch between a private and an open server, which the Settings page and the setup guide share.
import { section } from "../account/account_section.js";
import { button, inRow, make, name } from "../dom.js";
import { address } from "../list.js";
import { confirmAction } from "../panel.js";
import { writeText } from "./settings.js";
import { SEE_OPTIONS } from "./manual.js";

export const PRIVATE_MEANS =
  "Only admins add or invite users. Visitors see nothing but the sign-in page. Users cannot change their own name or e-mail address, except for an unverified address after a sign-up.";
export const OPEN_MEANS =
  "Unless the server’s options forbid it, anyone who can reach the server can create an account, list all users and send them messages.";
const PAST_EXPOSED =
  "Guests can then read the public stream’s recent messages, and new accounts can read General’s whole history. That includes messages that were written while the server was private.";
export const FORCED = `The server option “private” keeps this server private. Only the server’s configuration can change that. ${SEE_OPTIONS}`;

/** @param {Herald} herald @returns {Promise<Privacy>} */
export const loadPrivacy = (herald) => herald.request("GET", "/v1/privacy");

// If the server demands a recent sign-in, the session asks for the password and repeats the request.
/** @param {AppPage} page @param {boolean} wanted */
export async function setPrivate({ herald, refreshBanner }, wanted) {
  await writeText(herald, "herald.private", wanted ? "on" : "off").catch((why) => {
    throw why.status === 401 ? new Error("Nothing was changed, because this needs a recent sign-in.") : why;
  });
  await herald.loadAbout();
  refreshBanner();
}

// Lists whatever came in while the server was open, and stays when it becomes private. Returns null if there is nothing.
/** @param {Privacy} privacy @param {boolean} open Whether the list starts unfolded. */
export function leftovers({ self_registered: registered, unknown_origin: unknown, federation }, open) {
  /** @param {string} title @param {string} advice @param {Content} items @param {Content} more */
  const part = (title, advice, items, ...more) =>
    make(
      "details",
      { open },
      make("summary", {}, title),
      make("p", "soft", advice),
      make("ul", "row", ...items.map((item) => make("li", {}, item))),
      ...more,
    );
  /** @param {Logins} list @param {string} title @param {string} advice */
  const accounts = ({ count, logins }, title, advice) =>
    count &&
    part(
      `${title} (${count.toLocaleString()})`,
      advice,
      logins.map((login) => make("a", { href: address("people", { begins: login }) }, name(login))),
      count > logins.length &&
        make("p", "soft", `Only the oldest ${logins.length} are listed. `, make("a", { href: "#people" }, "Show all users")),
    );
  if (!registered.count && !unknown.count && !federation.length) return null;
  return make(
    "div",
    "leftovers form",
    accounts(registered, "Self-registered accounts", "These accounts still work. Disable or delete those that you do not know."),
    accounts(
      unknown,
      "Accounts of unknown origin",
      "An earlier release created these accounts, so visitors may have registered some of them.",
    ),
    federation.length &&
      part(
        `Federation links (${federation.length})`,
        "These servers still exchange the public stream with this server. Their users get no accounts here.",
        federation.map((server) => make("code", { translate: false }, server)),
        make("p", {}, make("a", { href: "#servers" }, "Show the servers")),
      ),
  );
}

/**
 * Returns the section of the Settings page.
 * @param {AppPage} page @param {() => Promise<void>} changed
 */
export async function privacySection(page, changed, justChanged = false) {
  const privacy = await loadPrivacy(page.herald);
  const wrong = make("p", { className: "wrong", role: "alert" });
  const toggle = async () => {
    wrong.textContent = "";
    const consequences = [OPEN_MEANS, " ", make("b", {}, PAST_EXPOSED)];
    if (privacy.private && !(await confirmAction("Make this server open?", consequences, "Open the server"))) return;
    await setPrivate(page, !privacy.private).then(changed, (why) => (wrong.textContent = why.message));
  };
  const whole = section(
    "Access",
    privacy.private
      ? make("p", {}, make("b", {}, "This server is private. "), PRIVATE_MEANS)
      : make("p", {}, make("b", {}, "This server is open. "), OPEN_MEANS),
    privacy.private && leftovers(privacy, justChanged),
    !privacy.private && make("p", "soft", "On a private server, only admins add or invite users, and visitors must sign in."),
    wrong,
    privacy.forced ? make("p", "soft", FORCED) : inRow(button(privacy.private ? "Make open…" : "Make private", toggle)),
  );
  return Object.assign(whole, { tabIndex: -1 });
}
