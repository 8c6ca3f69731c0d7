// The words that users try for @all in other languages. They mention nobody, so the composer offers @all and warns about them.
import { isEveryone, mentionedLogins } from "./chat_format.js";
import { t } from "../language.js";

const TRANSLATIONS = ["alle", "tous", "todos"];

// Returns whether a word after an @ sign is a translation of "all", and not a username.
/** @param {string} word @param {Room} room @param {People} people */
export const meansEveryone = (word, room, people) =>
  !room.isPublic && !room.isDirect && TRANSLATIONS.includes(word.toLowerCase()) && !people.named(word);

// Returns a warning if a text uses such a word instead of @all, or else an empty string. A room that notifies of all
// messages needs no mention, and in a quiet room @all would not help.
/** @param {string} text @param {Room} room @param {People} people */
export function everyoneWarning(text, room, people) {
  if (room.defaultLevel !== "mentions" || !TRANSLATIONS.some((word) => text.toLowerCase().includes(word))) return "";
  const words = [...mentionedLogins(text, (word) => isEveryone(word) || TRANSLATIONS.includes(word) || people.named(word))],
    word = !words.some(isEveryone) && words.find((one) => meansEveryone(one, room, people));
  return word ? t("{mention} notifies nobody. To notify everyone in this room, write @all.", { mention: `@${word}` }) : "";
}
