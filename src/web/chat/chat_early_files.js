// Holds the files that the user adds until the code that uploads them has loaded, which takes long during an outage. The user can
// remove and send them meanwhile.
import { iconButton } from "./chat_message.js";
import { arrange } from "./chat_rows.js";
import { make, name } from "../dom.js";
import { t } from "../language.js";

/**
 * @typedef {object} EarlyFile
 * @property {string} key The room or thread.
 * @property {File} file
 * @property {string} message The ID of its activity. It is empty while the file is in the composer.
 * @property {HTMLElement} [element]
 */

export class EarlyFiles {
  /** @type {Set<EarlyFile>} */
  #all = new Set();
  #state;
  #changed;

  /** @param {ChatState} state @param {() => void} changed @param {AbortSignal} closed */
  constructor(state, changed, closed) {
    this.#state = state;
    this.#changed = changed;
    addEventListener("beforeunload", (event) => this.#all.size > 0 && event.preventDefault(), { signal: closed });
  }

  /** @param {string} key The room or thread. */
  of(key, message = "") {
    return [...this.#all].filter((one) => one.key === key && one.message === message);
  }

  /**
   * Resolves when the uploads have started, to an empty string or to the reason why some have not.
   * @param {Room} room @param {string} key @param {File[]} files @param {boolean} hasFolder @param {boolean} isEditing
   */
  async add(room, key, files, hasFolder, isEditing) {
    const state = this.#state,
      added = files.map((file) => ({ key, file, message: "" }));
    for (const one of added) this.#all.add(one);
    this.#changed();
    await Promise.all([state.loadAttachments(), room.loading]);
    const left = added.filter((one) => this.#all.delete(one)),
      { attachments } = state;
    this.#changed();
    return attachments ? attachments.add(room, key, left, hasFolder, isEditing) : this.failWithoutCode();
  }

  // Fails the messages that wait for their files if the server no longer has the code that uploads them. Resolves to the remedy.
  async failWithoutCode() {
    const state = this.#state,
      message = t("Reload the page to attach files.");
    await state.loadAttachments();
    if (!state.attachments) for (const pending of state.outbox.uploading) state.outbox.fail(pending, { message });
    return message;
  }

  // Moves files from the composer to a message, or back.
  /** @param {string} key @param {string} from @param {string} to */
  move(key, from, to) {
    for (const one of this.of(key, from)) [one.message, one.element] = [to, undefined];
  }

  // Lists the files of the composer or of a message in `place`.
  /** @param {HTMLElement} place @param {string} key */
  draw(place, key, message = "") {
    /** @param {EarlyFile} one */
    const item = (one) => {
      const remove = () => (this.#all.delete(one), place.closest("form")?.querySelector("textarea")?.focus(), this.#changed());
      const button = !message && iconButton("close", t("Remove {name}", { name: one.file.name }), remove);
      return make(
        "p",
        `early-files ${message ? "row soft small" : "composer-banner"}`,
        make("span", "grow cut-short", name(one.file.name)),
        button,
      );
    };
    arrange(
      place,
      this.of(key, message).map((one) => (one.element ??= item(one))),
    );
    return place;
  }
}
