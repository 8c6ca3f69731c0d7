// Formats a received activity as JSON. It works on the text, because JSON.parse() would round large numbers.

const TOKEN = /"[^"\\]*(?:\\.[^"\\]*)*"|[{}[\],:]|[^\s{}[\],:"]+/gs;
// Deeper levels get no further indentation, so that a nested object cannot make the text many times longer.
const INDENTED_LEVELS = 8;

// Returns the activity of a message with one field on each line.
/** @param {ChatMessage} message */
export function activityJson({ json, activity }) {
  const tokens = (json ?? JSON.stringify({ activity })).match(TOKEN) ?? [];
  let [text, depth, isInside] = ["", 0, false];
  const newLine = () => `\n${"  ".repeat(Math.min(depth - 1, INDENTED_LEVELS))}`;
  for (const [index, token] of tokens.entries()) {
    const [opens, closes] = ["{[".includes(token), "}]".includes(token)];
    depth += Number(opens) - Number(closes);
    isInside ||= opens && depth === 2 && tokens[index - 2] === '"activity"';
    if (!isInside) continue;
    if (closes && !"{[".includes(tokens[index - 1])) text += newLine();
    text += token === ":" ? ": " : token;
    if (token === "," || (opens && !"}]".includes(tokens[index + 1]))) text += newLine();
    if (depth === 1) break;
  }
  return text;
}
