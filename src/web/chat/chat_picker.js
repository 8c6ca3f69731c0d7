// The dialog that adds a reaction. It also lists who has reacted, because a touch screen shows no tooltips.
// Moderators remove reactions in that list.
import { hasTouchKeyboard } from "./chat_composer.js";
import { EMOJI } from "./chat_emoji.js";
import { fold } from "./chat_people.js";
import { toggleReaction, whoReacted } from "./chat_reactions.js";
import { box, button, closer, fill, inRow, isComposing, make } from "../dom.js";

const PASTED_EMOJI = /^(\p{Extended_Pictographic}|\p{Regional_Indicator}|[#*\d]\ufe0f?\u20e3)/u;

// Returns the emoji that have a word starting with each word of a text. Any other emoji can be typed or pasted.
/** @param {string} text @returns {[string, string][]} */
function findEmoji(text) {
  if (PASTED_EMOJI.test(text)) return [[text, EMOJI[text] ?? text]];
  const wanted = fold(text).split(/[\s:_]+/);
  const found = Object.entries(EMOJI).filter(([, names]) => wanted.every((start) => ` ${names}`.includes(` ${start}`)));
  /** @param {[string, string]} entry */
  const isExact = ([, names]) => Number(names.split(", ").includes(wanted.join(" ").trim()));
  return found.sort((a, b) => isExact(b) - isExact(a));
}

// The grid is one tab stop, within which the arrow keys move.
/** @param {KeyboardEvent} event @param {HTMLElement} grid @param {HTMLElement} field */
function moveInGrid(event, grid, field) {
  const buttons = [...grid.querySelectorAll("button")],
    from = buttons.findIndex((button) => button === event.target);
  const columns = getComputedStyle(grid).gridTemplateColumns.split(" ").length;
  const step = { ArrowLeft: -1, ArrowRight: 1, ArrowUp: -columns, ArrowDown: columns }[event.key];
  if (!step || from < 0) return;
  event.preventDefault();
  if (from + step < 0) return field.focus();
  const next = buttons[Math.min(from + step, buttons.length - 1)];
  buttons[from].tabIndex = -1;
  next.tabIndex = 0;
  next.focus();
}

/** @param {ChatState} state @param {Reaction[]} reactions @param {false | ((emoji: string) => Promise<void>)} remove */
function listOfReactions(state, reactions, remove) {
  const texts = reactions.map(() => make("span", "grow"));
  const rows = reactions.map(({ emoji }, index) =>
    make(
      "li",
      "row",
      texts[index],
      remove &&
        button("Remove for everyone", () => remove(emoji), { className: "bare", ariaLabel: `Remove for everyone: ${emoji}` }),
    ),
  );
  const list = make("ul", { className: "small soft names", "aria-label": "Reactions so far" }, ...rows);
  const draw = () => reactions.forEach((one, index) => fill(texts[index], `${one.emoji} ${whoReacted(state, one, true)}`));
  draw();
  state.people.lookups.then(draw);
  return list;
}

/** @param {ChatState} state @param {Room} room @param {ChatMessage} message */
export function pickReaction(state, room, message) {
  const reactions = state.marks.reactions(message.id);
  const field = make("input", {
    "aria-label": "Search emoji",
    placeholder: "Search emoji",
    autocomplete: "off",
    autocapitalize: "none",
    spellcheck: false,
  });
  const grid = make("div", { className: "emoji-grid", role: "toolbar", "aria-label": "Emoji" }),
    none = make("p", { className: "soft small", role: "status" });
  /** @param {[string, string]} entry @param {number} index */
  const choice = ([emoji, names], index) => {
    const [title] = names.split(", "),
      isOwn = reactions.some((one) => one.emoji === emoji && one.me);
    const onclick = () => {
      dialog.close();
      toggleReaction(state, message, emoji);
    };
    return make("button", { title, ariaLabel: title, ariaPressed: `${isOwn}`, tabIndex: index ? -1 : 0, onclick }, emoji);
  };
  const draw = () => {
    fill(grid, ...findEmoji(field.value.trim()).map(choice));
    none.textContent = grid.firstChild ? "" : "No emoji has this name. You can also paste any emoji.";
  };
  field.oninput = draw;
  field.onkeydown = (event) => {
    if (isComposing(event) || !["Enter", "ArrowDown"].includes(event.key)) return;
    event.preventDefault();
    /** @type {HTMLElement | null} */ (grid.querySelector("[tabindex='0']"))?.[event.key === "Enter" ? "click" : "focus"]();
  };
  grid.onkeydown = (event) => moveInGrid(event, grid, field);
  draw();
  /** @param {string} emoji */
  const remove = async (emoji) => {
    dialog.close();
    await state.herald.attempt("DELETE", `/v1/activities/${message.key}/reactions/${encodeURIComponent(emoji)}?all=true`);
  };
  const dialog = box(
    "Add reaction",
    field,
    make("div", "emoji-choices", none, grid),
    reactions.length > 0 && listOfReactions(state, reactions, room.isModerator && state.features.has("moderation") && remove),
    inRow(closer("Cancel")),
  );
  dialog.classList.add("emoji-picker");
  // The keyboard of a phone would cover the emoji.
  if (hasTouchKeyboard()) grid.querySelector("button")?.focus();
  // The button that opened the dialog is hidden by now, so it cannot take the focus back.
  dialog.onclose = () =>
    /** @type {HTMLElement | null} */ (document.querySelector(`.message[data-key="${message.key}"]`))?.focus({
      preventScroll: true,
    });
}
