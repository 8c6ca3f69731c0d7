// Draws a room's member list. A row stays as it is until its member changes.
import { avatarOf, called, guestTag } from "../avatar.js";
import { PRESENCE_LABELS } from "./chat_members.js";
import { byDisplayName, displayName } from "./chat_people.js";
import { arrange } from "./chat_rows.js";
import { statusLine } from "./chat_status.js";
import { button, make, name } from "../dom.js";
import { t } from "../language.js";

// No group has this UUID. As a room's `speakers`, it lets only moderators post.
const NO_GROUP = "00000000-0000-0000-0000-000000000001";

export class MemberList {
  /** @type {Map<string, HTMLElement>} The drawn elements, by the JSON of what they show. */
  #drawn = new Map();
  #state;
  #room;
  #members;
  #actions;
  #field = make("input", { type: "search", placeholder: t("Find a member"), "aria-label": t("Find a member"), maxLength: 120 });
  #status = make("p", { className: "soft", role: "status" });
  #more = make("button", { className: "bare", onclick: () => this.#members.loadMore() }, t("Show more"));
  element = make("div", "member-list");

  /** @param {ChatState} state @param {Room} room @param {Members} members @param {ChatActions} actions */
  constructor(state, room, members, actions) {
    this.#state = state;
    this.#room = room;
    this.#members = members;
    this.#actions = actions;
    this.#field.oninput = () => members.search(this.#field.value.trim().replace(/^@/, ""));
  }

  // Returns the UUIDs of the members whose rows are within the window.
  onScreen() {
    return [...this.element.querySelectorAll("li")].flatMap((row) => {
      const { top, bottom } = row.getBoundingClientRect();
      return bottom > 0 && top < innerHeight ? (row.dataset.user ?? []) : [];
    });
  }

  /** @returns {[string, ChatMember[]][]} */
  #sections() {
    const { isPublic, isLarge, recent } = this.#room,
      members = this.#members,
      rows = [...members.rows.values()];
    if (isPublic) {
      const senders = new Map(recent.map((message) => [message.login, this.#state.people.authorOf(message)]));
      return [[t("Recent senders"), [...senders.values()].sort(byDisplayName)]];
    }
    // A part of the members in alphabetical order would look complete.
    if (isLarge && members.text) return [[t("Matching members"), rows]];
    if (isLarge) return [[t("In order of joining"), rows.sort((a, b) => (a.position ?? 0) - (b.position ?? 0))]];
    rows.sort(byDisplayName);
    return Object.entries({ ...PRESENCE_LABELS, disabled: t("Disabled") }).map(([status, title]) => [
      title,
      rows.filter((row) => status === (row.disabled ? "disabled" : members.presence(row))),
    ]);
  }

  render() {
    const { people, herald, statuses } = this.#state,
      { info, isLarge, isPublic } = this.#room,
      members = this.#members,
      previous = this.#drawn;
    const focused = /** @type {HTMLElement | null} */ (this.element.querySelector(":focus"))?.dataset.control;
    this.#drawn = new Map();
    /** @param {unknown} look @param {() => HTMLElement} create */
    const keep = (look, create) => {
      const key = JSON.stringify(look),
        element = previous.get(key) ?? create();
      this.#drawn.set(key, element);
      return element;
    };
    /** @param {ChatMember} user */
    const row = (user) => {
      const online = !isPublic && members.presence(user) === "online",
        showsLogin = (isLarge && user.name !== "") || people.hasNamesake(user),
        status = statuses.of(user.uuid, user);
      return keep([{ ...user, online, status }, showsLogin, isLarge], () => this.#row(user, online, showsLogin, status));
    };
    const sections = this.#sections().flatMap(([title, users], index) => {
      const heading = isLarge ? title : `${title} · ${users.length}`,
        list = keep([title, index], () => make("ul"));
      arrange(list, users.map(row));
      return users.length > 0 ? [keep({ heading, index }, () => make("h3", {}, heading)), list] : [];
    });
    const status = members.problem || (members.text && !members.isBusy && !sections[0] ? t("No member has this name.") : "");
    if (this.#status.textContent !== status) this.#status.textContent = status;
    const parts = [
      (isLarge || members.text) && this.#field,
      this.#status,
      ...sections,
      members.next && this.#more,
      herald.me?.admin && info && keep({ speakers: info.speakers }, () => this.#adminTools()),
    ];
    arrange(
      this.element,
      parts.flatMap((part) => part || []),
    );
    if (focused && !this.element.matches(":focus-within"))
      /** @type {HTMLElement | null} */ (this.element.querySelector(`[data-control="${CSS.escape(focused)}"]`))?.focus();
  }

  /** @param {ChatMember} user @param {boolean} online @param {boolean} showsLogin @param {UserStatus} status */
  #row(user, online, showsLogin, status) {
    const { isLarge } = this.#room; // A small room has headings for these states.
    return make(
      "li",
      { "data-user": user.uuid },
      make(
        "button",
        {
          className: "member",
          "data-control": `user ${user.login}`,
          onclick: (/** @type {MouseEvent} */ event) => this.#actions.showProfile(user, event),
        },
        make("span", online ? "presence online" : "presence", avatarOf(user)),
        make(
          "span",
          { className: "cut-short", title: user.name },
          called(displayName(user)),
          showsLogin && make("small", "soft cut-short", name(`@${user.login}`)),
          statusLine(status),
        ),
        isLarge && online && make("span", "unseen", t("Online")),
        isLarge && user.disabled && make("span", "role", t("Disabled")),
        guestTag(user),
        user.moderator && make("span", "role", t("Moderator")),
        user.muted && make("span", "role", t("Muted")),
      ),
    );
  }

  #adminTools() {
    const { herald } = this.#state,
      { uuid, info } = this.#room;
    const toggle = async () => {
      if (!info?.speakers) await herald.request("PUT", `/v1/groups/${uuid}/members/${herald.me?.uuid}`, { moderator: true });
      await herald.request("PATCH", `/v1/groups/${uuid}`, { speakers: info?.speakers ? null : NO_GROUP });
      this.#state.refresh();
    };
    return make(
      "div",
      "member-tools",
      // The button could not restore a rule that names a group, so only the room's settings change such a rule.
      !info?.user_room &&
        [undefined, NO_GROUP].includes(info?.speakers) &&
        button(info?.speakers ? t("Allow everyone to post") : t("Make read-only"), toggle, { "data-control": "speakers" }),
      make("a", { href: `#${info?.user_room ? "rooms" : "groups"}?open=${uuid}` }, t("Room settings")),
    );
  }
}
