// Tells a sender which mentions in a message have notified nobody. It never reveals a user's blocks or notification levels.
import { meansEveryone } from "./chat_everyone.js";
import { isEveryone, mentionedLogins } from "./chat_format.js";
import { findGroups } from "./chat_group_names.js";
import { parse } from "./chat_markdown.js";
import { displayName, selectMembers, usersQuery } from "./chat_people.js";
import { language, t, tn } from "../language.js";

// At most this many names of a message are looked up among the members, and at most this many in the directory.
const CHECKED_MAX = 100;
const LOOKUPS_MAX = 10;

/** @param {string[]} names */
const list = (names) => new Intl.ListFormat(language).format(names);

// Returns the words after an @ sign that start with no known name.
/** @param {string} text @param {(login: string) => unknown} isKnown */
function unknownWords(text, isKnown) {
  /** @type {Set<string>} */
  const words = new Set();
  parse(text, (word) => {
    if (isKnown(word)) return true;
    if (/[^\p{L}\p{N}\p{M}](@|$)/u.test(word) || mentionedLogins(`@${word}`, isKnown).size > 0) return false;
    return words.add(`@${word}`);
  });
  return [...words];
}

// Resolves to a list that has the members with these usernames, or to null if the server does not reveal them.
/** @param {ChatState} state @param {Room} room @param {string[]} logins @returns {Promise<ChatMember[] | null>} */
async function findMembers({ herald, people, directory }, room, logins) {
  if (logins.length === 0) return [];
  if (room.isDirect) return people.all.filter(({ uuid }) => uuid === room.uuid);
  const path = (room.isPublic ? directory : room)?.path;
  if (!path || logins.length > CHECKED_MAX) return null;
  const page = await selectMembers(herald, path, usersQuery(logins)).catch(() => null);
  for (const member of page?.members ?? []) people.learn(member);
  return page && !page.next ? page.members : null;
}

/**
 * Resolves to a sentence for each reason why a mention has notified nobody, or to an empty string.
 * @param {ChatState} state @param {Room} room @param {Members} members @param {string} text
 * @param {string} [original] The text before an edit.
 */
export async function describeUnreached(state, room, { rows }, text, original) {
  const { herald, people } = state;
  /** @param {string} login */
  const isOwn = (login) => login.toLowerCase() === herald.me?.login.toLowerCase();
  /** @type {Map<string, string>} */
  let groups = new Map();
  /** @param {string} login */
  const isKnown = (login) => isEveryone(login) || isOwn(login) || people.named(login) || groups.has(login.toLowerCase());
  /** @type {Set<string>} */
  const doubtful = new Set();
  mentionedLogins(text, (login) => {
    const user = people.named(login);
    if (user ? !rows.has(user.uuid) : !isKnown(login) && !/[.,;:!?'’")\]]$|\p{Cs}/u.test(login)) doubtful.add(login);
    return isKnown(login);
  });
  try {
    groups = await findGroups(state, room, [...doubtful].slice(0, CHECKED_MAX));
  } catch {
    return "";
  }
  const found = await findMembers(state, room, [...doubtful]);
  const outsiders = found && !herald.me?.guest ? [...doubtful].filter((login) => !isKnown(login)) : [];
  for (const login of outsiders.slice(0, LOOKUPS_MAX))
    await herald.request("GET", `/v1/identities?login=${encodeURIComponent(login)}`).then(
      (user) => people.learn(user),
      () => {},
    );

  /** @type {Record<string, string[]>} */
  const { absent, disabled, added, inPublic } = { absent: [], disabled: [], added: [], inPublic: [] };
  const before = mentionedLogins(original ?? "", isKnown),
    unknownBefore = unknownWords(original ?? "", isKnown),
    unknown = unknownWords(text, isKnown).filter(
      (word) => !unknownBefore.includes(word) && !meansEveryone(word.slice(1), room, people),
    );
  for (const login of mentionedLogins(text, isKnown)) {
    if (before.has(login) || isOwn(login)) continue;
    const user = groups.has(login) || (isEveryone(login) && !room.isPublic) ? undefined : people.named(login),
      member = user && (rows.get(user.uuid) ?? found?.find(({ uuid }) => uuid === user.uuid)),
      name = user ? displayName(user) : `@${login}`;
    if (user && found && !member) absent.push(name);
    else if (member?.disabled) disabled.push(name);
    else if (!user && room.isPublic) inPublic.push(name);
    else if (original !== undefined) added.push(name);
  }
  if (!found && original !== undefined) added.push(...unknown);
  return [
    absent.length === 1 && t("{name} is not in this conversation and cannot see your message.", { name: absent[0] }),
    absent.length > 1 && t("{names} are not in this conversation and cannot see your message.", { names: list(absent) }),
    disabled.length === 1 && t("{name} was not notified, because the account is disabled.", { name: disabled[0] }),
    disabled.length > 1 && t("{names} were not notified, because their accounts are disabled.", { names: list(disabled) }),
    found &&
      unknown.length > 0 &&
      tn(
        "{mentions} notified nobody. To mention a user, type @ and choose from the list.",
        "{mentions} notified nobody. To mention a user, type @ and choose from the list.",
        unknown.length,
        { mentions: list(unknown) },
      ),
    inPublic.length > 0 &&
      tn(
        "{mentions} notified nobody, because the public stream has no members.",
        "{mentions} notified nobody, because the public stream has no members.",
        inPublic.length,
        { mentions: list(inPublic) },
      ),
    added.length > 0 && t("An edit notifies nobody. To notify {names}, send a new message.", { names: list(added) }),
  ]
    .filter(Boolean)
    .join(" ");
}
