// The Chat page: the room list, with the public stream first, and the open room. The URL fragment selects the
// room: #stream?room=UUID.
import { fill, hour, make } from "./dom.js";
import { byName } from "./list.js";
import { ownGroup, Room } from "./room.js";
import { drafted, remember } from "./write.js";

const NOWHERE = "00000000-0000-0000-0000-000000000000";
// Polling interval for the user's groups. Following the change feed would need a second connection.
const ASK_MS = 5000;

/** @param {{count?: number}[]} lost */
function lossOf(lost) {
  const count = lost.reduce((sum, one) => sum + (one.count || NaN), 0);
  return count === 1 ? "One thing that was said is lost." : count ? `${count} things that were said are lost.` : "Something may be missing.";
}

// Shows a banner while disconnected. After reconnecting, inserts a notice that reports whether messages were
// lost.
/** @param {(where: "common" | "rooms", words: string, at: number) => void} rule */
function cuts(rule) {
  const element = make("p", { className: "state", role: "status", hidden: true });
  const lost = { common: "", rooms: "" };
  let from = 0, to = 0;
  const settle = () => {
    if (!to) return;
    const end = hour(from) === hour(to) ? "" : ` to ${hour(to)}`;
    for (const where of /** @type {const} */ (["common", "rooms"])) {
      rule(where, `Cut off ${hour(from)}${end}. ${lost[where] || "Nothing known is missing."}`, to);
      lost[where] = "";
    }
    from = to = 0;
  };
  /** @param {"common" | "rooms"} where @param {string} words */
  const lose = (where, words) => (to ? (lost[where] = words) : rule(where, words, Date.now()));
  return {
    element, settle,
    cut: () => {
      settle();
      from ||= Date.now();
      element.textContent = `Not connected since ${hour(from)}. Trying again; what you post waits.`;
      element.hidden = false;
    },
    connected: () => {
      element.hidden = true;
      if (!from) return;
      to = Date.now();
      // Allow three seconds for the server to report any gaps.
      setTimeout(settle, 3000);
    },
    /** @param {{id: string, count?: number}[]} these */
    missed: (these) => lose("common", lossOf(these)),
    missedRooms: () => lose("rooms", "Some of what was said in your rooms may be missing."),
  };
}

/** @type {Tab} */
export const open = (root, page) => {
  const { herald } = page, { me } = herald;
  const list = make("ul"), talk = make("main", "talk"), side = make("aside", { className: "beside", "aria-label": "Who was heard" });
  /** @type {Map<string, Room>} */
  const rooms = new Map();
  /** @type {Group[] | null} */
  let ours = me ? null : [];
  /** @type {{words: string, at: number}[]} */
  // Notices for all rooms that arrived before the room list was loaded.
  const early = [];
  /** @type {Room | undefined} */
  let here;

  /** @param {string} uuid */
  const roomOf = (uuid) => {
    let room = rooms.get(uuid);
    if (room) return room;
    rooms.set(uuid, (room = new Room(page, uuid, ask)));
    if (uuid) for (const rule of early) room.flow.take(rule);
    room.draw(ours);
    return room;
  };
  // A room that the user is not a member of stays listed while it is open or has a draft.
  const draw = () => {
    for (const group of ours || []) if (!me || group.members > 1 || group.name !== ownGroup(me)) roomOf(group.uuid);
    for (const room of rooms.values()) room.draw(ours);
    const items = Array.from(rooms.values()).filter((room) => !room.uuid || room.group || room === here || room.write?.typed())
      .sort((a, b) => Number(!!a.uuid) - Number(!!b.uuid) || byName(a.title, b.title)).map(({ item }) => item);
    root.classList.toggle("alone", items.length === 1);
    if (here && !root.hidden) document.title = `${here.uuid ? here.title : "Chat"} · ${page.about.name}`;
    if (items.length === list.children.length && items.every((item, at) => item === list.children[at])) return;
    const focus = /** @type {HTMLElement | null} */ (list.querySelector(":focus"));
    fill(list, ...items);
    focus?.focus();
  };
  let asked = 0, answered = 0, pending = 0;
  const ask = async () => {
    if (!me || document.hidden) return;
    const number = ++asked;
    pending++;
    // Ignore errors, because the banner already reports a lost connection.
    const answer = await herald.request("GET", `/v1/identities/${me.uuid}/groups?limit=1000`).catch(() => null);
    pending--;
    if (!answer || number < answered) return;
    [answered, ours] = [number, answer.groups];
    draw();
    early.length = 0;
  };

  const cut = cuts((where, words, at) => {
    if (where === "rooms" && !ours) early.push({ words, at });
    for (const room of rooms.values()) if (!room.uuid === (where === "common")) room.flow.take({ words, at });
  });
  const listener = {
    ...cut,
    /** @param {Heard} heard */
    heard: (heard) => {
      cut.settle();
      roomOf("").hear(heard);
    },
    room: me ? (/** @type {Word} */ word) => {
      const room = roomOf(word.group);
      cut.settle();
      room.hear(word);
      if (room.name === word.to) return;
      // The room is new to this client or was renamed.
      room.name = word.to;
      ask();
    } : undefined,
    /** @param {[string, number]} origin */
    gone: (origin) => rooms.forEach(({ flow }) => flow.gone(origin)),
  };

  root.className = "stream alone";
  root.append(make("nav", { className: "beside rooms scroll", "aria-label": "Rooms" }, make("h2", {}, "Your rooms"), list,
    me?.admin && make("p", "small", make("a", { href: "#groups", className: "soft" }, "Who is in which…"))), talk, side);
  // Browsers allow six connections per server across all tabs, so a hidden tab disconnects and resumes later.
  let place = "", stop = herald.hear(listener);
  let hears = true;
  const look = () => {
    if (hears === !document.hidden) return;
    hears = !document.hidden;
    if (hears) stop = herald.hear(listener, place);
    else place = stop();
    ask();
  };
  document.addEventListener("visibilitychange", look);
  for (const uuid of ["", ...drafted(herald)]) roomOf(uuid);
  remember(herald, (uuid, activity) => roomOf(uuid).write?.say(activity), () => here?.waits.draw());
  const timer = setInterval(() => !pending && cut.element.hidden && ask(), ASK_MS);
  return {
    shown: (query) => {
      // Accept only UUIDs. A name could refer to a different group by the time a message is sent.
      const wanted = query.get("room") ?? "";
      const room = roomOf(!query.has("room") || /^[0-9a-f-]{36}$/.test(wanted) ? wanted : NOWHERE), left = here;
      here = room;
      if (room !== left) {
        left?.flow.show(false);
        left?.link.removeAttribute("aria-current");
        room.link.ariaCurrent = "page";
        fill(talk, cut.element, ...room.talk);
        fill(side, ...room.side);
        room.flow.show(true);
        room.waits.draw();
      }
      draw();
      room.item.scrollIntoView({ block: "nearest", inline: "nearest" });
      room.write?.shown();
      ask();
    },
    close: () => {
      document.removeEventListener("visibilitychange", look);
      clearInterval(timer);
      stop();
    },
  };
};
