// The message field of one room or thread, with its draft, files, quotes and edits.
import { Completion, convertLater, endsInCodeBlock } from "./chat_completion.js";
import { draftOf } from "./chat_drafts.js";
import { messageExcerpt } from "./chat_format.js";
import { iconButton } from "./chat_message.js";
import { displayName } from "./chat_people.js";
import { withPicker } from "./chat_reactions.js";
import { explainImport, fill, icon, isComposing, make, name, shortcutLetter, toast } from "../dom.js";
import { note } from "../herald.js";
import { t, withNodes } from "../language.js";

// The bytes that the server adds to an activity, at most, before it checks max_message.
const ENVELOPE_BYTES = 300;
// Chromium lays the field out again after each line of an insertion that can be undone, which takes seconds for a long table.
const UNDOABLE_LINES_MAX = 50;
const FORMAT_KEYS = /** @type {Record<string, string>} */ ({ b: "**", i: "_" });

// On touch devices, focusing the field opens a keyboard that covers half the screen, and Enter inserts a line break.
export const hasTouchKeyboard = () => matchMedia("(pointer: coarse)").matches;

/**
 * @typedef {object} ComposerHost
 * @property {string} key The room or thread.
 * @property {number} maxBytes
 * @property {Members} members
 * @property {AbortSignal} closed
 * @property {() => ChatMessage | undefined} lastOwn
 * @property {(id: number) => ChatMessage | undefined} find Returns a message if the timeline has loaded it.
 * @property {() => boolean} suggestsInRoom Whether "Also send to the room" is preselected.
 * @property {(activity: Activity) => void} address Adds the fields of a reply.
 * @property {() => void} sent
 */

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
  /** @type {import("./chat_drafts.js").Draft} */
  #draft = { text: "" };
  // The draft as this tab last read or wrote it, in JSON.
  #stored = "";
  /** @type {ChatMessage | null} The message that is being edited. The draft waits meanwhile. */
  #editing = null;
  #saving = false;
  // Counts the changes of the field and the presses of Save. Each of them ends the retries of an earlier edit.
  #version = 0;
  #state;
  #room;
  #storage;
  #host;
  /** @type {Completion} */
  #completion;

  #field = make("textarea", { rows: 1, dir: "auto" });
  #banner = make("div", { className: "composer-banner", hidden: true });
  #problem = make("p", { className: "wrong small", role: "alert" });
  #restriction = make("p", { className: "composer-restriction", role: "status", hidden: true });
  // This is not a live region, so that screen readers do not announce each change.
  #typists = make("p", "typists cut-short");
  #submit = make("button", "main");
  #picker = make("input", { type: "file", multiple: true, hidden: true });
  #attach = iconButton("clip", t("Attach files"), () => this.#picker.click());
  #emoji = iconButton("smile", t("Insert emoji"), (click) => this.#pickEmoji(click));
  // Safari does not focus a button, so without preventDefault the field would lose the focus, which hides this button.
  #help = make(
    "button",
    {
      className: "composer-help link soft",
      onmousedown: (/** @type {Event} */ event) => event.preventDefault(),
      onclick: (/** @type {MouseEvent} */ click) => this.#showHelp(click),
    },
    t("Formatting"),
  );
  #tray = make("div");
  #earlyFiles = make("div");
  #inRoom = make("input", { type: "checkbox" });
  #inRoomLabel = make("label", "tick in-room small soft", this.#inRoom);
  #form = make(
    "form",
    {},
    this.#banner,
    this.#tray,
    this.#earlyFiles,
    make("div", "composer-field", this.#field, this.#picker, this.#emoji, this.#attach, this.#submit),
  );
  element = make(
    "div",
    "composer",
    this.#typists,
    this.#restriction,
    this.#problem,
    this.#form,
    make(
      "div",
      "composer-hints",
      make("p", {}, t("**bold**  _italic_  `code`  ```code block```  @mention  :emoji:  ·  Shift+Enter adds a line")),
      this.#help,
    ),
  );

  /** @param {ChatState} state @param {Room} room @param {ComposerHost} host */
  constructor(state, room, host) {
    this.#state = state;
    this.#room = room;
    this.#host = host;
    this.#storage = draftOf(state.herald, host);
    this.#completion = new Completion(state, room, this.#field, {
      closed: host.closed,
      members: host.members,
      lineHeight: () => this.#submit.offsetHeight,
      replace: (start, end, text) => this.#replace(start, end, text),
      typed: () => this.#typed(),
      pressed: (event) => this.#pressed(event),
    });
    this.#form.prepend(this.#completion.element);
    this.#form.before(...this.#completion.notices);
    this.#inRoomLabel.append(room.isDirect ? t("Also send to the conversation") : t("Also send to the room"));
    if (this.#isThread) this.#form.append(this.#inRoomLabel);
    this.#inRoom.onchange = () => {
      this.#draft.inRoom = this.#inRoom.checked;
      this.#typed();
    };
    this.#field.oninput = () => {
      this.#typed();
      if (!this.#isThread && !this.#editing && this.#field.value.trim()) state.typing.announce(room);
    };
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
    addEventListener("storage", ({ key }) => key?.endsWith(` draft ${host.key}`) && this.#loadDraft(), { signal: host.closed });
    this.#loadDraft();
  }

  get #isThread() {
    return this.#host.key !== this.#room.key;
  }

  // Shows the stored draft if another tab has changed it.
  #loadDraft() {
    const draft = this.#storage.get();
    if (JSON.stringify(draft) === this.#stored) return;
    [this.#draft, this.#stored] = [draft ?? { text: "" }, JSON.stringify(draft)];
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
        ? isPublic && !this.#state.herald.me?.guest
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
    if (this.#isThread) this.#inRoom.checked = this.#draft.inRoom ?? this.#host.suggestsInRoom();
    else this.#typists.textContent = this.#state.typing.describe(this.#room);
    this.#attach.hidden = !(allowed && info?.history && this.#state.features.has("files")) || this.#editing !== null;
    this.#emoji.hidden = this.#help.hidden = !allowed;
    this.#tray.hidden = this.#earlyFiles.hidden = this.#inRoomLabel.hidden = this.#editing !== null;
    this.#state.attachments?.drawTray(this.#tray, this.#host.key);
    this.#state.earlyFiles.draw(this.#earlyFiles, this.#host.key);
    this.#form.hidden = !allowed && !this.#field.value && !this.#tray.firstChild;
    this.#field.placeholder = this.#field.ariaLabel = isPublic
      ? t("Message the public stream")
      : this.#isThread
        ? t("Reply in thread")
        : t("Message {conversation}", { conversation: title });
  }

  // Messages that are not stored cannot be referenced, so their text is quoted instead, with a mention of the author.
  /** @param {ChatMessage} message */
  quote(message) {
    if (this.#keepsEdit()) return;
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
    if (this.#keepsEdit()) return;
    // An edit can be saved after a reload, when the message's files are no longer known.
    this.#editing = { ...message, activity: withoutDeletedFiles(message.activity, this.#state.marks.files(message.id)) };
    this.#show(message.caption);
    this.focus();
  }

  // Returns whether the field holds a changed edit, and then asks the user to finish it.
  #keepsEdit() {
    if (!this.#editing || this.#field.value === this.#editing.caption) return false;
    this.#report(t("Save or cancel your edit first."));
    this.focus();
    return true;
  }

  // Puts an unsent message back, before anything typed since. An unfinished edit stays in the field.
  /** @param {PendingMessage} pending */
  restore({ activity, inRoom }) {
    this.#draft.inRoom ??= inRoom;
    this.#draft.text = [activity.object.content, this.#draft.text].filter(Boolean).join("\n");
    this.#show(this.#editing ? this.#field.value : this.#draft.text);
    if (this.#editing) toast(t("The message returns to the field when you finish editing."));
    this.focus();
  }

  // Starts to upload files for the next message, or explains why it cannot.
  /** @param {File[]} files @param {boolean} [hasFolder] */
  async addFiles(files, hasFolder = false) {
    if (!hasTouchKeyboard()) this.focus();
    const problem = await this.#state.earlyFiles.add(this.#room, this.#host.key, files, hasFolder, this.#editing !== null);
    if (this.element.isConnected) this.#problem.textContent = problem;
    else if (problem) toast(problem);
  }

  /** @param {string} text */
  #show(text) {
    const { reply } = this.#draft,
      editing = this.#editing !== null;
    this.#field.value = text;
    this.#completion.retry();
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
    const draft = this.#draft.text || this.#draft.reply || this.#draft.edit ? this.#draft : null;
    // Writing another tab's draft back could undo what the user has typed there since.
    if (JSON.stringify(draft) !== this.#stored) this.#storage.set(draft);
    this.#stored = JSON.stringify(draft);
    this.#problem.textContent = "";
    this.#resize();
    this.#completion.update();
  }

  // Browsers without field-sizing need the height to be set.
  #resize() {
    if (CSS.supports("field-sizing", "content")) return;
    this.#field.style.height = "auto";
    this.#field.style.height = `${this.#field.scrollHeight}px`;
  }

  /** @param {KeyboardEvent} event */
  #pressed(event) {
    const { key, shiftKey, altKey } = event,
      field = this.#field,
      command = event.ctrlKey || event.metaKey;
    if (isComposing(event) || altKey) return;
    if (this.#completion.handle(event)) return event.preventDefault();
    const inCodeBlock = endsInCodeBlock(field.value.slice(0, field.selectionStart)),
      lastOwn = key === "ArrowUp" && !field.value ? this.#host.lastOwn() : undefined;
    if (key === "Escape" && !this.#banner.hidden) this.#cancel();
    else if (key === "Enter" && (command || !(shiftKey || inCodeBlock || hasTouchKeyboard()))) this.#send();
    else if (lastOwn) this.edit(lastOwn);
    else if (FORMAT_KEYS[shortcutLetter(event)]) this.#wrapSelection(FORMAT_KEYS[shortcutLetter(event)]);
    else return;
    event.preventDefault();
  }

  /** @type {typeof import("./chat_cells.js") | undefined} The first load leaves this code out. */
  #cells;

  /** @param {ClipboardEvent} event */
  async #pasted(event) {
    const { value, selectionStart: start, selectionEnd: end } = this.#field,
      before = value.slice(0, start),
      [text = "", html = ""] = ["text/plain", "text/html"].map((type) => event.clipboardData?.getData(type));
    if (!text.includes("\t") || endsInCodeBlock(before)) return;
    event.preventDefault();
    // The first undo restores the text as it was copied, in case it is no table.
    this.#replace(start, end, text);
    const { value: pasted, selectionEnd } = this.#field;
    this.#cells ??= await import("./chat_cells.js").catch(() => undefined);
    const block = this.#cells?.cellsAsCode(text, html);
    if (block && this.#field.value === pasted && this.#field.matches(":focus"))
      this.#replace(start, selectionEnd, /.$/.test(before) ? `\n${block}` : block);
  }

  /** @param {MouseEvent} click */
  #pickEmoji(click) {
    /** @param {string} emoji */
    const choose = (emoji) => {
      this.focus();
      this.#replace(this.#field.selectionStart, this.#field.selectionEnd, emoji);
    };
    withPicker(({ pickEmoji }, emoji) => {
      const dialog = this.element.isConnected && pickEmoji(click, emoji, { title: t("Insert emoji"), choose });
      if (!dialog || hasTouchKeyboard()) return;
      // The browser returns the focus to the button, which a typed space would press. That key can precede the event `close`.
      for (const type of ["cancel", "close"]) dialog.addEventListener(type, () => (dialog.close(), this.focus()));
    });
  }

  /** @param {MouseEvent} click */
  #showHelp(click) {
    import("./chat_format_help.js").catch(explainImport).then(
      ({ showFormatHelp }) => showFormatHelp(click, () => this.focus()),
      (why) => toast(why.message),
    );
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

  /** @returns {void} */
  #send() {
    const unfinished = this.#completion.unfinished;
    if (unfinished) return void unfinished.then(() => this.#send());
    // The indentation of the first line is kept, because the text may be code.
    const text = this.#field.value.replace(/^\s*\n/, "").trimEnd(),
      version = this.#version;
    this.#completion.convert(text, (converted, isRaw) => version === this.#version && this.#post(converted, isRaw));
  }

  /** @param {string} text @param {boolean} isRaw */
  #post(text, isRaw) {
    const { herald, outbox, marks, attachments, earlyFiles } = this.#state,
      { key } = this.#host;
    const fileCount = this.#editing
      ? marks.files(this.#editing.id).length
      : attachments?.uploads.inTray(key).length || earlyFiles.of(key).length;
    if (!text && !fileCount) {
      if (this.#editing) this.#problem.textContent = t("A message cannot be empty. Delete it instead, or press Esc to cancel.");
      return;
    }
    const activity = note(text, herald.me?.login ?? ""),
      reply = this.#editing ? undefined : this.#draft.reply;
    if (reply) activity.object.inReplyTo = `log.rooms/${reply.id}`;
    if (reply?.login) activity.object.tag = [{ type: "Mention", name: `@${reply.login}` }];
    this.#host.address(activity);
    if (new Blob([JSON.stringify(activity)]).size + ENVELOPE_BYTES > this.#host.maxBytes) {
      this.#problem.textContent = t("This message is too long. The limit is about {number} bytes, so split or shorten it.", {
        number: this.#host.maxBytes - 2 * ENVELOPE_BYTES,
      });
      return;
    }
    this.#completion.reportUnreached(text, isRaw, this.#editing?.caption);
    if (this.#editing) return void this.#save(this.#editing, text, isRaw);
    earlyFiles.move(key, "", activity.id);
    attachments?.uploads.attach(key, activity.id);
    outbox.send({ room: key, activity, files: fileCount ? [] : undefined, inRoom: this.#inRoom.checked, isRaw });
    this.#draft = { text: "" };
    this.#show("");
    this.#field.focus();
    this.#host.sent();
  }

  // Repeats a failed request at each recovery, for as long as the field shows this edit unchanged.
  /** @param {ChatMessage} message @param {string} text @param {boolean} isRaw */
  async #save(message, text, isRaw) {
    if (this.#saving) return;
    if (text === message.caption) return this.#cancel();
    const { herald } = this.#state,
      { activity } = message;
    const version = ++this.#version,
      isWanted = () => version === this.#version && this.element.isConnected;
    let mayBeOutdated = this.#host.find(message.id)?.caption !== message.caption;
    const attempt = async () => {
      if (isRaw) [text, isRaw] = [await convertLater(this.#state, this.#room, text), false];
      const content = { mediaType: "text/plain", content: text, contentMap: undefined, cards: undefined };
      const edited = activity.object ? { ...activity, object: { ...activity.object, ...content } } : { ...activity, ...content };
      const stored = mayBeOutdated && (await this.#state.pages.find(this.#room, message.id));
      if (!isWanted()) return;
      if (stored && ![message.caption, text].includes(stored.caption)) {
        // The next Save then finds no conflict.
        message.caption = stored.caption;
        return this.#report(t("Not saved: The message was edited elsewhere. Choose Save to replace that edit."));
      }
      this.#saving = true;
      await herald
        .attempt("PUT", `/v1/activities/${message.key}`, { ...edited, authenticated_user: undefined })
        .finally(() => (this.#saving = false));
      if (this.#editing === message) this.#cancel();
    };
    /** @param {Error} why */
    const failed = (why) => {
      mayBeOutdated = true;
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

  // Screen readers would announce the same text again at each retry.
  /** @param {string} problem */
  #report(problem) {
    if (this.#problem.textContent !== problem) this.#problem.textContent = problem;
  }
}
