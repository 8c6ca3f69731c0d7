// The section Access of the Settings page: whether the server is private, and who got in while it was open.
import { section } from "../account/account_section.js";
import { form, make, name } from "../dom.js";
import { address } from "../list.js";
import { writeText } from "./settings.js";
import { SEE_OPTIONS } from "./manual.js";

const PRIVATE_MEANS =
  "Only admins add or invite users. Visitors see nothing but the sign-in page. Users cannot change their own name or e-mail address, except for an unverified address after a sign-up.";
const OPEN_MEANS =
  "Unless the server’s options forbid it, anyone who can reach the server can create an account, list all users and send them messages.";

/** @param {Herald} herald @returns {Promise<Privacy>} */
export const loadPrivacy = (herald) => herald.request("GET", "/v1/privacy");

// Lists whatever came in while the server was open, and stays when it becomes private. Returns null if there is nothing.
/** @param {Privacy} privacy @param {boolean} open Whether the list starts unfolded. */
function leftovers({ self_registered: registered, unknown_origin: unknown, federation }, open) {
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
 * @param {AppPage} page @param {Privacy} privacy @param {ServerStatus} status @param {() => Promise<void>} reviewed
 */
export function privacySection({ herald }, privacy, { problems }, reviewed) {
  const needsReview = problems.some((problem) => problem.name === "closed");
  return section(
    "Access",
    privacy.private
      ? make("p", {}, make("b", {}, "This server is private. "), PRIVATE_MEANS)
      : make("p", {}, make("b", {}, "This server is open. "), OPEN_MEANS),
    privacy.private && leftovers(privacy, needsReview),
    needsReview && form([], "Mark as reviewed", () => writeText(herald, "herald.private", "on").then(reviewed)),
    make("p", "soft", `Only the server option “open” changes this. ${SEE_OPTIONS}`),
  );
}
