// The reactions below a message, and the requests that change a message's reactions and its pin.
import { displayName } from "./chat_people.js";
import { explainImport, fill, make, toast } from "../dom.js";

// The reactions that the toolbar of a message offers without the picker.
export const QUICK_EMOJI = ["👍", "✅", "👀"];

/** @param {ChatState} state @param {Room} room @param {ChatMessage} message */
export const mayReact = (state, { info }, { id }) =>
  id > 0 && state.features.has("rooms") && info !== null && !info.muted && !info.archived;

// Adds or removes a mark. The page shows the result when the subscription reports it. Resolves to true on success.
/** @param {ChatState} state @param {string} path @param {boolean} add */
const setMark = ({ herald }, path, add) =>
  herald.attempt(add ? "PUT" : "DELETE", `/v1/activities/${path}`).then(
    () => true,
    (why) => void toast(`Not saved: ${why.message}`),
  );

/** @param {ChatState} state @param {ChatMessage} message @param {boolean} pinned */
export const setPinned = (state, { key }, pinned) => setMark(state, `${key}/pin`, pinned);

/** @param {ChatState} state @param {ChatMessage} message @param {string} emoji */
export async function toggleReaction(state, { id, key }, emoji) {
  const added = !state.marks.reactions(id).some((one) => one.emoji === emoji && one.me);
  if (await setMark(state, `${key}/reactions/${encodeURIComponent(emoji)}`, added))
    state.connection.emit({ type: "reacted", id, emoji, added });
}

/** @param {ChatState} state @param {ChatMessage} message */
export const openPicker = (state, message) =>
  import("./chat_picker.js").catch(explainImport).then(
    ({ pickReaction }) => pickReaction(state, message),
    (why) => toast(why.message),
  );

// Returns a list such as "You, Bob Stone and 3 others".
/** @param {ChatState} state @param {Reaction} reaction */
export function whoReacted({ herald, people }, { count, users, me }) {
  const known = users
    .filter((author) => author !== herald.me?.uuid)
    .map((author) => people.authorOf({ author, login: "?" }))
    .filter(({ login }) => login !== "?");
  const names = [...(me ? ["You"] : []), ...known.map(displayName)],
    rest = count - names.length;
  if (rest > 0) names.push(`${rest} ${names.length > 0 ? "other" : "user"}${rest > 1 ? "s" : ""}`);
  return new Intl.ListFormat("en-GB").format(names);
}

/**
 * Brings the buttons below a message up to date. They change in place, so that the focus and the selected text stay.
 * @param {HTMLElement} row @param {ChatMessage} message @param {{state: ChatState, room: Room}} context
 */
export function drawReactions(row, message, { state, room }) {
  const reactions = state.marks.reactions(message.id),
    allowed = mayReact(state, room, message);
  const look = reactions.length > 0 ? JSON.stringify([reactions, allowed, state.people.version]) : "";
  if (look === (row.dataset.reactions ?? "")) return;
  row.dataset.reactions = look;
  const place = /** @type {HTMLElement} */ (row.querySelector(".reactions")),
    chips = new Map(Array.from(place.querySelectorAll("button"), (chip) => [chip.value, chip]));
  for (const reaction of reactions) {
    const { emoji, count, me } = reaction,
      title = `${whoReacted(state, reaction)} reacted with ${emoji}`;
    const chip =
      chips.get(emoji) ?? place.appendChild(make("button", { value: emoji, tabIndex: row.matches(":focus-within") ? 0 : -1 }));
    chips.delete(emoji);
    fill(chip, make("span", {}, emoji), ` ${count}`);
    Object.assign(chip, {
      title,
      ariaPressed: `${Boolean(me)}`,
      ariaDisabled: `${!allowed}`,
      onclick: () => (allowed ? toggleReaction(state, message, emoji) : toast(title)),
    });
  }
  for (const chip of chips.values()) {
    if (chip === document.activeElement) row.focus({ preventScroll: true });
    chip.remove();
  }
}
