// What the web UI and the login page for applications both record in localStorage about signing in and out.

/** @param {Herald} herald */
const leavingKey = ({ address }) => `signing out ${address}`;

// Returns the user whose sign-out the server has not confirmed.
/** @param {Herald} herald */
export const leavingUser = (herald) => localStorage.getItem(leavingKey(herald));

// Returns the time of the latest sign-out, by which a tab notices that it has missed one.
/** @param {Herald} herald */
export const lastSignOut = ({ address }) => localStorage.getItem(`signed out ${address}`);

// Erases what keptStorage() holds for all users of this server, except `spared`.
/** @param {Herald} herald @param {string} [spared] */
export function eraseKept(herald, spared) {
  for (const key of Object.keys(localStorage)) {
    const [address, user] = key.split(" ");
    if (address === herald.address && user !== spared) localStorage.removeItem(key);
  }
}

// Returns the keys that markUnsent() has left for all tabs.
/** @param {Herald} herald */
export const unsentMarks = ({ address }) => Object.keys(localStorage).filter((key) => key.startsWith(`unsent ${address} `));

// Call this when the session is over, because a closed tab leaves its mark behind.
/** @param {Herald} herald */
export const eraseUnsentMarks = (herald) => unsentMarks(herald).forEach((mark) => localStorage.removeItem(mark));

// Tells the other tabs whether a sign-out would discard text of this tab, even while it is frozen or shows another site. The mark
// names neither the user nor the text.
/** @param {Herald} herald @param {boolean} hasUnsent */
export function markUnsent({ address }, hasUnsent) {
  const own = `unsent ${address} `,
    mark = sessionStorage.getItem(own) ?? own + Math.random();
  if (hasUnsent) {
    sessionStorage.setItem(own, mark);
    localStorage.setItem(mark, "");
  } else {
    sessionStorage.removeItem(own);
    localStorage.removeItem(mark);
  }
}

// The new cookie has replaced the cookie of any session that was still to be ended.
/** @param {Herald} herald @param {string | undefined} user */
export function recordSignIn(herald, user) {
  localStorage.removeItem(leavingKey(herald));
  eraseKept(herald, user);
}

/** @param {Herald} herald @param {string} [leaving] The user, if finishSignOut() has yet to end the session. */
export function recordSignOut(herald, leaving) {
  eraseKept(herald);
  localStorage.setItem(`signed out ${herald.address}`, `${Date.now()}`);
  eraseUnsentMarks(herald);
  if (leaving) localStorage.setItem(leavingKey(herald), leaving);
}

/**
 * Ends the session of a user who has signed out. It throws if the browser may still have the session's cookie.
 * @param {Herald} herald @param {Herald["request"]} request
 * @returns {Promise<string | undefined>} a message for the user, if the server has not stored the sign-out yet
 */
export async function finishSignOut(herald, request) {
  const user = leavingUser(herald);
  if (!user) return;
  let message;
  await request("DELETE", "/v1/sessions/self", undefined, { "Herald-Account": user }).catch((why) => {
    if (why.code === "sign_out_pending") message = why.message;
    // Herald's own 401 means that the session had already ended. Any other error must be retried.
    else if (why.status !== 401 || !why.code) throw new Error(why.message);
  });
  localStorage.removeItem(leavingKey(herald));
  return message;
}
