// Links that save a file. In the installed app on an iPhone or iPad, a download is reported to save nothing, or to open a preview
// without a way back. There the file goes to the share sheet instead, which offers "Save to Files".
import { box, closer, inRow, isAppleApp, make, name } from "./dom.js";
import { t } from "./view_language.js";

/** @param {string} filename @param {(signal: AbortSignal) => Promise<Blob>} load */
function shareFile(filename, load) {
  const stop = new AbortController(),
    status = make("p", { className: "soft", role: "status" }),
    action = make("button", { className: "main", hidden: true, onclick: () => share() }),
    dialog = box(t("Save file"), make("p", "names", name(filename)), status, inRow(action, closer(t("Cancel"))));
  /** @type {Blob | undefined} */
  let content;
  const share = async () => {
    [status.textContent, action.hidden] = [t("Please wait…"), true];
    // Sharing needs a recent tap, so after a slow download it needs another tap.
    const hasWaited = !content;
    try {
      content ??= await load(stop.signal);
      await navigator.share({ files: [new File([content], filename, { type: content.type })] });
      dialog.close();
    } catch (why) {
      const error = /** @type {Error} */ (why),
        needsTap = hasWaited && error.name === "NotAllowedError";
      // The user has closed the share sheet. An aborted download is a failure instead.
      if (content && error.name === "AbortError") return dialog.close();
      status.textContent = needsTap ? t("The file is ready.") : t("The file was not saved: {reason}", { reason: error.message });
      [action.textContent, action.hidden] = [needsTap ? t("Save or share") : t("Retry"), false];
      action.focus();
    }
  };
  dialog.addEventListener("close", () => stop.abort());
  share();
}

/** @param {string} href @param {string} filename @param {Parameters<typeof shareFile>[1]} load @param {Content} content */
function saveLink(href, filename, load, content) {
  /** @param {Event} event */
  const onclick = (event) => {
    if (!isAppleApp() || !navigator.canShare?.({ files: [new File([], filename)] })) return;
    event.preventDefault();
    shareFile(filename, load);
  };
  return make("a", { href, download: filename, onclick }, ...content);
}

// Returns a link that saves a file which the page has created.
/** @param {Blob} blob @param {string} filename @param {Content} content */
export const blobLink = (blob, filename, ...content) => saveLink(URL.createObjectURL(blob), filename, async () => blob, content);

// Returns a link that saves an uploaded file.
/** @param {Herald} herald @param {string} id @param {string} filename @param {Content} content */
export const fileLink = (herald, id, filename, ...content) =>
  saveLink(herald.fileUrl(id), filename, (signal) => herald.download(id, { signal }), content);

// Returns a link that saves the server's short response to a GET request.
/** @param {Herald} herald @param {string} path @param {string} filename @param {Content} content */
export function serverLink(herald, path, filename, ...content) {
  /** @param {AbortSignal} signal */
  const load = async (signal) => {
    const { body, headers } = await herald.ask("GET", path, undefined, {}, signal);
    // The request's signal does not cover the body.
    return new Response(body?.pipeThrough(new TransformStream(), { signal }), { headers }).blob();
  };
  return saveLink(herald.address + path, filename, load, content);
}
