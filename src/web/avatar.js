// Avatars and names. An avatar shows the user's picture, or else initials on a colour that is derived from the username.
import { draw, make, name } from "./dom.js";
import { t } from "./language.js";

// FNV-1a, the hash that the `herald` command uses to colour names.
/** @param {string} text */
function hash(text) {
  let sum = 2166136261;
  for (const byte of new TextEncoder().encode(text)) sum = Math.imul(sum ^ byte, 16777619) >>> 0;
  return sum;
}

// Returns "CM" for "Carla de Mol" and for "carla.m", and "CA" for "carol".
/** @param {string} text */
function initials(text) {
  const words = text
    .normalize()
    .split(/[^\p{L}\p{N}\p{M}]+/u)
    .filter(Boolean)
    .map((word) => Array.from(word));
  const letters = words.length > 1 ? [words[0][0], words[words.length - 1][0]] : (words[0] || []).slice(0, 2);
  return letters.join("").toUpperCase();
}

// Returns an avatar that shows initials. An anonymous sender's avatar is grey.
/** @param {string} login @param {string} [fullName] */
export function shield(login, fullName) {
  const isAnonymous = login === "anonymous";
  return draw(
    "svg",
    { class: isAnonymous ? "shield nobody" : `shield c${hash(login) % 12}`, viewBox: "0 0 20 20", "aria-hidden": "true" },
    draw("text", { x: "10", y: "13" }, isAnonymous ? "?" : initials(fullName || login)),
  );
}

// The pictures that failed within the last minute. Without this list, each message would request its author's picture again.
const failed = new Set();

// The pictures that the browser has loaded. They need not wait for the observer, which would show the initials for a moment.
const loaded = new Set();

// SVG images have no attribute for lazy loading.
const onScreen = new IntersectionObserver((entries) => {
  for (const { target, isIntersecting } of entries) if (isIntersecting) target.dispatchEvent(new Event("visible"));
});

// Returns a user's avatar. The picture loads when it comes on screen, and then covers the initials, so nothing moves.
/** @param {{uuid: string, login: string, name?: string, avatar?: number}} user */
export function avatarOf({ uuid, login, name, avatar }) {
  const whole = shield(login, name),
    href = `v1/identities/${uuid}/avatar?v=${avatar}`;
  const load = () => {
    onScreen.unobserve(whole);
    if (failed.has(href)) return;
    const picture = draw("image", { href, width: "20", height: "20", preserveAspectRatio: "xMidYMid slice" });
    // Initials would show through a transparent picture.
    picture.onload = () => {
      loaded.add(href);
      whole.querySelector("text")?.remove();
    };
    picture.onerror = () => {
      picture.remove();
      failed.add(href);
      setTimeout(() => failed.delete(href), 60_000);
    };
    whole.append(picture);
  };
  whole.addEventListener("visible", load, { once: true });
  if (loaded.has(href)) load();
  else if (avatar) onScreen.observe(whole);
  return whole;
}

// Renders a username, with a warning if it mixes Latin letters with Cyrillic or Greek ones, which can look
// identical.
/** @param {string} login */
export function called(login) {
  const other = /\p{Script=Latin}/u.test(login) && login.match(/(\p{Script=Cyrillic})|\p{Script=Greek}/u);
  const whole = make("span", {}, name(login));
  if (other)
    whole.append(
      " ",
      make("span", "mixed", other[1] ? t("Cyrillic {letter}", { letter: other[0] }) : t("Greek {letter}", { letter: other[0] })),
    );
  return whole;
}

/** @param {{guest?: true}} user */
export const guestTag = ({ guest }) => guest && make("span", "role", t("Guest"));
