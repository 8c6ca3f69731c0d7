// Words the errors of requests for the user, in the web UI and on the login page for applications.
import { Herald, Refused } from "./herald.js";
import { known, language } from "./language.js";
import { isAdminView, t } from "./view_language.js";

// Returns whether the server may have carried out a request that failed.
/** @param {unknown} why */
export const isOutcomeUnknown = (why) => !(why instanceof Refused) || why.status >= 500;

const unavailable = () => t("The server cannot do this at the moment. Try again later.");

// The API's refusals name options, headers and nodes for admins and programs. Members get these texts instead.
// Each pattern is tested against the error code and the detail, and the first match counts.
/** @returns {[RegExp, string][]} */
const rewordings = () => [
  [
    /^outcome_unknown|same Idempotency-Key/,
    t("The server has not confirmed the change. Check whether it was saved before you try again."),
  ],
  [/max_message|^body_too_large/, t("This is too long to be sent. Shorten it.")],
  [/\boff\b.*herald\.files|^uploads_off/, t("Uploads are off on this site. Ask an admin.")],
  [/herald\.files\.user/, t("Your storage is too full for this file. Delete some of your files.")],
  [/herald\.files\.max/, t("This file is too large. Send a smaller file.")],
  [/herald\.files|^storage_full(?! this account has reached)/, t("The server cannot store this file. Ask an admin.")],
  [/herald\.public_stream/, t("The public stream is turned off. Write in a room instead.")],
  [/your browser's push service/, t("This site does not support your browser’s push service. Ask an admin.")],
  [/must (first )?set the|--app-passwords/, t("This is not set up for you on this site. Ask an admin.")],
  [/within the last ten minutes/, t("This needs a recent sign-in. Sign in again.")],
  [/\((Bearer|Basic|\/v1\/rooms)\)|registration is disabled/, t("You do not have permission to do this. Ask an admin.")],
  [/herald app release|another account has this login/, t("This username is taken. Choose another.")],
  [/^field_invalid the (full name|label|password) must be/, t("This is too long, or has characters that are not allowed.")],
  [/e-mail address must look/, t("Enter an address like name@example.org.")],
  [/send one emoji/, t("Choose a single emoji.")],
  [
    /the passkey('s (client|challenge|authenticator|flags|ID)| is malformed)/,
    t("This passkey does not work here. Try another one."),
  ],
  [/\b(this|other|every) node|use another server|downloads at a time/, unavailable()],
];

// Removes technical terms from a text that is otherwise fit for members. Translations have only those in parentheses.
/** @param {string} text */
const withoutTerms = (text) =>
  text
    .replace(/ \((\S+ )?(\w+_\w+|herald\.\w+|directory)\)|check the UUID(;|, or) | or UUID/g, "")
    .replace("UUID", "ID")
    .replace("wait for the time in Retry-After", "try again later");

// The API's texts start in lower case and have no full stop. An option's name stays as it is, and so does a command after a colon.
/** @param {string} text */
const asSentence = (text) =>
  text.replace(/^\p{Ll}(?!\w*[_.]\w)/u, (first) => first.toUpperCase()).replace(/^[^:]*\p{L}$/u, "$&.");

// Translates a sentence whose key may have placeholders for the values in it. The key with the most text of its own wins.
/** @param {string} detail */
function translation(detail) {
  let best = known.get(detail)?.[0],
    // A short label such as "{size} used" must not match a long sentence.
    most = detail.length / 2;
  for (const [key, [text]] of best ? [] : known) {
    const parts = key.split(/\{(\w+)\}/),
      words = parts.filter((_, i) => i % 2 === 0),
      { length } = words.join(""),
      values = length > most && detail.match(`^${words.map((one) => one.replace(/\W/g, "\\$&")).join("(.+?)")}$`);
    if (values) [most, best] = [length, text.replace(/\{(\w+)\}/g, (_, name) => values[(parts.indexOf(name) + 1) / 2])];
  }
  return best;
}

/** @param {string} detail @param {Refused} why @param {boolean} isAdmin */
function wordRefusal(detail, { code, status }, isAdmin) {
  const exact = language === "en" ? detail : translation(detail),
    reworded = rewordings().find(([pattern]) => pattern.test(`${code} ${detail}`))?.[1],
    quoted = t("The request failed: {reason}", { reason: detail });
  if (isAdmin) return exact ?? (reworded ? `${reworded} (${detail})` : quoted);
  // The causes of a server's failure are too many to translate, and a member can only wait.
  return reworded ?? withoutTerms(exact ?? (status >= 500 ? unavailable() : quoted));
}

// admin/remedies.js replaces this function, so that only admins load its texts.
export const adminWording = { of: (/** @type {string} */ detail) => detail };

// Throws an error again with a translated `message`. Its `detail` keeps the English text.
/** @param {any} why @param {boolean} isAdmin @returns {never} */
function explain(why, isAdmin) {
  // A browser's own errors are read-only.
  if (!(why instanceof Error) || why instanceof DOMException || "detail" in why) throw why;
  const refused = why instanceof Refused,
    // If a proxy has responded in place of the server, users get the cause instead of a status code.
    detail = refused && why.status >= 502 && !why.code ? "The server cannot be reached." : why.message;
  Object.assign(why, { detail, message: adminWording.of(detail) });
  if (!isAdminView()) why.message = refused ? asSentence(wordRefusal(detail, why, isAdmin)) : (translation(detail) ?? detail);
  throw why;
}

export class TranslatingClient extends Herald {
  /** @param {unknown} why */
  #explain = (why) => explain(why, Boolean(this.me?.admin));

  /** @param {Parameters<Herald["ask"]>} call */
  ask(...call) {
    return super.ask(...call).catch(this.#explain);
  }

  /** @param {Parameters<Herald["request"]>} call */
  request(...call) {
    return super.request(...call).catch(this.#explain);
  }

  /** @param {Parameters<Herald["upload"]>} call */
  upload(...call) {
    return super.upload(...call).catch(this.#explain);
  }

  /** @param {Parameters<Herald["download"]>} call */
  download(...call) {
    return super.download(...call).catch(this.#explain);
  }
}
