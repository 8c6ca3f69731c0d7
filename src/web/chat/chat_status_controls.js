// The controls for the user's own status: a button in the sidebar, and a notice above the conversation during a pause.
import { formatEnd } from "./chat_status.js";
import { button, explainImport, fill, icon, make, name, toast } from "../dom.js";
import { t } from "../language.js";

const loadDialog = () => import("./chat_status_dialog.js").catch(explainImport);

/** @param {ChatState} state */
export const openStatusDialog = (state) =>
  loadDialog()
    .then(({ editStatus }) => editStatus(state))
    .catch((why) => toast(why.message));

export class StatusControls {
  #look = "";
  #state;
  #sentence = make("span");
  button = make("button", { className: "bare sidebar-status", hidden: true, onclick: () => openStatusDialog(this.#state) });

  /** @param {ChatState} state @param {() => void} moveFocus Takes the focus from the notice. */
  constructor(state, moveFocus) {
    this.#state = state;
    const resume = async () => {
      await (await loadDialog()).changeStatus(state, { paused_until: undefined });
      moveFocus();
    };
    this.notice = make(
      "p",
      { className: "chat-notice pause-notice", hidden: true },
      icon("silent"),
      this.#sentence,
      " ",
      button(t("Resume notifications"), resume, { className: "link" }),
    );
  }

  render() {
    const { isOffered, allowsText, own } = this.#state.statuses,
      look = JSON.stringify([isOffered, allowsText, own]),
      label = allowsText ? t("Set status or pause") : t("Pause notifications");
    if (look === this.#look) return;
    this.#look = look;
    this.button.hidden = !isOffered;
    this.button.title = own.text ? label : "";
    fill(this.button, icon(allowsText ? "smile" : "silent"), own.text ? make("span", "cut-short", name(own.text)) : label);
    this.notice.hidden = !own.paused_until;
    fill(
      this.#sentence,
      own.paused_until && t("Your notifications are paused until {time}.", { time: formatEnd(own.paused_until) }),
    );
  }
}
