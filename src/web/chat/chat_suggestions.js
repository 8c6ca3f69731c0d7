// The list of suggestions that the composer and the dialog "Go to" show while the user types.
import { avatarOf, guestTag } from "../avatar.js";
import { displayName } from "./chat_people.js";
import { fill, isComposing, make, name } from "../dom.js";

/** A list of choices for a text field, which the arrow keys move through while the field keeps the focus. */
export class Suggestions {
  /** @type {(() => void)[]} */
  #choices = [];
  #index = 0;
  #field;

  /** @param {HTMLElement} field @param {string} label */
  constructor(field, label) {
    this.#field = field;
    this.element = make("ul", {
      className: "suggestions",
      id: `suggestions-${Math.random()}`,
      role: "listbox",
      "aria-label": label,
      hidden: true,
    });
    field.setAttribute("aria-autocomplete", "list");
    field.setAttribute("aria-controls", this.element.id);
  }

  /** @param {{content: Content, choose: () => void}[]} choices @param {boolean} [preselect] Enter takes the first choice. */
  show(choices, preselect = true) {
    this.#choices = choices.map(({ choose }) => choose);
    // Preventing the default of mousedown keeps the focus in the field.
    fill(
      this.element,
      ...choices.map(({ content, choose }, index) =>
        make(
          "li",
          {
            role: "option",
            id: `${this.element.id}-${index}`,
            onclick: choose,
            onmousedown: (/** @type {Event} */ event) => event.preventDefault(),
          },
          ...content,
        ),
      ),
    );
    this.element.hidden = choices.length === 0;
    this.#select(preselect ? 0 : -1);
  }

  // Returns whether the key was used.
  /** @param {KeyboardEvent} event */
  handle(event) {
    const step = { ArrowDown: 1, ArrowUp: -1 }[event.key],
      count = this.#choices.length;
    if (count === 0 || isComposing(event) || !(step || (event.key === "Enter" && this.#index >= 0))) return false;
    event.preventDefault();
    if (step) this.#select(this.#index < 0 ? 0 : (this.#index + step + count) % count);
    else this.choose();
    return true;
  }

  choose() {
    this.#choices[Math.max(this.#index, 0)]?.();
  }

  /** @param {number} index */
  #select(index) {
    const options = [...this.element.children];
    this.#index = index;
    options.forEach((option, at) => option.setAttribute("aria-selected", `${at === index}`));
    options[index]?.scrollIntoView({ block: "nearest" });
    if (options[index]) this.#field.setAttribute("aria-activedescendant", options[index].id);
    else this.#field.removeAttribute("aria-activedescendant");
  }
}

/** @param {ChatUser} user @returns {Content} */
export const userChoice = (user) => [
  avatarOf(user),
  make("b", "cut-short", name(displayName(user))),
  make("span", "soft cut-short", name(`@${user.login}`)),
  guestTag(user),
];
