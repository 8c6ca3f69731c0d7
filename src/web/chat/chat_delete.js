// The dialog that deletes a message.
import { messageExcerpt } from "./chat_format.js";
import { displayName } from "./chat_people.js";
import { box, destructive, focusedCloser, form, make, name } from "../dom.js";
import { t } from "../language.js";

/** @param {ChatState} state @param {ChatMessage} message */
export function confirmDeletion({ herald, people, replies }, message) {
  const list = document.activeElement?.closest(".timeline-scroller");
  const dialog = box(
    t("Delete message?"),
    make(
      "p",
      "message-quote",
      make("b", {}, name(displayName(people.authorOf(message)))),
      " ",
      name(messageExcerpt(message, people)),
    ),
    make("p", "soft", t("The message is deleted for everyone. This cannot be undone.")),
    replies.of(message.id) > 0 && make("p", "soft", t("Its replies remain.")),
    destructive(
      form(
        [],
        t("Delete"),
        async () => {
          const [, origin, number] = /^(.*)\/(\d+)$/s.exec(message.key) ?? [];
          await herald.ask("DELETE", `/v1/activities/${encodeURIComponent(origin)}/${number}`);
          dialog.close();
        },
        focusedCloser(t("Cancel")),
      ),
    ),
  );
  // The browser cannot return the focus to the button, which is hidden by now. The message may be gone too.
  dialog.addEventListener("close", () => {
    const place = /** @type {HTMLElement | undefined} */ (list?.querySelector(`[data-key="${CSS.escape(message.key)}"]`) ?? list);
    if (document.activeElement === document.body) place?.focus({ preventScroll: true });
  });
}
