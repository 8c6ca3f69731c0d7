// The section of the account page in which users choose their avatar.
import { avatarEditor } from "../image_editor.js";
import { section } from "./account_section.js";
import { mayEditProfile } from "./signin.js";

/** @param {import("./account_section.js").AccountState} state */
export async function ownAvatar({ page: { herald } }) {
  if (!(await mayEditProfile(herald))) return null;
  const editor = await avatarEditor(herald, await herald.request("GET", `/v1/identities/${herald.me?.uuid}`));
  return editor && section("Avatar", editor);
}
