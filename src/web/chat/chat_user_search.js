// Searches the server for the users whom the user can write to or mention.
import { everyoneWarning, meansEveryone } from "./chat_everyone.js";
import { replaceFullNames } from "./chat_full_names.js";
import { groupsBeginning } from "./chat_group_names.js";
import { beginsQuery, byDisplayName, selectMembers, usersQuery, WITH_GUESTS } from "./chat_people.js";

const FOUND_MAX = 12;
const SEARCHED_GROUPS_MAX = 10;

// Searches all users, or with `directory` the enabled ones. A guest searches the own rooms, and a user who may not read the
// directory the first groups.
/** @param {ChatState} state @param {string} text @param {Room} [directory] @returns {Promise<MemberPage[]>} */
export async function searchUsers({ herald, rooms }, text, directory) {
  const query = `limit=20${beginsQuery(text)}`,
    joined = [...rooms.values()].filter(({ info, isGeneral }) => info?.group && !isGeneral);
  /** @param {Room[]} some */
  const searchIn = async (some) =>
    (await Promise.all(some.map(({ path }) => selectMembers(herald, path, `&${query}`).catch(() => [])))).flat();
  if (herald.me?.guest) return searchIn(joined);
  try {
    const path = directory ? `${directory.path}/members?${query}${text && WITH_GUESTS}` : `/v1/identities?${query}`,
      { identities, members = identities, next } = await herald.attempt("GET", path);
    // The user with exactly this username may be beyond the first results.
    const exact =
      text && next && (await herald.attempt("GET", `/v1/identities?login=${encodeURIComponent(text)}`).catch(() => null));
    return [{ members: exact ? [exact, ...members] : members, next }];
  } catch (why) {
    if (/** @type {Refused} */ (why).status !== 403) return [];
    return searchIn(joined.filter(({ info }) => !info?.user_room).slice(0, SEARCHED_GROUPS_MAX));
  }
}

// Call this before changing a member's flags, because that request would also add a user who has been removed meanwhile.
/** @param {Herald} herald @param {string} room @param {string} user */
export async function isMember(herald, room, user) {
  const { members } = await selectMembers(herald, room, usersQuery([user]));
  return members.some(({ uuid }) => uuid === user);
}

export class Mentions {
  /** @type {Map<string, boolean>} The texts that were searched, and whether all of their matches were found. */
  #searched = new Map();
  /** @type {Map<string, ChatMember>} */
  #found = new Map();
  /** @type {Promise<unknown> | null} */
  #searching = null;
  #hasFailed = false;
  #lacksGroups = false;
  #state;
  #room;
  #members;

  /** @param {ChatState} state @param {Room} room @param {Members} members */
  constructor(state, room, members) {
    this.#state = state;
    this.#room = room;
    this.#members = members;
  }

  /** @param {string} text */
  #hasAllMatches(text) {
    return [...this.#searched].some(([start, complete]) => complete && text.startsWith(start));
  }

  // Returns the users to choose from. While many in a large General match, the users whom the page has shown come first.
  /** @param {string} text @returns {ChatUser[]} */
  candidates(text) {
    const { isDirect, isPublic, isGeneral, isLarge, uuid } = this.#room,
      { isComplete, rows } = this.#members;
    if (isDirect || isPublic || (isGeneral && isLarge && !this.#hasAllMatches(text)) || (this.#hasFailed && !isComplete))
      return this.#state.people.all.filter((user) => !isDirect || user.uuid === uuid);
    return [...(isComplete ? rows : this.#found).values()]
      .filter(({ disabled, lapsed }) => !disabled || lapsed)
      .sort(byDisplayName);
  }

  // Returns the names of the groups to choose from, or a promise while they are loaded.
  /** @param {string} text */
  groups(text) {
    const names = this.#lacksGroups ? [] : groupsBeginning(this.#state, this.#room, text);
    return Array.isArray(names) ? names : names.catch(() => (this.#lacksGroups = true));
  }

  // Returns null if the candidates and the groups cover a typed text. Otherwise, call it again when the promise has resolved.
  /** @param {string} text */
  search(text) {
    const groups = this.groups(text);
    return this.#searchMembers(text) ?? (Array.isArray(groups) ? null : groups);
  }

  /** @param {string} text */
  #searchMembers(text) {
    const room = this.#room.isPublic ? this.#state.directory : this.#room;
    const isCovered = this.#searched.has(text) || this.#hasAllMatches(text);
    if (!room?.info || room.isDirect || this.#members.isComplete || isCovered) return null;
    return (this.#searching ??= this.#request(room, text).then((complete) => {
      this.#searched.set(text, complete);
      this.#searching = null;
    }));
  }

  /** @param {string} text */
  replaceFullNames(text) {
    return replaceFullNames(this.#state, this.#room, this.#members, text);
  }

  /** @param {string} word */
  meansEveryone(word) {
    return meansEveryone(word, this.#room, this.#state.people);
  }

  /** @param {string} text */
  warning(text) {
    return everyoneWarning(text, this.#room, this.#state.people);
  }

  // Forgets the results, because no event keeps them current.
  reset() {
    this.#searched.clear();
    this.#found.clear();
    this.#hasFailed = this.#lacksGroups = false;
  }

  // Resolves to whether a longer text needs no further request.
  /** @param {Room} room @param {string} text */
  async #request({ path }, text) {
    const { herald, people } = this.#state;
    /** @param {string} query */
    const find = async (query) => {
      const { members, next } = await selectMembers(herald, path, query);
      for (const member of members) {
        people.learn(member);
        this.#found.set(member.uuid, member);
      }
      return !next;
    };
    try {
      const complete = await find(`&limit=${FOUND_MAX}${beginsQuery(text)}`);
      // The user with exactly this username may be beyond the first results.
      if (!complete && /^\S+$/.test(text) && !people.named(text)) await find(usersQuery([text]));
      return complete;
    } catch {
      return (this.#hasFailed = true);
    }
  }
}
