// Blocking and unblocking a user, and the list of blocked users.
import { called, shield } from "../avatar.js";
import { box, closer, inRow, make, name, toast } from "../dom.js";
import { list, rowButton } from "../list.js";
import { confirmAction } from "../panel.js";
import { t, withNodes } from "../language.js";

const EFFECT = t(
  "Blocked users cannot send you direct messages, add you to rooms or react to your messages. You still see their messages in rooms that you share.",
);

/** @param {Herald} herald @param {ChatUser} user @param {boolean} blocked @param {() => void} changed */
export async function setBlocked(herald, user, blocked, changed) {
  const shown = user.name || user.login;
  if (blocked && !(await confirmAction(t("Block {name}?", { name: shown }), [EFFECT], t("Block user")))) return;
  await (blocked ? herald.block(user.uuid) : herald.unblock(user.uuid));
  toast(
    make("span", {}, ...withNodes(blocked ? t("{name} is blocked.") : t("{name} is no longer blocked."), { name: name(shown) })),
  );
  changed();
}

/** @param {Page} page */
export function showBlockedUsers({ herald }) {
  const rows = make("ul", "choices"),
    close = closer(t("Close"));
  // A private directory hides the names of users who share no room with the blocker.
  /** @param {{uuid: string, login?: string, name?: string}} user */
  const row = ({ uuid, login = "", name: fullName = login ? "" : t("Unknown user") }) =>
    make(
      "li",
      {},
      shield(login || "anonymous", fullName),
      make("div", "grow", called(fullName || login), make("span", "soft small line", called(login ? `@${login}` : uuid))),
      rowButton(t("Unblock"), login || uuid, async () => {
        await herald.unblock(uuid);
        close.focus();
        await users.load();
      }),
    );
  const users = list(
    rows,
    async () => ({ rows: await herald.blocks(), next: null }),
    row,
    (count) => [!count && t("You have not blocked anyone. To block a user, click their name in the chat.")],
  );
  box(t("Blocked users"), make("p", "soft", EFFECT), make("div", "choices-box", rows, users.foot), inRow(close));
  users.load();
}
