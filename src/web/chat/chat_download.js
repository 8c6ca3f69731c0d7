// The name of a file, and the link that downloads it.
import { draw, make, name, toast } from "../dom.js";
import { fileLink } from "../download.js";
import { t, withNodes } from "../language.js";

// Replaces the characters that change the direction of text, with which "photo‹override›gnp.exe" would read as "photoexe.png".
/** @param {string} text */
export const visibleName = (text) => text.replace(/[\u202a-\u202e\u2066-\u2069]/g, "\ufffd");

// Returns a file's name on one line. A name that does not fit is cut before its extension.
/** @param {string} text */
export function fileLabel(text) {
  const title = visibleName(text),
    [, stem, extension = ""] = /^(.*?)(\.\w{1,8})?$/s.exec(title) ?? [];
  return make("span", { className: "file-name", title, translate: false }, make("bdi", "cut-short", stem), extension);
}

export const fileIcon = () =>
  draw("svg", { class: "icon", viewBox: "0 0 20 20", "aria-hidden": "true" }, draw("path", { d: "M4 2h8l4 4v12H4zM11 2v5h5" }));

// Requests the first byte of a file, because neither an image nor a link reveals why it has failed. Resolves to the error or null.
/** @param {SessionClient} herald @param {StoredFile} file @returns {Promise<Refused | null>} */
export const whyUnavailable = (herald, { id, size }) =>
  herald.ask("GET", `/v1/files/${id}`, undefined, size > 0 ? { Range: "bytes=0-0" } : {}).then(
    (response) => (response.body?.cancel(), null),
    (why) => why,
  );

// Shows why a download has failed, and offers to try again unless the file is gone.
/** @param {StoredFile} file @param {Refused} why @param {() => void} retry */
function showToast(file, why, retry) {
  const onclick = () => (notice.remove(), retry());
  const notice = toast(
    make(
      "span",
      "names",
      ...withNodes(t("{file} was not downloaded: {reason}"), { file: name(visibleName(file.name)), reason: why.message }),
    ),
    why.status !== 404 && make("button", { onclick }, t("Retry")),
  );
}

/**
 * Returns a link that saves a file, or explains why the file is unavailable.
 * @param {SessionClient} herald @param {StoredFile} file
 * @param {{className?: string, ariaLabel?: string, failed?: typeof showToast}} options `failed` replaces the toast.
 * @param {Content} content
 */
export function downloadLink(herald, file, { failed = showToast, ...props }, ...content) {
  const target = { href: herald.fileUrl(file.id), download: visibleName(file.name) };
  const start = async () => {
    const why = await whyUnavailable(herald, file);
    if (why) failed(file, why, start);
    else fileLink(herald, file.id, target.download).click();
  };
  /** @param {MouseEvent} event */
  const onclick = (event) => {
    event.preventDefault();
    start();
  };
  return make("a", { ...target, ...props, onclick }, ...content);
}
