// The panel that lists a room's pinned messages, as links to the messages in context.
import { messageExcerpt } from "./chat_format.js";
import { dayLabel } from "./chat_message.js";
import { displayName } from "./chat_people.js";
import { arrange } from "./chat_rows.js";
import { fill, hour, loadFailure, make, name } from "../dom.js";
import { t } from "../language.js";

// A room has at most this many pins, so one page holds all of them.
const PINS_MAX = 100;
const EXCERPT_LENGTH = 220;
const NO_PINS = t("This conversation has no pinned messages. To pin a message, point at it or tap it, and choose Pin.");

export class PinList {
  /** @type {Map<string, {item: HTMLElement, editedAt: number}>} By message key. */
  #listed = new Map();
  // The version of the pins at the latest request, or -1 if a listed message has changed since.
  #version = -1;
  #loading = false;
  #state;
  #room;
  #list = make("ol", "search-results");
  #status = make("div", { className: "search-status soft", role: "status" }, t("Loading…"));
  element = make("div", {}, this.#list, this.#status);

  /** @param {ChatState} state @param {Room} room */
  constructor(state, room) {
    this.#state = state;
    this.#room = room;
  }

  // Notes that a message was edited or deleted. A response that is still on its way may hold the old text.
  /** @param {string} key */
  invalidate(key) {
    if (this.#loading || this.#listed.has(key)) this.#version = -1;
  }

  // Loads the list if it is out of date.
  async render() {
    if (this.#loading || this.#version === this.#state.marks.pinVersion) return;
    this.#loading = true;
    this.#version = this.#state.marks.pinVersion;
    try {
      const { messages } = await this.#state.pages.request(`${this.#room.query}&pinned=true&limit=${PINS_MAX}`);
      // An event may have unpinned a message since the server listed it.
      this.#show(messages.map(({ message }) => message).filter(({ id }) => this.#state.marks.isPinned(id)));
    } catch (why) {
      const retry = () => {
        this.#version = -1;
        this.render();
      };
      fill(this.#status, loadFailure(why, retry));
    }
    this.#loading = false;
    this.render();
  }

  // Unchanged entries are reused, so that they keep the focus.
  /** @param {ChatMessage[]} messages */
  #show(messages) {
    this.#listed = new Map(
      messages.map((message) => {
        const { key, editedAt } = message,
          known = this.#listed.get(key);
        return [key, known?.editedAt === editedAt ? known : { item: this.#item(message), editedAt }];
      }),
    );
    arrange(
      this.#list,
      Array.from(this.#listed.values(), ({ item }) => item),
    );
    fill(this.#status, messages.length === 0 && NO_PINS);
  }

  /** @param {ChatMessage} message */
  #item(message) {
    const { people } = this.#state;
    return make(
      "li",
      {},
      make(
        "a",
        { href: `${this.#room.href}&message=${message.id}` },
        make("span", "soft small", `${dayLabel(message.at)}, ${hour(message.at)}`),
        make("b", {}, name(displayName(people.authorOf(message)))),
        make("span", { dir: "auto" }, messageExcerpt(message, people, EXCERPT_LENGTH)),
      ),
    );
  }
}
