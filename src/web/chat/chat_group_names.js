// The names of the groups that the user can mention. No event reports their changes, so they are kept only for a short time.

// The server lists at most this many names.
const PAGE = 100;
const KEEP_MS = 30000;

/** @type {Map<string, string[] | Promise<unknown>>} The lists, by user and query. */
const lists = new Map();

/** @param {ChatState} state @param {string} begins */
function list({ herald }, begins) {
  const path = `/v1/group-names?begins=${encodeURIComponent(begins)}`,
    key = herald.me?.uuid + path;
  const load = async () => {
    try {
      lists.set(key, (await herald.attempt("GET", path)).names);
    } catch (why) {
      lists.delete(key);
      if (!herald.isFinal(why)) throw why;
      lists.set(key, []);
    }
    setTimeout(() => lists.delete(key), KEEP_MS);
  };
  return lists.get(key) ?? /** @type {Promise<unknown>} */ (lists.set(key, load()).get(key));
}

/**
 * Returns the groups whose names start with a text. If the result is a promise, call the function again when it has resolved. It
 * rejects during an outage.
 * @param {ChatState} state @param {Room} room @param {string} text
 */
export function groupsBeginning(state, room, text) {
  if (!/^[^\s\p{Cs}]+$/u.test(text) || room.isDirect || !room.info?.history) return [];
  let names = list(state, "");
  if (Array.isArray(names) && names.length === PAGE) names = list(state, text);
  return Array.isArray(names)
    ? names.filter((name) => !/\s/.test(name) && name.toLowerCase().startsWith(text.toLowerCase()))
    : names;
}

// Resolves to those of the names that belong to a group, by their lowercase form.
/** @param {ChatState} state @param {Room} room @param {string[]} names @returns {Promise<Map<string, string>>} */
export async function findGroups(state, room, names) {
  const found = new Map();
  for (const name of names) {
    let groups;
    while (!Array.isArray((groups = groupsBeginning(state, room, name)))) await groups;
    for (const group of groups) if (group.toLowerCase() === name.toLowerCase()) found.set(name.toLowerCase(), group);
  }
  return found;
}
