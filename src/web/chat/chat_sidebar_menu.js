// The menu of a conversation in the sidebar, which marks it as read or unread.
import { Menu } from "./chat_menu.js";
import { iconButton } from "./chat_message.js";
import { t } from "../language.js";

export class SidebarMenu {
  #button = iconButton("more", "", () => this.#fill());
  #menu = new Menu(this.#button);
  elements = [this.#button, this.#menu.element];
  #hasBadge = false;
  #state;
  #room;

  /** @param {ChatState} state @param {Room} room @param {HTMLElement} link The conversation's entry. */
  constructor(state, room, link) {
    this.#state = state;
    this.#room = room;
    link.onclick = (event) => {
      if (!event.altKey || this.#button.hidden) return;
      event.preventDefault();
      this.#menu.run(() => state.unreadMarks.markNewest(room));
    };
  }

  // Only the open conversation's button is a tab stop, so that the way through the sidebar is not twice as long.
  /** @param {boolean} isOffered @param {boolean} isCurrent @param {boolean} hasBadge */
  render(isOffered, isCurrent, hasBadge) {
    const label = t("Options for {name}", { name: this.#room.title });
    Object.assign(this.#button, { hidden: !isOffered, tabIndex: isCurrent ? 0 : -1, title: label, ariaLabel: label });
    this.#menu.element.ariaLabel = label;
    this.#hasBadge = hasBadge;
  }

  #fill() {
    this.#menu.element.replaceChildren();
    if (this.#hasBadge) this.#menu.add(t("Mark as read"), () => this.#markRead());
    else this.#menu.add(t("Mark as unread"), () => this.#state.unreadMarks.markNewest(this.#room));
  }

  // The entry's badges also count the threads of a direct conversation, and those that mention the user.
  #markRead() {
    const { threads, mentions, markers, unreadMarks } = this.#state,
      room = this.#room,
      named = mentions.inReplies(room).map(({ thread }) => thread);
    for (const place of [room, ...threads.unreadIn(room).filter(({ id }) => room.isPersonal || named.includes(id))]) {
      markers.markRead(place, place.last);
      unreadMarks.clear(place);
    }
  }
}
