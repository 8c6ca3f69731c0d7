// The section of a group's admin page with the user rooms that its members join.
import { memberCount } from "../chat/chat_header.js";
import { cleanName } from "../chat/chat_room_dialogs.js";
import { make, name, toast } from "../dom.js";
import { addOnEnter, list, rowButton, search } from "../list.js";
import { Entry } from "../panel.js";
import { fold } from "./fold.js";

const SUGGESTIONS = 8;

/** @param {Herald} herald @param {string} path The group's address in the API. */
export function groupRoomsSection(herald, path) {
  const entry = new Entry(herald, path);
  /** @returns {string[]} */
  const current = () => entry.now.rooms ?? [];

  // A request replaces the whole list, so it starts from the server's list, which others may have changed.
  /** @param {(rooms: string[]) => string[]} edit */
  const save = async (edit) => {
    await entry.read();
    await entry.change({ rooms: edit(current()) }, { "If-Match": entry.tag });
    add.input.value = "";
    add.input.focus();
    await Promise.all([chosen.load(), offered.load()]);
  };

  /** @param {string} room */
  const chosenRow = (room) =>
    make(
      "li",
      "row",
      make("span", "grow", name(cleanName(room))),
      rowButton("Remove", cleanName(room), async () => {
        await save((rooms) => rooms.filter((other) => other !== room));
        toast(make("span", {}, "New members no longer join ", name(cleanName(room)), ". Its members stay."));
      }),
    );
  const chosenRows = make("ul", "people");
  const chosen = list(
    chosenRows,
    async () => {
      await entry.read();
      return { rows: current(), next: null };
    },
    chosenRow,
    (count) => [!count && "No default rooms yet."],
  );

  /** @param {UserRoom} room */
  const offeredRow = (room) => {
    const obstacle = room.private
      ? "Private"
      : room.archived
        ? "Archived"
        : current().includes(`@${room.name}`) && "Already added";
    return make(
      "li",
      "row",
      make("span", "grow", name(room.name), make("span", "soft small line", memberCount(room.members))),
      obstacle
        ? make("span", "soft", obstacle)
        : rowButton("Add", room.name, async () => {
            await save((rooms) => [...rooms, room.uuid]);
            toast(make("span", {}, "The group’s members have joined ", name(room.name), "."));
          }),
    );
  };
  /** @param {string} after */
  const findRooms = async (after) => {
    const text = cleanName(add.input.value);
    if (!text) return { rows: [], next: null };
    const query = `all=true&limit=${SUGGESTIONS}&q=${encodeURIComponent(text)}${after}`;
    const { rooms, next } = await herald.request("GET", `/v1/rooms?${query}`);
    return { rows: rooms, next };
  };
  const offeredRows = make("ul", "people offered");
  const offered = list(offeredRows, findRooms, offeredRow, (count) => [
    !count && cleanName(add.input.value) && "No matching rooms.",
  ]);
  const add = search("Add room", "Add room…", offeredRows, offered.load, "add");
  addOnEnter(add.input, offeredRows, offered.load);

  chosen.load();
  return fold(
    "Default rooms",
    make(
      "p",
      "soft small",
      "Present and future members, except guests, join these open user rooms. A user who leaves one of them stays out.",
    ),
    make("div", {}, add.whole, offeredRows, offered.foot, chosenRows, chosen.foot),
  );
}
