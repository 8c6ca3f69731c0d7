// Each user's avatar is a shield derived from a hash of the username, which helps to tell look-alike names
// apart. There are only 144 designs plus the initials, so an avatar does not prove identity.
import { draw, make, name } from "./dom.js";

// Shield patterns: SVG paths of the gold or silver area in a 20 by 24 box.
const DIVISIONS = [
  "M0 0h20v8H0z", "M10 0h10v24H10z", "M20 0h-6L0 17v7h5L20 7z", "M0 0h10v12H0zM10 12h10v12H10z",
  "M0 0h5l5 7 5-7h5v4l-7 8 7 8v4h-5l-5-7-5 7H0v-4l7-8-7-8z", "M0 8h20v8H0z", "M6 0h8v24H6z", "M8 0h4v9h8v5h-8v10H8V14H0V9h8z",
  "M0 15 10 6l10 9v8l-10-9-10 9z", "M0 0h20L0 24z", "M1 12a9 9 0 1 0 18 0 9 9 0 0 0-18 0z", "M2 0h16l-8 22z",
];

// FNV-1a, the hash that the `herald` command uses to colour names.
/** @param {string} text */
function hash(text) {
  let sum = 2166136261;
  for (const byte of new TextEncoder().encode(text)) sum = Math.imul(sum ^ byte, 16777619) >>> 0;
  return sum;
}

// Returns "CM" for "carla.m" and "CA" for "carol".
/** @param {string} login */
export function initials(login) {
  const parts = login.split(/[^\p{L}\p{N}\p{M}]+/u).filter(Boolean).map((part) => Array.from(part));
  const letters = parts.length > 1 ? parts.slice(0, 2).map((part) => part[0]) : (parts[0] || []).slice(0, 2);
  return letters.join("").toUpperCase();
}

/** @param {string} login */
export function shield(login) {
  if (login === "anonymous") return draw("svg", { class: "shield nobody", "aria-hidden": "true" });
  const sum = hash(login);
  return draw("svg", { class: `shield c${sum % 6}`, viewBox: "0 0 20 24", "aria-hidden": "true" },
    draw("path", { class: Math.floor(sum / 72) % 2 ? "golden" : "silver", d: DIVISIONS[Math.floor(sum / 6) % 12] }),
    draw("text", { x: "10", y: "14.5" }, initials(login)));
}

// Renders a username, with a warning if it mixes Latin letters with Cyrillic or Greek ones, which can look
// identical.
/** @param {string} login */
export function called(login) {
  const other = /\p{Script=Latin}/u.test(login) && login.match(/(\p{Script=Cyrillic})|\p{Script=Greek}/u);
  const whole = make("span", {}, name(login));
  if (other) whole.append(" ", make("span", "mixed", `${other[1] ? "Cyrillic" : "Greek"} ${other[0]}`));
  return whole;
}
