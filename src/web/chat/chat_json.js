// The field of the public stream that sends an activity object exactly as it was typed.
import { hasTouchKeyboard } from "./chat_composer.js";
import { activityJson } from "./chat_json_text.js";
import { isComposing, make } from "../dom.js";
import { t } from "../language.js";
import { tabStorage } from "../session.js";

const newKey = () => crypto.getRandomValues(new Uint32Array(4)).join("-");

// Returns why a text is no activity object, or an empty string.
/** @param {string} text */
function findMistake(text) {
  try {
    JSON.parse(text);
  } catch (why) {
    // Chromium appends a part of the text, and says again that it is not valid.
    const reason = /** @type {Error} */ (why).message.replace(/, (\.\.\.)?".* is not valid JSON$/s, "");
    return t("This is not valid JSON: {reason}", { reason });
  }
  return text.trim().startsWith("{") ? "" : t("An activity is a JSON object, so it needs braces around its fields.");
}

// The object has no ID by which an outbox could recognize it, so its text stays in the field until the server has accepted it.
export class JsonComposer {
  // Called after an object was sent.
  onSent = () => {};
  #herald;
  // Holds the text and its Idempotency-Key, so that sending it again after a lost response does not publish it twice.
  #draft;
  #key = "";
  #isSending = false;
  #field = make("textarea", {
    rows: 1,
    dir: "ltr",
    spellcheck: false,
    autocapitalize: "none",
    placeholder: '{"type":"Like","object":"notes/1"}',
    ariaLabel: t("Activity object as JSON"),
  });
  #problem = make("p", { className: "wrong small", role: "alert" });
  #form = make("form", {}, make("div", "composer-field", this.#field, make("button", "main", t("Send"))));
  element = make("div", "composer json", this.#problem, this.#form);

  /** @param {SessionClient} herald */
  constructor(herald) {
    this.#herald = herald;
    this.#draft = tabStorage(herald, "JSON draft");
    [this.#field.value, this.#key] = this.#draft.get() ?? ["", newKey()];
    this.#field.oninput = () => this.#typed();
    this.#field.onkeydown = (event) => {
      if (event.key !== "Enter" || event.shiftKey || event.altKey || isComposing(event) || hasTouchKeyboard()) return;
      event.preventDefault();
      this.#send();
    };
    this.#form.onsubmit = (event) => {
      event.preventDefault();
      this.#send();
    };
  }

  focus() {
    this.#field.focus();
  }

  #typed() {
    this.#key = newKey();
    this.#draft.set(this.#field.value ? [this.#field.value, this.#key] : null);
    this.#problem.textContent = "";
  }

  async #send() {
    const text = this.#field.value;
    if (this.#isSending || !text.trim()) return;
    this.#problem.textContent = findMistake(text);
    if (this.#problem.textContent) return;
    this.#isSending = true;
    try {
      await this.#herald.attempt("POST", "/v1/activities", new Blob([text], { type: "application/json" }), {
        "Idempotency-Key": this.#key,
        "Herald-Account": this.#herald.me?.uuid ?? "",
      });
      // The user may have typed on meanwhile.
      if (this.#field.value.startsWith(text)) this.#field.value = this.#field.value.slice(text.length);
      this.#typed();
      this.onSent();
    } catch (why) {
      const { status, message } = /** @type {Refused} */ (why),
        isRefused = status && status !== 502 && status !== 504;
      this.#problem.textContent = isRefused
        ? t("Not sent: {reason}", { reason: message })
        : t("Not confirmed. Others may have received it.");
    } finally {
      this.#isSending = false;
    }
  }
}

// A page has one field, which outlives a change of the room, because it may still be sending.
export class JsonWindow {
  format = activityJson;

  /** @param {SessionClient} herald */
  constructor(herald) {
    this.composer = new JsonComposer(herald);
  }
}
