// Reads the filters `in:`, `has:`, `before:` and `after:` from the text of a search. chat_search_names.js reads `from:`.
import { fold } from "./chat_people.js";
import { t } from "../language.js";

// The groups are a filter's name, and its value with or without quotes. Phrases are matched so that their content stays text.
const FILTER = /["“„][^"“”]*["“”]?|(?<!\S)(-?[a-z]{2,}):(?:([#@]?["“„][^"“”]+["“”]?)|(?![/:\\])(\S*))/gi;
const KNOWN = ["from", "in", "has", "before", "after"];
const ROOMS_MAX = 8;
const DAYS_AGO = ["today", "yesterday"];

/**
 * @typedef {object} Filters
 * @property {string} rest The text without these filters.
 * @property {string} text The filters, as they can be appended to another search.
 * @property {Room} [room]
 * @property {boolean} files
 * @property {number | null} before Only messages with a lower ID match.
 * @property {number} since Only messages with at least this ID match.
 * @property {string[]} unknown The words that look like a filter, but remain in `rest`.
 * @property {import("./chat_search_names.js").OtherSearch[]} [choices] A search for each room that `in:` could mean.
 */

/** @param {Room} room */
const spellingOf = (room) => (room.isDirect && room.info?.with ? `@${room.info.with}` : room.title);

/** @param {string} name */
const bare = (name) => fold(name.replace(/^[#@]/, ""));

/** @param {Room} room */
const namesOf = ({ title, info }) => [title, !info?.participants && info?.name, info?.with].map((name) => bare(name || title));

// Returns the user's conversations that a value of `in:` can mean. An @ sign selects the direct ones, and # the rooms.
/** @param {ChatState} state @param {string} value */
const candidates = ({ rooms }, [sign]) =>
  [...rooms.values()].filter((room) => room.info && (sign === "@" ? room.isDirect : sign !== "#" || !room.isPersonal));

// Returns the conversations that have a word which starts like the value, in the order of their titles.
/** @param {ChatState} state @param {string} value */
export const roomsLike = (state, value) =>
  candidates(state, value)
    .filter((room) => namesOf(room).some((name) => ` ${name} ${name.replace(/\p{P}/gu, " ")}`.includes(` ${bare(value)}`)))
    .sort((a, b) => bare(a.title).localeCompare(bare(b.title)))
    .slice(0, ROOMS_MAX);

/**
 * Finds the conversations that `in:` names. A name without quotes can continue in the following words, and the longest name wins.
 * @param {ChatState} state @param {string} typed @param {string[]} following @returns {{rooms: Room[], taken: number}}
 */
function roomsNamed(state, typed, following) {
  const value = typed.replace(/["“„”]/g, ""),
    isQuoted = value !== typed,
    all = candidates(state, value),
    identified = all.filter((room) => room.uuid === value || (room.isDirect && spellingOf(room) === value));
  // As in from:me, the word means the user. It must not select a room such as #meetings.
  if (typed.toLowerCase() === "me") return { rooms: all.filter((room) => room.isWithSelf), taken: 0 };
  if (identified.length > 0) return { rooms: identified, taken: 0 };
  for (let taken = isQuoted ? 0 : following.length; taken >= 0; taken--) {
    const name = [value, ...following.slice(0, taken)].join(" "),
      rooms = all.filter((room) => namesOf(room).includes(bare(name))),
      literal = rooms.filter((room) => (isQuoted || /^[#@]/.test(name)) && fold(spellingOf(room)) === fold(name));
    if (rooms.length > 0) return { rooms: literal.length > 0 ? literal : rooms, taken };
  }
  return { rooms: roomsLike(state, value), taken: 0 };
}

// Returns the most readable filter that means only this conversation.
/** @param {ChatState} state @param {Room} room */
export function roomFilter(state, room) {
  const spelling = spellingOf(room);
  /** @param {string} value */
  const isUnique = (value) => {
    const { rooms } = roomsNamed(state, value, []);
    return /^(\S+|"[^"“”]+")$/.test(value) && rooms.length === 1 && rooms[0] === room;
  };
  return `in:${[spelling, `"${spelling}"`].find(isUnique) ?? room.uuid}`;
}

/** @param {Room} room */
const roomLabel = (room) =>
  room.isDirect
    ? t("With {name}", {
        name: room.peerLogin && room.peerLogin !== room.title ? `${room.title} (@${room.peerLogin})` : room.title,
      })
    : t("In {name}", { name: room.title });

// Returns the first ID of a day in the browser's time zone, or of a day after it. An ID is a time in microseconds.
/** @param {string} filter @param {string} value @param {number} daysLater */
function firstId(filter, value, daysLater) {
  const ago = DAYS_AGO.indexOf(value.toLowerCase()),
    date = ago < 0 ? new Date(`${value}T12:00`) : new Date();
  // Browsers accept February 30 as a day in March.
  if (ago < 0 && date.getDate() !== Number(/^\d{4}-\d\d-(\d\d)$/.exec(value)?.[1]))
    throw new Error(t("“{filter}” has no valid date. Write it as year-month-day, such as 2027-01-31.", { filter }));
  date.setDate(date.getDate() + daysLater - Math.max(ago, 0));
  return Math.min(Math.max(date.setHours(0, 0, 0, 0) * 1000, 1), Number.MAX_SAFE_INTEGER);
}

// Throws an error that names the filter if its value is not understood.
/** @param {ChatState} state @param {string} text @returns {Filters} */
export function splitFilters(state, text) {
  /** @type {Filters} */
  const filters = { rest: "", text: "", files: false, before: null, since: 0, unknown: [] };
  /** @type {Room[]} */
  let rooms = [];
  let position = 0;
  for (const { 0: filter, 1: key = "", 2: quoted, 3: word, index = 0 } of text.matchAll(FILTER)) {
    const name = key.toLowerCase(),
      value = quoted ?? word,
      isKnown = KNOWN.includes(name);
    if (index < position) continue;
    // A pasted "Note: call Ann" or "From: Ann" is ordinary text.
    if (value ? !isKnown : KNOWN.includes(key)) filters.unknown.push(filter);
    if (!value || !isKnown || name === "from") continue;
    filters.rest += text.slice(position, index);
    position = index + filter.length;
    if (name === "in") {
      if (rooms.length > 0) throw new Error(t("A search can have only one “in:”. Search each conversation separately."));
      const following = text.slice(position).match(/\s+\S+/g) ?? [],
        named = roomsNamed(
          state,
          value,
          following.map((one) => one.trim()),
        );
      rooms = named.rooms;
      if (rooms.length === 0)
        throw new Error(t("None of your conversations matches “{filter}”. Check its spelling.", { filter }));
      position += following.slice(0, named.taken).join("").length;
      continue;
    }
    filters.text += ` ${filter}`;
    if (name === "before") filters.before = Math.min(filters.before ?? Infinity, firstId(filter, value, 0));
    else if (name === "after") filters.since = Math.max(filters.since, firstId(filter, value, 1));
    else if (/^files?$/i.test(value)) filters.files = true;
    else throw new Error(t("“{filter}” is not a filter. Use has:file for the messages with files.", { filter }));
  }
  filters.rest = (filters.rest + text.slice(position)).replace(/\s+/g, " ").trim();
  // The room comes last, so that no word can continue its name.
  /** @param {Room} room */
  const withRoom = (room) => `${filters.text} ${roomFilter(state, room)}`;
  if (rooms.length === 1) return { ...filters, room: rooms[0], text: withRoom(rooms[0]) };
  if (rooms.length > 1)
    filters.choices = rooms.map((room) => ({ label: roomLabel(room), text: (filters.rest + withRoom(room)).trim() }));
  return filters;
}
