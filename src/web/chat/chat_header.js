// The header of the open conversation: its name, its topic and other details, and the menu that opens from the name.
import { formatInline } from "./chat_format.js";
import { guardHosts } from "./chat_links.js";
import { PRESENCE_LABELS } from "./chat_members.js";
import { Menu } from "./chat_menu.js";
import { iconButton } from "./chat_message.js";
import { listNames } from "./chat_people.js";
import { roomName, roomSymbol, statusSymbol } from "./chat_room_labels.js";
import { statusLine } from "./chat_status.js";
import { isWatched } from "./chat_timeline.js";
import { fill, icon, make, name } from "../dom.js";
import { t, tn } from "../language.js";

/**
 * @typedef {object} MenuItem
 * @property {string} label
 * @property {(room: Room) => unknown} offered Returns whether the item applies to a room.
 * @property {(room: Room) => unknown} run If it returns a promise that rejects, the error is shown.
 * @property {string} [symbol] With an icon, the item also has a button in the header, except on a phone.
 */

/** @param {number} count */
export const memberCount = (count) => tn("{count} member", "{count} members", count);

/** @param {string} topic */
export function formatTopic(topic) {
  const element = make("bdi", { className: "topic", translate: false }, ...formatInline(topic));
  guardHosts(element.querySelectorAll(".labelled"));
  return element;
}

// Returns the short facts that follow the name. Falsy values stand for facts that do not apply.
/** @param {Room} room @param {About} about @param {string} presence */
function detailsOf({ info, isDirect, isPublic, peerLogin }, about, presence) {
  if (isPublic)
    return [
      about.anonymous === "accept" ? t("Visible to everyone, also without an account") : t("Visible to all users except guests"),
    ];
  if (!info) return [];
  if (isDirect) return [peerLogin && `@${peerLogin}`, PRESENCE_LABELS[presence], info.blocked && t("Blocked")];
  return [
    info.temporary && t("Temporary"),
    info.members && memberCount(info.members),
    info.participants?.map(({ login }) => `\u2068@${login}\u2069`).join(", "),
    info.archived && t("Archived"),
    info.speakers && t("Read-only"),
    !info.history && t("No history"),
    info.history &&
      info.max_age &&
      (info.max_age.endsWith("d")
        ? tn("Messages are kept for {count} day", "Messages are kept for {count} days", parseInt(info.max_age))
        : t("Messages are kept for {duration}", { duration: info.max_age })),
  ];
}

/** @param {{count: number, names: string[]}} guests */
function guestNotice({ count, names }) {
  if (!names[0]) return tn("{count} guest can read this room.", "{count} guests can read this room.", count);
  const rest = count - names.length,
    all = rest > 0 ? [...names, tn("{count} other", "{count} others", rest)] : names;
  return tn("{count} guest can read this room: {names}.", "{count} guests can read this room: {names}.", count, {
    names: listNames(all.map((name) => ({ uuid: "", login: "", name }))),
  });
}

// Returns the text that tells the members who can read or write the room.
/** @param {Room} room @param {About} about */
const audienceOf = ({ info, isGeneral }, about) =>
  [
    isGeneral &&
      info &&
      about.registration === "open" &&
      t("Registration is open, so anyone can create an account and read General."),
    info?.blocked && t("You have blocked this user, who cannot send you direct messages."),
    info?.guests && guestNotice(info.guests),
    info?.webhooks?.length && t("Webhooks connect this room to other services: {names}", { names: info.webhooks.join(", ") }),
  ]
    .filter(Boolean)
    .join(" ");

export class RoomHeader {
  /** @type {{item: MenuItem, controls: HTMLElement[]}[]} */
  #items = [];
  /** @type {Room | undefined} */
  #room;
  #look = "";
  #state;
  #heading = make("h1");
  #symbol = make("span", "room-symbol");
  #details = make("p", "soft small cut-short");
  #opener = make("button", { className: "bare", title: t("Room menu") });
  #menu = new Menu(this.#opener);
  #buttons = make("div", "chat-tools");
  notice = make("p", { className: "chat-notice names", hidden: true });

  /** @param {ChatState} state @param {Node[]} tools Stand at the end of the bar. */
  constructor(state, ...tools) {
    this.#state = state;
    const title = make("div", "chat-title", this.#symbol, this.#heading, this.#menu.element, this.#details);
    this.element = make("header", "chat-header", title, this.#buttons, ...tools);
  }

  // Appends items to the menu.
  /** @param {MenuItem[]} items */
  add(...items) {
    for (const item of items) {
      const run = () => this.#room && item.run(this.#room),
        controls = [this.#menu.add(item.label, run)];
      if (item.symbol) controls.push(this.#buttons.appendChild(iconButton(item.symbol, item.label, () => this.#menu.run(run))));
      this.#items.push({ item, controls });
    }
  }

  focus() {
    this.#opener.focus();
  }

  /** @param {Room} room @param {Members} members In a direct conversation, they have the other user's presence and status. */
  render(room, members) {
    const { herald, publicStream, publicGap, statuses } = this.#state,
      { key, title, info } = room,
      presence = members.presence(members.rows.get(room.uuid)),
      status = statuses.ofPeer(room, members, () => isWatched(this.element));
    // An open menu must not act on another room than the one that it was opened for.
    if (room !== this.#room) this.#menu.close();
    this.#room = room;
    const offered = this.#items.filter(({ item }) => item.offered(room)),
      isOff = room.isPublic && !publicStream;
    const details = isOff ? "" : detailsOf(room, herald.about, presence).filter(Boolean).join(" · "),
      notice = room.isPublic && !isOff ? publicGap : audienceOf(room, herald.about);
    const look = JSON.stringify([
      key,
      title,
      info?.private,
      info?.avatar,
      info?.guest,
      info?.topic,
      details,
      status,
      notice,
      offered.map(({ item }) => item.label),
    ]);
    if (look === this.#look) return;
    this.#look = look;
    for (const entry of this.#items) for (const control of entry.controls) control.hidden = !offered.includes(entry);
    const label = make("span", "cut-short", ...roomName(title, info));
    fill(this.#opener, label, statusSymbol(info), icon("expand"));
    // Inserting the button again would take the focus from it.
    if (offered.length === 0) fill(this.#heading, label);
    else if (!this.#opener.isConnected) fill(this.#heading, this.#opener);
    fill(this.#symbol, roomSymbol(room));
    const remark = info?.topic ? formatTopic(info.topic) : statusLine(status);
    fill(this.#details, details, details && remark && " · ", remark);
    this.#details.title = info?.topic ?? "";
    this.notice.textContent = notice;
    this.notice.hidden = !notice;
  }
}
