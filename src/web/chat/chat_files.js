// Draws the files of a message in the timeline: images as tiles, video and audio as players, and other files as cards.
//
// The server's list says which files a message has, and their names and sizes. `object.attachment` comes from the sender, so it
// can only choose among these files. A tile's size never depends on its image, so the timeline does not move when images load.
import { byteSize } from "../byte_size.js";
import { downloadLink, fileIcon, fileLabel, visibleName, whyUnavailable } from "./chat_download.js";
import { player, playerTag } from "./chat_player.js";
import { fill, icon, make } from "../dom.js";
import { t } from "../language.js";

// The timeline loads no larger image. Without a preview, such an image is a card.
export const AUTOMATIC_MAX_BYTES = 5 * 2 ** 20;
// A larger file does not pass for a preview, and is shown as a file of its own.
const PREVIEW_MAX_BYTES = 256 * 1024;
// The limits of a single tile, in pixels. The smallest tile still holds the notice of a failure.
const [WIDTH_MIN, WIDTH_MAX, HEIGHT_MIN, HEIGHT_MAX] = [128, 360, 96, 280];
const IMAGE_NAME = /\.(png|jpe?g|gif|webp)$/i;

/** @param {unknown} value */
const dimension = (value) => (typeof value === "number" && value >= 1 && value < Infinity ? value : undefined);

/** @param {number} value @param {number} min @param {number} max */
const clamp = (value, min, max) => Math.round(Math.min(max, Math.max(min, value)));

/**
 * Returns the files to show. Each file of the message is either among them or the `preview` of exactly one of them.
 * @param {ChatMessage} message @param {StoredFile[]} files @returns {ShownFile[]}
 */
export function shownFiles({ activity }, files) {
  /** @param {any} hint */
  const fileOf = (hint) => files.find(({ id }) => hint?.url === `/v1/files/${id}`);
  const hints = new Map([activity.object?.attachment].flat().map((hint) => [fileOf(hint), hint]));
  /** @type {Set<StoredFile>} */
  const previews = new Set();
  /** @type {Map<StoredFile, ShownFile>} */
  const shown = new Map();
  for (const file of files) {
    const hint = hints.get(file),
      looksLikeImage = hint ? hint.type === "Image" : IMAGE_NAME.test(file.name);
    const tag = looksLikeImage ? undefined : playerTag(file.name, hint?.mediaType);
    const claimed = looksLikeImage || tag === "video" ? fileOf(hint?.preview) : undefined,
      preview =
        claimed && !hints.has(claimed) && !previews.has(claimed) && claimed.size <= PREVIEW_MAX_BYTES ? claimed : undefined;
    if (preview) previews.add(preview);
    const isImage = looksLikeImage && (preview ?? file).size <= AUTOMATIC_MAX_BYTES;
    shown.set(file, { ...file, isImage, tag, preview, width: dimension(hint?.width), height: dimension(hint?.height) });
  }
  for (const preview of previews) shown.delete(preview);
  return [...shown.values()];
}

// Gives the only tile of a message the shape of its image, as far as the limits allow. A narrow screen keeps that shape.
/** @param {HTMLElement} tile @param {ShownFile} image */
function shape({ style }, { width = WIDTH_MAX, height = HEIGHT_MAX }) {
  const scale = Math.min(1, WIDTH_MAX / width, HEIGHT_MAX / height),
    across = clamp(width * scale, WIDTH_MIN, WIDTH_MAX);
  style.width = `${across}px`;
  style.aspectRatio = `${across} / ${clamp(height * scale, HEIGHT_MIN, HEIGHT_MAX)}`;
}

/**
 * Loads an image into `place`, or explains in `notice` why it cannot be shown.
 * @param {SessionClient} herald @param {StoredFile} file @param {HTMLElement} place @param {HTMLElement} notice
 * @param {Record<string, any>} props The properties of the image element.
 */
export function loadImage(herald, file, place, notice, props) {
  const text = make("span"),
    retry = make("button", { className: "link", onclick: () => load() }, t("Retry"));
  let wasAvailable = false;
  const onload = () => {
    if (notice.contains(document.activeElement)) place.focus({ preventScroll: true });
    notice.hidden = true;
  };
  const onerror = async () => {
    fill(place);
    const why = await whyUnavailable(herald, file);
    // The server may have returned since the image failed, so only a second failure shows that the image is at fault.
    const isUncertain = !why && !wasAvailable;
    wasAvailable = !why;
    if (isUncertain) return void load();
    const isGone = why?.status === 404;
    text.textContent = !why ? t("Cannot be shown") : isGone ? t("No longer available") : t("Unavailable for now");
    notice.title = why?.message ?? "";
    // Each recovery clicks the buttons of this class.
    retry.classList.toggle("retry", why !== null && !(why.status < 500));
    [notice.hidden, retry.hidden] = [false, isGone];
  };
  const load = () => fill(place, make("img", { ...props, onload, onerror, src: herald.fileUrl(file.id) }));
  fill(notice, text, retry);
  notice.hidden = true;
  load();
}

/** @param {SessionClient} herald @param {ShownFile} image @param {() => void} open */
function tile(herald, image, open) {
  const title = visibleName(image.name),
    notice = make("p", "image-notice");
  const button = make("button", { title, ariaLabel: t("View {file}", { file: title }), ariaHasPopup: "dialog", onclick: open });
  loadImage(herald, image.preview ?? image, button, notice, { alt: "", loading: "lazy", decoding: "async", draggable: false });
  notice.prepend(
    downloadLink(herald, image, { ariaLabel: t("Download {file}", { file: title }) }, fileLabel(image.name), icon("down")),
  );
  return make("li", { className: "file-tile", "data-file": image.id }, button, notice);
}

/** @param {SessionClient} herald @param {ShownFile} file */
function card(herald, file) {
  const link = downloadLink(
    herald,
    file,
    { className: "file-card" },
    make("span", "unseen", t("Download")),
    make("span", "file-symbol", fileIcon()),
    make("span", "grow", fileLabel(file.name), make("span", "file-details", byteSize(file.size))),
    icon("down"),
  );
  return file.tag ? player(herald, file, file.tag, link) : make("li", { "data-file": file.id }, link);
}

/**
 * @param {SessionClient} herald @param {ChatMessage} message @param {StoredFile[]} files
 * @param {(images: ShownFile[], image: ShownFile) => void} view Opens the viewer.
 */
export function gallery(herald, message, files, view) {
  const shown = shownFiles(message, files),
    images = shown.filter(({ isImage }) => isImage);
  const tiles = images.map((image) => tile(herald, image, () => view(images, image))),
    players = shown.filter(({ tag }) => tag).map((file) => card(herald, file)),
    cards = shown.filter(({ isImage, tag }) => !isImage && !tag).map((file) => card(herald, file));
  if (tiles.length === 1) shape(tiles[0], images[0]);
  return make(
    "div",
    "files",
    tiles.length > 0 && make("ul", tiles.length > 1 ? "file-grid" : "", ...tiles),
    players.length > 0 && make("ul", "players", ...players),
    cards.length > 0 && make("ul", "file-cards", ...cards),
  );
}
