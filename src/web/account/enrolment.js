// The only screen of a session that lacks the second factor that the server requires. The web UI and the login page for
// applications load it on demand.
import { button, form, pause, siteName } from "../dom.js";
import { TranslatingClient } from "../refusals.js";
import { setUpTotp } from "./authenticator_setup.js";
import { createPasskey } from "./passkey.js";
import { explainPasskey, hasPasskeys, showGate, signInAgain, signInWithPasskey } from "./signin.js";
import { languageMenu } from "../language_menu.js";
import { t } from "../language.js";

const RETRY_MS = 1000;

// It has the two methods of SessionClient that the dialogs use. The login page has no SessionClient, and that of the web UI
// would wait for a new sign-in in a dialog that only the tabs show.
class EnrolmentClient extends TranslatingClient {
  /** @template T @param {() => Promise<T>} task @returns {Promise<T>} */
  persist(task) {
    return task().catch(() => pause(RETRY_MS).then(() => this.persist(task)));
  }

  recover() {}
}

/** @param {AppPage} page @param {Me} me @param {() => Promise<void>} refresh @param {HTMLElement} leave */
function setUpForm(page, me, refresh, leave) {
  const path = `/v1/identities/${me.uuid}/credentials`;
  const addPasskey = async () => {
    const passkey = await createPasskey(page.herald, siteName(page.about)).catch(explainPasskey);
    await page.herald.request("POST", path, { kind: "passkey", passkey });
    await refresh();
  };
  return form(
    [],
    t("Set up authenticator app"),
    () => setUpTotp({ page, path, refresh }),
    hasPasskeys(page.about) && !me.connected && button(t("Add passkey"), addPasskey, { className: "passkey" }),
    leave,
  );
}

/** @param {AppPage} page @param {Me} me @param {() => Promise<void>} refresh @param {() => Promise<unknown>} signOut */
function show(page, me, refresh, signOut) {
  const names = { site: siteName(page.about), username: me.login },
    leave = button(t("Sign out"), () => signOut(), { className: "link" });
  if (me.second_factor_step === "set_up") {
    const words = t("{site} requires a second factor. Set one up for {username} to continue.", names);
    showGate(page.about, t("Set up a second factor"), words, setUpForm(page, me, refresh, leave));
  } else {
    const words = t(
      "{site} requires a second factor, and {username} already has one. Sign in with it. If you have lost it, ask an admin to reset your second factors.",
      names,
    );
    const actions =
      hasPasskeys(page.about) && !me.connected
        ? form([], t("Sign in with a passkey"), () => signInWithPasskey(page.herald, !!me.kept, refresh), leave)
        : form([], t("Sign in again"), () => signInAgain(page).then(refresh), leave);
    showGate(page.about, t("Second factor required"), words, actions);
  }
  leave.closest("form")?.append(languageMenu());
}

/**
 * Resolves when the browser has no such session: at once, or after the user has enrolled or signed out. The result says
 * whether the screen was shown.
 * @param {string} address @param {About} about @param {() => Promise<unknown>} signOut @returns {Promise<boolean>}
 */
export function enrol(address, about, signOut) {
  const herald = /** @type {SessionClient} */ (new EnrolmentClient(address)),
    page = /** @type {AppPage} */ ({ herald, about }),
    left = new AbortController();
  // Adding a factor needs a recent sign-in.
  herald.signedOut = () => signInAgain(page);
  /** @type {Promise<boolean>} */
  const result = new Promise((done, fail) => {
    let shown = "";
    const refresh = async () => {
      /** @type {Me | null} */
      const me = await herald
        .request("GET", "/v1/sessions/self")
        .catch((why) => (why.status === 401 ? null : Promise.reject(why)));
      if (left.signal.aborted) return;
      if (!me?.second_factor_step) return done(shown !== "");
      if (shown === `${me.uuid} ${me.second_factor_step}`) return;
      shown = `${me.uuid} ${me.second_factor_step}`;
      Object.assign(herald, { me: { ...me, needs_second_factor: undefined }, kept: me.kept });
      show(page, me, refresh, () => signOut().then(() => done(true)));
    };
    // The user may have enrolled in another tab.
    const returned = () => document.hidden || document.querySelector("dialog[open]") || refresh().catch(() => {});
    document.addEventListener("visibilitychange", returned, { signal: left.signal });
    refresh().catch(fail);
  });
  return result.finally(() => left.abort());
}
