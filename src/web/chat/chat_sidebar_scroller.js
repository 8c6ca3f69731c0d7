// The scrolling part of the sidebar. A marker at its top or bottom edge leads to unread conversations that are out of sight, and
// the arrow keys move through its rows and headings.
import { URGENCY } from "./chat_sidebar_row.js";
import { icon, make } from "../dom.js";
import { t } from "../language.js";

/** @typedef {import("./chat_sidebar_row.js").SidebarRow} SidebarRow */

class EdgeMarker {
  /** @type {SidebarRow | undefined} */
  #target;
  #label = make("span");

  /** @param {"above" | "below"} side @param {string} title Tells screen readers the direction. */
  constructor(side, title) {
    const onclick = () => {
      this.#target?.link.scrollIntoView({ block: "center" });
      this.#target?.link.focus();
    };
    this.element = make("button", { className: `sidebar-edge ${side}`, title, hidden: true, onclick }, icon("down"), this.#label);
  }

  // Leads to the nearest of the most urgent rows.
  /** @param {SidebarRow[]} rows The unread rows beyond the edge, nearest first. */
  render(rows) {
    this.#target = rows.sort((a, b) => b.urgency - a.urgency)[0];
    const urgency = this.#target?.urgency ?? URGENCY.none,
      label = ["", t("More unread messages"), t("Unread direct messages"), t("Unread mentions")][urgency];
    if (label === this.#label.textContent) return;
    this.#label.textContent = label;
    this.element.hidden = !label;
    this.element.classList.toggle("urgent", urgency > URGENCY.unread);
  }
}

export class SidebarScroller {
  /** @type {SidebarRow[]} */
  #rows = [];
  /** @type {SidebarRow | undefined} The open conversation's row, once it has been brought into view. */
  #revealed;
  #frame = 0;
  #above = new EdgeMarker("above", t("Scroll up"));
  #below = new EdgeMarker("below", t("Scroll down"));
  #lists;

  /** @param {HTMLElement[]} sections */
  constructor(...sections) {
    this.#lists = make("div", "sidebar-lists", ...sections);
    this.#lists.onscroll = () => this.#measure();
    this.#lists.onkeydown = (event) => this.#moveFocus(event);
    new ResizeObserver(() => this.#measure()).observe(this.#lists);
    // Both markers precede the lists, because Tab would otherwise scroll to the end before it reaches the lower one.
    this.element = make("div", "sidebar-scroller", this.#above.element, this.#below.element, this.#lists);
  }

  // Runs `draw`, which returns the rows from top to bottom. A row keeps the focus when it moves, and leaves it to a heading when
  // it goes.
  /** @param {() => SidebarRow[]} draw */
  render(draw) {
    const active = this.#lists.contains(document.activeElement) ? document.activeElement : null,
      focused = active?.closest("li")?.firstElementChild,
      section = focused?.closest("section"),
      preventScroll = !active?.matches(":focus-visible");
    this.#rows = draw();
    if (focused && !this.#lists.contains(document.activeElement)) {
      const stops = this.#stops;
      (stops.find((stop) => stop === focused) ?? stops.find((stop) => section?.contains(stop)) ?? stops[0])?.focus({
        preventScroll,
      });
    }
    // Measuring at once would lay the page out a second time.
    cancelAnimationFrame(this.#frame);
    this.#frame = requestAnimationFrame(() => this.#measure());
    return this.#rows;
  }

  #measure() {
    const { top, bottom, height } = this.#lists.getBoundingClientRect(),
      current = this.#rows.find(({ isCurrent }) => isCurrent),
      unread = this.#rows.filter(({ urgency }) => urgency);
    if (!height) return;
    // A row is out of sight if its middle is.
    /** @param {SidebarRow} row */
    const sideOf = ({ link }) => {
      const box = link.getBoundingClientRect(),
        middle = box.top + box.height / 2;
      return middle < top ? -1 : middle > bottom ? 1 : 0;
    };
    if (current && current !== this.#revealed && sideOf(current)) current.link.scrollIntoView({ block: "center" });
    this.#revealed = current;
    const sides = unread.map(sideOf);
    this.#above.render(unread.filter((_, index) => sides[index] < 0).reverse());
    this.#below.render(unread.filter((_, index) => sides[index] > 0));
  }

  get #stops() {
    return /** @type {HTMLElement[]} */ ([...this.#lists.querySelectorAll("a, .sidebar-row")]).filter(
      (stop) => !stop.closest("[hidden]"),
    );
  }

  /** @param {KeyboardEvent} event */
  #moveFocus(event) {
    if (event.altKey || this.#lists.querySelector(":popover-open")) return;
    const stops = this.#stops,
      index = stops.findIndex((stop) => (stop.closest("li, .sidebar-heading") ?? stop).matches(":focus-within")),
      next = { ArrowUp: index - 1, ArrowDown: index + 1, Home: 0, End: stops.length - 1 }[event.key];
    if (next === undefined) return;
    event.preventDefault();
    stops[next]?.focus({ preventScroll: true });
    stops[next]?.scrollIntoView({ block: "nearest" });
  }
}
