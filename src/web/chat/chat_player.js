// Plays video and audio in the timeline, with the browser's own controls. Only a preview is requested until the user starts a
// player, so a file's description or name decides whether it gets one. A player's size depends only on that description.
import { visibleName, whyUnavailable } from "./chat_download.js";
import { arrange } from "./chat_rows.js";
import { fill, make } from "../dom.js";
import { t } from "../language.js";

const UNPLAYABLE = t("This browser cannot play the file. Download it instead.");
const ONLY_SOUND = t("This browser plays only the sound. If the file has a picture, download it to watch it.");

// Returns the name of the element that can play a file, if there is one.
/** @param {string} name @param {unknown} mediaType The sender's claim. */
export function playerTag(name, mediaType) {
  const type = typeof mediaType === "string" ? mediaType : "";
  if (/\.(mp3|m4[ab]|og[ga]|opus|weba)$/i.test(name) || /^audio\/(mpeg|mp4|ogg|webm)\b/.test(type)) return "audio";
  return /\.(mp4|m4v|mov|webm|ogv)$/i.test(name) || /^video\/(mp4|ogg|quicktime|webm)\b/.test(type) ? "video" : undefined;
}

/** @type {HTMLMediaElement | undefined} The player that was started last. */
let current;

// Stops a player at its position, and closes its connection. A paused player would keep one of the browser's six connections.
/** @param {HTMLMediaElement} media */
function release(media) {
  const { src, ended, currentTime } = media;
  Object.assign(media, { src, currentTime: ended ? 0 : currentTime });
}

// Browsers load a poster at once, even if its video is far out of view.
/** @param {HTMLMediaElement} media @param {string} url */
function showPosterInView(media, url) {
  new IntersectionObserver((entries, observer) => {
    if (!entries.some(({ isIntersecting }) => isIntersecting)) return;
    media.setAttribute("poster", url);
    observer.disconnect();
  }).observe(media);
}

/** @param {SessionClient} herald @param {ShownFile} file @param {"video" | "audio"} tag @param {HTMLElement} card */
export function player(herald, file, tag, card) {
  const src = herald.fileUrl(file.id),
    media = make(tag, { preload: "none", controls: true, playsinline: "", ariaLabel: visibleName(file.name), src }),
    notice = make("p", { className: "small", role: "alert" });
  if (file.preview) showPosterInView(media, herald.fileUrl(file.preview.id));
  media.classList.toggle("portrait", Number(file.height) > Number(file.width));
  let wasAvailable = false;
  // The event `error` reports a failure.
  const play = () => media.play().catch(() => {});
  const resume = () => {
    if (notice.contains(document.activeElement)) media.focus();
    fill(notice);
    release(media);
    play();
  };
  // Chromium ignores a click on a video that has not been loaded.
  media.onclick = (event) => {
    if (tag === "audio" || !media.paused || media.readyState > 0) return;
    event.preventDefault();
    play();
  };
  media.onplay = () => {
    if (current && current !== media && !current.error) release(current);
    current = media;
  };
  // The browser pauses a player that has left the page.
  media.onpause = () => media.isConnected || release(media);
  media.onloadedmetadata = () => fill(notice, media instanceof HTMLVideoElement && media.videoWidth === 0 && ONLY_SOUND);
  media.onerror = async () => {
    const isNetworkError = media.error?.code === MediaError.MEDIA_ERR_NETWORK,
      why = await whyUnavailable(herald, file);
    // The server may have returned since the request failed, so only a second failure shows that the file is at fault.
    const isUncertain = !why && !wasAvailable;
    wasAvailable = !why;
    if (why?.status === 404) fill(notice, t("This file is no longer available."));
    else if (why || isNetworkError)
      fill(
        notice,
        t("This file is unavailable for now."),
        " ",
        make("button", { className: "link", onclick: resume }, t("Retry")),
      );
    else if (isUncertain && media === current && media.isConnected) resume();
    else fill(notice, UNPLAYABLE);
  };
  return make("li", { className: "player", "data-file": file.id }, media, notice, card);
}

/**
 * Returns `fresh`, or else `old` with the content of `fresh` around its own players. A player that is taken out of the page, even
 * for a moment, loses the focus and leaves the full screen.
 * @template {Element} T @param {T} fresh A message's new row, or a part of it. @param {T} [old] The element that it replaces.
 * @returns {T}
 */
export function keepPlayers(fresh, old) {
  if (old?.matches(".player")) return old;
  if (!old?.querySelector(".player")) return fresh;
  /** @param {Element} child */
  const predecessor = (child) =>
    [...old.children].find((one) => ["class", "data-file"].every((name) => one.getAttribute(name) === child.getAttribute(name)));
  old.className = fresh.className;
  arrange(
    old,
    [...fresh.children].map((child) => keepPlayers(child, predecessor(child))),
  );
  return old;
}
