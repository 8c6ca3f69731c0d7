// Keeps what a sign-in needs in order to continue after a reload, or after a detour to reset a password or add a second factor.

const APPLICATION = "application sign-in";
// A reset link works for this long.
const DETOUR_MS = 3_600_000;

/**
 * Returns the token of a password, verification or sign-up link, or an empty string. The token moves from the address bar
 * to this tab's storage. It survives only a reload, because the next visitor may be somebody else.
 * @param {"link" | "verify" | "signup"} kind
 */
export function pendingLink(kind) {
  const [navigation] = /** @type {PerformanceNavigationTiming[]} */ (performance.getEntriesByType("navigation"));
  if (navigation?.type !== "reload") forgetLink(kind);
  const fresh = new URLSearchParams(location.hash.slice(1)).get(kind);
  if (fresh) {
    sessionStorage.setItem(`token ${kind}`, fresh);
    history.replaceState(null, "", location.pathname);
  }
  const token = sessionStorage.getItem(`token ${kind}`) || "";
  // The Back button can restore the page from memory, with the token in it.
  if (token) addEventListener("pageshow", ({ persisted }) => persisted && (forgetLink(kind), location.reload()));
  return token;
}

/** @param {"link" | "verify" | "signup"} kind */
export const forgetLink = (kind) => sessionStorage.removeItem(`token ${kind}`);

// The key in localStorage for the receipt of this browser's latest sign-up, which is of use only with the verification link.
/** @param {Herald} herald */
export const receiptKey = (herald) => `sign-up receipt ${herald.address}`;

/**
 * Remembers the request of the open login page. All tabs can read it, because a link in an e-mail opens a new tab.
 * @param {"reset" | "factor"} detour @param {string} name The application's name.
 */
export const leaveApplication = (detour, name) =>
  localStorage.setItem(APPLICATION, JSON.stringify({ detour, name, href: location.href, until: Date.now() + DETOUR_MS }));

export const forgetApplication = () => localStorage.removeItem(APPLICATION);

/**
 * Returns the application that waits for this detour to end, and the address of its login page.
 * @param {"reset" | "factor"} detour @returns {{name: string, href: string} | null}
 */
export function waitingApplication(detour) {
  const stored = JSON.parse(localStorage.getItem(APPLICATION) || "null");
  return stored?.detour === detour && stored.until > Date.now() ? stored : null;
}
