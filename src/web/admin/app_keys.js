// The dialog that lists and rotates the keys that sign ID tokens.
import { box, closer, fill, focusedCloser, form, inRow, make } from "../dom.js";
import { date } from "../list.js";
import { checkbox } from "../panel.js";

/** @param {SigningKey[]} keys */
function keyList(keys) {
  const now = Date.now(),
    starts = (/** @type {SigningKey} */ key) => Date.parse(key.signs_from);
  const valid = keys
    .filter((key) => !key.withdrawn_at || Date.parse(key.withdrawn_at) > now)
    .sort((a, b) => starts(b) - starts(a));
  /** @param {SigningKey} key */
  const state = (key) =>
    key.current
      ? `In use since ${date(key.signs_from)}`
      : starts(key) > now
        ? `Signs from ${date(key.signs_from)}`
        : `Retired${key.withdrawn_at ? `, published until ${date(key.withdrawn_at)}` : ""}`;
  return make(
    "ul",
    "form",
    ...valid.map((key) =>
      make("li", "names", make("code", { translate: false }, key.kid), make("span", "soft small line", state(key))),
    ),
  );
}

/** @param {Herald} herald */
export async function signingKeys(herald) {
  const { keys } = await herald.request("GET", "/v1/keys");
  const shown = make(
    "div",
    { "aria-live": "polite" },
    keys.length ? keyList(keys) : make("p", "soft", "The first key is created with the first application."),
  );
  const now = checkbox(
    "Replace the current key at once",
    "Only if it has leaked. Applications that cache keys may need a restart.",
  );
  box(
    "Signing keys",
    shown,
    keys.length &&
      make("p", "soft", "A new key is published at once and signs after two days. The old key is withdrawn 30 days later."),
    keys.length
      ? form(
          [now.whole],
          "Rotate keys",
          async () => {
            fill(shown, keyList((await herald.request("POST", "/v1/keys", { now: now.input.checked })).keys));
            now.input.checked = false;
          },
          focusedCloser("Close"),
        )
      : inRow(closer("Close")),
  );
}
