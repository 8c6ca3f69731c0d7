// Keeps what a sign-in needs in order to continue after a reload, or after a detour to reset a password or add a second factor.

// The key in sessionStorage for the trip to the upstream provider (provider.js).
export const PROVIDER_TRIP = "provider trip";
const APPLICATION = "application sign-in";
// A reset link works for this long.
const DETOUR_MS = 3_600_000;
const RECEIPTS_MAX = 5;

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

/** @param {Herald} herald */
const receiptsKey = (herald) => `sign-up receipts ${herald.address}`;

// Returns the receipts of this browser's latest sign-ups. A receipt is of use only with its verification link.
/** @param {Herald} herald @returns {{login: string, receipt: string}[]} */
export const receipts = (herald) => JSON.parse(localStorage.getItem(receiptsKey(herald)) || "[]");

/** @param {Herald} herald @param {string} login @param {string | null} receipt null deletes the user's receipt. */
export function storeReceipt(herald, login, receipt) {
  const kept = receipts(herald).filter((one) => one.login.normalize() !== login.normalize());
  if (receipt) kept.unshift({ login, receipt });
  localStorage.setItem(receiptsKey(herald), JSON.stringify(kept.slice(0, RECEIPTS_MAX)));
}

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
