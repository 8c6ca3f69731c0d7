// The message field of one room or thread, with its draft, files, quotes, edits and the completion of @mentions and emoji.
import { cellsAsCode } from "./chat_cells.js";
import { EVERYONE_NAMES, isEveryone, messageExcerpt, WORD_START } from "./chat_format.js";
import { iconButton } from "./chat_message.js";
import { displayName, matchesUser } from "./chat_people.js";
import { importEmoji } from "./chat_reactions.js";
import { Suggestions, userChoice } from "./chat_suggestions.js";
import { fill, icon, isComposing, make, name, pause, shortcutLetter, toast } from "../dom.js";
import { note } from "../herald.js";
import { t, withNodes } from "../language.js";
import { tabStorage } from "../session.js";

const SUGGESTIONS_MAX = 8;
// The bytes that the server adds to an activity, at most, before it checks max_message.
const ENVELOPE_BYTES = 300;
// A key that completes a mention waits this long for the search, and a message waits this long for the names of emoji and members.
const SEARCH_MS = 3000;
// Chromium lays the field out again after each line of an insertion that can be undone, which takes seconds for a long table.
const UNDOABLE_LINES_MAX = 50;
const TYPED_MENTION = new RegExp(`${WORD_START}(?<!\\\\)[@＠]((?:[^\\s@＠]+(?<![,:]) (?!:)){0,4}[^\\s@＠]*)$`, "u");
const LIKELY_FULL_NAME = /[@＠]\p{Lu}.{0,60} \p{Lu}/u;
const FORMAT_KEYS = /** @type {Record<string, string>} */ ({ b: "**", i: "_" });

/** @param {string} text */
const endsInCodeBlock = (text) => text.split("```").length % 2 === 0;

// On touch devices, focusing the field opens a keyboard that covers half the screen, and Enter inserts a line break.
export const hasTouchKeyboard = () => matchMedia("(pointer: coarse)").matches;

/** @type {typeof import("./chat_emoji.js") | null | undefined} It is null after a failure, until the next message. */
let emoji;

// Returns a promise if a text may contain a code such as :tada:, and the names of emoji must be loaded first.
/** @param {string} text */
const loadEmoji = (text) =>
  emoji === undefined && /(?<![a-z\d]):([+-]1|\w[\w:-])/i.test(text)
    ? importEmoji()
        .catch(() => null)
        .then((module) => (emoji = module))
    : null;

// A waiting message stays in the field, so it must be sent before the user's next action changes the field or the room.
const sendDeadline = () =>
  new Promise((resolve) => {
    setTimeout(resolve, SEARCH_MS);
    for (const type of ["keydown", "beforeinput", "click"]) addEventListener(type, resolve, { capture: true, once: true });
  });

/**
 * @typedef {object} Draft
 * @property {string} text
 * @property {{id: number, author: string, login?: string, excerpt: string}} [reply]
 * @property {{message: ChatMessage, text: string}} [edit] An unfinished edit.
 */

/** @param {SessionClient} herald @param {{key: string}} place A room or thread. */
export const draftOf = (herald, { key }) => tabStorage(herald, `draft ${key}`);

// Returns a copy of an activity that no longer describes the files that were deleted from its message.
/** @param {ChatMessage["activity"]} activity @param {StoredFile[]} files */
function withoutDeletedFiles(activity, files) {
  if (!activity.object?.attachment) return activity;
  const all = [activity.object.attachment].flat();
  const kept = all.filter((entry) => {
    const id = /^\/v1\/files\/(.+)/.exec(entry?.url)?.[1];
    return !id || files.some((file) => file.id === id);
  });
  if (kept.length === all.length) return activity;
  return { ...activity, object: { ...activity.object, attachment: kept.length ? kept : undefined } };
}

export class Composer {
  /** @type {Draft} */
  #draft;
  /** @type {ChatMessage | null} The message that is being edited. The draft waits meanwhile. */
  #editing = null;
  #saving = false;
  // Counts the changes of the field and the presses of Save. Each of them ends the retries of an earlier edit.
  #version = 0;
  // Counts the sent messages and edits. The notice about mentions belongs to the latest.
  #sentCount = 0;
  // The text of the latest message. A warning about it stays until the next message.
  #sentText = "";
  /** @type {Promise<unknown> | null} It is set while added files wait for the code that uploads them. */
  #adding = null;
  /** @type {Promise<unknown> | null} It is set while the suggestions wait for the server. */
  #searching = null;
  /** @type {Promise<unknown> | null} It is set while Enter or Tab waits for the search. */
  #completing = null;
  /** @type {import("./chat_user_search.js").Mentions | null | undefined} It is undefined until the first mention. */
  #mentions;
  #state;
  #room;
  #storage;
  #host;

  #field = make("textarea", { rows: 1, dir: "auto" });
  #suggestions = new Suggestions(this.#field, t("Suggestions"));
  #banner = make("div", { className: "composer-banner", hidden: true });
  #problem = make("p", { className: "wrong small", role: "alert" });
  #unreached = make("p", { className: "composer-unreached small names", role: "status" });
  #warning = make("p", { className: "composer-warning small", role: "status" });
  #restriction = make("p", { className: "composer-restriction", role: "status", hidden: true });
  // This is not a live region, so that screen readers do not announce each change.
  #typists = make("p", "typists cut-short");
  #submit = make("button", "main");
  #picker = make("input", { type: "file", multiple: true, hidden: true });
  #attach = iconButton("clip", t("Attach files"), () => this.#picker.click());
  #tray = make("div");
  #form = make(
    "form",
    {},
    this.#suggestions.element,
    this.#banner,
    this.#tray,
    make("div", "composer-field", this.#field, this.#picker, this.#attach, this.#submit),
  );
  element = make(
    "div",
    "composer",
    this.#typists,
    this.#restriction,
    this.#problem,
    this.#unreached,
    this.#warning,
    this.#form,
    make("p", "composer-hint", t("**bold**  _italic_  `code`  ```code block```  @mention  :emoji:  ·  Shift+Enter adds a line")),
  );

  /**
   * @param {ChatState} state @param {Room} room
   * @param {{key: string, maxBytes: number, members: Members, lastOwn: () => ChatMessage | undefined,
   *   sent: () => void}} host `key` names the room or thread.
   */
  constructor(state, room, host) {
    this.#state = state;
    this.#room = room;
    this.#host = host;
    this.#storage = draftOf(state.herald, host);
    this.#draft = this.#storage.get() ?? { text: "" };
    this.#field.oninput = () => {
      this.#typed();
      if (!this.#editing && this.#field.value.trim()) state.typing.announce(room);
    };
    this.#field.onclick = () => this.#suggest();
    // A phone's keyboard changes the number of suggestions that fit.
    if (visualViewport) visualViewport.onresize = () => this.#suggestions.element.hidden || this.#suggest();
    this.#field.onblur = () => this.#suggestions.show([]);
    this.#field.onkeydown = (event) => this.#pressed(event);
    this.#field.onpaste = (event) => this.#pasted(event);
    this.#picker.onchange = () => {
      this.addFiles([...(this.#picker.files ?? [])]);
      this.#picker.value = "";
    };
    this.#form.onsubmit = (event) => {
      event.preventDefault();
      this.#send();
    };
    this.#editing = this.#draft.edit?.message ?? null;
    this.#show((this.#draft.edit ?? this.#draft).text);
  }

  focus() {
    this.#field.focus();
    this.#resize();
  }

  // Applies the room's name and the user's permission to post. A draft stays visible, so that the user can still copy it.
  render() {
    const { info, isPublic, isDirect, title, loading } = this.#room,
      allowed = isPublic ? this.#state.publicStream : Boolean(info ? info.can_post : loading);
    const reason = allowed
      ? ""
      : !info
        ? isPublic
          ? t("You cannot post here while the public stream is off.")
          : t("You cannot post here.")
        : info.muted
          ? t("A moderator has muted you in this room. You can still read it.")
          : isDirect
            ? t(
                "You cannot send messages to this user. They have blocked you, their account is inactive, or the site forbids it.",
              )
            : info.archived
              ? t("This room is archived, so it is read-only.")
              : t("This room is read-only for you.");
    if (this.#restriction.textContent !== reason) this.#restriction.textContent = reason;
    this.#restriction.hidden = allowed;
    this.#typists.textContent = this.#state.typing.describe(this.#room);
    this.#attach.hidden = !(allowed && info?.history && this.#state.features.has("files")) || this.#editing !== null;
    this.#tray.hidden = this.#editing !== null;
    this.#state.attachments?.drawTray(this.#tray, this.#host.key);
    this.#form.hidden = !allowed && !this.#field.value && !this.#tray.firstChild;
    this.#field.placeholder = this.#field.ariaLabel = isPublic
      ? t("Message the public stream")
      : this.#host.key !== this.#room.key
        ? t("Reply in thread")
        : t("Message {conversation}", { conversation: title });
  }

  // Messages that are not stored cannot be referenced, so their text is quoted instead, with a mention of the author.
  /** @param {ChatMessage} message */
  quote(message) {
    const { people } = this.#state,
      user = people.authorOf(message),
      author = displayName(user),
      text = messageExcerpt(message, people);
    this.#editing = null;
    if (message.id) this.#draft.reply = { id: message.id, author, login: user.login, excerpt: text };
    this.#show(message.id ? this.#draft.text : `> ${user.uuid ? `@${user.login}` : author}: ${text}\n${this.#draft.text}`);
    this.focus();
  }

  /** @param {ChatMessage} message */
  edit(message) {
    // An edit can be saved after a reload, when the message's files are no longer known.
    this.#editing = { ...message, activity: withoutDeletedFiles(message.activity, this.#state.marks.files(message.id)) };
    this.#show(message.caption);
    this.focus();
  }

  // Puts an unsent message back, before anything typed since. An unfinished edit stays in the field.
  /** @param {string} text */
  restore(text) {
    this.#draft.text = [text, this.#draft.text].filter(Boolean).join("\n");
    this.#show(this.#editing ? this.#field.value : this.#draft.text);
    if (this.#editing) toast(t("The message returns to the field when you finish editing."));
    this.focus();
  }

  // Starts to upload files for the next message, or explains why it cannot.
  /** @param {File[]} files @param {boolean} [hasFolder] */
  addFiles(files, hasFolder = false) {
    this.#adding = Promise.all([this.#state.loadAttachments(), this.#room.loading]).then(() => {
      this.#adding = null;
      this.#problem.textContent =
        this.#state.attachments?.add(this.#room, this.#host.key, files, hasFolder, this.#editing !== null) ??
        t("Reload the page to attach files.");
      if (!hasTouchKeyboard()) this.focus();
    });
  }

  /** @param {string} text */
  #show(text) {
    const { reply } = this.#draft,
      editing = this.#editing !== null;
    this.#field.value = text;
    emoji ??= undefined;
    this.#banner.hidden = !editing && !reply;
    fill(
      this.#banner,
      icon(editing ? "edit" : "quote"),
      make(
        "span",
        "grow cut-short",
        ...(editing
          ? [make("b", {}, t("Editing message"))]
          : reply
            ? withNodes(t("Quoting {author}: {excerpt}"), {
                author: make("b", {}, name(reply.author)),
                excerpt: name(reply.excerpt),
              })
            : []),
      ),
      iconButton("close", editing ? t("Cancel editing") : t("Remove quote"), () => this.#cancel()),
    );
    this.#submit.textContent = editing ? t("Save") : t("Send");
    this.#typed();
    this.render();
  }

  #cancel() {
    if (!this.#editing) delete this.#draft.reply;
    this.#editing = null;
    this.#show(this.#draft.text);
    this.focus();
  }

  #typed() {
    this.#version++;
    if (!this.#editing) this.#draft.text = this.#field.value;
    this.#draft.edit = this.#editing ? { message: this.#editing, text: this.#field.value } : undefined;
    this.#storage.set(this.#draft.text || this.#draft.reply || this.#draft.edit ? this.#draft : null);
    this.#problem.textContent = "";
    if (this.#mentions === undefined && /[@＠]/.test(this.#field.value)) this.#loadMentions().then(() => this.#warn());
    this.#resize();
    this.#suggest();
  }

  // Browsers without field-sizing need the height to be set.
  #resize() {
    if (CSS.supports("field-sizing", "content")) return;
    this.#field.style.height = "auto";
    this.#field.style.height = `${this.#field.scrollHeight}px`;
  }

  // If the module cannot be loaded, the page offers only the users whom it knows.
  async #loadMentions() {
    const module = await import("./chat_user_search.js").catch(() => null);
    return (this.#mentions ??= module && new module.Mentions(this.#state, this.#room, this.#host.members));
  }

  // The text before the caret, or an empty string while the field lacks the focus.
  get #beforeCaret() {
    const field = this.#field;
    return field === document.activeElement ? field.value.slice(0, field.selectionStart) : "";
  }

  // The start of a name before the caret, or undefined. It can have several words.
  get #typedName() {
    const typed = TYPED_MENTION.exec(this.#beforeCaret.slice(-70))?.[1];
    return typed && /^\S+ $/.test(typed) && this.#startsWithMention(typed) ? undefined : typed;
  }

  // Returns whether the first word is spelled like a chosen suggestion. Further words are then probably not part of a name.
  /** @param {string} typed */
  #startsWithMention(typed) {
    const [first] = typed.split(" ");
    return isEveryone(first) || this.#state.people.named(first)?.login === first;
  }

  get #canMentionEveryone() {
    return !this.#room.isPublic && !this.#room.isDirect;
  }

  /** @param {string} typed */
  #translate(typed) {
    return this.#mentions?.meansEveryone(typed) ? "all" : typed;
  }

  // Returns null once #matches() knows the server's results. Otherwise, call it again when the promise has resolved.
  /** @param {string} typed */
  #search(typed) {
    return this.#mentions === undefined ? this.#loadMentions() : this.#mentions && this.#mentions.search(typed.trim());
  }

  // A complete username comes first even if it is not a member's, so that Enter never turns it into another user's name.
  /** @param {string} typed */
  #matches(typed) {
    const { herald, people } = this.#state,
      exact = people.named(typed.trim()),
      users = this.#mentions === null ? people.all : (this.#mentions?.candidates(typed) ?? [...this.#host.members.rows.values()]);
    const others = users.filter((user) => ![herald.me?.uuid, exact?.uuid].includes(user.uuid) && matchesUser(user, typed));
    // A user whose username would notify the whole room is not offered.
    return (exact ? [exact, ...others] : others).filter(({ login }) => !(this.#canMentionEveryone && isEveryone(login)));
  }

  #suggest() {
    const end = this.#field.selectionStart,
      typed = this.#completing ? undefined : this.#typedName,
      searching = (this.#searching = typed === undefined ? loadEmoji(this.#beforeCaret) : this.#search(typed));
    searching?.then(() => this.#searching === searching && this.#suggest());
    if (typed === undefined) {
      if (!this.#completing) this.#mentions?.reset();
      const [choices, preselect] = emoji?.suggestEmoji(this.#beforeCaret, SUGGESTIONS_MAX + 1, this.#replace.bind(this)) ?? [
        [],
        false,
      ];
      return this.#offer(choices, preselect);
    }
    /** @param {string} login @param {Content} content */
    const choice = (login, content) => ({ content, choose: () => this.#replace(end - typed.length, end, `${login} `) });
    const users = this.#matches(typed),
      choices = users.slice(0, SUGGESTIONS_MAX + 1).map((user) => choice(user.login, userChoice(user))),
      translated = this.#translate(typed),
      word = this.#canMentionEveryone && EVERYONE_NAMES.find((one) => one.startsWith(translated.toLowerCase()));
    if (word) {
      const everyone = choice(word, [
        icon("people"),
        make("b", {}, `@${word}`),
        make("span", "soft cut-short", t("Notify everyone in this room")),
      ]);
      choices.splice(isEveryone(typed) ? 0 : this.#visibleChoices - 1 || 1, 0, everyone);
    }
    // Enter must not turn the start of another name into a notification for everyone, or the "ok" of "@maria ok" into a surname.
    const [first, ...others] = typed.split(" "),
      mayBeText =
        others.length > 0 &&
        (this.#startsWithMention(typed) || (this.#state.people.named(first) && / \p{Ll}\S* ?$/u.test(typed)));
    this.#offer(choices, isEveryone(translated) || (users.length > 0 && !mayBeText));
  }

  // The number of suggestions that fit above the field, together with the line that says that there are more.
  get #visibleChoices() {
    const height = this.#form.getBoundingClientRect().top - (visualViewport?.offsetTop ?? 0);
    return Math.max(1, Math.min(SUGGESTIONS_MAX, Math.floor(height / this.#submit.offsetHeight) - 1));
  }

  /** @param {{content: Content, choose: () => void}[]} choices @param {boolean} preselect */
  #offer(choices, preselect) {
    const count = choices.length && this.#visibleChoices;
    this.#suggestions.element.setAttribute(
      "aria-description",
      choices.length > count ? t("Keep typing to see more matches.") : "",
    );
    this.#suggestions.show(choices.slice(0, count), preselect);
    this.#warn();
  }

  // A word that still has suggestions gets no warning, because it may become a name.
  #warn() {
    const draft = this.#suggestions.element.hidden ? this.#field.value : "",
      warning = this.#mentions?.warning(draft) || this.#mentions?.warning(this.#sentText) || "";
    if (this.#warning.textContent !== warning) this.#warning.textContent = warning;
  }

  // Handles an Enter or a Tab that was faster than the search. The user can keep typing meanwhile.
  /** @param {KeyboardEvent} event @param {string} typed */
  async #completeLater(event, typed) {
    const field = this.#field,
      { value, selectionStart: end } = field;
    const search = async () => {
      for (let running; (running = this.#search(typed));) await running;
      return true;
    };
    let isFinished = false;
    /** @param {string} login An empty login leaves the text as it is. */
    const finish = (login) => {
      isFinished = true;
      this.#completing = null;
      field.removeEventListener("keydown", finishEarly);
      if (!login || !field.value.startsWith(value.slice(0, end))) return;
      field.setRangeText(`${login} `, end - typed.length, end, field.selectionStart === end ? "end" : "preserve");
      this.#typed();
    };
    // This Backspace is meant for the space after the mention, so the best match that is known must come first.
    /** @param {KeyboardEvent} next */
    const finishEarly = ({ key }) =>
      key === "Backspace" && field.selectionEnd === end && finish(this.#matches(typed)[0]?.login ?? typed);
    field.addEventListener("keydown", finishEarly);
    const hasResults = await Promise.race([search(), pause(SEARCH_MS)]),
      login = hasResults && this.#matches(typed)[0]?.login;
    if (isFinished) return;
    if (!hasResults || login || field.value !== value) return finish(login || (hasResults ? this.#translate(typed) : typed));
    finish("");
    this.#suggest();
    this.#pressed(event);
  }

  /** @param {KeyboardEvent} event */
  #pressed(event) {
    const { key, shiftKey, altKey } = event,
      field = this.#field,
      command = event.ctrlKey || event.metaKey;
    if (isComposing(event) || altKey) return;
    // Results that arrive later must not replace a list in which the user has moved, or open one that the user has closed.
    if (key === "Escape" || (/^Arrow(Up|Down)/.test(key) && !this.#suggestions.element.hidden)) this.#searching = null;
    const inCodeBlock = endsInCodeBlock(field.value.slice(0, field.selectionStart));
    const typed = this.#searching && ["Enter", "Tab"].includes(key) && !shiftKey && !command && this.#typedName;
    // More than two words, or a word after a username, are probably a sentence, which must not wait.
    const first = typed && /^(\S+)( \S+)?$/.exec(typed)?.[1];
    if (typed && first && !inCodeBlock && !isEveryone(first) && !this.#state.people.named(first)) {
      this.#completing = this.#completeLater(event, typed);
      this.#suggest();
      return event.preventDefault();
    }
    if (this.#suggestions.handle(event)) return;
    const suggesting = !this.#suggestions.element.hidden,
      lastOwn = key === "ArrowUp" && !field.value ? this.#host.lastOwn() : undefined;
    if (key === "Tab" && suggesting && !shiftKey) this.#suggestions.choose();
    else if (key === "Escape" && suggesting) this.#suggestions.show([]);
    else if (key === "Escape" && !this.#banner.hidden) this.#cancel();
    else if (key === "Enter" && (command || !(shiftKey || inCodeBlock || hasTouchKeyboard()))) this.#send();
    else if (lastOwn) this.edit(lastOwn);
    else if (FORMAT_KEYS[shortcutLetter(event)]) this.#wrapSelection(FORMAT_KEYS[shortcutLetter(event)]);
    else return;
    event.preventDefault();
  }

  /** @param {ClipboardEvent} event */
  #pasted(event) {
    const { value, selectionStart: start, selectionEnd: end } = this.#field,
      before = value.slice(0, start),
      data = event.clipboardData;
    const block = data && !endsInCodeBlock(before) && cellsAsCode(data.getData("text/plain"), data.getData("text/html"));
    if (!block) return;
    event.preventDefault();
    // The first undo restores the text as it was copied, in case it is no table.
    this.#replace(start, end, data.getData("text/plain"));
    this.#replace(start, this.#field.selectionEnd, /.$/.test(before) ? `\n${block}` : block);
  }

  /** @param {string} mark */
  #wrapSelection(mark) {
    const field = this.#field,
      { selectionStart: start, selectionEnd: end } = field;
    this.#replace(start, end, mark + field.value.slice(start, end) + mark);
    field.setSelectionRange(start + mark.length, end + mark.length);
  }

  // Only execCommand adds a change to the field's undo history.
  /** @param {number} start @param {number} end @param {string} text */
  #replace(start, end, text) {
    this.#field.setSelectionRange(start, end);
    const isLong = text.split("\n").length > UNDOABLE_LINES_MAX;
    if (isLong || !document.execCommand("insertText", false, text)) this.#field.setRangeText(text, start, end, "end");
    this.#typed();
  }

  // Tells the sender which mentions have notified nobody.
  /** @param {string} text */
  async #reportUnreached(text) {
    const count = ++this.#sentCount;
    this.#sentText = text;
    this.#unreached.textContent = "";
    if (!/[@＠]/.test(text)) return;
    const original = this.#editing?.caption,
      module = await import("./chat_unreached.js").catch(() => null);
    const notice = module && (await module.describeUnreached(this.#state, this.#room, this.#host.members, text, original));
    if (count === this.#sentCount) this.#unreached.textContent = notice;
    // The lookups may have found a user who is named like a translation of "all".
    this.#warn();
  }

  /** @returns {void} */
  #send() {
    const unfinished = this.#adding ?? this.#completing;
    if (unfinished) return void unfinished.then(() => this.#send());
    // The indentation of the first line is kept, because the text may be code.
    let text = this.#field.value.replace(/^\s*\n/, "").trimEnd();
    emoji ??= undefined;
    const version = this.#version,
      loading = loadEmoji(text),
      convert = () => this.#mentions?.replaceFullNames(text) ?? text,
      converted = this.#mentions === undefined && LIKELY_FULL_NAME.test(text) ? this.#loadMentions().then(convert) : convert();
    if (!loading && typeof converted === "string") return this.#post(converted);
    const ready = Promise.all([loading, Promise.resolve(converted).then((result) => (text = result))]);
    Promise.race([ready, sendDeadline()]).then(() => version === this.#version && this.#post(text));
  }

  /** @param {string} typed */
  #post(typed) {
    const text = emoji?.replaceCodes(typed) ?? typed,
      { herald, outbox, marks, attachments } = this.#state;
    const fileCount = (this.#editing ? marks.files(this.#editing.id) : attachments?.uploads.inTray(this.#host.key))?.length;
    if (!text && !fileCount) {
      if (this.#editing) this.#problem.textContent = t("A message cannot be empty. Delete it instead, or press Esc to cancel.");
      return;
    }
    const activity = note(text, herald.me?.login ?? ""),
      reply = this.#editing ? undefined : this.#draft.reply;
    if (reply) activity.object.inReplyTo = `log.rooms/${reply.id}`;
    if (reply?.login) activity.object.tag = [{ type: "Mention", name: `@${reply.login}` }];
    if (new Blob([JSON.stringify(activity)]).size + ENVELOPE_BYTES > this.#host.maxBytes) {
      this.#problem.textContent = t("This message is too long. The limit is about {number} bytes, so split or shorten it.", {
        number: this.#host.maxBytes - 2 * ENVELOPE_BYTES,
      });
      return;
    }
    this.#reportUnreached(text);
    if (this.#editing) return void this.#save(this.#editing, text);
    if (fileCount) attachments?.uploads.send(this.#host.key, activity);
    else outbox.send(this.#host.key, activity);
    this.#draft = { text: "" };
    this.#show("");
    this.#field.focus();
    this.#host.sent();
  }

  // Repeats a failed request at each recovery, for as long as the field shows this edit unchanged.
  /** @param {ChatMessage} message @param {string} text */
  async #save(message, text) {
    if (this.#saving) return;
    if (text === message.caption) return this.#cancel();
    const { herald } = this.#state,
      { activity } = message,
      content = { mediaType: "text/plain", content: text, contentMap: undefined };
    const edited = activity.object ? { ...activity, object: { ...activity.object, ...content } } : { ...activity, ...content };
    const version = ++this.#version,
      isWanted = () => version === this.#version && this.element.isConnected;
    let hasFailed = false;
    const attempt = async () => {
      const isOutdated = hasFailed && (await this.#wasEditedElsewhere(message, text));
      if (!isWanted()) return;
      if (isOutdated) return this.#report(t("Not saved: The message was edited elsewhere. Choose Save to replace that edit."));
      this.#saving = true;
      await herald
        .attempt("PUT", `/v1/activities/${message.key}`, { ...edited, authenticated_user: undefined })
        .finally(() => (this.#saving = false));
      if (this.#editing === message) this.#cancel();
    };
    /** @param {Error} why */
    const failed = (why) => {
      hasFailed = true;
      if (isWanted())
        this.#report(
          why.message + " " + t("The edit will be saved when the connection is back, if you stay in this conversation."),
        );
      throw why;
    };
    await herald
      .persist(async () => isWanted() && attempt().catch(failed))
      .catch((why) => this.#report(t("Not saved: {reason}", { reason: why.message })));
  }

  // Returns whether the server has a text that is neither the original nor this edit.
  /** @param {ChatMessage} message @param {string} text */
  async #wasEditedElsewhere({ id, caption: original }, text) {
    const stored = await this.#state.pages.find(this.#room, id);
    return stored !== null && ![original, text].includes(stored.caption);
  }

  // Screen readers would announce the same text again at each retry.
  /** @param {string} problem */
  #report(problem) {
    if (this.#problem.textContent !== problem) this.#problem.textContent = problem;
  }
}
