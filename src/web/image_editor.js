// Controls that choose, preview, replace and remove an avatar or the site's logo.
import { avatarOf } from "./avatar.js";
import { box, button, closer, fill, form, inRow, make, toast } from "./dom.js";
import { confirmAction } from "./panel.js";
import { decodePicture, encodePicture } from "./pictures.js";
import { t } from "./view_language.js";

const IMAGE_BYTES = 64 * 1024; // the server's limit
const AVATAR_PIXELS = 256;

/**
 * @typedef {object} ImageKind
 * @property {string} path The image's address in the API.
 * @property {Parameters<typeof encodePicture>[1]} encoding
 * @property {Record<"choose" | "replace" | "remove" | "preview" | "confirm" | "saved" | "removed" | "hint", string>} texts
 * @property {string} className The style of the preview.
 * @property {() => boolean} exists
 * @property {() => Content[0]} draw Returns the current image.
 * @property {() => Promise<unknown>} changed Loads what `exists` and `draw` depend on.
 */

/**
 * Shows an image as it will be stored, and asks whether to save it.
 * @param {Blob} blob @param {ImageKind} kind @param {() => Promise<void>} save
 */
function preview(blob, { texts, className }, save) {
  const image = make("img", { className: `image-preview ${className}`, src: URL.createObjectURL(blob), alt: t("Preview") });
  // The form would retry a rate-limited request by itself, up to an hour later.
  const send = () =>
    save().then(
      () => dialog.close(),
      (why) => Promise.reject(new Error(why.message)),
    );
  const dialog = box(texts.preview, image, form([], t("Save"), send, closer(t("Cancel"))));
  dialog.addEventListener("close", () => URL.revokeObjectURL(image.src));
}

/**
 * Returns the current image with its buttons. Without `mayUpload`, the image can only be removed.
 * @param {Herald} herald @param {ImageKind} kind @param {boolean} [mayUpload]
 */
export function imageEditor(herald, kind, mayUpload = true) {
  const { path, texts } = kind;
  const current = make("div", "current-image"),
    wrong = make("p", { className: "wrong", role: "alert" });
  const picker = make("input", { type: "file", accept: "image/*", hidden: true });
  const choose = make("button", { onclick: () => picker.click(), hidden: !mayUpload });
  const show = () => {
    fill(current, kind.draw());
    choose.textContent = kind.exists() ? texts.replace : texts.choose;
    remove.hidden = !kind.exists();
  };
  /** @param {string} notice @param {Blob} [blob] Without it, the image is removed. */
  const store = async (notice, blob) => {
    await herald.ask(blob ? "PUT" : "DELETE", path, blob);
    await kind.changed();
    show();
    toast(notice);
  };
  const remove = button(texts.remove, async () => {
    if (await confirmAction(texts.confirm, [t("This cannot be undone.")], t("Remove"))) await store(texts.removed);
    // Disabling the button has taken the focus from it.
    remove.disabled = false;
    (remove.hidden ? choose : remove).focus();
  });
  picker.onchange = async () => {
    const [file] = picker.files ?? [];
    // Choosing the same file again must be noticed too.
    picker.value = wrong.textContent = "";
    try {
      const { blob } = await encodePicture(await decodePicture(file), { ...kind.encoding, maxBytes: IMAGE_BYTES });
      preview(blob, kind, () => store(texts.saved, blob));
    } catch (why) {
      wrong.textContent = /** @type {Error} */ (why).message;
    }
  };
  show();
  const hint = make("p", "soft small", mayUpload ? texts.hint : t("Uploads are turned off on this server."));
  return make("div", "image-editor", current, make("div", "grow", inRow(choose, remove, picker), hint, wrong));
}

/**
 * Returns the editor of a user's avatar, or null if there is neither an avatar nor a way to upload one.
 * @param {SessionClient} herald @param {Person} user @param {(now: Person) => void} [changed]
 */
export async function avatarEditor(herald, user, changed) {
  const account = `/v1/identities/${user.uuid}`,
    mayUpload = await herald.supports("files");
  if (!mayUpload && !user.avatar) return null;
  /** @type {ImageKind} */
  const kind = {
    path: `${account}/avatar`,
    encoding: { side: AVATAR_PIXELS, square: true },
    className: "shield",
    texts: {
      choose: t("Choose avatar…"),
      replace: t("Replace avatar…"),
      remove: t("Remove avatar…"),
      preview: t("New avatar"),
      confirm: t("Remove the avatar?"),
      saved: t("Avatar saved."),
      removed: t("Avatar removed."),
      hint: t("The picture is cropped to a square. Signed-in users see it beside the name."),
    },
    exists: () => !!user.avatar,
    draw: () => avatarOf(user),
    changed: async () => {
      user = await herald.request("GET", account);
      if (user.uuid === herald.me?.uuid) herald.check();
      changed?.(user);
    },
  };
  return imageEditor(herald, kind, mayUpload);
}
