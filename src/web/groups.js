// The Groups admin page: manages groups, their members, and who can post in their rooms.
import { box, button, closer, form, inRow, make, name, toast, when } from "./dom.js";
import { address, byLogin, list, people, search } from "./list.js";
import { columns, Entry, panel } from "./panel.js";
import { allGroups, marks } from "./users.js";
import { handOut } from "./handout.js";
import { called, shield } from "./avatar.js";

// Maximum number of suggestions in the "Add member" search.
const ENOUGH = 8;

/** @param {Person} one @param {Node} called @param {Node[]} tools */
const line = ({ login, name: real, muted }, called, ...tools) => make("li", "row", shield(login),
  make("span", "grow", called, ...marks({ muted }), make("span", "soft small line", name(real))), ...tools);

// Returns all members of a group.
/** @param {Herald} herald @param {string} uuid @returns {Promise<Person[]>} */
async function allMembers(herald, uuid) {
  const members = [];
  let next = "";
  do {
    const part = await herald.request("GET", `/v1/groups/${uuid}/members?limit=1000${next && `&after=${encodeURIComponent(next)}`}`);
    members.push(...part.members);
    next = part.next;
  } while (next);
  return members;
}

// Returns a group's member list, with controls to add, mute and remove members.
/** @param {Herald} herald @param {string} uuid @param {() => void} told Called after each change. */
export function membersOf(herald, uuid, told) {
  const path = `/v1/groups/${uuid}`;
  const changed = () => {
    members.load();
    told();
  };
  const put = (/** @type {string} */ who, muted = false) => herald.request("PUT", `${path}/members/${who}`, { muted }).then(changed);
  /** @type {{members: Person[], next: string | null}} */
  let read = { members: [], next: null };
  let shown = 0;
  const inside = make("ul", "people");
  // The server does not sort by username, so fetch up to 1,000 members and sort them here. A partial list
  // stays unsorted, because it would otherwise look complete.
  const members = list(inside, async (after) => {
    if (!after) {
      read = await herald.request("GET", `${path}/members?limit=1000`);
      if (!read.next) read.members.sort(byLogin);
      shown = 0;
    }
    return { rows: read.members.slice(shown, (shown += 100)), next: shown < read.members.length ? "more" : read.next };
  }, (/** @type {Person} */ one) => {
    const { uuid: who, login, muted } = one;
    const out = async () => {
      await herald.request("DELETE", `${path}/members/${who}`);
      changed();
      const undo = toast(name(login), " was removed from the group.", button("Undo", async () => {
        await put(who, muted);
        undo.remove();
      }));
    };
    const speak = muted ? "Unmute" : "Mute";
    return line(one, make("a", { href: address("people", { group: uuid, open: who }) }, called(login)),
      button(speak, () => put(who, !muted), { "aria-label": `${speak}: ${login}` }), button("Remove", out, { "aria-label": `Remove: ${login}` }));
  }, (count) => [count ? "" : "No members yet."]);

  const found = make("ul", "people offered");
  const offered = list(found, async () => {
    const text = add.input.value.trim();
    const { identities } = text ? await herald.request("GET", `/v1/identities?limit=${ENOUGH}&begins=${encodeURIComponent(text)}`) : { identities: [] };
    return { rows: identities, next: null };
  }, (/** @type {Person} */ one) => line(one, called(one.login), read.members.some((other) => other.uuid === one.uuid) ? make("span", "soft", "Already a member") : button("Add", async () => {
    await put(one.uuid);
    add.input.value = "";
    add.input.focus();
    offered.load();
  }, { "aria-label": `Add: ${one.login}` })), (count) => [count || !add.input.value.trim() ? "" : "No matching users."]);
  const add = search("Add member", "Add member…", found, offered.load, "add");

  members.load();
  return make("div", "members", add.whole, found, offered.foot, inside, members.foot);
}

/** @param {Page} page @param {string} uuid @param {{close: () => void, changed: () => void}} on */
async function group(page, uuid, on) {
  const { herald } = page;
  const path = `/v1/groups/${uuid}`;
  const entry = new Entry(herald, path);
  const [all] = await Promise.all([allGroups(herald), entry.read()]);
  const heading = name(entry.now.name);
  const rename = when(form([{ name: "name", label: "Name", value: entry.now.name }], "Save", async (values) => {
    await entry.save(values, { name: "name" });
    heading.textContent = entry.now.name;
    on.changed();
    toast("Saved.");
  }), (field) => !entry.has("name", field("name")));
  rename.classList.add("short");

  const wrong = make("small", { className: "wrong", role: "alert" });
  // Arrow keys fire changes in quick succession, so send the requests in order.
  let last = Promise.resolve();
  const choose = () => (last = last.then(() => entry.change({ speakers: speakers.value || null })).then(() => {
    wrong.textContent = "";
    toast("Saved.");
  }, (why) => {
    speakers.value = entry.now.speakers || "";
    wrong.textContent = why.message;
  }));
  const choices = [["", "All members"], ...all.filter((one) => one.uuid !== uuid || one.uuid === entry.now.speakers).map((one) => [one.uuid, `Members who are also in ${one.name}`])];
  if (entry.now.speakers && !choices.some(([value]) => value === entry.now.speakers)) choices.push([entry.now.speakers, "Nobody (the chosen group was deleted)"]);
  const speakers = make("select", { onchange: choose }, ...choices.map(([value, text]) => make("option", { value, selected: value === entry.now.speakers }, text)));

  const remove = () => entry.remove(entry.now.name, [make("p", {}, "This deletes the group and its member list, but no accounts. It cannot be undone.")], () => {
    on.changed();
    on.close();
  });
  const logins = () => allMembers(herald, uuid).then((members) => handOut(page, `Logins for ${entry.now.name}`, members), (why) => toast(why.message));
  const whole = panel(on.close, heading);
  whole.append(rename, make("div", {}, make("h3", {}, "Members"), membersOf(herald, uuid, on.changed)),
    make("label", {}, "Who can post in the room", speakers, make("small", {}, "Only members can read the room. Add yourself to see it in Chat."), wrong),
    inRow(make("button", { onclick: logins }, "Passwords or invitation links…"),
      make("span", "grow"), make("button", { className: "alarm", onclick: remove }, "Delete…")));
  return whole;
}

/** @type {Tab} */
export const open = (root, page) => {
  const { herald } = page;
  const at = { open: "" };
  const close = () => (location.hash = address("groups", {}));
  const body = make("ul", "keys");
  const groups = list(body, async () => {
    const text = find.input.value.trim().toLowerCase();
    return { rows: (await allGroups(herald)).filter((one) => one.name.toLowerCase().includes(text)), next: null };
  }, (/** @type {Group} */ one) => make("li", {}, make("a", { href: address("groups", { open: one.uuid }), "aria-current": one.uuid === at.open ? "true" : undefined },
    name(one.name), make("span", "soft number", people(one.members)))), (count) => {
    const text = find.input.value.trim();
    return count ? [] : [make("span", {}, text ? "No matching groups." : "No groups yet."),
      text && button(`Create ${text}`, async () => create(text), { className: "main" })];
  });
  const find = search("Search groups", "Name…", body, groups.load);
  const create = (/** @type {string} */ text) => {
    const dialog = box("New group", form([{ name: "name", label: "Name", value: text, hint: "For example, a team or a class" }], "Create group", async (values) => {
      const { uuid } = await herald.request("POST", "/v1/groups", values);
      dialog.close();
      find.input.value = "";
      location.hash = address("groups", { open: uuid });
    }, closer("Cancel")));
  };
  const look = columns(root, "Groups", "Each group has its own chat room.", [button("New group", async () => create(""), { className: "main" })],
    [find.whole], [body, groups.foot], close);
  return {
    shown: async (query) => {
      at.open = query.get("open") || "";
      groups.load();
      await look(at.open ? group(page, at.open, { close, changed: groups.load }) : null, find.input);
    },
  };
};
