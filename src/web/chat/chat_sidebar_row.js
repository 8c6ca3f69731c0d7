// One conversation in the sidebar. Its elements are created when it is first shown, and change only when their content does.
import { draftsIn } from "./chat_drafts.js";
import { badges, roomName, roomSymbol, statusSymbol } from "./chat_room_labels.js";
import { isFavorite } from "./chat_room_menu.js";
import { SidebarMenu } from "./chat_sidebar_menu.js";
import { fill, icon, make } from "../dom.js";
import { t } from "../language.js";

// The kinds of news, from the least to the most urgent.
export const URGENCY = { none: 0, unread: 1, direct: 2, mention: 3 };

// Returns what a room's entry shows as new. If only a thread has caused that, `href` leads to the thread.
/** @param {ChatState} state @param {Room} room @returns {RoomNews} */
function newsOf(state, room) {
  if (room.isQuiet || !room.info)
    return { unread: room.mark ? room.badge : 0, mentions: 0, hasActivity: !room.isQuiet && room.hasActivity };
  const threads = room.isPersonal ? state.threads.unreadIn(room) : [],
    named = state.mentions.inReplies(room),
    // A reply that was also sent to the room is already in its count.
    inRoom = [...(threads.length > 0 ? room.recent : []), ...threads.flatMap(({ reply }) => reply ?? [])].filter(
      (one) => one.inRoom && !state.isOwn(one) && state.threads.isUnread(one),
    ),
    replies = Math.max(0, threads.reduce((sum, { badge }) => sum + badge, 0) - new Set(inRoom.map(({ id }) => id)).size),
    root = named[0]?.thread ?? (replies > 0 ? threads[0].id : 0);
  return {
    unread: room.badge + replies,
    mentions: room.unreadMentions + named.length,
    hasActivity: room.hasActivity,
    href: root && room.badge === 0 ? room.address(root, 0) : undefined,
  };
}

// Marks a room whose notification level is not its default. Users expect every direct message to notify them.
/** @param {Room} room */
function levelMark({ level, defaultLevel, isPersonal }) {
  if (level === (isPersonal ? "all" : defaultLevel)) return null;
  const title = { all: t("Notifies of all messages"), mentions: t("Notifies of mentions"), none: t("Notifications are off") }[
    level
  ];
  return make("span", { title }, icon(level === "none" ? "silent" : "bell"), make("span", "unseen", title));
}

export class SidebarRow {
  /** @type {RoomNews} */
  news = { unread: 0, mentions: 0, hasActivity: false };
  urgency = URGENCY.none;
  isCurrent = false;
  isFavorite = false;
  hasUnsent = false;
  /** @type {{item: HTMLElement, link: HTMLElement, menu: SidebarMenu} | undefined} */
  #parts;
  #look = "";
  #state;

  /** @param {ChatState} state @param {Room} room */
  constructor(state, room) {
    this.#state = state;
    this.room = room;
  }

  // A room whose notifications are off is not urgent, unless the user has marked it or is mentioned.
  /** @param {boolean} isCurrent @param {boolean} hasUnsent */
  update(isCurrent, hasUnsent) {
    const { room } = this,
      { unread, mentions, hasActivity } = (this.news = newsOf(this.#state, room));
    this.isCurrent = isCurrent;
    this.isFavorite = isFavorite(this.#state, room);
    this.hasUnsent = hasUnsent;
    if (mentions) this.urgency = URGENCY.mention;
    else if (this.#isSilent || !(unread || hasActivity)) this.urgency = URGENCY.none;
    else this.urgency = room.isPersonal ? URGENCY.direct : URGENCY.unread;
    return this;
  }

  get #isSilent() {
    return this.room.level === "none" && !this.room.mark;
  }

  // Whether a folded section shows the row.
  get staysInView() {
    return this.isCurrent || this.hasUnsent || this.urgency > URGENCY.none;
  }

  get link() {
    return (this.#parts ??= this.#create()).link;
  }

  #create() {
    const link = make("a"),
      menu = new SidebarMenu(this.#state, this.room, link);
    return { link, menu, item: make("li", {}, link, ...menu.elements) };
  }

  draw() {
    const { room, news, isCurrent } = this,
      { title, info } = room,
      { item, link, menu } = (this.#parts ??= this.#create()),
      showsDraft = this.hasUnsent && !isCurrent,
      // A room that the user has left shows no messages, so nothing else leads to the draft of a thread.
      href = news.href ?? room.address(info ? 0 : (draftsIn(this.#state, room)[0] ?? 0), 0),
      look = JSON.stringify([
        href,
        title,
        !info,
        info?.user_room,
        info?.private,
        info?.archived,
        info?.avatar,
        info?.guest,
        room.isPersonal && info?.members,
        room.defaultLevel,
        room.level,
        news,
        isCurrent,
        showsDraft,
        this.#isSilent,
      ]);
    if (look === this.#look) return item;
    this.#look = look;
    link.setAttribute("href", href);
    link.ariaCurrent = isCurrent ? "page" : null;
    // The arrow keys reach the other rows, so that Tab need not pass hundreds of them.
    link.tabIndex = isCurrent ? 0 : -1;
    link.className = this.#isSilent ? "silent" : news.unread || news.hasActivity ? "unread" : "";
    menu.render(Math.sign(news.unread) + Math.sign(news.mentions));
    fill(
      link,
      roomSymbol(room),
      make("span", info?.guest ? "room-name cut-short" : "room-name grow cut-short", ...roomName(title, info)),
      statusSymbol(info),
      showsDraft && make("span", { title: t("Draft") }, icon("edit"), make("span", "unseen", t("draft"))),
      levelMark(room),
      ...badges(room, news),
    );
    return item;
  }
}
