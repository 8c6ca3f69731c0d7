// A cache of users' names. History pages and member lists fill it, and other users are looked up when they are first shown.

// Lookups beyond this many at a time are dropped, so that a flood from many senders causes no flood of requests.
const LOOKUPS_MAX = 50;

// Groups of characters, and the text that each of them is compared as. src/store/messages/message_search.c has the same rules.
const EQUIVALENTS = new Map(
  Object.entries({
    "´ʻʼ‘’‚‛\u05f3": "'",
    "«»“”„‟「」『』\u05f4": '"',
    "‐‑‒–—―−\u05be": "-",
    "…": "...",
    æ: "ae",
    œ: "oe",
    ø: "o",
    đ: "d",
    ħ: "h",
    ł: "l",
    ς: "σ",
    "\u0629": "\u0647",
    "\u0640": "",
    "\u0649\u06cc": "\u064a",
    "\u0671": "\u0627",
    "\u06a9": "\u0643",
  }).flatMap(([characters, text]) => Array.from(characters, (character) => [character, text])),
);

// Folds text for comparisons that ignore case, accents, width and equivalent spellings. Whatever the server's search treats as
// equal is equal here too. The detour through uppercase turns ß into ss.
/** @param {string} text */
export const fold = (text) =>
  text
    .toLowerCase()
    .toUpperCase()
    .toLowerCase()
    .replace(/[¯\u3131-\u318e\uff01-\uffee]/g, (form) => form.normalize("NFKC"))
    .normalize("NFD")
    .replace(/[\p{M}\p{Cf}]/gu, "")
    .replace(/[\u0660-\u0669\u06f0-\u06f9]/g, (digit) => `${digit.charCodeAt(0) % 16}`)
    .replace(/[^ -~]/g, (character) => EQUIVALENTS.get(character) ?? character);

/** @param {ChatUser} user */
export const displayName = ({ name, login }) => name || login;

// Returns whether the username, the full name or one of its words starts with `text`.
/** @param {ChatUser} user @param {string} text */
export const matchesUser = ({ login, name }, text) =>
  [login, name, ...name.split(/\s+/)].some((word) => fold(word).startsWith(fold(text)));

// Returns up to 1,000 members, with the disabled ones marked. An older node refuses the parameter for that.
/**
 * @param {Herald} herald @param {string} room The address of a group or a user room in the API.
 * @param {string} query Further parameters, each after an ampersand.
 */
export function memberPage(herald, room, query) {
  const path = `${room}/members?limit=1000${query}`;
  return herald.request("GET", `${path}&status=true`).catch((why) => {
    if (why.status !== 400) throw why;
    return herald.request("GET", path);
  });
}

// Call this before changing a member's flags, because that request would also add a user who has been removed meanwhile.
/** @param {Herald} herald @param {string} room @param {string} user */
export async function isMember(herald, room, user) {
  for (let after = ""; ;) {
    /** @type {{members: Person[], next: string | null}} */
    const { members, next } = await memberPage(herald, room, after);
    if (members.some(({ uuid }) => uuid === user)) return true;
    if (!next) return false;
    after = `&after=${encodeURIComponent(next)}`;
  }
}

export class People {
  /** @type {Map<string, ChatUser>} */
  #byUuid = new Map();
  /** @type {Map<string, ChatUser>} */
  #byLogin = new Map();
  /** @type {Map<string, Set<string>>} The UUIDs of the users who have each folded full name. */
  #byName = new Map();
  /** @type {Set<string>} */
  #lookedUp = new Set();
  /** @type {string[]} The lookups that got no response. */
  #failed = [];
  // This promise resolves when the lookups so far have ended.
  lookups = Promise.resolve();
  #waiting = 0;
  // This number increases whenever a name is added or changed.
  version = 0;
  #herald;
  #changed;

  /** @param {Herald} herald @param {() => void} changed */
  constructor(herald, changed) {
    this.#herald = herald;
    this.#changed = changed;
  }

  // A bot stays a bot, although member lists omit the flag.
  /** @param {ChatUser} user */
  learn({ uuid, login, name = "", bot, avatar }) {
    const before = this.#byUuid.get(uuid),
      user = { uuid, login, name, avatar, bot: bot ?? before?.bot };
    if (before?.login === login && before.name === name && before.bot === user.bot && before.avatar === avatar) return;
    if (before) {
      this.#byLogin.delete(before.login.toLowerCase());
      this.#byName.get(fold(before.name))?.delete(uuid);
    }
    this.#byUuid.set(uuid, user);
    this.#byLogin.set(login.toLowerCase(), user);
    if (name) this.#byName.set(fold(name), (this.#byName.get(fold(name)) ?? new Set()).add(uuid));
    this.version++;
    this.#changed();
  }

  get all() {
    return [...this.#byUuid.values()];
  }

  /** @param {string} uuid */
  known(uuid) {
    return this.#byUuid.get(uuid);
  }

  /** @param {string} login */
  named(login) {
    return this.#byLogin.get(login.toLowerCase());
  }

  // Returns whether another known user has the same full name, in which case the username must be shown too.
  /** @param {ChatUser} user */
  hasNamesake({ name }) {
    return (this.#byName.get(fold(name))?.size ?? 0) > 1;
  }

  // Returns a message's author. Room messages are matched by UUID, so that a reused username does not inherit them.
  /** @param {{author: string, login: string, activity?: ChatMessage["activity"]}} message @returns {ChatUser} */
  authorOf({ author, login, activity }) {
    const known = author ? this.#byUuid.get(author) : this.named(login);
    // Any sender can set the field `webhook`, so it is only a reason to ask the server whether the author is a bot.
    const isIncomplete = !known || (activity?.webhook && !known.bot);
    if (isIncomplete && login && login !== "anonymous")
      this.#lookUp(author ? `/${author}` : `?login=${encodeURIComponent(login)}`);
    return known ?? { uuid: author, login, name: "" };
  }

  // Repeats the lookups that got no response.
  retry() {
    for (const selector of this.#failed.splice(0)) {
      this.#lookedUp.delete(selector);
      this.#lookUp(selector);
    }
  }

  /** @param {string} selector */
  #lookUp(selector) {
    if (this.#lookedUp.has(selector) || this.#waiting >= LOOKUPS_MAX) return;
    this.#lookedUp.add(selector);
    this.#waiting++;
    // If the directory is private or the user was deleted, the username is shown instead.
    this.lookups = this.lookups
      .then(() => this.#herald.request("GET", `/v1/identities${selector}`))
      .then(
        (user) => this.learn(user),
        (why) => void (why.status < 500 || this.#failed.push(selector)),
      )
      .finally(() => this.#waiting--);
  }
}
