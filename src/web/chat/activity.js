// Converts a message (an ActivityStreams activity) to display text, with the same rules as `herald follow`
// (src/cli/live/display.h):
//
//   {"type":"Add","object":{"type":"Image","name":"Dawn"}}  ──►  { kind: "Add", text: "Image “Dawn”" }
//
// A note shows only its content. Other activities show their type and subject, or their JSON if they have
// neither. JSON of an unknown type shows its fields.
import { locale, t, tn } from "../language.js";

/** @typedef {any} Value A parsed JSON value. */

// Maximum number of array items to describe.
const SEVERAL = 3;
// Maximum nesting depth to describe.
const DEEPEST = 3;
// Maximum length of content that is shown in place of a missing name.
const LONG = 100;
const LATELY_MS = 10 * 60_000;
// Users' files have these types. Other types come from programs, and stay English together with the words that join their parts.
const FILE_KINDS = new Map(Object.entries({ Image: t("Image"), Video: t("Video"), Audio: t("Audio"), Document: t("Document") }));

/** @param {Value} value @returns {string} */
const textOf = (value) =>
  Array.isArray(value) ? textOf(value[0]) : ["string", "number"].includes(typeof value) ? `${value}` : "";
/** @param {Value} value */
const isObject = (value) => value !== null && typeof value === "object" && !Array.isArray(value);
/** @param {Value} object @param {string[]} members Field names. The first non-empty value is returned. */
const first = (object, ...members) => members.map((one) => textOf(object?.[one])).find(Boolean) || "";

// Escapes control characters and limits runs of combining marks to eight. The first line keeps its indentation.
/** @param {string} text */
const printable = (text) =>
  text
    .replace(/[\u0000-\u0008\u000b-\u001f\u007f-\u009f]/g, (one) =>
      one === "\r" ? "" : `\\u${one.charCodeAt(0).toString(16).padStart(4, "0")}`,
    )
    .replace(/(\p{M}{8})\p{M}+/gu, "$1")
    .replace(/^\s*\n/, "")
    .trimEnd();
/** @param {string} text */
const plain = (text) => printable(text).trimStart();
// Like plain(), but also collapses whitespace into single spaces.
/** @param {string} text */
const flat = (text) => plain(text.replace(/\s+/g, " "));

// Returns an object's type without its namespace prefix.
/** @param {Value} object */
const kindOf = (object) =>
  ["type", "verb", "objectType", "@type"]
    .map((one) => (typeof object?.[one] === "number" ? "" : textOf(object?.[one])))
    .find(Boolean)
    ?.replace(/^.*[#/:](?=.)/s, "") || "";
/** @param {Value} object @param {string[]} kinds */
const isA = (object, ...kinds) => kinds.includes(kindOf(object).toLowerCase());

// --- texts ----------------------------------------------------------------------------------------------------

const INLINE = /^\/?(a|abbr|b|bdi|bdo|cite|code|del|em|i|ins|kbd|mark|q|s|samp|small|span|sub|sup|strong|tt|u|var)\b/i;
/** @type {Record<string, string>} */
const NAMED = {
  amp: "&",
  lt: "<",
  gt: ">",
  quot: '"',
  apos: "'",
  nbsp: "\u00a0",
  hellip: "…",
  mdash: "—",
  ndash: "–",
  rsquo: "’",
  lsquo: "‘",
  rdquo: "”",
  ldquo: "“",
  copy: "©",
  euro: "€",
  eacute: "é",
  auml: "ä",
  ouml: "ö",
  uuml: "ü",
  szlig: "ß",
  // These can move the end of a link's address, so the server would otherwise find a mention that the address hides.
  Tab: "\t",
  NewLine: "\n",
  lpar: "(",
  rpar: ")",
  bsol: "\\",
};

// A comment, a script or style with its content, or a tag. An unfinished tag matches the rest of the text, because a search that
// fails would start again at the next `<`, which takes quadratic time.
const MARKUP = /<!(?=--).*?-->|<(script|style)\b[^>]*(?:>.*?(?:<\/\1[^>]*>?|$))?|<(?:\/?[a-z]|[!?])[^>]*>?/gis;

/** @param {string} markup */
function textOfMarkup(markup) {
  if (!markup.includes(">")) return markup;
  if (markup.startsWith("<!--") || INLINE.test(markup.slice(1))) return "";
  return /^<(br|\/p|\/div|\/li)\b/i.test(markup) ? "\n" : " ";
}

// Turns the start of each comment that has no end into text, for the same reason.
/** @param {string} html */
function escapeOpenComments(html) {
  const lastEnd = html.lastIndexOf("-->");
  return html.replace(/<!--/g, (start, at) => (at < lastEnd ? start : "&lt;!--"));
}

// Strips HTML tags and decodes entities.
/** @param {string} html */
const textOfHtml = (html) =>
  escapeOpenComments(html)
    .replace(MARKUP, textOfMarkup)
    .replace(/&(?:#x([0-9a-f]{1,29})|#(\d{1,30})|(\w{2,8}));/gi, (all, hex, number, name) => {
      const code = hex ? parseInt(hex, 16) : Number(number);
      return name ? (NAMED[name] ?? all) : code > 0 && code < 0x110000 ? String.fromCodePoint(code) : "\ufffd";
    });

// The elements that need a closing tag, and those that may lack it.
const PAIRED = new Set(
  [
    "a abbr article b bdi bdo blockquote body caption cite code dd del details div dl dt em figcaption figure",
    "font footer h1 h2 h3 h4 h5 h6 head header html i ins kbd mark ol pre q rp rt ruby s samp script section",
    "small span strong style sub summary sup table tbody td tfoot th thead time title tr tt u ul var",
  ].flatMap((line) => line.split(" ")),
);
const UNPAIRED = new Set("br hr img li meta p wbr".split(" "));

// Decides whether a text without a media type is HTML. docs/develop/messaging.md states the rule, src/render/plain.c implements it too, and
// tests/data/html_or_text.json has the cases for both.
/** @param {string} text */
function looksLikeHtml(text) {
  // Backticks, and a script or style outside a whole page, show that the text quotes HTML.
  if (text.includes("`") || (/<(script|style)\b/i.test(text) && !/<html\b/i.test(text))) return false;
  const tags = text.match(/<(\/?[a-z]|[!?])[^<>]*>?/gi);
  if (!tags) return text.includes("&") && !/&(?!#?[a-z0-9]+;)/i.test(text);
  let unclosed = 0,
    closes = false;
  for (const [index, tag] of tags.entries()) {
    if (!tag.endsWith(">")) return false;
    if (/^<!(doctype html|--.*-->)/is.test(tag)) continue;
    const [, closing, element = ""] = /^<(\/?)([a-z0-9]+)[ \t\r\n/>]/.exec(tag.toLowerCase()) ?? [];
    if (PAIRED.has(element)) unclosed += closing ? -1 : 1;
    else if (!UNPAIRED.has(element)) return false;
    if (unclosed < 0) return false;
    closes ||= closing ? index > 0 : element === "br";
  }
  return closes && unclosed === 0;
}

// Activity Streams makes HTML the default, but most programs that omit mediaType send plain text.
/** @param {string} text @param {string} [mediaType] */
const readable = (text, mediaType) =>
  (mediaType ? mediaType.toLowerCase() === "text/html" : looksLikeHtml(text)) ? plain(textOfHtml(text)) : printable(text);

// Returns a field in the browser's language, falling back to the untranslated field and then to any
// translation.
/** @param {Value} object @param {string} member */
function inLanguage(object, member) {
  const map = isObject(object?.[`${member}Map`]) ? object[`${member}Map`] : {};
  const wanted = navigator.language.toLowerCase();
  const tags = Object.keys(map);
  const tag = tags.find((one) => one.toLowerCase() === wanted) ?? tags.find((one) => one.split("-")[0] === wanted.split("-")[0]);
  return textOf(map[tag ?? ""]) || first(object, member) || textOf(map.en ?? map[tags[0]]);
}

/** @param {Value} object */
function contentOf(object) {
  const summary = inLanguage(object, "summary");
  if (summary && object.sensitive === true) return `${readable(summary)} […]`;
  const content = inLanguage(object, "content");
  return content ? readable(content, first(object, "mediaType")) : readable(summary);
}

/** @param {Value} object */
const nameOf = (object) =>
  flat(
    isObject(object)
      ? inLanguage(object, "name") || first(object, "displayName", "title", "preferredUsername", "login", "full_name", "tag_name")
      : textOf(object),
  );

/** @param {Value} object */
const addressOf = (object) =>
  ["id", "url", "href"]
    .map((one) => [object?.[one]].flat()[0])
    .map((one) => (isObject(one) ? first(one, "href") : textOf(one)))
    .find(Boolean) || "";

// --- things ---------------------------------------------------------------------------------------------------

// Describes an object by type and name, such as: Image “Dawn”.
/** @param {Value} object @param {number} [depth] @returns {string} */
function describe(object, depth = 0) {
  if (depth > DEEPEST) return "…";
  if (Array.isArray(object)) {
    const items = object
        .slice(0, SEVERAL)
        .map((one) => describe(one, depth + 1))
        .join(", "),
      more = object.length - SEVERAL;
    return more > 0 ? tn("{items} and {count} more", "{items} and {count} more", more, { items, count: `${more}` }) : items;
  }
  if (!isObject(object)) return flat(textOf(object));
  const media = isA(object, "document") && first(object, "mediaType").match(/^(image|video|audio)\//i);
  const kind = media ? media[1][0].toUpperCase() + media[1].slice(1).toLowerCase() : flat(kindOf(object));
  const shown = isA(object, "note", "object", "person", "place", "link", "mention", "comment") ? "" : kind;
  const name = nameOf(object);
  const text = Array.from(flat(contentOf(object)));
  const other = text.length > LONG ? `${text.slice(0, LONG).join("")}…` : text.join("");
  const about = name ? `“${name}”` : other || describe(object.object, depth + 1) || flat(addressOf(object));
  return [FILE_KINDS.get(shown) ?? shown, about].filter(Boolean).join(" ") || kind;
}

// Describes a GitHub event, such as: opened “No scale” in bo/map.
/** @param {Value} event */
function ofGithub({ payload, repo }) {
  if (!isObject(payload) || !isObject(repo)) return "";
  const things = ["issue", "pull_request", "discussion", "release", "forkee", "member"]
    .map((one) => payload[one])
    .filter(isObject);
  const said = first(payload.comment, "body") || first(payload.review, "body") || first(payload.commits?.[0], "message");
  const words = [
    first(payload, "action"),
    first(payload, "ref_type"),
    first(payload, "ref").replace(/^refs\/(heads|tags)\/(?=.)/, ""),
  ];
  return (
    [...words.map(flat), ...things.map((one) => describe(one)), repo.name ? `in ${flat(textOf(repo.name))}` : ""]
      .filter(Boolean)
      .join(" ") + (said ? `: ${flat(said)}` : "")
  );
}

// Lists the choices of a poll, such as: (Red | Green).
/** @param {Value} question */
const choicesOf = (question) =>
  [question.oneOf, question.anyOf]
    .filter((one) => Array.isArray(one) && one.length > 0)
    .map((one) => ` (${one.map(nameOf).join(" | ")})`)
    .join("");

/** @param {Value} activity */
function noteOf(activity) {
  const object = activity.object;
  if (!object) return isA(activity, "note", "comment") ? activity : null;
  return isA(activity, "", "create", "post") && isObject(object) && isA(object, "note", "comment", "question", "")
    ? object
    : null;
}

/** @param {Value} activity @param {Value} note */
function wordsOf(activity, note) {
  const words = [nameOf(note), contentOf(note)].filter(Boolean).join(": ") || (note.attachment ? describe(note.attachment) : "");
  return words && words + choicesOf(note) + (activity.target ? ` to ${describe(activity.target)}` : "");
}

// Returns whether an activity is a note without a text of its own, or has nothing but a type.
/** @param {Value} activity */
export function isWordless(activity) {
  const note = noteOf(activity);
  if (note) return !nameOf(note) && !contentOf(note);
  return Object.keys(activity).every((field) => ["authenticated_user", "type", "@context"].includes(field));
}

// src/wire/activity_fields.c has the same lists and rules, and tests/data/activity_fields.json has the cases for both.
const KNOWN_TYPES = `Accept Activity Add Announce Application Arrive Article Audio Block Collection CollectionPage Create Delete
  Dislike Document Event Flag Follow Group Ignore Image IntransitiveActivity Invite Join Leave Like Link Listen Mention Move Note
  Object Offer OrderedCollection OrderedCollectionPage Organization Page Person Place Profile Question Read Reject Relationship
  Remove Service TentativeAccept TentativeReject Tombstone Travel Undo Update Video View comment note`.split(/\s+/);
const DESCRIBED_FIELDS = `anyOf attachment displayName full_name href instrument location login name nameMap oneOf origin
  preferredUsername tag_name target title`.split(/\s+/);
const HIDDEN_FIELDS = ["actor", "attributedTo", "authenticated_user", "mediaType", "published", "type"];
const FIELDS_DEPTH_MAX = 8;

/** @param {Value} activity */
function showsFields(activity) {
  /** @param {string} name */
  const has = (name) => (activity[name] ?? null) !== null;
  if (typeof activity.type !== "string" || !activity.type || first(activity, "content", "summary")) return false;
  if (["object", "@context", "contentMap", "summaryMap"].some(has)) return false;
  if (isObject(activity.payload) && isObject(activity.repo)) return false;
  return !(KNOWN_TYPES.includes(activity.type) && DESCRIBED_FIELDS.some(has));
}

// Returns the part of a message's text that can mention users, or null for all of it. Fields may hold anyone's text.
/** @param {Value} activity */
export const mentioningPart = (activity) => (showsFields(activity) ? nameOf(activity) : null);

// Lists the fields of a message, such as: host: db1, disk: (used: 97), tags: [a, b].
/** @param {Value} value @param {number} [depth] @returns {string} */
function fieldsOf(value, depth = 0) {
  if (value === null || typeof value !== "object") return `${value}`;
  if (depth > FIELDS_DEPTH_MAX) return "…";
  const items = Object.entries(value)
    .filter(([name, item]) => item !== "" && (depth > 0 || !HIDDEN_FIELDS.includes(name)))
    .map(([name, item]) => (isObject(value) ? `${name}: ` : "") + fieldsOf(item, depth + 1))
    .join(", ");
  return depth === 0 ? flat(items) : isObject(value) ? `(${items})` : `[${items}]`;
}

/** @param {Value} activity */
function partsOf(activity) {
  if (showsFields(activity)) return fieldsOf(activity);
  const target = isA(activity, "remove", "delete") ? "from" : "to";
  const parts = [
    ["object", ""],
    ["origin", "from"],
    ["location", "at"],
    ["target", target],
    ["instrument", "with"],
  ]
    .map(([member, before]) => [before, activity[member] ? describe(activity[member]) : ""])
    .filter(([, what]) => what)
    .map((words) => words.filter(Boolean).join(" "))
    .join(" ");
  const said = ofGithub(activity);
  if (said) return [parts, said].filter(Boolean).join(" ");
  const text = [kindOf(activity) ? nameOf(activity) : "", contentOf(activity)].filter(Boolean).join(": ");
  return [parts, text].filter(Boolean).join(": ") + choicesOf(activity) || (kindOf(activity) ? first(activity, "href") : "");
}

// Returns the publication time if it differs from `now` by ten minutes or more, or else an empty string.
/** @param {Value} activity @param {number} now */
function publishedOf(activity, now) {
  const at = Date.parse(first(activity, "published", "created_at"));
  if (!(Math.abs(now - at) >= LATELY_MS)) return "";
  return " " + t("(of {date})", { date: new Date(at).toLocaleString(locale, { dateStyle: "medium", timeStyle: "short" }) });
}

/**
 * Returns the display text, the type (empty for a note), and the claimed actor if that differs from the sender `login`.
 * @param {Value} activity @param {string} login @param {number} now @returns {{kind: string, text: string, as: string}}
 */
export function read(activity, login, now) {
  const note = noteOf(activity);
  let kind = "",
    text = note ? wordsOf(activity, note) : "";
  if (!text) [kind, text] = [flat(kindOf(activity)), partsOf(activity)];
  if (!kind && !text) text = flat(JSON.stringify({ ...activity, authenticated_user: undefined }));
  const actor = activity.actor ?? activity.attributedTo;
  const as = nameOf(actor) || flat(addressOf(actor));
  const same = [as, as.replace(/^.*[/:]/, "")].some((one) => one.normalize().toLowerCase() === login.normalize().toLowerCase());
  return { kind, text: text + publishedOf(activity, now), as: same ? "" : as };
}
