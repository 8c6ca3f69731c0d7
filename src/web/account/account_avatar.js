// The section of the account page in which users choose their avatar.
import { avatarOf } from "../avatar.js";
import { make } from "../dom.js";
import { avatarEditor } from "../image_editor.js";
import { section } from "./account_section.js";
import { mayEditProfile } from "./signin.js";
import { t } from "../language.js";

/** @param {Person} user */
const readOnlyAvatar = (user) =>
  make(
    "div",
    "image-editor",
    make("div", "current-image", avatarOf(user)),
    make("p", "grow soft", t("On this server, only an admin can change your avatar.")),
  );

// There is no section while uploads are off, unless the user has an avatar.
/** @param {import("./account_section.js").AccountState} state */
export async function ownAvatar({ page: { herald }, user }) {
  const editor = await avatarEditor(herald, user),
    mayChange = (await mayEditProfile(herald)) || (await herald.supports("own_avatar"));
  return editor && section(t("Avatar"), mayChange ? editor : readOnlyAvatar(user));
}
