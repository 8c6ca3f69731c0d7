// A drop-down menu. Tab and the arrow keys move through its items, and Escape closes it.
import { make, toast } from "../dom.js";

export class Menu {
  #opener;

  /** @param {HTMLButtonElement} opener Its title also names the menu. */
  constructor(opener) {
    this.#opener = opener;
    this.element = make("div", {
      className: "menu",
      id: `menu-${Math.random()}`,
      popover: "auto",
      role: "group",
      "aria-label": opener.title,
    });
    opener.setAttribute("popovertarget", this.element.id);
    opener.addEventListener("click", () => {
      const { top } = opener.getBoundingClientRect();
      this.element.classList.toggle("upward", top > innerHeight / 2);
      this.element.style.setProperty("--bottom", `${innerHeight - top}px`);
      this.element.style.setProperty("--left", `${opener.getBoundingClientRect().left}px`);
      this.element.style.setProperty("--top", `${(opener.closest("header") ?? opener).getBoundingClientRect().bottom}px`);
    });
    opener.onkeydown = this.element.onkeydown = (event) => this.#pressed(event);
  }

  // Appends an item, and returns its button.
  /** @param {string} label @param {() => unknown} action */
  add(label, action) {
    return this.element.appendChild(make("button", { className: "bare", onclick: () => this.run(action) }, label));
  }

  // Closes the menu, runs an action, and shows its error.
  /** @param {() => unknown} action */
  async run(action) {
    // A dialog returns the focus to the element that had it, which must not be inside the closed menu.
    if (this.element.matches(":popover-open")) this.#opener.focus();
    this.close();
    try {
      await action();
    } catch (why) {
      toast(/** @type {Error} */ (why).message);
    }
  }

  close() {
    /** @type {any} */ (this.element).togglePopover(false);
  }

  /** @param {KeyboardEvent} event */
  #pressed(event) {
    const step = { ArrowUp: -1, ArrowDown: 1 }[event.key],
      stops = [this.#opener, ...[...this.element.querySelectorAll("button")].filter(({ hidden }) => !hidden)];
    if (!step || !this.element.matches(":popover-open")) return;
    event.preventDefault();
    stops.at((stops.findIndex((stop) => stop === event.target) + step) % stops.length)?.focus();
  }
}
