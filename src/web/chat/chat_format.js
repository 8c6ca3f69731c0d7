// Formats message text with a small subset of Markdown: **bold**, *italic* or _italic_, ~~strikethrough~~, `code`, code blocks
// between ``` lines, "> " quotes, lists, links and @mentions. A backslash escapes a mark that would format. The result is built
// from DOM nodes, so text never becomes markup.
//
// A link always shows its own address, because a label could disguise the destination. The markers of lists and quotes stay text,
// because they may have another meaning, as in "- 350 EUR", "25. November" and "> 5 kg".
import { make } from "../dom.js";

// Longer text is shown without formatting. Together with the bounded repetitions below, this limits the time for one message.
export const FORMATTED_MAX = 20_000;

// Only a Latin letter or a digit hides the start of a link or a mention, because other scripts attach them to the preceding word.
export const WORD_START = /(?<![\p{sc=Latin}\p{N}])/u.source;
// The scripts that put no space before the next word or particle.
const UNSPACED = ["Han", "Hiragana", "Katakana", "Hangul", "Thai", "Lao", "Khmer", "Myanmar"].map((one) => `\\p{sc=${one}}`);

// A backslash in a Windows path or in ¯\_(ツ)_/¯ is text.
const ESCAPE = /\\(?<escaped>[*_~`@＠]|(?<=^\\)>(?= ))(?<!(?:\b[A-Za-z]:(?=\\)|\\[\p{L}\p{N}]|¯)\S{2,120})/mu.source;
// A link ends at punctuation outside ASCII. Its host also ends where text without spaces follows an ASCII letter or digit.
const LINK_END = /[\s<>"\u202a-\u202e\u2066-\u2069～]|(?![!-~·・’\p{Pd}])\p{P}/u.source;
const HOST = `(?:(?!${LINK_END}|(?<=[A-Za-z0-9])[${UNSPACED.join("")}])[^/?#])+`;
// Marks beside these characters belong to paths, patterns and formulas, such as /srv/*/cache/*, count(*) and 2**8.
const OPENS = /(?![\s*/,;:)\]]|\.[^.]|(?<=["'].)["'])(?<![/)\]][*_]+)/u.source;
const CLOSES = /(?:(?<![\s/\\([])|(?=[*_])(?<=:\/\/[^\s*_]{1,500}\/))/u.source;
// Double marks are rarer in such text, so only powers such as (a)**n + (b)**n and patterns such as src/**/a/** are excluded.
const POWER = /(?<=[\w)\]]\*\*)\d|(?<=[)\]]\*\*)[^*]{1,500}[)\]]\*\*\w/u.source;
const STRONG_OPENS = `(?![\\s*,;)\\]]|(?<=["']..)["']|${POWER})(?<!/\\*\\*)`;
const STRONG_TEXT = /\/[^*\n]{0,500}(?<!\/)(?!\*\*\/)|[^/\n].{0,500}?(?!(?<=\/)\*\*\/)/u.source;
const DOUBLE_CLOSES = /(?<![\s\\([])/u.source;

const INLINE = new RegExp(
  [
    ESCAPE,
    /`(?<code>[^`\n]{1,1000})`/u.source,
    `${WORD_START}(?<![@.])(?<link>(?:[Hh][Tt][Tt][Pp][Ss]?://|www\\.)${HOST}(?:[/?#](?:(?!${LINK_END}).)*)?)`,
    WORD_START + /[@＠](?<mention>[^\s*`@＠]{1,64}(?:@[^\s*`@＠]{1,64})?)/u.source,
    `\\*\\*${STRONG_OPENS}(?<strong>${STRONG_TEXT})${DOUBLE_CLOSES}\\*\\*(?!\\*)`,
    `~~(?<strike>\\S.{0,500}?)${DOUBLE_CLOSES}~~`,
    `(?<![\\p{L}\\p{N}*_\\\\])(?<mark>[*_])${OPENS}(?<emphasis>[^_\\n].{0,500}?)${CLOSES}(?<![^\\\\][*_])\\k<mark>(?![\\p{L}\\p{N}*_])`,
  ].join("|"),
  "gmu",
);

// A word after the opening fence is hidden only if it is one of these languages.
const LANGUAGES = [
  "bash c c# c\\+\\+ console cpp cs csharp css csv diff dockerfile go haskell html ini java javascript js json jsx kotlin latex lua",
  "makefile markdown md perl php plaintext powershell py python rb ruby rust scala sh shell sql swift text toml ts tsx txt",
  "typescript xml yaml yml zsh",
].flatMap((line) => line.split(" "));
// A list item is one line. A line with a fence is no item, so lists never change what is code, and the server can ignore them.
const ITEM = /^(?<indent>[ \t]{0,12})(?<marker>(?:[-*•]|[1-9]\d?\d?[.)]) +)(?<item>(?=\S)(?!.*```).+)\n*/.source;
// A code block, a run of quoted lines, or a list item.
const BLOCK = new RegExp(
  `(?<!\\\\)\`\`\`(?:(?:${LANGUAGES.join("|")})?\\n(?!\`\`\`))?(?<code>[^]+?)\\n?\`\`\`\\n?|^(?<quote>(?:> .*(?:\\n|$))+)|${ITEM}`,
  "gim",
);

// A username can end before punctuation, unless that joins two words as in ann.lee or all/core. It can also end before an
// honorific and where the script changes, but not within one script, because the longer name may belong to an unknown user.
export const LOGIN_END = new RegExp(
  [
    /$|(?!(?:[._@+-]+|\/)[\p{L}\p{N}])[^\p{L}\p{N}\p{M}]|さん|様|님|씨/u.source,
    /(?<=[\p{sc=Latin}\p{N}])(?!\p{sc=Latin})\p{L}/u.source,
    ...UNSPACED.map((script) => `(?<!${script}ー?)${script}`),
  ].join("|"),
  "gu",
);

// Returns the link that starts a word. It ends at Markdown's "](", at a bracket that it has not opened, and before final punctuation.
/** @param {string} word */
function leadingLink(word) {
  let end = 0;
  for (let at = 0, open = 0; at < word.length && !word.startsWith("](", at); at++) {
    if ("([".includes(word[at])) open++;
    if (")]".includes(word[at]) && --open < 0) break;
    if (!".,;:!?'’".includes(word[at])) end = at + 1;
  }
  return word.slice(0, end);
}

// Only another link can follow a link within a word, because the server finds no mentions or marks there.
/** @param {string} word */
function linksIn(word) {
  const nodes = new DocumentFragment();
  while (word) {
    const text = leadingLink(word),
      [after] = word.slice(text.length).split(/(?<=[([])(?=https?:\/\/|www\.)/, 1);
    nodes.append(/^(www\.|https?:\/\/)./i.test(text) ? linkNode(text) : text, after);
    word = word.slice(text.length + after.length);
  }
  return nodes;
}

// A link to a room or a message of this chat opens in place, and closes the dialog that shows it. Other links open a new tab.
/** @param {string} text */
function linkNode(text) {
  const href = text.startsWith("www") ? `https://${text}` : text,
    [, page, fragment] = /^([^?#]*)(?:\?[^#]*)?(#stream\?.*)/.exec(href) ?? [];
  if (page !== location.origin + location.pathname)
    return make("a", { href, target: "_blank", rel: "noopener noreferrer", dir: "ltr" }, text);
  const link = make("a", { href: fragment, dir: "ltr" }, text);
  link.onclick = () => link.closest("dialog")?.close();
  return link;
}

/** @typedef {(login: string) => Node | null} MentionRenderer Returns null if the text is not a known username. */

// A username can contain any character, so each possible end is tried, starting with the longest name.
/** @param {string} word The text after an @ sign. @param {MentionRenderer} mention @returns {[Node | null, string]} */
function mentionNode(word, mention) {
  for (const { index } of [...word.matchAll(LOGIN_END)].reverse()) {
    const login = word.slice(0, index),
      narrow = login.normalize("NFKC");
    const node = login && (mention(login) ?? (narrow === login ? null : mention(narrow)));
    if (node) return [node, word.slice(index)];
  }
  return [null, word];
}

/** @param {Record<string, string | undefined>} groups */
const markLength = ({ strong, strike }) => (strong || strike ? 2 : 1);

// Returns the positions of the marks that format a text.
/** @param {string} text @param {number} offset The position of the text in its paragraph. @returns {number[]} */
function activeMarks(text, offset) {
  INLINE.lastIndex = 0;
  return [...text.matchAll(INLINE)].flatMap(({ 0: whole, index = 0, groups = {} }) => {
    const { code, mention, strong, strike, emphasis } = groups,
      length = markLength(groups),
      start = offset + index,
      end = start + whole.length;
    if (code) return [start, end - 1];
    if (mention) return [start, ...activeMarks(mention, start + 1)];
    const inner = strong || strike || emphasis;
    return inner ? [start, start + length - 1, end - length, end - 1, ...activeMarks(inner, start + length)] : [];
  });
}

// Returns the positions of the backslashes whose marks would format without them. Other backslashes are text, as in dir\*.txt.
/** @param {string} text */
function escapesIn(text) {
  const escape = new RegExp(ESCAPE, "gmu"),
    positions = Array.from(text.matchAll(escape), ({ index = 0 }) => index);
  const marks = new Set(positions.length > 0 ? activeMarks(text.replace(escape, "$<escaped>"), 0) : []);
  return new Set(positions.filter((at, removed) => text[at + 1] === ">" || marks.has(at - removed)));
}

/** @typedef {{mention: MentionRenderer, escapes: Set<number>}} Paragraph */

/**
 * @param {Record<string, string | undefined>} groups @param {number} at The position of the match in its paragraph.
 * @param {Paragraph} paragraph @returns {[Node | string | null, string]} The node, and the text left over.
 */
function inlineNode(groups, at, paragraph) {
  const { escaped, code, link, mention: word, strong, strike, emphasis } = groups;
  if (escaped) return [paragraph.escapes.has(at) ? escaped : `\\${escaped}`, ""];
  if (code) return [make("code", {}, code), ""];
  if (word) return mentionNode(word, paragraph.mention);
  if (link) return [linksIn(link), ""];
  const content = inline(strong || strike || emphasis || "", at + markLength(groups), paragraph);
  return [make(strong ? "strong" : strike ? "s" : "em", {}, ...content), ""];
}

/** @param {string} text @param {number} offset @param {Paragraph} paragraph @returns {(Node | string)[]} */
function inline(text, offset, paragraph, limit = Infinity) {
  const nodes = [];
  let from = 0;
  for (let position = 0; ;) {
    INLINE.lastIndex = position; // A nested call has moved it.
    const match = INLINE.exec(text);
    if (!match || match.index >= limit) return [...nodes, text.slice(from, limit)];
    const [node, rest] = inlineNode(match.groups ?? {}, offset + match.index, paragraph);
    position = match.index + match[0].length - rest.length;
    if (!node) continue;
    nodes.push(text.slice(from, match.index), node);
    from = position;
  }
}

// Returns the content of one paragraph or of a room's topic.
/** @param {string} text @param {MentionRenderer} mention */
export const formatInline = (text, mention = () => null, limit = Infinity) =>
  inline(text.trimEnd(), 0, { mention, escapes: escapesIn(text) }, limit);

// Wrapping would mix up aligned columns, so such a block scrolls instead, also with the keyboard.
/** @param {string} code */
function codeBlock(code) {
  const hasColumns = code.includes("\n") && /\S[ \u3000]{2,}\S/.test(code);
  return make("pre", { dir: "ltr", ...(hasColumns && { className: "aligned", tabIndex: 0 }) }, make("code", {}, code));
}

// Returns the paragraphs, quotes, lists and code blocks of a text. Without `hasLists`, list items remain part of a paragraph.
// The result ends after about `limit` characters, but never inside a link, and is formatted as the whole text would be.
/** @param {string} text @param {MentionRenderer} mention */
export function format(text, mention, limit = Infinity, hasLists = true) {
  if (text.length > FORMATTED_MAX) return [make("p", { dir: "auto" }, text.slice(0, limit))];
  /** @type {HTMLElement[]} */
  const blocks = [];
  let from = 0;
  // The direction is set last, because Chromium would compute it again for each child.
  /** @param {"p" | "blockquote"} tag @param {string} part */
  const add = (tag, part) =>
    part.trim() && blocks.push(Object.assign(make(tag, {}, ...formatInline(part, mention, limit - from)), { dir: "auto" }));
  /** @type {HTMLElement[]} The lists that the next item can continue. The index of a list is its indentation. */
  let lists = [];
  /** @param {string} indent @param {string} marker @param {string} item */
  const addItem = (indent, marker, item) => {
    const { length } = indent,
      digits = marker.search(/\D/),
      tag = digits ? "ol" : "ul";
    lists = lists.find(Boolean) === blocks.at(-1) ? lists.slice(0, length + 1) : [];
    if (lists[length]?.localName !== tag) {
      const parent = lists.slice(0, length).filter(Boolean).at(-1)?.lastChild;
      lists[length] = make(tag, { dir: "auto" });
      if (parent) parent.appendChild(lists[length]);
      else blocks.push(lists[length]);
    }
    const entry = make("li", {}, indent + marker, ...formatInline(item, mention, limit - from));
    // Wrapped lines start below the item's text. Spaces and punctuation are about half as wide as a digit.
    entry.style.setProperty("--marker", `${length / 2 + digits + 1}ch`);
    lists[length].append(entry);
  };
  for (const match of text.matchAll(BLOCK)) {
    const { code, quote, indent, marker, item } = match.groups ?? {},
      at = match.index ?? 0;
    if (item && !hasLists) continue;
    add("p", text.slice(from, at));
    if (at >= limit) return blocks;
    if (code) blocks.push(codeBlock(code.slice(0, limit - from)));
    else if (item) addItem(indent, marker, item);
    else add("blockquote", quote);
    from = at + match[0].length;
    if (from >= limit) return blocks;
  }
  add("p", text.slice(from));
  return blocks;
}

// Each of these names mentions every member of a room, even if it is also a username.
export const EVERYONE_NAMES = ["all", "channel", "everyone", "here"];
/** @param {string} name */
export const isEveryone = (name) => EVERYONE_NAMES.includes(name.toLowerCase());

// Returns the lowercase usernames that a text mentions outside of code and links.
/** @param {string} text @param {(login: string) => unknown} exists Receives a lowercase text that could be a username. */
export function mentionedLogins(text, exists) {
  /** @type {Set<string>} */
  const logins = new Set();
  /** @param {string} login */
  const note = (login) => (exists(login) ? (logins.add(login), new Text()) : null);
  if (/[@＠]/.test(text)) format(text, (login) => note(login.toLowerCase()), Infinity, false);
  return logins;
}

/** @param {Pick<ChatMessage, "text" | "mentioning">} message */
export const mentionsEveryone = ({ text, mentioning }) => [...mentionedLogins(mentioning ?? text, isEveryone)].some(isEveryone);

// Returns whether a message mentions a user: by name, with @all in a room, or with a Mention tag, which a reply has.
/** @param {ChatMessage} message @param {string} login @param {People} people */
export function mentions({ text, mentioning, author, activity }, login, people) {
  const own = login.toLowerCase(),
    tags = [(activity.object ?? activity).tag].flat();
  if (tags.some((tag) => tag?.type === "Mention" && typeof tag.name === "string" && tag.name.toLowerCase() === `@${own}`))
    return true;
  const logins = mentionedLogins(mentioning ?? text, (one) => one === own || isEveryone(one) || people.named(one));
  return logins.has(own) || (author !== "" && [...logins].some(isEveryone));
}

// Returns the start of a text on one line and without formatting marks, except those of deleted text, which would otherwise
// read as valid.
/** @param {string} text @param {People} people */
export function excerpt(text, people, length = 160) {
  /** @type {MentionRenderer} */
  const mention = (login) => {
    const user = !isEveryone(login) && people.mentioned(login);
    return user ? new Text(`@${user.name || login}`) : null;
  };
  const letters = Array.from(
    format(text.slice(0, length * 4), mention, Infinity, false)
      .map((block) => {
        for (const deleted of block.querySelectorAll("s")) deleted.replaceWith("~~", ...deleted.childNodes, "~~");
        return block.textContent;
      })
      .join(" ")
      .replace(/\s+/g, " ")
      .trim(),
  );
  return letters.slice(0, length).join("") + (letters.length > length ? "…" : "");
}

// Returns an excerpt that starts with the message's type, unless the message is a note.
/** @param {ChatMessage} message @param {People} people @param {number} [length] */
export const messageExcerpt = ({ kind, text }, people, length) => excerpt(kind ? `[${kind}] ${text}` : text, people, length);
