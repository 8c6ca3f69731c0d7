// Turns cells that were copied from a spreadsheet into a code block with aligned columns. On the clipboard, tabs separate the
// cells, and a cell with line breaks is in quotes. Other cells are verbatim, even if they start with a quote.
import { FORMATTED_MAX } from "./chat_markdown.js";

const CELL = /(?:"((?:[^"\t\n]|"")*\n(?:[^"\t]|"")*)"|([^\t\n]*))([\t\n])/g;
const NUMBER = /^[-−+(\p{Sc}\s]*\d[\d.,'’%)\p{Sc}\s]*$/u;
const WIDE = /^[\u1100-\u115f\u2e80-\ua4cf\uac00-\ud7a3\uf900-\ufaff\uff01-\uff60\uffe0-\uffe6\p{sc=Han}]/u;
const EMOJI = /\p{Emoji_Presentation}|\ufe0f/u;
const RIGHT_TO_LEFT = /[\u0590-\u08ff]/;

/** @param {string} text */
function parseRows(text) {
  /** @type {string[][]} */
  const rows = [[]];
  for (const [, quoted, verbatim, end] of text.replace(/\r\n?/g, "\n").replace(/\n?$/, "\n").matchAll(CELL)) {
    rows.at(-1)?.push((verbatim ?? quoted.replaceAll('""', '"')).trim());
    if (end === "\n") rows.push([]);
  }
  return rows.slice(0, -1);
}

// Indented code and the lists of word processors also have tabs. Their HTML, if they have any, contains no table.
/** @param {string[][]} rows @param {string} html */
function isTable(rows, html) {
  const filled = rows.filter((row) => row.filter(Boolean).length > 1).length;
  if (rows.length < 2 || !filled || rows.some((row) => row.length !== rows[0].length)) return false;
  return html ? /<table/i.test(html) : filled > 1 && rows.some(([first]) => !/^([-*•]|\d+[.)]|[a-z][.)])?$/.test(first));
}

// In most browser fonts, a wide character is not as wide as two others. Each kind is therefore padded with its own space.
/** @param {string[]} cells */
function padColumn(cells) {
  const segmenter = Intl.Segmenter && new Intl.Segmenter();
  const sizes = cells.map((cell) => {
    const letters = segmenter ? Array.from(segmenter.segment(cell), ({ segment }) => segment) : [...cell],
      narrow = letters.filter((letter) => !WIDE.test(letter));
    return [narrow.length + narrow.filter((letter) => EMOJI.test(letter)).length, letters.length - narrow.length];
  });
  const [narrow, wide] = [0, 1].map((kind) => Math.max(...sizes.map((size) => size[kind]))),
    hasNumbers = cells.slice(1).every((cell) => !cell || NUMBER.test(cell));
  return cells.map((cell, row) => {
    const padding = " ".repeat(narrow - sizes[row][0]) + "\u3000".repeat(wide - sizes[row][1]);
    // Without a left-to-right mark, such a cell would change places with the next cell.
    if (RIGHT_TO_LEFT.test(cell)) cell += "\u200e";
    return hasNumbers ? padding + cell : cell + padding;
  });
}

// Returns the code block, or an empty string if the text is no table, or if the chat could not show it as a code block.
/** @param {string} text @param {string} html The same clipboard content as HTML, or an empty string. */
export function cellsAsCode(text, html) {
  const rows = text.length > FORMATTED_MAX || text.includes("```") ? [] : parseRows(text);
  if (!isTable(rows, html)) return "";
  const lines = rows.flatMap((row) => {
    const cells = row.map((cell) => cell.split("\n")),
      length = Math.max(...cells.map((cell) => cell.length));
    return Array.from({ length }, (_, line) => cells.map((cell) => cell[line] ?? ""));
  });
  const columns = rows[0].map((_, column) => padColumn(lines.map((line) => line[column]))),
    aligned = lines.map((_, line) => columns.map((column) => column[line]).join("  "));
  const block = ["```", ...aligned.map((line) => line.trimEnd()), "```\n"].join("\n");
  return block.length > FORMATTED_MAX ? "" : block;
}
