// One file that the user has added to a message, from its preparation until the server has it and its preview. herald.js resumes
// an upload after network failures, so an error here is a refusal or an unreadable file.
import { byteSize } from "../byte_size.js";
import { contentOf } from "./chat_upload_content.js";
import { t } from "../language.js";

// A browser has six connections to a server, and messages need some of them.
const PARALLEL_UPLOADS = 3;
const INTERRUPTED = t("The page was reloaded during the upload. Remove the file, and add it again.");
const UNREADABLE = t("The file cannot be read. It may have been moved or changed. Remove it, and add it again.");

/**
 * Explains a failure to a user. The server's texts about its limits are meant for programmers and admins.
 * @param {SessionClient} herald @param {Refused} why @param {number} size The size of the file or preview that has failed.
 * @returns {Promise<{text: string, needsSpace?: boolean}>}
 */
async function explain(herald, why, size) {
  if (why instanceof DOMException) return { text: UNREADABLE };
  if (why.code === "full") return { text: t("You have too many files. Delete some, and retry."), needsSpace: true };
  if (why.code !== "storage_full" && why.field !== "size") return { text: why.message };
  const limits = await herald.request("GET", "/v1/files?limit=1").catch(() => null);
  if (!limits) return { text: t("This file exceeds a storage limit. Retry to see which one.") };
  const { used, quota, max } = limits;
  if (max === 0) return { text: t("Uploads are off on this site. Ask an admin.") };
  if (why.field === "size")
    return { text: t("This file is larger than the limit of {size}. Send a smaller file.", { size: byteSize(max) }) };
  if (used + size <= quota) return { text: t("The server cannot store this file. Ask an admin.") };
  if (size > quota)
    return { text: t("This file is larger than your storage of {size}. Send a smaller file.", { size: byteSize(quota) }) };
  return {
    text: t("You have used {used} of your {quota}, so this file does not fit. Delete some files, and retry.", {
      used: byteSize(used),
      quota: byteSize(quota),
    }),
    needsSpace: true,
  };
}

// Returns a function that runs at most `count` tasks at a time, in the order of the calls.
/** @param {number} count */
function limiter(count) {
  /** @type {((value?: unknown) => void)[]} */
  const waiting = [];
  /** @template T @param {() => Promise<T>} task */
  return async (task) => {
    if (--count < 0) await new Promise((resolve) => waiting.push(resolve));
    try {
      return await task();
    } finally {
      count++;
      waiting.shift()?.();
    }
  };
}

// A decoded photo takes up to 200 MB, so only one is prepared at a time.
const preparing = limiter(1);
const sending = limiter(PARALLEL_UPLOADS);

export class Upload {
  // The ID of the activity to which the file belongs. It is empty while the file is in the tray.
  message = "";
  // The share of the bytes that the server has, from 0 to 1.
  progress = 0;
  error = "";
  // Whether the user can resolve the error by deleting other files.
  needsSpace = false;
  offersOriginal = false;
  keepsOriginal = false;
  // The address of a small image, or an empty string.
  thumbnail = "";
  #running = new AbortController();
  /** @type {string[]} The complete files on the server that this page has uploaded. */
  #stored = [];
  #herald;
  #changed;
  #source;

  /**
   * @param {SessionClient} herald @param {() => void} changed @param {string} room
   * @param {File | UploadRecord} origin A record comes from before a reload or from another tab, and cannot be uploaded again.
   */
  constructor(herald, changed, room, origin) {
    this.#herald = herald;
    this.#changed = changed;
    this.#source = origin instanceof File ? origin : null;
    this.room = room;
    /** @type {UploadRecord} */
    this.record = origin instanceof File ? { name: origin.name, size: origin.size, mediaType: origin.type, ids: [] } : origin;
    if (!this.#source && !this.isDone) this.error = INTERRUPTED;
    if (this.isDone && this.record.width) this.thumbnail = herald.fileUrl(this.record.ids.at(-1) ?? "");
  }

  get isDone() {
    return this.record.ids.length > 0;
  }

  get canRestart() {
    return this.#source !== null;
  }

  // Uploads the file from its start, and deletes what an earlier attempt has left.
  async start() {
    const source = this.#source;
    if (!source) return;
    this.discard();
    const { signal } = (this.#running = new AbortController());
    [this.record, this.progress, this.error] = [{ ...this.record, ids: [] }, 0, ""];
    this.#changed();
    /** @type {File[]} */
    let parts = [];
    try {
      parts = await preparing(() => this.#prepare(source, signal));
      await sending(() => this.#send(parts, signal));
    } catch (/** @type {any} */ why) {
      if (signal.aborted) return;
      const { text, needsSpace = false } = await explain(this.#herald, why, parts[this.#stored.length]?.size);
      if (signal.aborted) return;
      [this.error, this.needsSpace] = [text, needsSpace];
    }
    this.#changed();
  }

  // Returns the file to upload, and its preview if it has one.
  /** @param {File} source @param {AbortSignal} signal */
  async #prepare(source, signal) {
    signal.throwIfAborted();
    const { file, preview, width, height, offersOriginal, hasMetadata } = await contentOf(source, this.keepsOriginal);
    signal.throwIfAborted();
    this.record = { name: file.name, size: file.size, mediaType: file.type, width, height, hasMetadata, ids: [] };
    this.offersOriginal = offersOriginal;
    if (width) this.thumbnail ||= URL.createObjectURL(preview ?? file);
    this.#changed();
    return preview ? [file, preview] : [file];
  }

  /** @param {File[]} parts @param {AbortSignal} signal */
  async #send(parts, signal) {
    const total = parts.reduce((sum, { size }) => sum + size, 0);
    let finished = 0;
    /** @param {number} sent */
    const onProgress = (sent) => {
      if (!signal.aborted) this.progress = (finished + sent) / (total || 1);
      this.#changed();
    };
    for (const part of parts) {
      const { id } = await this.#herald.upload(part, { signal, onProgress });
      if (signal.aborted) return this.#delete(id);
      this.#stored.push(id);
      finished += part.size;
    }
    this.record.ids = [...this.#stored];
  }

  // Stops the upload, and frees the user's quota. The files of a record stay, because another tab may have posted them.
  discard() {
    this.#running.abort();
    for (const id of this.#stored.splice(0)) this.#delete(id);
  }

  // Stops the upload and frees the thumbnail, but leaves complete files on the server.
  close() {
    this.#running.abort();
    URL.revokeObjectURL(this.thumbnail);
  }

  // If this fails, the server deletes the file after a day.
  /** @param {string} id */
  #delete(id) {
    this.#herald.deleteFile(id).catch(() => {});
  }
}
