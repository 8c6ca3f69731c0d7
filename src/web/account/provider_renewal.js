// Keeps a connected account from lapsing. A renewal gets a proof from the provider, but opens no session.
import { button, byId, make, pause } from "../dom.js";
import { isAtAddress, lastRenewal, leaveForProvider, recordRenewal } from "./provider.js";
import { locale, t } from "../language.js";

const HOUR_MS = 3_600_000;
// The pause between silent renewals is never shorter, so that a failing renewal cannot make the page loop.
const RENEWAL_PAUSE_MIN_MS = 60_000;
// How long the page waits for the server, and then for the provider, before it opens without a renewal.
const PATIENCE_MS = 4000;

// Renews while the page is loading, if that is due. It resolves only if the page stays.
/** @param {SessionClient} herald */
export async function renewSilently(herald) {
  const every = Math.min(24 * HOUR_MS, Math.max(RENEWAL_PAUSE_MIN_MS, (herald.me?.renew_every ?? Infinity) * 1000));
  if (!navigator.onLine || !isAtAddress(herald.about) || Math.abs(Date.now() - lastRenewal(herald)) < every) return;
  recordRenewal(herald);
  await leaveForProvider({ herald, about: herald.about }, { renews: true, mode: "silent" }, AbortSignal.timeout(PATIENCE_MS));
  await pause(PATIENCE_MS);
  // A late response of the provider must not take the user out of the chat.
  stop();
}

// Offers "Stay signed in" while the account is about to lapse.
/** @param {AppPage} page @param {AbortSignal} left */
export function watchLapse(page, left) {
  const { herald, about } = page,
    words = make("span"),
    renew = () => leaveForProvider(page, { renews: true, login: herald.me?.login }),
    notice = make(
      "p",
      { className: "page-notice", role: "status" },
      words,
      " ",
      button(t("Stay signed in"), renew, { className: "link" }),
    );
  /** @type {ReturnType<typeof setTimeout> | undefined} */
  let timer;
  let end = 0;
  const schedule = () => {
    clearTimeout(timer);
    // The offer is due for the last quarter of the period. Another device may renew at any time.
    timer = setTimeout(check, end > Date.now() ? Math.min(HOUR_MS, Math.max(1000, (end - Date.now()) / 8)) : HOUR_MS);
  };
  /** @param {Me | null} session */
  const draw = (session) => {
    if (left.aborted) return;
    end = Date.parse(session?.lapses_at ?? "");
    schedule();
    if (!session?.lapses_soon) return notice.remove();
    const text = t("Your access ends on {time}, unless you confirm it with {provider}.", {
      time: new Date(end).toLocaleString(locale, { dateStyle: "medium", timeStyle: "short" }),
      provider: about.provider ?? "",
    });
    if (words.textContent !== text) words.textContent = text;
    if (!notice.isConnected) byId("page").prepend(notice);
  };
  const check = () => left.aborted || herald.attempt("GET", "/v1/sessions/self").then(draw, schedule);
  herald.on("wake", check, left);
  draw(herald.me);
}
