// Searches the stored history, and lists the results as links to the messages in context. A search without a text lists
// the user's mentions or saved messages.
import { fileIcon, visibleName } from "./chat_download.js";
import { shownFiles } from "./chat_files.js";
import { dayLabel, iconButton } from "./chat_message.js";
import { displayName, fold } from "./chat_people.js";
import { isEveryone, mentionedLogins, messageExcerpt } from "./chat_format.js";
import { splitFilters } from "./chat_search_filters.js";
import { searchesByName, splitAuthor } from "./chat_search_names.js";
import { fill, hour, make, name } from "../dom.js";
import { t, tn, withNodes } from "../language.js";

const PAGE = 20;
// The search stops here, so that the results and the open room together stay within 500 messages.
const RESULTS_MAX = 100;
// A result shows this many characters, starting a little before the first match.
const SNIPPET_LENGTH = 220;
const SNIPPET_LEAD = 50;
const NO_RESULTS = t(
  "No messages match. Try fewer or shorter words, or from:name for the messages of one user. Search covers only your own rooms and direct messages.",
);
const NO_MENTIONS = t("Messages that mention or quote you appear here.");
const NO_SAVED = t("Messages that you save for later appear here. The list is private, but admins can export it.");
const NO_AUTHOR = t("No user has the name after “from:”. Check its spelling.");
const SEVERAL_AUTHORS = t("Several users have this name. Choose one, or type more of the name.");
const SEVERAL_ROOMS = t("Several conversations have this name. Choose one, or type more of the name.");
/** @param {string} filter */
const unknownFilter = (filter) =>
  filter.endsWith(":")
    ? t("“{filter}” was searched as text. For a filter, leave out the space after the colon.", { filter })
    : t("“{filter}” is not a filter, so it was searched as text.", { filter });

// Returns the folded words and quoted phrases of a query.
/** @param {string} query */
const termsOf = (query) =>
  Array.from(
    fold(query)
      .replace(/\s+/g, " ")
      .matchAll(/"([^"]*)"?|\S+/g),
    ([word, phrase]) => (phrase ?? word).trim(),
  ).filter(Boolean);

// Returns the part of a text around the first match, with the matches marked.
/** @param {string} text @param {string[]} words Folded. */
function snippet(text, words) {
  // Folding changes the length of some characters, so each folded position is mapped back to its character.
  const letters = Array.from(text),
    folded = letters.map(fold),
    haystack = folded.join("");
  const origin = folded.flatMap((part, index) => Array(part.length).fill(index)),
    marked = new Set();
  for (const word of words) {
    for (let at = haystack.indexOf(word); at >= 0; at = haystack.indexOf(word, at + word.length)) {
      for (let index = origin[at]; index < (origin[at + word.length] ?? letters.length); index++) marked.add(index);
    }
  }
  const first = letters.findIndex((_, index) => marked.has(index));
  const start = first < SNIPPET_LENGTH / 2 ? 0 : first - SNIPPET_LEAD,
    end = Math.min(letters.length, start + SNIPPET_LENGTH);
  /** @type {Content} */
  const parts = [start > 0 && "…"];
  for (let from = start, to = start; from < end; from = to) {
    while (to < end && marked.has(to) === marked.has(from)) to++;
    const part = letters.slice(from, to).join("");
    parts.push(marked.has(from) ? make("mark", {}, part) : part);
  }
  return [...parts, end < letters.length && "…"];
}

export class Search {
  showsSaved = false;
  // The version of the saved messages that the results show.
  #savedVersion = 0;
  #text = "";
  /** @type {Room | undefined} The room that was open when the search started. */
  #room;
  // This number identifies the current search, so that the responses to an earlier one are ignored.
  #run = 0;
  /** @type {HTMLElement | null} The link of the result that the user opened last. */
  #opened = null;
  /** @type {Map<string, {room: Room, message: ChatMessage, item: HTMLElement, badge: HTMLElement, fileCount: number}>} By message key. */
  #listed = new Map();
  /** @type {string[]} The terms that the results highlight. */
  #terms = [];
  /** @type {Pick<import("./chat_search_filters.js").Filters, "since" | "unknown">} */
  #filters = { since: 0, unknown: [] };
  // Whether the list starts with the newest result, so that a new mention belongs at its top.
  #isNewest = false;
  // The version of the users' names that the results show.
  #namesVersion = 0;
  #state;
  #field;
  #only = make("input", { type: "checkbox", onchange: () => this.#restart() });
  #scope = make("label", "tick");
  #list = make("ol", "search-results");
  #status = make("div", { className: "search-status soft", role: "status", tabIndex: -1 });
  #others = make("div", "search-others");
  element = make("div", {}, this.#scope, this.#others, this.#list, this.#status);

  /** @param {ChatState} state @param {HTMLInputElement} field */
  constructor(state, field) {
    this.#state = state;
    this.#field = field;
  }

  get showsMentions() {
    return this.#text === "" && !this.showsSaved;
  }

  /** @param {string} text @param {Room} [room] */
  start(text, room, showsSaved = false) {
    if (room !== this.#room) this.#only.checked = false;
    [this.#text, this.#room, this.showsSaved] = [text, room, showsSaved];
    fill(
      this.#scope,
      this.#only,
      make(
        "span",
        "cut-short",
        ...withNodes(room?.isDirect ? t("Only with {name}") : t("Only in {name}"), { name: name(room?.title ?? "") }),
      ),
    );
    this.#restart();
  }

  stop() {
    this.#run++;
    this.#opened = null;
    fill(this.#others);
    this.#clear();
  }

  // Searches again, because any result may have been purged. A hidden search waits until the user returns to it.
  reload() {
    if (!this.element.isConnected) return this.#clear();
    if (this.#list.contains(document.activeElement)) this.#status.focus();
    this.#restart();
  }

  #clear() {
    this.#isNewest = false;
    this.#listed.clear();
    fill(this.#list);
  }

  // Ends a search whose panel is no longer shown, unless Back can still return to its results.
  hide() {
    if (!this.#opened) this.stop();
  }

  // Whether the address is that of the opened result.
  get isAtResult() {
    return this.#opened?.getAttribute("href") === location.hash;
  }

  // While the opened result is shown, an entry of the history with this value as `search` leads back to the results.
  get returnMark() {
    return this.isAtResult ? this.#run : undefined;
  }

  // Whether the user has just gone back from the opened result.
  get hasReturned() {
    return history.state?.search === this.#run && this.#opened !== null;
  }

  // Focuses the opened result, or searches again if it is no longer listed.
  resume() {
    if (this.#opened?.isConnected) return this.#opened.focus();
    this.#restart();
    this.#status.focus();
  }

  // Marks the current history entry as the results. Without its message, the entry differs from the address of every result.
  /** @param {HTMLElement} link */
  #remember(link) {
    this.#opened = link;
    history.replaceState({ ...history.state, search: this.#run }, "", location.href.replace(/&message=\d+/, ""));
  }

  // Removes the result for a deleted message.
  /** @param {string} key */
  delete(key) {
    const item = this.#listed.get(key)?.item;
    if (item?.contains(document.activeElement)) (item.nextElementSibling?.querySelector("a") ?? this.#status).focus();
    item?.remove();
    this.#listed.delete(key);
    if (item && this.showsSaved && this.#listed.size === 0 && !this.#status.firstChild) fill(this.#status, NO_SAVED);
  }

  /** @param {ChatMessage} message */
  edit(message) {
    const listed = this.#listed.get(message.key);
    if (this.showsMentions && !this.#state.mentionsMe(message)) this.delete(message.key);
    else if (listed) this.#redraw(Object.assign(listed, { message }));
  }

  // Updates a result's author, text and files. Its link stays, because it may have the focus.
  /** @param {{message: ChatMessage, item: HTMLElement}} result */
  #redraw({ message, item }) {
    /** @param {Node | null | undefined} shown @param {Node} current */
    const update = (shown, current) => shown?.isEqualNode(current) || shown?.parentNode?.replaceChild(current, shown);
    update(item.querySelector("b")?.firstChild, name(displayName(this.#state.people.authorOf(message))));
    update(item.querySelector(".search-text"), this.#excerpt(message));
    update(item.querySelector(".search-files"), this.#fileNames(message));
  }

  // Lists a new message if it is a mention.
  /** @param {Room} room @param {ChatMessage} message */
  async add(room, message) {
    const state = this.#state,
      isWanted = () => this.showsMentions && this.#isNewest && !this.#listed.has(message.key);
    if (!isWanted() || !room.info?.history || !state.mentionsMe(message)) return;
    if ((await state.blocks.has(message.author)) || !isWanted()) return;
    if (this.#listed.size >= 2 * RESULTS_MAX) return this.#restart();
    this.#list.prepend(this.#result(room, message));
    if (this.#status.textContent === NO_MENTIONS) fill(this.#status);
    this.render();
  }

  // Marks the mentions that are still unread, and shows the names that the page has learned since.
  render() {
    const { version } = this.#state.people;
    if (this.showsSaved) this.#followSaved();
    for (const result of this.#listed.values()) {
      const { room, message } = result,
        isUnread = this.#state.inTimeline(message) ? room.isMentionUnread(message.id) : this.#state.threads.isUnread(message);
      result.badge.hidden = !this.showsMentions || !isUnread;
      const fileCount = this.#state.marks.files(message.id).length;
      if (version !== this.#namesVersion || fileCount !== result.fileCount) this.#redraw(Object.assign(result, { fileCount }));
    }
    this.#namesVersion = version;
  }

  #followSaved() {
    const { saved } = this.#state;
    for (const [key, { room, message }] of this.#listed)
      if (!saved.has(message.id) || !(room.info || room.isDirect)) this.delete(key);
    if (this.#savedVersion === saved.version) return;
    this.#savedVersion = saved.version;
    this.reload();
  }

  async #restart() {
    this.stop();
    this.#isNewest = true;
    this.#terms = [];
    this.#filters = { since: 0, unknown: [] };
    this.#scope.hidden = !this.#room?.info || !this.#text;
    this.#savedVersion = this.#state.saved.version;
    if (this.showsSaved) return this.#load("saved=true", null);
    if (this.showsMentions) return this.#load("mentions=true", null);
    const run = this.#run;
    fill(this.#status, t("Searching…"));
    await this.#search(run).catch((why) => run === this.#run && this.#showFailure(why.message));
  }

  /** @param {number} run */
  async #search(run) {
    const filters = (this.#filters = splitFilters(this.#state, this.#text));
    if (filters.room || filters.choices) this.#scope.hidden = true;
    if (filters.choices) {
      this.#offer(filters.choices);
      return fill(this.#status, SEVERAL_ROOMS);
    }
    const { words, by, choices, spelled } = await splitAuthor(this.#state, filters.rest);
    // The other searches come first, so that they do not push the results away from under the pointer.
    const others = choices ?? (by ? (spelled?.others ?? []) : await searchesByName(this.#state, words));
    if (run !== this.#run) return;
    // The field shows which words were taken for the author's name.
    if (spelled && this.#field.value.trim() === this.#text) this.#text = this.#field.value = spelled.text + filters.text;
    this.#terms = termsOf(words);
    const parameters = [
      words && `q=${encodeURIComponent(words)}`,
      by && `by=${encodeURIComponent(by)}`,
      filters.room?.query ?? (this.#only.checked && this.#room?.info && this.#room.query),
      filters.files && "files=true",
    ];
    this.#offer(others.map(({ label, text }) => ({ label, text: text + filters.text })));
    if (choices) fill(this.#status, SEVERAL_AUTHORS);
    else this.#load(parameters.filter(Boolean).join("&"), filters.before);
  }

  /** @param {import("./chat_search_names.js").OtherSearch[]} others */
  #offer(others) {
    fill(this.#others, ...others.map(({ label, text }) => make("button", { onclick: () => this.#switchTo(text) }, label)));
  }

  /** @param {string} text */
  #switchTo(text) {
    this.#text = this.#field.value = text;
    this.#status.focus();
    this.#restart();
  }

  /** @param {string} reason @param {() => void} [retry] */
  #showFailure(reason, retry) {
    fill(
      this.#status,
      make("p", "wrong", reason),
      retry && make("button", { className: "retry", onclick: retry }, t("Try again")),
    );
  }

  // The server searches for a limited time per request, so the requests continue until a page is full or the history ends.
  // The parameter `after` would put the oldest result first, so this function applies `after:` itself.
  /** @param {string} query @param {number | null} before */
  async #load(query, before) {
    const run = this.#run,
      { since, unknown } = this.#filters,
      list = this.#list,
      shown = list.children.length,
      hadFocus = this.#status.contains(document.activeElement);
    fill(this.#status, t("Searching…"));
    try {
      do {
        const limit = Math.max(1, Math.min(PAGE, RESULTS_MAX - list.children.length));
        const parameters = [query, `limit=${limit}`, before && `before=${before}`],
          { messages, next } = await this.#state.pages.request(parameters.filter(Boolean).join("&"));
        if (run !== this.#run) return;
        for (const { room, message } of messages) {
          const onlyTags = this.showsMentions && message.thread && !this.#state.mentionsMe(message);
          if (!onlyTags && message.id >= since && !this.#listed.has(message.key)) list.append(this.#result(room, message));
        }
        this.render();
        before = next && next > since ? next : null;
      } while (before && list.children.length < Math.min(RESULTS_MAX, shown + PAGE));
      const count = list.children.length,
        full = count >= RESULTS_MAX;
      const more = () => (full && this.#clear(), this.#load(query, before));
      if (before) fill(this.#status, make("button", { onclick: more }, full ? t("Show older results") : t("Show more results")));
      else if (this.showsSaved) fill(this.#status, count === 0 && NO_SAVED);
      else if (this.showsMentions) fill(this.#status, count === 0 && NO_MENTIONS);
      else fill(this.#status, count ? tn("{count} result", "{count} results", count) : NO_RESULTS);
      for (const filter of new Set(unknown)) this.#status.append(make("p", {}, unknownFilter(filter)));
      if (hadFocus) list.children[shown]?.querySelector("a")?.focus();
    } catch (why) {
      if (run !== this.#run) return;
      const { code, message } = /** @type {Refused} */ (why);
      if (code === "identity_absent") this.#showFailure(NO_AUTHOR);
      else this.#showFailure(message, () => this.#load(query, before));
    }
  }

  /** @param {ChatMessage} message */
  #excerpt(message) {
    const { people, herald } = this.#state,
      terms = this.showsMentions
        ? [herald.me?.login, ...mentionedLogins(message.text, isEveryone), ...message.groups.map(({ name }) => name)].map(
            (login) => `@${login}`,
          )
        : this.#terms;
    // A mention is displayed with the user's full name.
    const names = terms.flatMap((term) => (term[0] === "@" && people.named(term.slice(1))) || []);
    const marked = [...terms, ...names.map((user) => `@${displayName(user)}`)].map(fold);
    return make("span", { className: "search-text", dir: "auto" }, ...snippet(messageExcerpt(message, people, 5000), marked));
  }

  // The excerpt of a message without words may already name its files.
  /** @param {ChatMessage} message */
  #fileNames(message) {
    const files = shownFiles(message, this.#state.marks.files(message.id)),
      isNamed = !message.caption && files.length === 1 && message.text.includes(files[0].name);
    const names = (isNamed ? [] : files).map((file) =>
      make("span", {}, fileIcon(), make("bdi", { translate: false }, ...snippet(visibleName(file.name), this.#terms))),
    );
    return make("span", "search-files soft small", ...names);
  }

  /** @param {Room} room @param {ChatMessage} message */
  #result(room, message) {
    const badge = make("span", { className: "badge urgent", hidden: true }, t("Unread"));
    const item = make(
      "li",
      {},
      make(
        "a",
        {
          href: room.address(this.#state.inTimeline(message) ? 0 : message.thread, message.id),
          onclick: (/** @type {Event} */ event) => this.#remember(/** @type {HTMLElement} */ (event.currentTarget)),
        },
        make(
          "span",
          "soft small",
          ...withNodes(room.isDirect ? t("With {name}") : t("In {name}"), { name: name(room.title) }),
          ` · ${dayLabel(message.at)}, ${hour(message.at)}`,
          message.thread > 0 && ` · ${t("Thread")}`,
        ),
        make("b", {}, name(displayName(this.#state.people.authorOf(message))), badge),
        this.#excerpt(message),
        this.#fileNames(message),
      ),
      // The second half of a double click hits the entry that has moved up.
      this.showsSaved &&
        iconButton("close", t("Remove from saved"), ({ detail }) => detail > 1 || this.#state.saved.set(message, false)),
    );
    this.#listed.set(message.key, { room, message, item, badge, fileCount: this.#state.marks.files(message.id).length });
    return item;
  }
}
