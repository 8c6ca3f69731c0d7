// The side panel with a room's members, its pinned messages or search results, and the tools in the room's header.
import { hasTouchKeyboard } from "./chat_composer.js";
import { MemberList } from "./chat_member_list.js";
import { iconButton } from "./chat_message.js";
import { explainImport, fill, icon, make, toast } from "../dom.js";
import { t } from "../language.js";

// Each panel's title, and the label of the button that closes it.
const PANEL_TITLES = {
  "": ["", ""],
  members: [t("Members"), t("Close members")],
  search: [t("Search results"), t("Close search results")],
  pins: [t("Pinned messages"), t("Close pinned messages")],
};

// From this width on, the side panel stands beside the messages instead of covering them. chat.css has the same value.
export const wide = matchMedia("(min-width: 68rem)");

/**
 * @typedef {object} PanelHost
 * @property {() => void} changed
 * @property {() => void} switchFormat Switches the public stream between text and JSON.
 * @property {() => void} makeRoom Closes whatever would hide the panel.
 * @property {(kind: "pins" | "mentions" | "saved") => void} focusOpener
 */

export class SidePanel {
  /** @type {keyof typeof PANEL_TITLES} */
  kind = "";
  /** @type {MemberList | undefined} */
  members;
  /** @type {import("./chat_pins.js").PinList | undefined} It exists while it is shown. */
  pins;
  /** @type {import("./chat_search.js").Search | undefined} The first search loads it. */
  search;
  /** @type {import("./chat_conversation.js").Conversation | undefined} */
  #open;
  /** @type {import("./chat_search_hints.js").SearchHints | undefined} The first use of the search field loads them. */
  #hints;
  #wantsHints = false;
  #yields = false;
  #toolsLook = "";
  #state;
  #host;

  #searchField = make("input", {
    type: "search",
    placeholder: t("Search"),
    "aria-label": t("Search messages"),
    maxLength: 120,
    enterKeyHint: "search",
    autocomplete: "off",
  });
  #searchForm = make("form", { className: "search", role: "search" }, icon("search"), this.#searchField);
  #pause = make("button", {
    className: "bare",
    onclick: () => (this.#open?.timeline.paused ? this.#open.timeline.jumpToLatest() : this.#open?.timeline.pause()),
  });
  #json = make(
    "button",
    {
      className: "bare json-switch",
      title: t("Show and send activity objects as JSON"),
      onclick: () => this.#host.switchFormat(),
    },
    make("code", {}, "JSON"),
  );
  #membersButton = iconButton("people", t("Members"), () => this.showMembers(this.kind !== "members" || this.#yields));
  tools = [this.#searchForm, this.#json, this.#pause, this.#membersButton];
  element = make("aside", { className: "chat-panel", hidden: true });

  /** @param {ChatState} state @param {PanelHost} host */
  constructor(state, host) {
    this.#state = state;
    this.#host = host;
    this.#searchField.oninput = (event) => {
      if (this.#open?.room.isPublic) this.#open.timeline.filter(this.#searchField.value);
      // The event has no type of input if Esc has emptied the field.
      else this.#showHints("inputType" in event);
    };
    // The page also focuses the field when it closes the results, and hints would then cover the messages.
    this.#searchField.onclick = () => this.#showHints(true);
    this.#searchField.onkeyup = ({ key, altKey }) =>
      (key === "Tab" || (key === "ArrowDown" && !altKey && !this.#hints?.isShown)) && this.#showHints(true);
    this.#searchForm.onsubmit = (event) => {
      event.preventDefault();
      this.#showHints(false);
      const text = this.#searchField.value.trim();
      if (text && !this.#open?.room.isPublic) this.startSearch(text);
    };
  }

  // The search works without the hints, so a failure to load them is not reported.
  /** @param {boolean} isWanted */
  async #showHints(isWanted) {
    this.#wantsHints = isWanted && !this.#open?.room.isPublic;
    if (this.#wantsHints && !this.#hints) {
      const module = await import("./chat_search_hints.js").catch(() => undefined);
      this.#hints ??= module && new module.SearchHints(this.#state, this.#searchField);
    }
    if (this.#wantsHints && this.#searchField === document.activeElement) this.#hints?.show();
    else this.#hints?.hide();
  }

  // Whether the panel lists links to messages.
  get showsLinks() {
    return this.kind === "search" || this.kind === "pins";
  }

  get covers() {
    return !this.element.hidden && !wide.matches;
  }

  /** @param {import("./chat_conversation.js").Conversation | undefined} open The room that the page now shows. */
  accompany(open) {
    if (this.#open?.room.isPublic || open?.room.isPublic) this.#searchField.value = "";
    this.#open = open;
    this.#showHints(false);
    this.members = open && new MemberList(this.#state, open.room, open.members, open);
    if (this.kind !== "search" || !open || open.room.isPublic) this.reset();
  }

  // Hides the panel while a thread has its place.
  /** @param {boolean} hasThread */
  yieldTo(hasThread) {
    this.#yields = hasThread;
    this.element.hidden = hasThread || !this.kind;
    this.#membersButton.ariaExpanded = `${this.kind === "members" && !hasThread}`;
  }

  reset() {
    const fits = wide.matches && this.#open?.available && !this.#open.room.isDirect;
    this.show(fits && localStorage.getItem("members") !== "closed" ? "members" : "");
  }

  /** @param {boolean} isShown */
  showMembers(isShown) {
    if (wide.matches) localStorage.setItem("members", isShown ? "open" : "closed");
    this.#host.makeRoom();
    // No event reports a change of a status.
    if (isShown && this.kind !== "members" && this.#state.statuses.isOffered) this.#open?.members.invalidate();
    this.show(isShown ? "members" : "", true);
  }

  /** @param {string} text An empty text lists the user's mentions, or their saved messages. */
  async startSearch(text, showsSaved = false) {
    const room = this.#open?.room,
      module = await this.#loadSearch();
    if (!module || room !== this.#open?.room) return;
    (this.search ??= new module.Search(this.#state, this.#searchField)).start(text, room, showsSaved);
    this.#host.makeRoom();
    this.show("search", !wide.matches || !text);
  }

  // After a failure, the search starts at the next recovery, unless the user has turned to something else.
  async #loadSearch() {
    const load = () => import("./chat_search.js"),
      module = await load()
        .catch(explainImport)
        .catch((why) => void toast(why.message));
    if (module) return module;
    let isWanted = true;
    for (const type of ["keydown", "click"]) addEventListener(type, () => (isWanted = false), { capture: true, once: true });
    const late = await this.#state.herald.load(load).catch(() => null);
    return isWanted && late;
  }

  /** @param {Room} room */
  async showPins(room) {
    const { PinList } = await import("./chat_pins.js").catch(explainImport);
    if (room !== this.#open?.room) return;
    this.pins = new PinList(this.#state, room);
    this.#host.makeRoom();
    this.show("pins", true);
  }

  close() {
    const { kind } = this;
    if (kind === "members") return this.showMembers(false);
    if (kind === "search") this.search?.stop();
    this.reset();
    if (kind === "pins") return this.#host.focusOpener(kind);
    if (this.search?.showsMentions) return this.#host.focusOpener("mentions");
    if (this.search?.showsSaved) return this.#host.focusOpener("saved");
    // Results that cover the field hide the text, which the user may now want to change. Typing replaces it.
    if (wide.matches) this.#searchField.value = "";
    else this.#searchField.setSelectionRange(0, this.#searchField.value.length);
    // On a phone, the focused field and the keyboard would cover the conversation again.
    if (!hasTouchKeyboard()) this.#searchField.focus();
  }

  /** @param {keyof typeof PANEL_TITLES} kind */
  show(kind, moveFocus = false) {
    let [title, closeLabel] = PANEL_TITLES[kind];
    if (kind === "members" && this.#open?.room.isPublic) [title, closeLabel] = [t("Senders"), t("Close senders")];
    if (kind === "search" && this.search?.showsMentions) [title, closeLabel] = [t("Mentions"), t("Close mentions")];
    if (kind === "search" && this.search?.showsSaved) [title, closeLabel] = [t("Saved"), t("Close saved messages")];
    const close = iconButton("close", closeLabel, () => this.close());
    if (kind !== "search") this.search?.hide();
    if (kind !== "pins") this.pins = undefined;
    this.kind = this.element.dataset.panel = kind;
    this.element.ariaLabel = title;
    this.yieldTo(this.#yields);
    fill(
      this.element,
      make("div", "chat-header", make("h2", "grow", title), close),
      kind && make("div", "chat-panel-content", (kind === "search" ? this.search : (this.pins ?? this.members))?.element),
    );
    if (moveFocus) (kind ? close : this.#membersButton).focus();
    this.#host.changed();
  }

  render() {
    if (this.#open) this.#renderTools(this.#open.room, this.#open.timeline.paused);
    if (this.kind === "members") this.members?.render();
    this.pins?.render();
    this.search?.render();
  }

  /** @param {Room} room @param {boolean} paused */
  #renderTools(room, paused) {
    const { info, isDirect } = room,
      isPublic = room.isPublic && this.#state.publicStream;
    const look = JSON.stringify([room.key, !info, isPublic, paused, room.showsJson]);
    if (look === this.#toolsLook) return;
    this.#toolsLook = look;
    fill(this.#pause, icon(paused ? "down" : "pause"), make("span", "pause-label", paused ? t("Resume") : t("Pause")));
    this.#pause.hidden = this.#json.hidden = !isPublic;
    this.#json.ariaPressed = `${room.showsJson}`;
    this.#membersButton.hidden = isDirect || !(info || isPublic);
    this.#searchForm.hidden = room.isPublic && !isPublic;
    this.#searchField.placeholder = isPublic ? t("Filter") : t("Search");
    this.#searchField.ariaLabel = isPublic ? t("Filter recent messages") : t("Search messages");
  }
}
