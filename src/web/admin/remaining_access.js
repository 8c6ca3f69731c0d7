// Shows which access ends when users are disabled or deleted, and which access remains. The server supplies the texts.
import { make, name } from "../dom.js";
import { withoutCommands } from "./remedies.js";

export const DISABLE_WARNING =
  "Disabled users are signed out of Herald, and their unused invitation and reset links stop working for good. Their accounts are kept.";

const GENERAL_ADVICE =
  "The list of remaining access could not be loaded. Sessions and API keys in applications, phone or desktop apps, running shells, and an admin’s tokens and webhook URLs may still work.";

/**
 * Resolves to null after a failure, which must not prevent the disabling. Call it before that change, which deletes the grants.
 * @param {SessionClient} herald @param {string} uuid @returns {Promise<AccessItem[] | null>}
 */
export const loadAccess = (herald, uuid) =>
  herald.attempt("GET", `/v1/identities/${uuid}/remaining-access`).then(
    ({ access }) => access,
    (why) => (why.code === "identity_absent" ? [] : null),
  );

// Returns one item of each kind, with the names from all items of that kind.
/** @param {AccessItem[]} items */
const joined = (items) =>
  Array.from(new Map(items.map((item) => [item.kind, item])).values(), (item) => ({
    ...item,
    names: [...new Set(items.flatMap(({ kind, names }) => (kind === item.kind ? names : [])))],
  }));

/** @param {AccessItem} item */
const row = ({ title, names, advice, command }) =>
  make(
    "li",
    {},
    title,
    ...(command ? [] : names.flatMap((one, index) => [index ? ", " : ": ", make("strong", {}, name(one))])),
    advice && make("div", "small", withoutCommands(advice)),
    command && make("code", { className: "small", translate: false }, `${command} ${names.join(",")}`),
  );

/**
 * Summarizes the results of loadAccess. Returns false if no access remains.
 * @param {(AccessItem[] | null)[]} lists @param {"before" | "after"} moment Whether the change is still to come.
 */
export function accessSummary(lists, moment) {
  const items = joined(lists.flatMap((list) => list ?? [])),
    incomplete = lists.includes(null);
  /** @param {string} heading @param {boolean} remains */
  const section = (heading, remains) => {
    const rows = items.filter((item) => item.remains === remains).map(row);
    return rows.length > 0 && make("div", {}, make("h3", {}, heading), make("ul", {}, ...rows));
  };
  const remaining = section("Herald cannot end", true);
  return (
    (remaining || incomplete) &&
    make(
      "div",
      { className: "note remaining-access", role: "group", "aria-label": "Remaining access", tabIndex: 0 },
      incomplete && make("p", {}, GENERAL_ADVICE),
      remaining,
      section(moment === "before" ? "Herald will end" : "Herald has ended", false),
    )
  );
}
