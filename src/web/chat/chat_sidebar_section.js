// A section of the sidebar, which its heading folds. The browser remembers that, because a phone has less space than a desktop.
import { arrange } from "./chat_rows.js";
import { icon, make } from "../dom.js";

export class SidebarSection {
  #list = make("ul");

  /**
   * @param {"favorites" | "rooms" | "quiet" | "direct"} kind @param {string} title @param {() => void} changed
   * @param {Content} tools Follow the heading.
   */
  constructor(kind, title, changed, ...tools) {
    const key = `${kind} expanded`;
    const onclick = () => {
      this.toggle.ariaExpanded = `${!this.isExpanded}`;
      changed();
      localStorage.setItem(key, this.toggle.ariaExpanded);
    };
    this.toggle = make("button", { className: "bare sidebar-row", onclick }, icon("expand"), title);
    this.toggle.ariaExpanded = localStorage.getItem(key) ?? `${kind !== "quiet"}`;
    const heading = make("div", "sidebar-heading", make("h2", {}, this.toggle), ...tools);
    this.element = make("section", `sidebar-${kind}`, heading, this.#list);
  }

  /** @returns {boolean} */
  get isExpanded() {
    return this.toggle.ariaExpanded === "true";
  }

  // Returns the rows that it shows.
  /** @param {import("./chat_sidebar_row.js").SidebarRow[]} rows @param {boolean} [isShownIfEmpty] */
  render(rows, isShownIfEmpty) {
    const shown = this.isExpanded ? rows : rows.filter(({ staysInView }) => staysInView);
    this.element.hidden = rows.length === 0 && !isShownIfEmpty;
    arrange(
      this.#list,
      shown.map((row) => row.draw()),
    );
    return shown;
  }
}
