// The view of one room or of the public stream: its messages and its composer. Each room has its own
// instance, bound to its group's UUID, so that a draft can never be posted to another room.
import { box, button, closer, fill, form, hour, icon, make, name } from "./dom.js";
import { Flow } from "./flow.js";
import { Refused } from "./herald.js";
import { address, people } from "./list.js";
import { shield } from "./avatar.js";
import { waiting, writing } from "./write.js";

// Maximum number of senders in the sidebar.
const MOST = 100;

// Creates the search field and the sidebar of senders, which control the same filter.
/** @param {Flow} flow */
function choosing(flow) {
  const search = make("input", { type: "search", placeholder: "Show only…", "aria-label": "Show only what has" });
  const since = make("h2"), list = make("ul");
  /** @type {Map<string, {button: HTMLButtonElement, count: HTMLElement}>} */
  const heard = new Map();
  /** @param {string} login @param {string} text */
  const show = (login, text) => {
    for (const [one, { button }] of heard) button.ariaPressed = `${one === login}`;
    flow.rows.only({ login, text });
  };
  /** @param {string} login Choosing the same user again clears the filter. */
  const choose = (login) => {
    search.value = search.value === login ? "" : login;
    show(search.value, "");
  };
  search.oninput = () => show("", search.value);
  flow.scroll.onclick = ({ target }) => {
    const login = target instanceof Element && target.closest(".shield")?.closest("li")?.dataset.login;
    if (login) choose(login);
  };
  /** @param {string} login @param {number} at */
  const count = (login, at) => {
    if (!since.textContent) since.textContent = `Heard since ${hour(at)}`;
    let one = heard.get(login);
    if (!one) {
      if (heard.size >= MOST) return;
      const number = make("span", "number", "0");
      const button = make("button", { "aria-pressed": "false", onclick: () => choose(login) },
        shield(login), make("span", "cut-short", name(login)), number);
      heard.set(login, (one = { button, count: number }));
      list.append(make("li", {}, button));
    }
    one.count.textContent = `${Number(one.count.textContent) + 1}`;
  };
  return { search: make("div", { className: "search", role: "search" }, icon("search"), search), people: [since, list], count };
}

// Posting in a room is restricted by naming a group of speakers. Returns the name of the one-member group
// that lets only this user post.
/** @param {Me} me */
export const ownGroup = ({ login }) => `${Array.from(login).slice(0, 58).join("")} alone`;

/** @param {Herald} herald @returns {Promise<string>} The group's UUID. */
async function makeOwnGroup(herald) {
  const me = /** @type {Me} */ (herald.me), title = ownGroup(me);
  const { uuid } = await herald.request("GET", `/v1/groups?name=${encodeURIComponent(title)}`).catch((why) => {
    if (why instanceof Refused && why.status === 404) return herald.request("POST", "/v1/groups", { name: title });
    throw why;
  });
  const { members } = await herald.request("GET", `/v1/groups/${uuid}/members?limit=2`);
  if (members.some((/** @type {Person} */ one) => one.uuid !== me.uuid)) throw new Error(`Others are in the group “${title}”, and would speak, too. Take them out, or rename it.`);
  await herald.request("PUT", `/v1/groups/${uuid}/members/${me.uuid}`, {});
  return uuid;
}

export class Room {
  // The last known name of the room.
  name = "";
  /** @type {Group | undefined} */
  // Set only while the user is a member.
  group;
  #fresh = make("span", "number");
  #title = make("div", "title");
  #why = make("p", { className: "why soft", role: "status", hidden: true });
  #quiet = make("p", "quiet");
  #drawn = "";
  #latest = 0;

  /** @param {Page} page @param {string} uuid Empty for the public stream. @param {() => Promise<void>} changed Reloads the user's groups. */
  constructor(page, uuid, changed) {
    const { herald } = page;
    this.herald = herald;
    this.uuid = uuid;
    this.changed = changed;
    this.link = make("a", { href: address("stream", { room: uuid }) });
    this.item = make("li", {}, this.link);
    this.write = herald.me && writing(herald, uuid, () => flow.toEnd(), changed);
    this.waits = waiting(herald, uuid, (text) => this.write?.giveBack(text));
    const flow = (this.flow = new Flow(this.waits.list, this.#quiet));
    const { search, people, count } = choosing(flow);
    this.count = count;

    // Store the time of the last read message, so that it does not count as unread after a reload.
    const key = `read ${herald.me?.uuid} ${uuid}`, read = Number(localStorage.getItem(key));
    flow.counted = (unshown, before) => {
      const count = before + unshown.filter(({ at, activity }) => at > read && activity.authenticated_user !== herald.me?.login).length;
      fill(this.#fresh, `${count}`, make("span", "unseen", " new"));
      if (count > 0) this.link.append(this.#fresh);
      else this.#fresh.remove();
      if (herald.me && !unshown.length && this.#latest > read) localStorage.setItem(key, `${this.#latest}`);
    };
    flow.rows.may = (login) => herald.me !== null && (herald.me.admin || login === herald.me.login);
    flow.rows.remove = ({ login, said: [{ name: which, text }] }) => {
      const dialog = box("Delete this?", make("p", {}, make("b", {}, name(login)), ": ", name(text)),
        make("p", "soft", "It vanishes for all who heard it. This cannot be taken back."), form([], "Delete", async () => {
          await herald.request("DELETE", `/v1/activities/${which}`);
          dialog.close();
        }, closer("Cancel")));
    };

    this.talk = [this.#title, make("div", "tools", search, flow.hold), flow.scroll, this.#why,
      this.write ? this.write.element : make("div", "write", make("p", "grow soft", "You are reading along."),
        make("button", { className: "main", onclick: page.signIn }, "Sign in"))];
    this.side = people;
  }

  get title() {
    return this.uuid ? this.name || "Another room" : "Everybody";
  }

  /** @param {Heard} heard */
  hear(heard) {
    this.#quiet.hidden = true;
    this.#latest = Math.max(this.#latest, heard.at);
    this.count(String(heard.activity.authenticated_user), heard.at);
    this.flow.take(heard);
  }

  // Describes the room's posting restriction. This is only a hint: the server enforces it, and a rejected
  // message returns to the composer.
  /** @param {Group[]} ours */
  #reason(ours) {
    const stays = "What you type stays here.";
    if (!this.group) return this.herald.me ? `You are not in this room. ${stays}` : "A room is heard by who is in it: sign in.";
    if (this.group.muted) return `You are muted in this room: you hear it, and cannot post. ${stays}`;
    if (!this.group.speakers) return "";
    const speakers = ours.find(({ uuid }) => uuid === this.group?.speakers);
    if (!speakers) return `Only others speak in this room just now. ${stays}`;
    return speakers.members === 1 ? "Only you speak in this room." : `Only who is also in ${speakers.name} speaks in this room, as you are.`;
  }

  #tools() {
    const { herald, uuid, group } = this;
    const speakers = async () => {
      await herald.request("PATCH", `/v1/groups/${uuid}`, { speakers: this.group?.speakers ? null : await makeOwnGroup(herald) });
      await this.changed();
    };
    const members = async () => {
      const { membersOf } = await import("./groups.js");
      const dialog = box(`Who is in ${this.title}`, membersOf(herald, uuid, this.changed), closer("Close"));
      // Close the dialog when a member's link navigates to the Users page.
      addEventListener("hashchange", () => dialog.close(), { once: true });
    };
    return [button("Mute…", members), button(group?.speakers ? "Let all speak" : "Only I speak", speakers)];
  }

  /** @param {Group[] | null} ours The user's groups, or null if they have not loaded yet. */
  draw(ours) {
    const group = (this.group = ours?.find(({ uuid }) => uuid === this.uuid));
    this.name = group?.name || this.name;
    const why = this.uuid && ours ? this.#reason(ours) : "";
    const drawn = JSON.stringify([this.title, why, group?.members, group?.speakers]);
    if (drawn === this.#drawn) return;
    this.#drawn = drawn;
    const focus = Array.from(this.#title.children).findIndex((one) => one === document.activeElement);
    fill(this.link, make("span", "cut-short", name(this.title)), this.#fresh.parentNode && this.#fresh);
    fill(this.#title, make("h1", {}, name(this.title)), group && make("span", "soft small wide", people(group.members)),
      ...(group && this.herald.me?.admin ? this.#tools() : []));
    /** @type {HTMLElement | undefined} */ (this.#title.children[focus])?.focus();
    this.#title.className = this.uuid ? "title" : "unseen";
    this.#quiet.textContent = !this.uuid ? "It is quiet. What anybody says from now on appears here."
      : group ? "It is quiet. What is said here is heard by who is in this room, and by nobody else." : "";
    this.#why.textContent = why;
    this.#why.hidden = !why;
    this.write?.call(this.uuid ? this.name || "this room" : "everybody");
  }
}
