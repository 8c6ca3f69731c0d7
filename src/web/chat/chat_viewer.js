// The dialog that shows the images of one message at full size. It also offers each preview for download, so that a sender cannot
// hide a file by calling it a preview.
import { byteSize } from "../byte_size.js";
import { downloadLink, fileLabel, visibleName } from "./chat_download.js";
import { loadImage } from "./chat_files.js";
import { iconButton } from "./chat_message.js";
import { closeOnNavigation, fill, icon, make, showModal } from "../dom.js";
import { t } from "../language.js";

// Returns the button of an image in the timeline, or null if the image is no longer there.
/** @param {ShownFile} image */
const tileOf = ({ id }) => /** @type {HTMLElement | null} */ (document.querySelector(`.timeline [data-file="${id}"] > button`));

export class Viewer {
  #herald;
  #images;
  #image;
  #title = make("h2", { id: "viewer-title" });
  #details = make("p", { className: "file-details", role: "status" });
  #download = make("div");
  #problem = make("p", { className: "wrong", role: "alert" });
  #preview = make("p", "file-details");
  #stage = make("div", "viewer-stage");
  #zoom = iconButton("search", t("Actual size"), () => this.#setZoom(this.#zoom.ariaPressed !== "true"));
  #previous = iconButton("expand", t("Previous image"), () => this.#step(-1), { className: "icon-button viewer-previous" });
  #next = iconButton("expand", t("Next image"), () => this.#step(1), { className: "icon-button viewer-next" });
  #close = iconButton("close", t("Close"), () => this.#dialog.close(), { autofocus: true });
  /** @type {HTMLDialogElement} */
  #dialog = make(
    "dialog",
    { className: "viewer", "aria-labelledby": this.#title.id },
    make("div", "viewer-bar", make("div", "grow", this.#title, this.#details), this.#zoom, this.#download, this.#close),
    this.#problem,
    this.#stage,
    make("div", "viewer-bar", this.#previous, make("div", "grow", this.#preview), this.#next),
  );

  /** @param {SessionClient} herald @param {ShownFile[]} images @param {ShownFile} first */
  constructor(herald, images, first) {
    this.#herald = herald;
    this.#images = images;
    this.#image = first;
    const key = tileOf(first)?.closest("[data-key]")?.getAttribute("data-key") ?? "",
      { hash } = location;
    this.#dialog.onkeydown = (event) => this.#pressed(event);
    this.#dialog.onclose = () => {
      if (location.hash !== hash) return;
      // The row may have been drawn again or deleted since the dialog opened.
      const fallback = document.querySelector(`.timeline [data-key="${key}"]`) ?? document.querySelector(".timeline-scroller");
      /** @type {HTMLElement | null} */ (tileOf(first) ?? fallback)?.focus({ preventScroll: true });
    };
    this.#stage.onclick = ({ target }) => {
      if (target instanceof HTMLImageElement) this.#zoom.click();
      else if (target === this.#stage.firstChild) this.#dialog.close();
    };
    this.#show(first);
    showModal(this.#dialog);
    closeOnNavigation(this.#dialog);
  }

  // Drops the images that have been deleted.
  render() {
    if (!this.#dialog.open) return;
    const left = this.#images.filter(tileOf);
    if (left.length === this.#images.length) return;
    this.#images = left;
    if (left.includes(this.#image)) this.#drawPosition();
    else this.#dialog.close();
  }

  /** @param {ShownFile} image */
  #show(image) {
    const herald = this.#herald,
      { preview } = image,
      hadFocus = [this.#stage, this.#download, this.#preview].some((part) => part.contains(document.activeElement));
    this.#image = image;
    /** @param {StoredFile} _ @param {Refused} why @param {() => void} retry */
    const failed = (_, why, retry) => {
      const onclick = () => (fill(this.#problem), this.#close.focus(), retry());
      fill(
        this.#problem,
        t("Not downloaded: {reason}", { reason: why.message }),
        " ",
        make("button", { className: "link", onclick }, t("Retry")),
      );
    };
    const picture = make("div", { className: "viewer-picture", tabIndex: 0, role: "group", ariaLabel: t("Image") }),
      notice = make("p", { className: "image-notice", role: "alert" });
    loadImage(herald, image, picture, notice, { alt: visibleName(image.name) });
    fill(this.#stage, picture, notice);
    fill(this.#problem);
    fill(this.#title, fileLabel(image.name));
    fill(
      this.#download,
      downloadLink(herald, image, { className: "icon-button", ariaLabel: t("Download"), failed }, icon("down")),
    );
    fill(
      this.#preview,
      preview && downloadLink(herald, preview, { failed }, t("Download the preview ({size})", { size: byteSize(preview.size) })),
    );
    this.#setZoom(false);
    this.#drawPosition();
    if (hadFocus) picture.focus();
  }

  #drawPosition() {
    const { length } = this.#images,
      position =
        length > 1 ? t("{position} of {total}", { position: this.#images.indexOf(this.#image) + 1, total: length }) + " · " : "";
    this.#details.textContent = position + byteSize(this.#image.size);
    this.#previous.hidden = this.#next.hidden = length < 2;
  }

  /** @param {number} step */
  #step(step) {
    const images = this.#images;
    if (images.length > 1) this.#show(images[(images.indexOf(this.#image) + step + images.length) % images.length]);
  }

  /** @param {boolean} zoomed */
  #setZoom(zoomed) {
    this.#zoom.ariaPressed = `${zoomed}`;
    this.#stage.classList.toggle("zoomed", zoomed);
  }

  /** @param {KeyboardEvent} event */
  #pressed(event) {
    const { key, shiftKey, altKey } = event,
      step = { ArrowLeft: -1, ArrowRight: 1 }[key];
    const stops = /** @type {HTMLElement[]} */ ([...this.#dialog.querySelectorAll("a, button, [tabindex]")]).filter(
      (stop) => stop.offsetParent !== null,
    );
    // At actual size, the arrow keys scroll the image.
    const scrolls = this.#stage.matches(".zoomed:focus-within");
    if (step && !altKey && !scrolls) this.#step(step);
    // A modal dialog alone would let the focus move on to the browser's own controls.
    else if (key === "Tab" && document.activeElement === stops.at(shiftKey ? 0 : -1)) stops.at(shiftKey ? -1 : 0)?.focus();
    else return;
    event.preventDefault();
  }
}
