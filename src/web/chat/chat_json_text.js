// Formats a received activity as JSON. It works on the text, because JSON.parse() would round large numbers.

const TOKEN = /"[^"\\]*(?:\\.[^"\\]*)*"|[{}[\],:]|[^\s{}[\],:"]+/gs;
// Such characters could reorder the text on the screen, or make another field look like `authenticated_user`.
const INVISIBLE = /[\p{Cf}\p{Cc}\p{Zl}\p{Zp}\p{Default_Ignorable_Code_Point}]/gu;
// Deeper levels get no further indentation, so that a nested object cannot make the text many times longer.
const INDENTED_LEVELS = 8;
// A longer message stays on one line, because laying out its thousands of lines would stall the page.
const INDENTED_LENGTH = 65_536;

/** @param {string} character */
const escaped = (character) => character.replace(/[^]/g, (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, "0")}`);

// Returns the activity of a message with one field on each line, cut after `limit` characters.
/** @param {ChatMessage} message */
export function activityJson({ json, activity }, limit = Infinity) {
  const source = json ?? JSON.stringify({ activity });
  let [text, depth, isInside, previous, field] = ["", 0, false, "", ""];
  for (const [token] of source.matchAll(TOKEN)) {
    const [opens, closes] = ["{[".includes(token), "}]".includes(token)],
      level = depth - 1 - Number(closes);
    depth += Number(opens) - Number(closes);
    if (token === ":") field = previous;
    const startsLine = isInside && (previous === "," || "{[".includes(previous) !== closes);
    isInside ||= opens && depth === 2 && field === '"activity"';
    previous = token;
    if (!isInside) continue;
    if (startsLine && source.length <= INDENTED_LENGTH) text += `\n${"  ".repeat(Math.min(level, INDENTED_LEVELS))}`;
    text += token === ":" ? ": " : token.length > 1 ? token.slice(0, limit).replace(INVISIBLE, escaped) : token;
    if (depth === 1 || text.length >= limit) break;
  }
  return text.slice(0, limit);
}
