// Draws the files that are being sent: in the composer's tray, and in a message that has not been delivered yet.
import { byteSize } from "../byte_size.js";
import { fileIcon, fileLabel, visibleName } from "./chat_download.js";
import { iconButton } from "./chat_message.js";
import { arrange } from "./chat_rows.js";
import { fill, make } from "../dom.js";
import { t } from "../language.js";

/** @typedef {import("./chat_upload.js").Upload} Upload */

/** One file. Its elements change in place, so that they keep the focus. */
class TrayItem {
  #upload;
  #look = "";
  #picture = make("span", "file-symbol");
  #name = make("span");
  #size = make("span");
  #progress = make("progress");
  #error = make("p", { className: "wrong small", role: "alert" });
  #metadata = make("p", "soft small", t("Sent with its metadata, which may include the location."));
  #original = make("input", { type: "checkbox" });
  #choice = make("label", { className: "tick", title: t("Keep the full size and the metadata") }, this.#original, t("Original"));
  #retry = make("button", { type: "button", className: "link" }, t("Retry"));
  #remove;

  /** @param {Upload} upload @param {() => void} [remove] Only a file in the composer has controls. */
  constructor(upload, remove) {
    this.#upload = upload;
    this.#remove = iconButton("close", t("Remove"), () => {
      this.#leave();
      remove?.();
    });
    this.#original.onchange = () => {
      upload.keepsOriginal = this.#original.checked;
      upload.start();
    };
    this.#retry.onclick = () => {
      this.#remove.focus();
      upload.start();
    };
    const details = make("div", "file-details", this.#size, this.#progress, remove && this.#choice, remove && this.#retry);
    this.element = make(
      "li",
      "file-card",
      this.#picture,
      make("div", "grow", this.#name, details, remove && this.#metadata, this.#error),
      remove && this.#remove,
    );
  }

  // Moves the focus to a neighbour, or else to the message field.
  #leave() {
    const { element } = this,
      neighbour = element.nextElementSibling ?? element.previousElementSibling;
    const next = neighbour?.querySelector(".icon-button") ?? element.closest("form")?.querySelector("textarea");
    /** @type {HTMLElement | null | undefined} */ (next)?.focus();
  }

  get showsError() {
    return this.#error.hasChildNodes();
  }

  render() {
    const { record, thumbnail, progress, error, needsSpace, isDone, offersOriginal, keepsOriginal, canRestart } = this.#upload,
      name = visibleName(record.name);
    this.#progress.value = progress;
    const look = JSON.stringify([record, thumbnail, error, offersOriginal]);
    if (look === this.#look) return this.element;
    this.#look = look;
    fill(this.#picture, thumbnail ? make("img", { src: thumbnail, alt: "" }) : fileIcon());
    fill(this.#name, fileLabel(record.name));
    this.#size.textContent = byteSize(record.size);
    this.#error.textContent = error;
    if (error && needsSpace) this.#error.append(" ", make("a", { href: "#account?files" }, t("Your files")));
    Object.assign(this.#progress, { hidden: isDone || error !== "", ariaLabel: t("Uploading {file}", { file: name }) });
    Object.assign(this.#original, { checked: keepsOriginal, ariaLabel: t("Original of {file}", { file: name }) });
    Object.assign(this.#retry, { hidden: !error || !canRestart, ariaLabel: t("Retry {file}", { file: name }) });
    this.#choice.hidden = !offersOriginal;
    this.#metadata.hidden = !record.hasMetadata;
    this.#remove.ariaLabel = t("Remove {name}", { name });
    return this.element;
  }
}

/** @type {WeakMap<Upload, TrayItem>} */
const inComposer = new WeakMap();
/** @type {WeakMap<Upload, TrayItem>} */
const inMessage = new WeakMap();

/** @param {WeakMap<Upload, TrayItem>} items @param {Upload} upload @param {() => void} [remove] */
function drawItem(items, upload, remove) {
  const item = items.get(upload) ?? new TrayItem(upload, remove);
  items.set(upload, item);
  return item.render();
}

// Brings the composer's tray up to date. `place` is empty if there are no files.
/** @param {HTMLElement} place @param {Upload[]} uploads @param {(upload: Upload) => void} remove */
export function drawTray(place, uploads, remove) {
  if (uploads.length === 0) return fill(place);
  const list = place.firstElementChild ?? place.appendChild(make("ul", { className: "tray", ariaLabel: t("Files to send") }));
  const newlyFailed = uploads.findIndex((upload) => upload.error && !inComposer.get(upload)?.showsError);
  const items = uploads.map((upload) => drawItem(inComposer, upload, () => remove(upload))),
    isNew = !items.at(-1)?.isConnected;
  arrange(list, items);
  if (isNew) list.scrollTop = list.scrollHeight;
  items[newlyFailed]?.scrollIntoView({ block: "nearest" });
}

// Returns the files of a message in the outbox, and brings those that are already shown up to date.
/** @param {Upload[]} uploads */
export const pendingItems = (uploads) => uploads.map((upload) => drawItem(inMessage, upload));
