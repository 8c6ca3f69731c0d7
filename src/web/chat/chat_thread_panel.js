// The side panel with the open thread: a header, and a Conversation.
import { iconButton } from "./chat_message.js";
import { fill, icon, make, name, toast } from "../dom.js";
import { t } from "../language.js";

export const offlineNotice = () =>
  make(
    "p",
    { className: "chat-notice warning", role: "status", hidden: true },
    t("Reconnecting… Your messages will be sent when the connection is back."),
  );

export class ThreadPanel {
  #state;
  // It is shown only while the thread covers the room, and with it the room's notice.
  #offline = offlineNotice();
  #place = make("a", "soft small cut-short");
  #followLabel = make("span");
  #follow = make("button", { className: "bare thread-follow", onclick: () => this.#toggle() }, icon("bell"), this.#followLabel);
  #close;

  /** @param {ChatState} state @param {import("./chat_conversation.js").Conversation} conversation @param {() => void} close */
  constructor(state, conversation, close) {
    this.#state = state;
    this.conversation = conversation;
    this.thread = state.threads.open = state.threads.get(conversation.room, conversation.thread);
    this.#close = iconButton("close", t("Close thread"), close, { className: "icon-button thread-close" });
    this.#close.append(icon("down"));
    const title = make("div", "thread-title", make("h2", {}, t("Thread")), this.#place);
    this.element = make(
      "aside",
      { className: "thread-panel", "aria-label": t("Thread") },
      make("div", "chat-header", title, this.#follow, this.#close),
      this.#offline,
      conversation.element,
    );
  }

  close() {
    this.#state.threads.open = undefined;
    this.conversation.close();
    this.element.remove();
  }

  // The button keeps the focus if the user cannot post, or if a keyboard would cover the thread.
  focus() {
    this.#close.focus();
    this.conversation.focus();
  }

  #toggle() {
    this.#state.threads.setFollowing(this.thread, !this.thread.following).catch((why) => toast(why.message));
  }

  render() {
    const { room, id, root, last, following } = this.thread;
    this.#place.href = room.address(0, root ? id : 0);
    if (this.#place.textContent !== room.title) fill(this.#place, name(room.title));
    this.#follow.hidden = following === undefined || !room.info || !(root || last);
    this.#follow.title = following ? t("Unfollow this thread") : t("Get notified of new replies");
    this.#followLabel.textContent = following ? t("Following") : t("Follow");
    this.#offline.hidden = !this.#state.herald.offline;
    this.conversation.render();
  }
}
