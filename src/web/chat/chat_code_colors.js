// Colours code blocks. Prism only splits the text, and never writes HTML.
import { prism } from "./prism.js";
import { make } from "../dom.js";

// Some grammars need quadratic time, so only this many characters of a message get colours.
const COLORED_MAX = 4000;

/** @typedef {import("./prism.js").Piece} Piece */

/** @param {Piece | Piece[]} pieces @returns {(Node | string)[]} */
const nodes = (pieces) =>
  [pieces].flat().map((piece) => {
    if (typeof piece === "string") return piece;
    const types = [piece.type, piece.alias ?? []].flat();
    return make("span", types.map((type) => `t-${type}`).join(" "), ...nodes(piece.content));
  });

/** @param {Iterable<Element>} labels The languages of a message's code blocks. */
export function colorCode(labels) {
  let left = COLORED_MAX;
  for (const label of labels) {
    const code = label.parentElement?.querySelector("code"),
      text = code?.textContent ?? "",
      language = (label.textContent ?? "").toLowerCase().replace("c++", "cpp").replace("c#", "csharp"),
      grammar = Object.hasOwn(prism.languages, language) && prism.languages[language];
    if (typeof grammar !== "object" || left <= 0) continue;
    code?.replaceChildren(...nodes(prism.tokenize(text.slice(0, left), grammar)), text.slice(left));
    left -= text.length;
  }
}
