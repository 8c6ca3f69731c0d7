// Words the errors of requests for the user, in the web UI and on the login page for applications.
import { Herald, Refused } from "./herald.js";
import { known, language } from "./language.js";
import { isAdminView, t } from "./view_language.js";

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

// Throws an error again with a translated `message`. Its `detail` keeps the English text.
/** @param {any} why @returns {never} */
function explain(why) {
  // A browser's own errors are read-only.
  if (!(why instanceof Error) || why instanceof DOMException || "detail" in why) throw why;
  const refused = why instanceof Refused,
    // If a proxy has responded in place of the server, users get the cause instead of a status code.
    detail = refused && why.status >= 502 && !why.code ? "The server cannot be reached." : why.message;
  Object.assign(why, { detail, message: detail });
  if (language !== "en" && !isAdminView())
    why.message = translation(detail) ?? (refused ? t("The request failed: {reason}", { reason: detail }) : detail);
  throw why;
}

export class TranslatingClient extends Herald {
  /** @param {Parameters<Herald["ask"]>} call */
  ask(...call) {
    return super.ask(...call).catch(explain);
  }

  /** @param {Parameters<Herald["request"]>} call */
  request(...call) {
    return super.request(...call).catch(explain);
  }

  /** @param {Parameters<Herald["upload"]>} call */
  upload(...call) {
    return super.upload(...call).catch(explain);
  }

  /** @param {Parameters<Herald["download"]>} call */
  download(...call) {
    return super.download(...call).catch(explain);
  }
}
