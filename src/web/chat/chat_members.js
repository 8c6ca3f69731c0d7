// A room's member list with presence.
import { avatarOf, called } from "../avatar.js";
import { displayName, memberPage } from "./chat_people.js";
import { GENERAL } from "./chat_room.js";
import { button, fill, make, name, pause } from "../dom.js";

// An older node sends no presence events, so presence is polled while the list is visible, until the first event arrives.
const POLL_MS = 10_000;
// The least interval between two reloads of the list, because an import can add hundreds of members.
const RELOAD_MS = 2000;
const MEMBERS_MAX = 5000;
const SHOWN_STEP = 100;
// No group has this UUID. As a room's `speakers`, it lets only moderators post.
const NO_GROUP = "00000000-0000-0000-0000-000000000001";
const byName = new Intl.Collator(undefined, { numeric: true }).compare;

/** @param {Herald} herald @param {string} path @param {string} filter @returns {Promise<ChatMember[]>} */
async function fetchMembers(herald, path, filter) {
  const members = [];
  for (let after = ""; members.length < MEMBERS_MAX;) {
    const page = await memberPage(herald, path, `${filter}${after}`);
    members.push(...page.members);
    if (!page.next) break;
    after = `&after=${encodeURIComponent(page.next)}`;
  }
  return members;
}

// Returns the value of `online` whose list agrees with the presence events. An older node knows only `true`.
/** @param {Herald} herald */
async function onlineFilter(herald) {
  const { features } = await herald.request("GET", "/v1/features").catch((why) => {
    if (why.status !== 404) throw why;
    return { features: [] };
  });
  return features.includes("presence") ? "here" : "true";
}

export class MemberList {
  /** @type {ChatMember[]} The members who can take part. */
  members = [];
  /** @type {ChatMember[]} */
  #disabled = [];
  /** @type {number | undefined} The room's number of members when the list was loaded. */
  #count;
  /** @type {Set<string>} The users who are listed, or for whom the list has already been reloaded. */
  #known = new Set();
  /** @type {Map<string, boolean>} The presence events since the latest request for presence, which are newer than its response. */
  #presenceEvents = new Map();
  #getsEvents = false;
  #missedEvents = false;
  #reloading = false;
  #reloadAgain = false;
  #closed = false;
  /** @type {Set<string> | null} The UUIDs of the members who are online, or null if that is unknown. */
  #online = null;
  #shown = SHOWN_STEP;
  #problem = "";
  #look = "";
  #timer;
  #state;
  #room;
  #actions;
  #changed;
  element = make("div", "member-list");

  /** @param {ChatState} state @param {Room} room @param {ChatActions} actions @param {() => void} changed Asks for a call of render(). */
  constructor(state, room, actions, changed) {
    this.#state = state;
    this.#room = room;
    this.#actions = actions;
    this.#changed = changed;
    this.#timer = setInterval(() => document.hidden || this.#poll(), POLL_MS);
  }

  // The members, including the disabled ones.
  get all() {
    return [...this.members, ...this.#disabled];
  }

  close() {
    this.#closed = true;
    clearInterval(this.#timer);
  }

  #poll() {
    const { info, isDirect } = this.#room;
    const visible = this.element.offsetParent || isDirect;
    if (info?.members !== this.#count || (visible && this.#missedEvents && !this.#problem)) this.reload();
    else if (visible && !this.#getsEvents) this.loadPresence();
  }

  // Calls during a reload, or shortly after it, are merged into one further reload.
  async reload() {
    this.#reloadAgain = true;
    if (this.#reloading) return;
    this.#reloading = true;
    while (this.#reloadAgain && !this.#closed) {
      this.#reloadAgain = false;
      await this.load();
      await pause(RELOAD_MS);
    }
    this.#reloading = false;
  }

  // Applies a `members` or `presence` event of any room.
  /** @param {MemberEvent} event */
  apply({ group, user, online }) {
    const { isDirect, uuid } = this.#room;
    if (group !== (isDirect ? GENERAL : uuid)) return;
    if (online === undefined) return void (isDirect || this.reload());
    this.#getsEvents = true;
    this.#presenceEvents.set(user, online);
    if (online) {
      this.#online?.add(user);
      this.noticeActive(user);
    } else if (user !== this.#state.herald.me?.uuid) this.#online?.delete(user);
    this.#changed();
  }

  // Reloads the list if it lacks a user who has just posted or come online. An older node reports a new member in no other way.
  /** @param {string} user */
  noticeActive(user) {
    if (!user || this.#room.isDirect || this.#problem || this.#count === undefined || this.#known.has(user)) return;
    this.#known.add(user);
    this.reload();
  }

  async load() {
    const { herald, people } = this.#state,
      room = this.#room;
    if (!room.info) return;
    if (room.isDirect) this.#count = room.info.members;
    else {
      try {
        const all = (await fetchMembers(herald, room.path, "")).sort((a, b) => byName(displayName(a), displayName(b)));
        for (const member of all) people.learn(member);
        this.members = all.filter(({ disabled }) => !disabled);
        this.#disabled = all.filter(({ disabled }) => disabled);
        for (const { uuid } of this.#disabled) this.#known.delete(uuid);
        for (const { uuid } of this.members) this.#known.add(uuid);
        this.#problem = "";
        this.#changed();
        // The header shows the number from the room's description.
        if (all.length !== room.info?.members) await this.#state.lookUp(room).catch(() => {});
      } catch (why) {
        this.#problem =
          /** @type {Refused} */ (why).status === 403
            ? "Only admins can list all users on this server."
            : /** @type {Error} */ (why).message;
      }
      this.#count = room.info?.members;
      this.#changed();
    }
    await this.loadPresence();
  }

  // Call this after a reconnect. Events are not replayed, so the next poll catches up, and a failed list is loaded at once.
  retry() {
    this.#missedEvents = true;
    if (this.#problem) this.load();
  }

  // Presence is visible only within a room, so a direct conversation takes it from General.
  async loadPresence() {
    const { herald, general } = this.#state,
      { info, isDirect, path } = this.#room;
    if (!info || this.#problem || (isDirect && !general)) return;
    this.#presenceEvents.clear();
    this.#missedEvents = false;
    const online = await onlineFilter(herald)
      .then((filter) => fetchMembers(herald, isDirect ? `/v1/groups/${GENERAL}` : path, `&online=${filter}`))
      .catch(() => null);
    this.#missedEvents ||= !online;
    const states = new Map([...(online ?? []).map(({ uuid }) => /** @type {const} */ ([uuid, true])), ...this.#presenceEvents]);
    this.#online = online && new Set([herald.me?.uuid ?? "", ...[...states.keys()].filter((user) => states.get(user))]);
    for (const member of online ?? []) this.noticeActive(member.uuid);
    this.#changed();
  }

  // Returns "Online", "Offline", or an empty string if that is unknown.
  /** @param {string} uuid */
  presence(uuid) {
    const known = this.#room.isDirect || this.members.some((member) => member.uuid === uuid);
    return !this.#online || !known ? "" : this.#online.has(uuid) ? "Online" : "Offline";
  }

  render() {
    const { people, herald } = this.#state,
      room = this.#room,
      online = this.#online;
    const senders = () =>
      [...new Set(room.recent.map(({ login }) => login))].sort(byName).map((login) => people.authorOf({ author: "", login }));
    /** @type {[string, ChatMember[]][]} */
    const sections = room.isPublic
      ? [["Recent senders", senders()]]
      : !online
        ? [["All members", this.members]]
        : [
            ["Online", this.members.filter(({ uuid }) => online.has(uuid))],
            ["Offline", this.members.filter(({ uuid }) => !online.has(uuid))],
          ];
    sections.push(["Disabled", this.#disabled]);
    const look = JSON.stringify([
      sections.map(([title, users]) => [title, users.length, users.slice(0, this.#shown)]),
      this.#problem,
      room.info?.speakers,
    ]);
    if (look === this.#look) return;
    this.#look = look;
    const focused = /** @type {HTMLElement | null} */ (this.element.querySelector(":focus"))?.dataset.control;
    const more = () => ((this.#shown += SHOWN_STEP), this.render());
    fill(
      this.element,
      this.#problem && make("p", "soft", this.#problem),
      ...sections
        .filter(([, users]) => users.length > 0)
        .flatMap(([title, users]) => [
          make("h3", {}, `${title} · ${users.length.toLocaleString()}`),
          make("ul", {}, ...users.slice(0, this.#shown).map((user) => this.#row(user, title))),
          users.length > this.#shown && make("button", { className: "bare", "data-control": title, onclick: more }, "Show more"),
        ]),
      herald.me?.admin && room.info && this.#adminTools(),
    );
    if (focused)
      /** @type {HTMLElement | null} */ (this.element.querySelector(`[data-control="${CSS.escape(focused)}"]`))?.focus();
  }

  /** @param {ChatMember} user @param {string} section */
  #row(user, section) {
    return make(
      "li",
      {},
      make(
        "button",
        { className: "member", "data-control": `user ${user.login}`, onclick: () => this.#actions.showProfile(user) },
        make("span", section === "Online" ? "presence online" : "presence", avatarOf(user)),
        make("span", "cut-short", called(displayName(user))),
        this.#state.people.hasNamesake(user) && make("span", "soft small cut-short", name(`@${user.login}`)),
        user.moderator && make("span", "role", "Moderator"),
        user.muted && make("span", "role", "Muted"),
      ),
    );
  }

  #adminTools() {
    const { herald } = this.#state,
      { uuid, isGeneral, info } = this.#room;
    const toggle = async () => {
      if (!info?.speakers) await herald.request("PUT", `/v1/groups/${uuid}/members/${herald.me?.uuid}`, { moderator: true });
      await herald.request("PATCH", `/v1/groups/${uuid}`, { speakers: info?.speakers ? null : NO_GROUP });
      this.#state.refresh();
    };
    return make(
      "div",
      "member-tools",
      // The button could not restore a rule that names a group, so only the room's settings change such a rule.
      !isGeneral &&
        !info?.user_room &&
        [undefined, NO_GROUP].includes(info?.speakers) &&
        button(info?.speakers ? "Allow everyone to post" : "Make read-only", toggle, { "data-control": "speakers" }),
      make("a", { href: `#${info?.user_room ? "rooms" : "groups"}?open=${uuid}` }, "Room settings"),
    );
  }
}
