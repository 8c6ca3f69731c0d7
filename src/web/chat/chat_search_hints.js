// The list below the search field that names the filters, and completes them and the conversation after `in:`.
import { roomFilter, roomsLike } from "./chat_search_filters.js";
import { Suggestions } from "./chat_suggestions.js";
import { isComposing, make, name } from "../dom.js";
import { t } from "../language.js";

// Each row has a filter, its description, and the feature that must be turned on.
const FILTERS = [
  ["from:", t("By a user"), ""],
  ["in:", t("In a room"), ""],
  ["in:@", t("In your direct messages with a user"), ""],
  ["has:file", t("With a file"), "files"],
  ["before:", t("Before a day, such as 2027-01-31"), ""],
  ["after:", t("After a day, such as 2027-01-31"), ""],
];

export class SearchHints {
  #state;
  #field;
  #list;

  /** @param {ChatState} state @param {HTMLInputElement} field */
  constructor(state, field) {
    this.#state = state;
    this.#field = field;
    this.#list = new Suggestions(field, t("Search filters"));
    field.after(this.#list.element);
    field.addEventListener("blur", () => this.hide());
    field.addEventListener("keydown", (event) => {
      if (event.altKey || isComposing(event) || this.#list.handle(event)) return;
      if (event.key !== "Escape" || !this.isShown) return;
      event.preventDefault();
      this.hide();
    });
  }

  get isShown() {
    return !this.#list.element.hidden;
  }

  hide() {
    this.#list.show([]);
  }

  // Lists what can complete the word before the caret. Nothing is preselected, so that Enter still searches.
  show() {
    const field = this.#field,
      end = field.selectionEnd ?? 0,
      start = field.value.slice(0, end).search(/\S*$/),
      word = field.value.slice(start, end),
      room = /^in:(.*)/i.exec(word)?.[1];
    /** @param {string} text @param {string} label @param {Node | string} description */
    const choice = (text, label, description) => ({
      content: [make("b", {}, name(label)), make("span", "soft small", description)],
      choose: () => {
        field.setRangeText(text, start, end, "end");
        if (text.endsWith(" ")) this.hide();
        else this.show();
      },
    });
    const choices =
      room === undefined
        ? FILTERS.filter(
            ([filter, , feature]) => filter.startsWith(word.toLowerCase()) && (!feature || this.#state.features.has(feature)),
          ).map(([filter, description]) => choice(/[:@]$/.test(filter) ? filter : `${filter} `, filter, description))
        : roomsLike(this.#state, room).map((one) =>
            choice(`${roomFilter(this.#state, one)} `, one.title, name(one.peerLogin && `@${one.peerLogin}`)),
          );
    this.#list.show(choices, false);
  }
}
