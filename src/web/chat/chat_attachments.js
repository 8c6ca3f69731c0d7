// The chat's entry point to files, which ChatState loads when a user first adds a file or meets a message with files.
//
//   sending:  chat_uploads (trays and waiting messages) ──► chat_upload (one file) ──► chat_upload_content (photos and previews)
//             chat_tray draws them.
//   showing:  chat_files (the timeline) ──► chat_viewer and chat_player; all three use chat_download.
import { gallery } from "./chat_files.js";
import { keepPlayers } from "./chat_player.js";
import { drawTray, pendingItems } from "./chat_tray.js";
import { Uploads } from "./chat_uploads.js";
import { Viewer } from "./chat_viewer.js";
import { make, name } from "../dom.js";
import { t, withNodes } from "../language.js";

// A browser repeats `dragover` at least every 550 ms, and does not always report that a drag has ended.
const DRAG_MS = 1000;

export class Attachments {
  /** @type {Viewer | undefined} */
  #viewer;
  #dropTarget = make("div", "drop-target");
  /** @type {ReturnType<typeof setTimeout> | undefined} */
  #dragTimer;
  #state;
  keepPlayers = keepPlayers;

  /** @param {ChatState} state @param {() => void} changed Asks for a render. @param {AbortSignal} closed Cancels all uploads. */
  constructor(state, changed, closed) {
    this.#state = state;
    this.uploads = new Uploads(state, changed, closed);
    addEventListener("dragleave", ({ relatedTarget }) => relatedTarget || this.#dropTarget.remove(), { signal: closed });
  }

  // Returns why the user cannot send files to a room, or an empty string.
  /** @param {Room} room */
  #obstacle({ info, isPublic }) {
    if (!this.#state.features.has("files")) return t("Files cannot be sent, because uploads are off on this site. Ask an admin.");
    if (isPublic) return t("Files cannot be sent to the public stream. Send them to a room or a user.");
    if (!info?.can_post) return t("Files cannot be sent, because you cannot post here.");
    return info.history ? "" : t("Files cannot be sent, because this room keeps no history.");
  }

  /**
   * Adds files to the tray of a room or thread, or to their message. Returns why some or all of them were not added, or an empty string.
   * @param {Room} room @param {string} key @param {import("./chat_early_files.js").EarlyFile[]} files
   * @param {boolean} hasFolder @param {boolean} isEditing
   */
  add(room, key, files, hasFolder, isEditing) {
    return (
      this.#obstacle(room) ||
      (isEditing && t("An edit cannot add files. Finish the edit, and send them in a new message.")) ||
      (hasFolder && t("A folder cannot be sent. Add the files in it, or a ZIP archive of it.")) ||
      this.uploads.add(key, files)
    );
  }

  // Covers the conversation with a notice while files are dragged over it.
  /** @param {DragEvent} event @param {HTMLElement} place @param {Room} [room] */
  showDropTarget({ type }, place, room) {
    const target = this.#dropTarget;
    clearTimeout(this.#dragTimer);
    if (type === "drop" || !room) return target.remove();
    this.#dragTimer = setTimeout(() => target.remove(), DRAG_MS);
    if (target.isConnected) return;
    const obstacle = this.#obstacle(room);
    target.classList.toggle("refused", obstacle !== "");
    target.replaceChildren(
      obstacle
        ? make("p", {}, obstacle)
        : make("p", {}, ...withNodes(t("Drop files to share them in {conversation}"), { conversation: name(room.title) })),
    );
    place.append(target);
  }

  /** @param {HTMLElement} place The composer's place for the tray. @param {string} key The room or thread. */
  drawTray(place, key) {
    drawTray(place, this.uploads.inTray(key), (upload) => this.uploads.remove(upload));
  }

  /** @param {PendingMessage} pending */
  pendingTray(pending) {
    return make("ul", "tray", ...pendingItems(this.uploads.of(pending)));
  }

  /** @param {ChatMessage} message @param {StoredFile[]} files */
  gallery(message, files) {
    const { herald } = this.#state;
    return gallery(herald, message, files, (images, image) => (this.#viewer = new Viewer(herald, images, image)));
  }

  // Follows the changes of the outbox and the timeline.
  render() {
    this.uploads.settle();
    pendingItems(this.uploads.inMessages);
    this.#viewer?.render();
  }
}
