// The status on a profile card, and the button with which an admin deletes it.
import { displayName } from "./chat_people.js";
import { msUntilExpiry, pauseSentence } from "./chat_status.js";
import { openStatusDialog } from "./chat_status_controls.js";
import { button, fill, icon, make, name, toast } from "../dom.js";
import { t, withNodes } from "../language.js";

/** @typedef {import("./chat_profile.js").Profile} Profile */

/** @param {Profile} profile */
function deleteButton({ state, members, user, close }) {
  const remove = async () => {
    await state.herald.request("DELETE", `/v1/identities/${user.uuid}/status`);
    close();
    toast(make("span", {}, ...withNodes(t("The status of {name} was deleted."), { name: name(displayName(user)) })));
    const [row] = await members.fetch([user.uuid]).catch(() => []);
    if (!row) await state.statuses.read(user.uuid);
  };
  return button(t("Delete status"), remove, { hidden: true });
}

/** @param {Profile} profile */
const editButton = ({ state, close }) =>
  make(
    "button",
    { onclick: () => (close(), openStatusDialog(state)) },
    state.statuses.allowsText ? t("Set status or pause") : t("Pause notifications"),
  );

export class ProfileStatus {
  /** @type {ReturnType<typeof setTimeout> | undefined} */
  #timer;
  #profile;
  #delete;
  element = make("div", { className: "profile-status", hidden: true });

  /** @param {Profile} profile */
  constructor(profile) {
    const { herald, statuses } = profile.state,
      isOwn = profile.user.uuid === herald.me?.uuid;
    this.#profile = profile;
    this.#delete = herald.me?.admin && !isOwn ? deleteButton(profile) : undefined;
    this.button = statuses.isOffered && (isOwn ? editButton(profile) : this.#delete);
  }

  /** @param {ChatMember | null | undefined} row The loaded row. @param {Promise<ChatMember | null | undefined>} lookup */
  async show(row, lookup) {
    const { state, user } = this.#profile;
    if (row) this.#draw(row);
    const current = await lookup;
    if (!current) await state.statuses.read(user.uuid);
    this.#draw(current);
  }

  /** @param {ChatMember | null | undefined} row */
  #draw(row) {
    const { state, user } = this.#profile,
      status = state.statuses.of(user.uuid, row),
      { text, text_until, paused_until } = status;
    clearTimeout(this.#timer);
    if (!this.element.isConnected) return;
    if (text_until || paused_until) this.#timer = setTimeout(() => this.#draw(row), msUntilExpiry(status));
    this.element.hidden = !text && !paused_until;
    if (this.#delete) this.#delete.hidden = this.element.hidden;
    fill(
      this.element,
      text && make("p", {}, name(text)),
      paused_until && make("p", "user-status soft small", icon("silent"), pauseSentence(paused_until)),
    );
  }
}
