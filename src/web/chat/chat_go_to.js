// The dialogs "Go to" and "New direct message". The first load includes this code, because users type right after Ctrl+K.
import { fold, matchesUser } from "./chat_people.js";
import { THREADS_HREF } from "./chat_room.js";
import { badges, byName, roomName, roomSymbol, statusSymbol } from "./chat_room_labels.js";
import { Suggestions, userChoice } from "./chat_suggestions.js";
import { box, closer, icon, inRow, make } from "../dom.js";
import { t } from "../language.js";

const CHOICES_MAX = 8;

/** @param {Room} room */
const roomChoice = (room) => [
  roomSymbol(room),
  make("b", "cut-short", ...roomName(room.title, room.info)),
  statusSymbol(room.info),
];

// Opens the dialog that goes to a room or starts a direct conversation. It offers what the page knows at once, and
// chat_finder.js adds whatever needs the server.
/** @param {ChatState} state @param {import("./chat_sidebar.js").Sidebar} [sidebar] Without it, the dialog offers only users. */
export function findConversation(state, sidebar) {
  const { herald, people } = state,
    usersOnly = !sidebar,
    label = usersOnly ? t("Find a user") : t("Find a room or a user");
  const field = make("input", {
    role: "combobox",
    "aria-label": label,
    placeholder: label,
    autocomplete: "off",
    spellcheck: false,
    autocapitalize: "none",
  });
  const suggestions = new Suggestions(field, t("Results")),
    status = make("p", { className: "soft", role: "status" });
  /** @type {import("./chat_finder.js").Finder | undefined} */
  let finder;
  /** @param {string} href */
  const go = (href) => () => {
    dialog.close();
    if (location.hash === href) dispatchEvent(new HashChangeEvent("hashchange"));
    else location.hash = href;
  };
  /** @param {{room: Room, news: RoomNews}} entry */
  const listedChoice = ({ room, news }) => {
    const peer = room.isDirect && people.known(room.uuid);
    return {
      content: [...(peer ? userChoice(peer) : roomChoice(room)), ...badges(room, news)],
      choose: go(news.href ?? room.href),
    };
  };
  /** @param {string} text */
  const search = (text) => {
    // General is also found by its address, @general, in every language.
    /** @param {Room} room */
    const titleOf = (room) => (room.isGeneral && "general".startsWith(fold(text)) ? "general" : fold(room.title));
    // A part of a name that does not find a user must not find that user's conversations with others either.
    /** @param {Room} room */
    const matches = (room) =>
      room.isPersonal ? matchesUser({ login: "", name: room.title }, text) : titleOf(room).includes(fold(text));
    const rooms = [...state.rooms.values()]
      .filter((room) => !usersOnly && !room.isDirect && (room.isPublic ? state.publicStream : room.info) && matches(room))
      .sort((a, b) => Number(a.isQuiet) - Number(b.isQuiet) || b.badge - a.badge)
      .map((room) => ({
        // A group precedes a user room with the same name.
        exact: !room.isPersonal && [`#${fold(text)}`, fold(text)].indexOf(titleOf(room)) + 1,
        content: roomChoice(room),
        choose: go(room.href),
        followsUsers: Boolean(room.info?.conversation),
      }));
    // Enter should lead to a namesake rather than to the user's own notes.
    /** @param {ChatUser} user */
    const isMe = (user) => Number(user.uuid === herald.me?.uuid);
    const users = people.all
      .filter(
        (user) => state.direct !== "off" && (matchesUser(user, text) || (isMe(user) && text === "me")) && !finder?.hides(user),
      )
      .sort((a, b) => isMe(a) - isMe(b) || byName(a.name || a.login, b.name || b.login))
      .map((user) => ({
        exact: user === people.named(text),
        content: userChoice(user),
        choose: finder?.selector(user) ?? go(`#stream?with=${user.uuid}`),
      }));
    // A name and Enter must lead to that user, and not to a conversation that others read too.
    return [
      ...rooms.filter((room) => !room.followsUsers),
      ...users,
      ...rooms.filter((room) => room.followsUsers),
      ...(finder?.openRooms(go) ?? []),
      ...(!usersOnly && fold(t("Threads")).startsWith(fold(text))
        ? [{ exact: false, content: [icon("stream"), make("b", {}, t("Threads"))], choose: go(THREADS_HREF) }]
        : []),
    ].sort((a, b) => Number(b.exact) - Number(a.exact));
  };
  const draw = () => {
    const text = field.value.trim().replace(/^[@#]/, ""),
      listed = !text && sidebar?.byUrgency(),
      choices = listed ? listed.map(listedChoice) : search(text);
    suggestions.show(choices.slice(0, CHOICES_MAX));
    field.ariaExpanded = `${choices.length > 0}`;
    status.textContent =
      listed || choices.length > CHOICES_MAX || finder?.hasMore
        ? t("Type to find more.")
        : choices[0]
          ? ""
          : text
            ? t("Nothing matches this name.")
            : t("Type a name.");
  };
  field.oninput = draw;
  field.onkeydown = (event) => void suggestions.handle(event);
  const buttons = inRow(closer(t("Cancel"))),
    dialog = box(usersOnly ? t("New direct message") : t("Go to"), field, suggestions.element, status, buttons);
  dialog.classList.add("finder");
  draw();
  state.herald
    .load(() => import("./chat_finder.js"))
    .then(
      ({ Finder }) => (finder = new Finder(state, { dialog, field, buttons, usersOnly, draw })),
      () => {},
    );
}
