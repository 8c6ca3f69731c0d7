// The menu of a conversation in the sidebar, which marks it as read or unread, or as a favourite.
import { Menu } from "./chat_menu.js";
import { iconButton } from "./chat_message.js";
import { favoriteLabel, isFavorite, setFavorite } from "./chat_room_menu.js";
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
    // The button stays visible while its menu is open, even in a browser that gives buttons no focus.
    this.#menu.element.addEventListener("toggle", () =>
      this.#button.classList.toggle("open", this.#menu.element.matches(":popover-open")),
    );
    link.onclick = (event) => {
      if (!event.altKey || !this.#canMark) return;
      event.preventDefault();
      this.#menu.run(() => state.unreadMarks.markNewest(room));
    };
  }

  get #canMark() {
    return this.#state.unreadMarks.isOffered(this.#room) && this.#room.last > 0;
  }

  /** @param {number} badges The number of the entry's badges, which the button must not cover. */
  render(badges) {
    const label = t("Options for {name}", { name: this.#room.title });
    Object.assign(this.#button, { hidden: !this.#room.info, title: label, ariaLabel: label });
    this.#button.dataset.badges = `${badges}`;
    this.#menu.element.ariaLabel = label;
    this.#hasBadge = badges > 0;
  }

  #fill() {
    this.#menu.element.replaceChildren();
    if (this.#hasBadge) this.#menu.add(t("Mark as read"), () => this.#markRead());
    else if (this.#canMark) this.#menu.add(t("Mark as unread"), () => this.#state.unreadMarks.markNewest(this.#room));
    const favorite = isFavorite(this.#state, this.#room);
    this.#menu.add(favoriteLabel(favorite), () => setFavorite(this.#state, this.#room, !favorite));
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
