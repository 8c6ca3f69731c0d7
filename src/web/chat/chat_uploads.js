// The files that the user has added in this tab, in all rooms, until their message has been delivered.
//
//   tray ──send──► a message that waits in the outbox ──all complete──► a queued message ──delivered──► gone
//     ▲                    │ └──an upload fails──► a failed message           │
//     └─────cancelled──────┴───────────────────────────────┴──────────────────┘
//
// Complete files survive a reload like a draft. The bytes of the others are lost then, so the page warns before it is left.
import { visibleName } from "./chat_download.js";
import { NO_FILES } from "./chat_outbox.js";
import { Upload } from "./chat_upload.js";
import { note } from "../herald.js";
import { t, tn } from "../language.js";
import { tabStorage } from "../session.js";

// The server's limit for one message. It includes previews, so the files of a full tray can take two messages. Released clients
// may refuse a message with more files, because their API description has this limit.
const MESSAGE_FILES_MAX = 20;

// Returns an entry of `object.attachment`.
/** @param {UploadRecord} record */
const describe = ({ name, mediaType, width, height, ids: [id, preview] }) => ({
  type: width && mediaType.startsWith("image/") ? "Image" : "Document",
  name,
  mediaType: mediaType || "application/octet-stream",
  url: `/v1/files/${id}`,
  width,
  height,
  preview: preview && { url: `/v1/files/${preview}` },
});

export class Uploads {
  /** @type {Upload[]} */
  #all = [];
  /** @type {WeakSet<PendingMessage>} The waiting messages whose failed uploads have been started again. */
  #restarted = new WeakSet();
  #state;
  #render;
  #closed;
  #storage;

  /** @param {ChatState} state @param {() => void} render Asks for a render. @param {AbortSignal} closed */
  constructor(state, render, closed) {
    this.#state = state;
    this.#render = render;
    this.#closed = closed;
    this.#storage = tabStorage(state.herald, "uploads");
    for (const { room, record, message } of this.#storage.get() ?? []) this.#create(room, record).message = message;
    const isBusy = () => this.#all.some((upload) => upload.canRestart && !upload.isDone && !upload.error);
    addEventListener("beforeunload", (event) => isBusy() && event.preventDefault(), { signal: closed });
    closed.addEventListener("abort", () => this.#forget(this.#all));
  }

  /** @param {string} room @param {File | UploadRecord} origin */
  #create(room, origin) {
    const upload = new Upload(this.#state.herald, () => this.#changed(), room, origin);
    this.#all.push(upload);
    return upload;
  }

  /** @param {Upload[]} uploads */
  #forget(uploads) {
    for (const upload of uploads) upload.close();
    this.#all = this.#all.filter((upload) => !uploads.includes(upload));
  }

  // A hidden tab renders late, so a message does not wait for the render.
  #changed() {
    queueMicrotask(() => this.settle());
    this.#render();
  }

  /** @param {string} room */
  inTray(room) {
    return this.#all.filter((upload) => upload.room === room && !upload.message);
  }

  get inMessages() {
    return this.#all.filter((upload) => upload.message);
  }

  // Returns the files of a message in the outbox, which may come from another tab.
  /** @param {PendingMessage} pending */
  of({ room, activity, files = [] }) {
    const known = this.#all.filter(({ message }) => message === activity.id);
    return known.length > 0 ? known : files.map((record) => Object.assign(this.#create(room, record), { message: activity.id }));
  }

  // Starts to upload files. Returns why some were not added, or an empty string.
  /** @param {string} room @param {import("./chat_early_files.js").EarlyFile[]} files They all belong to the tray, or to one message. */
  add(room, files) {
    const present = this.#all.filter((upload) => upload.room === room && upload.message === files[0]?.message),
      free = Math.max(0, MESSAGE_FILES_MAX - present.length),
      rest = files.slice(free);
    for (const { file, message } of files.slice(0, free)) Object.assign(this.#create(room, file), { message }).start();
    if (rest.length === 0) return "";
    const file = visibleName(rest[0].file.name);
    const left =
      rest.length === 1
        ? t("{file} was not added.", { file })
        : tn("{file} and {count} more were not added.", "{file} and {count} more were not added.", rest.length - 1, { file });
    return t("A message can have at most {number} files.", { number: MESSAGE_FILES_MAX }) + " " + left;
  }

  /** @param {Upload} upload */
  remove(upload) {
    upload.discard();
    this.#forget([upload]);
    this.#changed();
  }

  // Gives the room's tray to a message that is about to enter the outbox.
  /** @param {string} room @param {string} message The activity's ID. */
  attach(room, message) {
    // The tray has more files only after a message was cancelled. They stay for the next message.
    for (const upload of this.inTray(room).slice(0, MESSAGE_FILES_MAX)) upload.message = message;
    this.#changed();
  }

  // Returns the files of an unsent message to the tray.
  /** @param {PendingMessage} pending */
  takeBack(pending) {
    for (const upload of this.of(pending)) {
      upload.message = "";
      // After an attempt, the files may belong to a message that is about to be deleted, or the server may have refused them.
      if (pending.after !== undefined) upload.start();
    }
    this.#changed();
  }

  /** @param {PendingMessage} pending */
  discard(pending) {
    for (const upload of this.of(pending)) upload.discard();
  }

  // Queues the messages whose files are complete, forgets the files of messages that have left the outbox, and stores the rest.
  settle() {
    if (this.#closed.aborted) return;
    const { outbox, earlyFiles } = this.#state;
    this.#forget(this.inMessages.filter(({ message, room }) => !outbox.of(room).some(({ activity }) => activity.id === message)));
    for (const pending of outbox.uploading)
      if (earlyFiles.of(pending.room, pending.activity.id).length === 0) this.#advance(pending);
    this.#storage.set(this.#all.length > 0 ? this.#all.map(({ room, record, message }) => ({ room, record, message })) : null);
  }

  /** @param {PendingMessage} pending A message that waits for its files. */
  #advance(pending) {
    const { outbox, herald } = this.#state,
      uploads = this.of(pending);
    if (uploads.length === 0) return outbox.fail(pending, { message: NO_FILES });
    if (!this.#restarted.has(pending)) {
      // Send and Retry both create a new entry in the outbox, and both give failed uploads another chance.
      this.#restarted.add(pending);
      for (const upload of uploads) if (upload.error) upload.start();
    }
    const failed = uploads.find(({ error }) => error);
    if (failed)
      return outbox.fail(pending, { message: t("{file} could not be uploaded.", { file: visibleName(failed.record.name) }) });
    if (!uploads.every(({ isDone }) => isDone)) return;
    let count = 0;
    const fitting = uploads.filter(({ record }) => (count += record.ids.length) <= MESSAGE_FILES_MAX);
    if (count > MESSAGE_FILES_MAX) {
      const activity = note("", herald.me?.login ?? "");
      for (const upload of uploads.slice(fitting.length)) upload.message = activity.id;
      outbox.send({ room: pending.room, activity, files: [], inRoom: pending.inRoom }, pending);
      this.#changed();
    }
    const files = fitting.map(({ record }) => record);
    pending.activity.object.attachment = files.map(describe);
    outbox.complete(pending, files);
  }
}
