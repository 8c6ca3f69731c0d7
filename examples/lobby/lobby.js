// A game lobby without a backend. Each game is a temporary room, and a player's latest "Ready" message is their state.
// The server names the author of every message, so nobody can mark another player as ready.
// docs/develop/clients.md explains how to run it.
import { Herald, Refused } from "../herald.js";

const herald = new Herald(document.body.dataset.herald);
// The topic distinguishes games from the temporary rooms of other programs.
const TOPIC = "Game lobby";
let ownUuid = "";
// The games that this page has left. The player can still be online there, for example through an open chat.
const leftGames = new Set();

/** @param {string} id */
const element = (id) => /** @type {HTMLElement} */ (document.getElementById(id));
/** @param {string} tag @param {string} textContent */
const create = (tag, textContent) => Object.assign(document.createElement(tag), { textContent });
// When the server does not allow the page's origin, fetch() fails with the same TypeError as when the server is down.
const ORIGIN_HINT = ` If it is running, check that its option allow_origin includes ${location.origin}.`;
/** @param {Error} why */
const report = (why) => (element("error").textContent = why.message + (why.cause instanceof TypeError ? ORIGIN_HINT : ""));
/** @param {string} id */
const fieldsOf = (id) => Object.fromEntries(new FormData(/** @type {HTMLFormElement} */ (element(id))));

/**
 * Returns an event handler that runs the work and shows its error.
 * @template {Event} T @param {(event: T) => Promise<unknown>} work @returns {(event: T) => void}
 */
const action = (work) => (event) => {
  if (event.type === "submit") event.preventDefault();
  element("error").textContent = "";
  work(event).catch(report);
};

/** @param {"lobby" | "room"} screen */
function show(screen) {
  for (const id of ["sign-in", "lobby", "room"]) element(id).hidden = id !== screen;
  element(screen).querySelector("h2")?.focus();
}

// Only a member can be a moderator, so players stay in the rooms that they have created until they delete them.
const ownGames = async () => (await herald.rooms()).filter((room) => room.temporary && room.moderator && room.topic === TOPIC);

// Deletes this player's games in which nobody is online, which frees their names and the player's quota of rooms.
async function deleteFinishedGames() {
  for (const { group: room } of await ownGames()) {
    try {
      const online = await herald.roomMembers(room, { online: "here" });
      if (online.every(({ uuid }) => uuid === ownUuid && leftGames.has(room))) await herald.deleteRoom(room);
    } catch (why) {
      // An admin has moderated the room, or another tab has deleted it.
      if (!(why instanceof Refused && [403, 404].includes(why.status))) throw why;
    }
  }
}

/** @param {string} room */
async function leaveGame(room) {
  leftGames.add(room);
  if ((await ownGames()).some(({ group }) => group === room)) await herald.publish({ type: "Leave" }, { to: room });
  else await herald.leaveRoom(room).catch((why) => why.status === 404 || Promise.reject(why));
  await deleteFinishedGames();
}

async function showLobby() {
  const rooms = (await herald.listRooms({ temporary: true })).filter(
    (room) => room.topic === TOPIC && !room.private && !room.archived,
  );
  const rows = rooms.map((room) => {
    const [row, join] = [create("li", ` Players: ${room.members}`), create("button", `Join ${room.name}`)];
    join.onclick = action(() => herald.joinRoom(room.uuid).then(() => showRoom(room)));
    row.prepend(join);
    return row;
  });
  element("rooms").replaceChildren(...rows);
  show("lobby");
}

/** @param {import("../herald.js").UserRoom} room */
async function showRoom({ uuid: to, name }) {
  const checkbox = /** @type {HTMLInputElement} */ (element("ready"));
  /** @type {Map<string | undefined, boolean>} Whether each author who has not left is ready. */
  const ready = new Map();
  /** @type {Record<string, any>[]} */
  let members = [];
  let loads = 0;

  function draw() {
    const players = members.filter(({ uuid }) => ready.has(uuid));
    const rows = players.map(({ uuid, login }) => create("li", `${login}: ${ready.get(uuid) ? "ready" : "not ready"}`));
    element("players").replaceChildren(...rows);
    element("start").textContent = players.length > 1 && players.every(({ uuid }) => ready.get(uuid)) ? "Everyone is ready." : "";
  }
  // Only members with an open page count, so a player who closes the tab does not hold up the game.
  async function loadPlayers() {
    const load = ++loads;
    const online = await herald.roomMembers(to, { online: "here" });
    if (load !== loads) return; // A newer request has overtaken this one.
    members = online;
    draw();
  }
  const publishState = () => herald.publish({ type: "Ready", ready: checkbox.checked }, { to });

  checkbox.checked = false;
  await publishState(); // This replaces the state from an earlier visit.
  const unsubscribe = herald.subscribe(
    {
      to,
      room({ author, activity }) {
        if (activity.type === "Ready") ready.set(author, activity.ready === true);
        if (activity.type === "Leave") ready.delete(author);
        draw();
      },
      connected: loadPlayers,
      changed: loadPlayers,
      presence: loadPlayers,
      members: loadPlayers,
    },
    "start",
  );
  checkbox.onchange = action(publishState);
  element("leave").onclick = action(async () => {
    unsubscribe();
    loads++;
    await leaveGame(to).finally(showLobby);
  });
  element("room-name").textContent = name;
  draw();
  show("room");
}

herald.onError = report;
element("sign-in").onsubmit = action(async ({ submitter }) => {
  const { login, password } = fieldsOf("sign-in");
  if (submitter === element("register")) await herald.request("POST", "/v1/identities", { login, password });
  ownUuid = (await herald.signIn(String(login), String(password))).uuid;
  await showLobby();
});
element("refresh").onclick = action(showLobby);
element("create").onsubmit = action(async () => {
  await deleteFinishedGames();
  await showRoom(await herald.createRoom(String(fieldsOf("create").name), { temporary: true, topic: TOPIC }));
});
