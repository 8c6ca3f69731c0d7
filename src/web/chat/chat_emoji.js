// Finds emoji by their names in English and in the page's language, for the reaction picker and the message field.
import { EMOJI_ROWS } from "./chat_emoji_data.js";
import { isFormatted, parse } from "./chat_markdown.js";
import { fold } from "./chat_people.js";
import { QUICK_EMOJI } from "./chat_reactions.js";
import { make } from "../dom.js";
import { language, loadCatalog } from "../language.js";

/** @type {Record<string, string>} generate_emoji.py writes these files. */
const TRANSLATIONS = { de: "./chat_emoji_de.json", es: "./chat_emoji_es.json", fr: "./chat_emoji_fr.json" };
const { texts: translated } = await loadCatalog(TRANSLATIONS[language] ?? "");

// The most common reactions precede the others, which are in Unicode's order.
const COMMON = [...QUICK_EMOJI, "❤️", "😂", "🎉", "🙏", "👎"];
const SKIN_TONES = /** @type {Record<string, string>} */ ({
  "🏻": "light",
  "🏼": "medium-light",
  "🏽": "medium",
  "🏾": "medium-dark",
  "🏿": "dark",
});
const PASTED_EMOJI = /^(\p{Extended_Pictographic}|\p{Regional_Indicator}|[#*\d]\ufe0f?\u20e3)/u;
// Colons beside these characters belong to times, addresses, paths and code, such as 12:30:45, fe80::a: and list[:-1:].
const CODE_START = /(?<![\p{sc=Latin}\p{N}:/\\[\]=])/u.source;
const CODES = new RegExp(`${CODE_START}(?::[\\w+-]{1,80}:)+(?![\\p{sc=Latin}\\p{N}:/])`, "gu");
const TYPED_CODE = new RegExp(`${CODE_START}:([\\w+-]{2,})$`, "u");
const PRIVATE_USE = 0xe000;

/**
 * @typedef {object} Emoji
 * @property {string} text
 * @property {string} name
 * @property {string[]} codes What a user can type between colons. The short names precede the code of the full name.
 * @property {string} words The codes and keywords, with an underscore before each word.
 */

// Turns "Flag: Côte d’Ivoire" into flag_cote_divoire. The signs of +1 and -1 stay.
/** @param {string} name */
const toCode = (name) =>
  (
    fold(name)
      .replaceAll("'", "")
      .replaceAll("œ", "oe")
      .match(/(?<![^:])[+-][^\s:_]*|[\p{L}\p{N}#*]+/gu) ?? []
  ).join("_");

/** @param {string} text @param {string} name @param {string[]} codes @param {string} keywords @returns {Emoji} */
const entry = (text, name, codes, keywords) => ({ text, name, codes, words: ["", ...codes, keywords].join("_") });

/** @type {Emoji[]} */
const plain = [];
/** @type {Emoji[]} */
const toned = [];
for (const row of EMOJI_ROWS) {
  const [text, name, shortNames, keywords = "", variants] = row.split("|"),
    codes = [...(shortNames ? shortNames.split(" ") : []), name].map(toCode),
    [ownName = "", ownKeywords = ""] = translated[text] ?? [],
    // The French "clin d’œil" must also be found by "œil".
    words = toCode(`${keywords} ${ownName} ${ownName.split("’").slice(1)} ${ownKeywords}`);
  plain.push(entry(text, ownName || name, codes, words));
  for (const variant of variants?.split(" ") ?? []) {
    const tones = `${[...new Set(variant)].flatMap((character) => SKIN_TONES[character] ?? []).join(" and ")} skin tone`,
      suffix = tones.replace(/\W/g, "_");
    toned.push(
      entry(
        variant,
        `${name}: ${tones}`,
        codes.map((code) => `${code}_${suffix}`),
        words,
      ),
    );
  }
}
/** @param {Emoji} emoji */
const place = ({ text }) => (COMMON.includes(text) ? COMMON.indexOf(text) : COMMON.length);
plain.sort((a, b) => place(a) - place(b));

export const ALL_EMOJI = [...plain, ...toned];

// A short name overrides a full name, so that :dog: is the same emoji as in other chats. An emoji's only code is never overridden.
const byCode = new Map(ALL_EMOJI.map((emoji) => [emoji.codes.at(-1), emoji]));
for (const emoji of ALL_EMOJI)
  for (const code of emoji.codes.slice(0, -1)) if (byCode.get(code)?.codes.length !== 1) byCode.set(code, emoji);

// Returns the emoji that have a word starting with each word of a text, best match first. Any emoji can also be pasted.
/** @param {string} text @returns {Emoji[]} */
export function findEmoji(text) {
  if (!text) return plain;
  if (PASTED_EMOJI.test(text)) return [ALL_EMOJI.find((emoji) => emoji.text === text) ?? entry(text, text, [], "")];
  const code = toCode(text),
    starts = code.split("_").map((word) => `_${word}`);
  /** @param {Emoji} emoji */
  const matches = ({ words }) => starts.every((start) => words.includes(start));
  /** @param {Emoji} emoji */
  const rank = (emoji) => {
    const names = [...emoji.codes, toCode(emoji.name)],
      hasWholeWords = starts.every((start) => `${emoji.words}_`.includes(`${start}_`));
    // Whole words precede parts of words, so that "Herz" lists all hearts before Herzegovina.
    return [
      byCode.get(code) === emoji,
      names.includes(code) || (hasWholeWords && COMMON.includes(emoji.text)),
      `_${names.join("_")}_`.includes(`_${code}_`),
      hasWholeWords,
      names.some((one) => one.startsWith(code)),
      true,
    ].indexOf(true);
  };
  // The variants would crowd out other matches, so they appear only if the text matches nothing without a skin tone.
  return (plain.some(matches) ? plain : toned)
    .filter(matches)
    .map((emoji) => ({ emoji, rank: rank(emoji) }))
    .sort((a, b) => a.rank - b.rank)
    .map(({ emoji }) => emoji);
}

// Replaces the matches of a pattern, except in code and links. Each match gets a unique character, which shows where the
// parser puts it. A text that is not formatted stays as it is.
/** @param {string} text @param {RegExp} pattern @param {(match: string) => string} replacement */
function replaceInProse(text, pattern, replacement) {
  if (!isFormatted(text)) return text;
  let next = PRIVATE_USE;
  const marked = text.replace(pattern, (match) => `:${String.fromCharCode(next++)}${match.slice(2)}`),
    literal = parse(marked, () => null)
      .map((token) => (token.type === "link_open" ? token.attrGet("href") : token.type === "text" ? "" : token.content))
      .join();
  next = PRIVATE_USE;
  return text.replace(pattern, (match) => (literal.includes(String.fromCharCode(next++)) ? match : replacement(match)));
}

// Turns codes such as :tada: into emoji. Unknown codes stay.
/** @param {string} text */
export const replaceCodes = (text) =>
  replaceInProse(text, CODES, (codes) =>
    codes.replace(/:(.+?):/g, (whole, code) => byCode.get(code.replace(/\b-\b/g, "_"))?.text ?? whole),
  );

/**
 * Returns the suggestions for the start of a code at the end of a text, and whether Enter takes the first suggestion.
 * @param {string} text @param {number} limit @param {(start: number, end: number, text: string) => void} replace
 * @returns {[{content: Content, choose: () => void}[], boolean]}
 */
export function suggestEmoji(text, limit, replace) {
  const typed = TYPED_CODE.exec(text)?.[1] ?? "",
    code = toCode(typed),
    isInOpenCode = text.split("`").length % 2 === 0;
  if (!code || isInOpenCode || replaceInProse(text, TYPED_CODE, () => "") === text) return [[], false];
  /** @param {Emoji} emoji */
  const choice = (emoji) => {
    const codes = emoji.codes.filter((one) => byCode.get(one) === emoji);
    return {
      content: [
        make("span", "emoji", emoji.text),
        make("b", "cut-short", `:${codes.find((one) => one.startsWith(code)) ?? codes[0]}:`),
      ],
      choose: () => replace(text.length - typed.length - 1, text.length, `${emoji.text} `),
    };
  };
  // Enter must not turn the end of "the bus leaves at :30" into a clock.
  return [findEmoji(typed).slice(0, limit).map(choice), /\D/.test(code) || byCode.has(code)];
}
