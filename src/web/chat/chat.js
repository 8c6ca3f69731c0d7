// The Chat page. It lays out the parts, and connects them to the model:
//
//   chat_connection ──events──► chat_state ──changed──► chat.js ──render──► sidebar, header, conversation, members
//
// The URL fragment selects the conversation: #stream?room=UUID, #stream?with=UUID or #stream?room=public. An added
// &message=ID opens a room at that message, and &thread=ID opens a thread.
// A link to a direct message has `with` twice, once for each user.
import { NotificationOffer, Notifier, showCountInIcon } from "./chat_alerts.js";
import { onReturn } from "../attention.js";
import { Conversation } from "./chat_conversation.js";
import { RoomHeader } from "./chat_header.js";
import { MemberList } from "./chat_member_list.js";
import { Members } from "./chat_members.js";
import { iconButton } from "./chat_message.js";
import { displayName } from "./chat_people.js";
import { GENERAL, NO_ROOM, PUBLIC, threadKey, threadOf } from "./chat_room.js";
import { loadLevels, loadRoomBrowser, roomMenuItems } from "./chat_room_menu.js";
import { countLabel, findConversation, Sidebar, unreadCount } from "./chat_sidebar.js";
import { ChatState } from "./chat_state.js";
import { isWatched } from "./chat_timeline.js";
import { explainImport, fill, icon, isComposing, isStrayTyping, make, name, shortcutLetter, toast } from "../dom.js";
import { t, tn, withNodes } from "../language.js";
import { tabStorage } from "../session.js";

// Rendering takes at most about this share of the time, so that a flood of messages cannot freeze the page.
const RENDER_SHARE = 0.2;
const RENDER_MIN_MS = 16;
const RENDER_MAX_MS = 1000;
const UUID = /^[0-9a-f-]{36}$/;

// Each panel's title, and the label of the button that closes it.
const PANEL_TITLES = {
  "": ["", ""],
  members: [t("Members"), t("Close members")],
  search: [t("Search results"), t("Close search results")],
  pins: [t("Pinned messages"), t("Close pinned messages")],
};
const MENTIONS_TITLE = t("Mentions and replies");

// From this width on, the side panel stands beside the messages instead of covering them. chat.css has the same value.
const wide = matchMedia("(min-width: 68rem)");

// Returns the key of the room that a URL fragment names, or an empty string.
/** @param {URLSearchParams} query @param {string} own The user's UUID. */
function requestedKey(query, own = "") {
  const kind = ["room", "with"].find((one) => query.has(one)),
    values = query.getAll(kind ?? ""),
    value = values[values.length > 1 ? 1 - values.indexOf(own) : 0];
  if (!kind) return "";
  // An invalid address must not fall back to another room, in which the user might then post by mistake.
  return `${kind}=${value}` === PUBLIC ? PUBLIC : `${kind}=${UUID.test(value) ? value : "unknown"}`;
}

// Returns the heading and the text that replace the messages of a room that cannot be shown.
/** @param {Room} room */
function whyUnavailable({ key, isPublic, isDirect }) {
  if (key === NO_ROOM)
    return [
      t("No conversation is open"),
      t("Rooms appear in your list of conversations when you join them or are added to them."),
    ];
  if (isPublic) return [t("The public stream is off"), t("An admin has turned it off for this site.")];
  return [
    t("This conversation is not available"),
    isDirect && key !== "with=unknown"
      ? t("The user does not exist, or you cannot write to them.")
      : t("You are not a member of this room, or it was deleted."),
  ];
}

/** @implements {ChatActions} */
class ChatView {
  /** @type {(Conversation & {list: MemberList}) | undefined} */
  #open;
  /** @type {URLSearchParams | undefined} The address to open once the room list has loaded. */
  #requested;
  /** @type {keyof typeof PANEL_TITLES} */
  #panel = "";
  /** @type {import("./chat_pins.js").PinList | undefined} It exists while its panel is shown. */
  #pins;
  // The query that was opened before its event `hashchange`.
  #followed = "";
  #toolsLook = "";
  #renderDelay = RENDER_MIN_MS;
  /** @type {ReturnType<typeof setTimeout> | undefined} */
  #renderTimer;
  #closed = new AbortController();
  #root;
  #page;
  /** @type {ChatState} */
  #state;
  /** @type {Notifier} */
  #notifier;
  #offer;
  #sidebar;
  #header;
  /** @type {import("./chat_search.js").Search | undefined} The first search loads it. */
  #search;

  #menuCount = make("span", { className: "badge", hidden: true });
  #menu = iconButton("menu", t("Conversations"), () => this.#showDrawer(!this.#root.classList.contains("drawer-open")), {
    className: "icon-button chat-menu",
  });
  #searchField = make("input", {
    type: "search",
    placeholder: t("Search"),
    "aria-label": t("Search messages"),
    maxLength: 120,
    enterKeyHint: "search",
  });
  #searchForm = make("form", { className: "search", role: "search" }, icon("search"), this.#searchField);
  #pause = make("button", {
    className: "bare",
    onclick: () => (this.#open?.timeline.paused ? this.#open.timeline.jumpToLatest() : this.#open?.timeline.pause()),
  });
  #membersButton = iconButton("people", t("Members"), () => this.#toggleMembers());
  #mentionsCount = make("span");
  #mentionsButton = make(
    "button",
    { className: "bare sidebar-mentions", hidden: true, onclick: () => this.#startSearch("") },
    icon("at"),
    MENTIONS_TITLE,
    this.#mentionsCount,
  );
  #offline = make(
    "p",
    { className: "chat-notice warning", role: "status", hidden: true },
    t("Reconnecting… Your messages will be sent when the connection is back."),
  );
  #body = make("div", "chat-body", make("p", "gate soft loading", t("Cannot load your conversations yet. Retrying…")));
  #main = make("main", "chat-main");
  #aside = make("aside", { className: "chat-panel", hidden: true });

  /** @param {HTMLElement} root @param {AppPage} page */
  constructor(root, page) {
    this.#root = root;
    this.#page = page;
    this.#state = new ChatState(page.herald, {
      changed: this.#changed,
      added: (room, message, isNews) => {
        if (isNews) this.#notifier.notify(room, message);
        if (room === this.#open?.room) this.#open.add(message, isNews);
        this.#search?.add(room, message);
      },
      edited: (message) => {
        this.#open?.timelines.forEach((timeline) => timeline.edit(message));
        this.#search?.edit(message);
        this.#pins?.invalidate(message.key);
      },
      deleted: (key, isReply) => {
        this.#open?.timelines.forEach((timeline) => timeline.delete(key, isReply));
        this.#search?.delete(key);
        this.#pins?.invalidate(key);
        this.#notifier.withdraw(key);
      },
      seen: (key) => this.#notifier.withdraw(key),
      recover: (gap) => {
        if (this.#open?.available) this.#open.timelines.forEach((timeline) => timeline.recover(gap));
        if (this.#open?.members.problem) this.#open.members.invalidate();
      },
      purged: () => this.#search?.reload(),
      membershipsChanged: () => {
        const members = this.#open?.members;
        if (members?.problem || !members?.hasDetails) members?.invalidate();
      },
      details: (details) => {
        this.#open?.members.apply(details);
        this.#open?.roomTimeline.joins?.apply(details);
      },
      refused: ({ room, error, state }) => {
        const values = { conversation: name(this.#state.room(room).title), reason: `${error}` };
        if (state === "cancelled")
          toast(
            make(
              "span",
              {},
              ...withNodes(t("Your message to {conversation} had already been sent, and cannot be deleted."), values),
            ),
          );
        else if (![room, this.#state.room(room).key].includes(this.#open?.key ?? "") || root.hidden) {
          const notice = make("span", {}, ...withNodes(t("Your message to {conversation} was not sent: {reason}"), values));
          toast(notice).dataset.room = room;
        }
      },
    });
    this.#notifier = new Notifier(this.#state, this.#changed, this.#closed.signal);
    page.herald.on("change", () => page.herald.state === "ended" && this.#notifier.close(), this.#closed.signal);
    this.#sidebar = new Sidebar(this.#state, this.#mentionsButton, this.#notifier.button);
    this.#header = new RoomHeader(this.#state, this.#menu, this.#searchForm, this.#pause, this.#membersButton);
    this.#header.add({
      label: t("View members"),
      offered: ({ info, isDirect }) => info && !isDirect,
      run: () => (this.#panel === "members" ? this.#showPanel("members", true) : this.#toggleMembers()),
    });
    this.#header.add(
      {
        label: t("Pinned messages"),
        symbol: "pin",
        offered: ({ info }) => info?.history && this.#state.features.has("rooms"),
        run: (room) => this.#showPins(room),
      },
      {
        label: t("Notification preferences"),
        offered: ({ info }) => info && this.#state.features.has("rooms"),
        run: async (room) => (await loadLevels()).chooseLevel(this.#state, room),
      },
    );
    this.#header.add(...roomMenuItems(this.#state));
    this.#offer = new NotificationOffer(this.#state, this.#changed, () => this.#header.focus());
    this.#main.append(this.#header.element, this.#offer.element, this.#offline, this.#header.notice, this.#body);
    this.#menu.append(this.#menuCount);
    root.className = page.herald.me ? "chat" : "chat guest";
    root.append(
      this.#sidebar.element,
      make("div", { className: "chat-backdrop", onclick: () => this.#showDrawer(false) }),
      this.#main,
      this.#aside,
    );
    this.#listen();
  }

  #listen() {
    const { signal } = this.#closed;
    addEventListener("keydown", (event) => this.#followAddress(event), { signal, capture: true });
    addEventListener("keydown", (event) => this.#pressed(event), { signal });
    // The user can see the messages again.
    onReturn(this.#changed, { signal });
    addEventListener("close", this.#changed, { signal, capture: true });
    wide.addEventListener("change", () => this.#panel === "search" || this.#showPanel(this.#defaultPanel()), { signal });
    this.#searchField.oninput = () => this.#open?.room.isPublic && this.#open.timeline.filter(this.#searchField.value);
    this.#searchForm.onsubmit = (event) => {
      event.preventDefault();
      const text = this.#searchField.value.trim();
      if (text && !this.#open?.room.isPublic) this.#startSearch(text);
    };
    // A link to the current address fires no hashchange, but must still close the drawer or scroll to its message.
    this.#root.onclick = ({ target }) => {
      const link = /** @type {Element} */ (target).closest("a");
      if (link?.href === location.href) this.shown(new URLSearchParams(link.hash.split("?")[1]));
    };
    addEventListener("dragover", (event) => this.#dragged(event), { signal });
    addEventListener("drop", (event) => this.#dragged(event), { signal });
    document.addEventListener("paste", (event) => this.#pasted(event), { signal });
  }

  // A file that is dropped on the conversation is attached. Anywhere but on a file field, it would otherwise replace the page.
  /** @param {DragEvent} event */
  #dragged(event) {
    const { dataTransfer: data, type } = event,
      target = /** @type {Element} */ (event.target),
      composer = this.#main.contains(target) && this.#open?.composer;
    if (!data?.types.includes("Files") || target.matches?.("[type=file]")) return;
    event.preventDefault();
    if (!composer) return void (data.dropEffect = "none");
    if (type === "drop")
      composer.addFiles(
        [...data.files],
        [...data.items].some((item) => item.webkitGetAsEntry()?.isDirectory),
      );
    this.#state.loadAttachments();
    this.#state.attachments?.showDropTarget(event, this.#main, this.#open?.room);
  }

  // A spreadsheet copies its cells both as text and as an image, and users expect the text.
  /** @param {ClipboardEvent} event */
  #pasted(event) {
    const data = event.clipboardData;
    if (!data?.files.length || data.getData("text/plain") || this.#root.hidden || document.querySelector("dialog[open]")) return;
    event.preventDefault();
    this.#open?.composer?.addFiles([...data.files]);
  }

  close() {
    this.#closed.abort();
    clearTimeout(this.#renderTimer);
    this.#open?.close();
    this.#state.close();
    this.#notifier.close();
    showCountInIcon(0, false);
  }

  // --- navigation ---

  /** @param {URLSearchParams} query */
  shown(query) {
    const followed = this.#followed;
    this.#followed = "";
    if (followed && followed === `${query}`) return;
    if (!this.#open && !query.has("message"))
      this.#state.pages.prefetch(requestedKey(query) || tabStorage(this.#state.herald, "room").get() || `room=${GENERAL}`);
    this.#requested = query;
    this.#render();
  }

  /** @param {URLSearchParams} query */
  #navigate(query) {
    const state = this.#state,
      { me } = state.herald,
      last = tabStorage(state.herald, "room"),
      id = Number(query.get("message")) || 0;
    this.#sidebar.render(this.#open?.room);
    const { order } = this.#sidebar,
      // Users of a sign-up link have come for its group, and an empty General would look like a mistake to them.
      joined =
        /** @type {Me | null} */ (me)?.from_signup && order.find(({ isGeneral, info }) => (isGeneral ? info?.last : info?.group)),
      // The link in an e-mail about missed messages selects no room if that room is private.
      missed = order.find(({ isPersonal, level, unread }) => !isPersonal && level === "all" && unread > 0),
      fallback = order.find(({ key }) => key === last.get()) || missed || joined || order.find((room) => state.isAvailable(room));
    const room = state.room(me ? requestedKey(query, me.uuid) || (fallback?.key ?? NO_ROOM) : PUBLIC);
    last.set(room.key);
    this.#showDrawer(false);
    if (room.isDirect && !room.info && UUID.test(room.uuid)) room.loading ??= this.#loadDirect(room);
    if (room !== this.#open?.room) this.#openRoom(room);
    else if (me?.admin && !this.#open.members.hasDetails) {
      // An older node does not report other users' memberships, which the admin may just have changed on another page.
      state.refresh();
      this.#open.members.invalidate();
    }
    const hasReturned = this.#search?.hasReturned;
    if (hasReturned || !wide.matches) this.#showPanel(hasReturned ? "search" : "");
    const hasFocus = this.#open?.show(threadOf(`&${query}`), id);
    if (hasReturned) this.#search?.resume();
    else if (!hasFocus && !(id && this.#showsLinks)) this.#open?.focus();
  }

  // The conversation counts as available until the server responds, so that the user can write at once.
  /** @param {Room} room */
  async #loadDirect(room) {
    const user = this.#state.people.known(room.uuid);
    room.knownName = user ? displayName(user) : t("Loading…");
    await this.#state.lookUp(room);
    [room.loading, room.knownName] = [null, ""];
    if (room.info && room === this.#open?.room) this.#open.show();
    this.#changed();
  }

  // Browsers can deliver a key before the event `hashchange`. That key must not reach the previous composer.
  /** @param {KeyboardEvent} event */
  #followAddress(event) {
    const query = new URLSearchParams(location.hash.split("#stream?")[1]),
      { me } = this.#state.herald,
      key = me && requestedKey(query, me.uuid);
    if (!key || !this.#open || threadKey(key, threadOf(`&${query}`)) === this.#open.key || this.#root.hidden) return;
    const isSameRoom = key === this.#open.room.key;
    event.stopPropagation();
    this.shown(query);
    // Opening the room a second time would lose the position that it has just restored.
    if (isSameRoom) this.#followed = `${query}`;
  }

  /** @param {Room} room */
  #openRoom(room) {
    const state = this.#state,
      available = state.isAvailable(room),
      wasMember = room === this.#open?.room;
    if (this.#open?.room.isPublic || room.isPublic) this.#searchField.value = "";
    this.#open?.close();
    if (room.forgetExpired()) state.lookUp(room);
    const [heading, reason] = whyUnavailable(room);
    const unavailable = make("div", "chat-unavailable delayed", make("h2", {}, heading), make("p", "soft", reason));
    const members = new Members(state, room, this.#changed),
      notice = available ? null : unavailable,
      host = { body: this.#body, notice, page: this.#page, members, actions: this, changed: this.#changed };
    this.#open = Object.assign(new Conversation(state, room, host), { list: new MemberList(state, room, members, this) });
    if (!available && UUID.test(room.uuid) && !room.isDirect) this.#offerToJoin(room, unavailable, wasMember);
    if (this.#panel !== "search" || room.isPublic) this.#showPanel(this.#defaultPanel());
  }

  // A room that the user is not in may be an open user room. If it is not, the server refuses the request and the notice stays.
  /** @param {Room} room @param {HTMLElement} notice @param {boolean} wasMember */
  async #offerToJoin(room, notice, wasMember) {
    const { herald } = this.#state,
      load = async () => notice.isConnected && herald.attempt("GET", `/v1/rooms/${room.uuid}`);
    const found = await herald.persist(load, this.#closed.signal).catch(() => null);
    room.knownName = found?.to ?? "";
    this.#changed();
    if (found && !found.joined) (await loadRoomBrowser()).offerToJoin(this.#state, found, notice, wasMember);
  }

  /** @param {boolean} open */
  #showDrawer(open) {
    const wasOpen = this.#root.classList.contains("drawer-open");
    this.#root.classList.toggle("drawer-open", open);
    this.#menu.ariaExpanded = `${open}`;
    this.#main.inert = open;
    if (open) /** @type {HTMLElement | null} */ (this.#sidebar.element.querySelector("[aria-current]"))?.focus();
    else if (wasOpen) this.#menu.focus();
    this.#changed();
  }

  #defaultPanel() {
    return wide.matches && this.#open?.available && !this.#open.room.isDirect && localStorage.getItem("members") !== "closed"
      ? "members"
      : "";
  }

  #toggleMembers() {
    const show = this.#panel !== "members";
    if (wide.matches) localStorage.setItem("members", show ? "open" : "closed");
    this.#showPanel(show ? "members" : "", true);
  }

  /** @param {string} text An empty text lists the user's mentions. */
  async #startSearch(text) {
    const room = this.#open?.room,
      module = await import("./chat_search.js").catch(explainImport).catch((why) => void toast(why.message));
    if (!module || !room || room !== this.#open?.room) return;
    (this.#search ??= new module.Search(this.#state, this.#searchField)).start(text, room);
    this.#showDrawer(false);
    this.#showPanel("search", !wide.matches || !text);
  }

  /** @param {Room} room */
  async #showPins(room) {
    const { PinList } = await import("./chat_pins.js").catch(explainImport);
    if (room !== this.#open?.room) return;
    this.#pins = new PinList(this.#state, room);
    this.#showPanel("pins", true);
  }

  // Whether the panel lists links to messages.
  get #showsLinks() {
    return this.#panel === "search" || this.#panel === "pins";
  }

  #closePanel() {
    if (this.#panel === "members") return this.#toggleMembers();
    if (this.#panel === "pins") {
      this.#showPanel(this.#defaultPanel());
      return this.#header.focus();
    }
    this.#search?.stop();
    this.#showPanel(this.#defaultPanel());
    // The button is out of sight while the sidebar is a drawer.
    if (this.#search?.showsMentions) return (this.#menu.offsetParent ? this.#menu : this.#mentionsButton).focus();
    this.#searchField.value = "";
    this.#searchField.focus();
  }

  /** @param {keyof typeof PANEL_TITLES} panel @param {boolean} [moveFocus] */
  #showPanel(panel, moveFocus = false) {
    let [title, closeLabel] = PANEL_TITLES[panel];
    if (panel === "members" && this.#open?.room.isPublic) [title, closeLabel] = [t("Senders"), t("Close senders")];
    if (panel === "search" && this.#search?.showsMentions)
      [title, closeLabel] = [MENTIONS_TITLE, t("Close mentions and replies")];
    const close = iconButton("close", closeLabel, () => this.#closePanel());
    if (panel !== "search") this.#search?.hide();
    if (panel !== "pins") this.#pins = undefined;
    this.#panel = panel;
    this.#aside.hidden = !panel;
    this.#aside.ariaLabel = title;
    this.#aside.dataset.panel = panel;
    this.#membersButton.ariaExpanded = `${panel === "members"}`;
    fill(
      this.#aside,
      make("div", "chat-header", make("h2", "grow", title), close),
      panel && make("div", "chat-panel-content", (panel === "search" ? this.#search : (this.#pins ?? this.#open?.list))?.element),
    );
    if (moveFocus) (panel ? close : this.#membersButton).focus();
    this.#changed();
  }

  /** @param {KeyboardEvent} event */
  #pressed(event) {
    const { key, altKey, shiftKey } = event,
      step = { ArrowUp: -1, ArrowDown: 1 }[key],
      open = this.#open;
    if (
      this.#root.hidden ||
      !open ||
      event.defaultPrevented ||
      isComposing(event) ||
      document.querySelector("dialog[open], #me :focus, .menu:popover-open")
    )
      return;
    // The browser inserts the character into the field that has the focus after this event.
    if (isStrayTyping(event)) return open.composer?.focus();
    if (shortcutLetter(event) === "k" && this.#state.herald.me) findConversation(this.#state, false);
    else if (step && altKey) {
      const rooms = this.#sidebar.order.filter((room) => !shiftKey || room.unread > 0 || room === open.room);
      location.hash = rooms.at((rooms.indexOf(open.room) + step) % rooms.length)?.href ?? "";
    } else if (key !== "Escape") return;
    else if (this.#root.classList.contains("drawer-open")) this.#showDrawer(false);
    else if (this.#showsLinks || (this.#panel && !wide.matches)) this.#closePanel();
    else if (open.thread) event.repeat || open.leaveThread();
    else if (event.target === this.#searchField) return;
    // A key that was held to close something else must not also mark the room as read.
    else if (open.available && !event.repeat) {
      open.timeline.markAllRead();
      open.composer?.focus();
    }
    event.preventDefault();
  }

  // --- actions ---

  /** @param {ChatUser} user @param {MouseEvent} click */
  showProfile(user, click) {
    const open = this.#open;
    // The user may click again, or change the room, while the dialog loads.
    const isWanted = () => open === this.#open && !document.querySelector("dialog[open]");
    import("./chat_profile.js").catch(explainImport).then(
      ({ showProfile }) => open && showProfile(this.#state, open.room, open.members, user, click, isWanted),
      (why) => toast(why.message),
    );
  }

  /** @param {ChatMessage} message */
  quote(message) {
    if (message.thread && !this.#open?.thread) this.openThread(message.thread, message.id);
    this.#open?.composer?.quote(message);
  }

  /** @param {number} root */
  openThread(root, id = 0) {
    this.#open?.enterThread(root, id);
  }

  /** @param {ChatMessage} message */
  replyInThread({ thread, id }) {
    this.openThread(thread || id);
    this.#open?.composer?.focus();
  }

  /** @param {ChatMessage} message */
  edit(message) {
    this.#open?.composer?.edit(message);
  }

  /** @param {PendingMessage} pending */
  takeBack(pending) {
    const { room, activity } = pending;
    // The message may have been delivered since it was drawn.
    if (!this.#state.outbox.of(room).includes(pending)) return;
    this.#state.attachments?.uploads.takeBack(pending);
    this.#state.cancel(activity.id);
    if (this.#open?.available && room !== this.#open.key) this.openThread(threadOf(room));
    this.#open?.composer?.restore(activity.object.content);
  }

  /** @param {ChatMessage} message */
  remove(message) {
    import("./chat_delete.js").catch(explainImport).then(
      ({ confirmDeletion }) => document.querySelector("dialog[open]") || confirmDeletion(this.#state, message),
      (why) => toast(why.message),
    );
  }

  // --- rendering ---

  // Schedules one render for any number of changes.
  #changed = () => {
    if (!this.#closed.signal.aborted) this.#renderTimer ??= setTimeout(() => this.#render(), this.#renderDelay);
  };

  #render() {
    const began = performance.now(),
      state = this.#state;
    clearTimeout(this.#renderTimer);
    this.#renderTimer = undefined;
    this.#offline.hidden = !state.herald.offline;
    if (!state.loaded || this.#offer.isWaiting) return;
    this.#offer.render();
    const requested = this.#page.chooseStart(state.use) && !this.#root.hidden && this.#requested;
    // Only the features tell whether a thread can be opened.
    if (requested && !(requested.has("thread") && state.herald.me && state.features.size === 0)) {
      this.#requested = undefined;
      this.#navigate(requested);
    }
    // The user has joined or left the open room, or the public stream was turned on or off.
    if (this.#open && this.#open.available !== state.isAvailable(this.#open.room)) {
      const { room, thread, linked } = this.#open;
      this.#openRoom(room);
      this.#open.show(thread, linked);
      if (document.activeElement === document.body) this.#open.focus();
    }
    const open = this.#open;
    if (open && !this.#root.hidden) {
      this.#header.render(open.room, open.members.presence(open.members.rows.get(open.room.uuid)));
      this.#renderTools(open.room, open.timeline.paused);
      this.#main.classList.toggle("covered", this.#panel !== "" && !wide.matches);
      if (!open.available) this.#returnRefused(open.room);
      open.composer?.render();
      const knowsMembers = !open.room.isLarge && (this.#panel === "members" ? !open.members.problem : open.members.isComplete);
      open.room.showsUsernames = Boolean(open.room.info?.group) && !knowsMembers;
      open.timeline.render();
      if (this.#panel === "members") open.list.render();
      this.#pins?.render();
      this.#search?.render();
      // The button does not wait for the features, because it would push the rooms down.
      this.#mentionsButton.hidden = !state.herald.me || (state.features.size > 0 && !state.features.has("mentions"));
      this.#sidebar.render(open.room);
      this.#loadShown(open);
    }
    state.attachments?.render();
    this.#renderCounts();
    this.#renderDelay = Math.min(RENDER_MAX_MS, Math.max(RENDER_MIN_MS, (performance.now() - began) / RENDER_SHARE));
  }

  // Requests the members and names that the screen lacks. They wait for the subscription, which does not replay their changes.
  /** @param {{room: Room, members: Members, list: MemberList}} open */
  #loadShown({ room, members, list }) {
    const state = this.#state,
      { herald, directory } = state;
    if (document.hidden || !(herald.hasSubscribed || herald.offline)) return;
    if (room.isDirect && room.info && directory) members.update(isWatched(this.#header.element), () => [room.uuid]);
    else if (this.#panel === "members") members.update(isWatched(list.element), () => list.onScreen());
    const source = directory ?? (room.info?.group && room);
    if (source && !members.isBusy && (members.hasDetails || !source.isLarge)) state.people.lookUpWanted(source.path);
  }

  // An unavailable room shows no messages, so the text of its refused messages returns to the composer.
  /** @param {Room} room */
  #returnRefused(room) {
    const refused = this.#state.outbox.within(room.key).filter(({ state }) => state === "failed");
    if (refused.length > 0)
      toast(
        room.isDirect
          ? t("Not sent: {reason}", { reason: `${refused[0].error}` })
          : t("Not sent, because you are no longer in this room. The text is back in the message field."),
      );
    for (const pending of refused.reverse()) this.takeBack(pending);
  }

  /** @param {Room} room @param {boolean} paused */
  #renderTools(room, paused) {
    const { info, isDirect } = room,
      isPublic = room.isPublic && this.#state.publicStream;
    const look = JSON.stringify([room.key, !info, isPublic, paused]);
    if (look === this.#toolsLook) return;
    this.#toolsLook = look;
    fill(this.#pause, icon(paused ? "down" : "pause"), make("span", "pause-label", paused ? t("Resume") : t("Pause")));
    this.#pause.hidden = !isPublic;
    this.#membersButton.hidden = isDirect || !(info || isPublic);
    this.#searchForm.hidden = room.isPublic && !isPublic;
    this.#searchField.placeholder = isPublic ? t("Filter") : t("Search");
    this.#searchField.ariaLabel = isPublic ? t("Filter recent messages") : t("Search messages");
  }

  #renderCounts() {
    const rooms = [...this.#state.rooms.values()].filter(({ unread, level }) => unread > 0 && level !== "none"),
      count = rooms.reduce((sum, { unread }) => sum + unread, 0);
    const urgent = rooms.some((room) => (room.isPersonal && room.level === "all") || room.unreadMentions > 0),
      label = count ? countLabel(count) : "";
    this.#page.setStatus(this.#open?.room.title ?? "", label, this.#state.use);
    showCountInIcon(count, urgent);
    Object.assign(this.#menuCount, { hidden: !count, textContent: label, className: urgent ? "badge urgent" : "badge" });
    this.#menu.ariaLabel = count
      ? tn("Conversations, {count} unread", "Conversations, {count} unread", count, { count: label })
      : t("Conversations");
    // Direct conversations are left out, because the page does not search them for earlier mentions.
    const mentions = [...this.#state.rooms.values()].reduce(
      (sum, room) => sum + (room.info && !room.isDirect ? room.unreadMentions : 0),
      0,
    );
    this.#mentionsCount.className = mentions ? "badge urgent" : "";
    fill(this.#mentionsCount, ...(mentions ? unreadCount(mentions) : []));
    this.#notifier.render();
  }
}

/** @type {Tab} */
export const open = (root, page) => new ChatView(root, page);
