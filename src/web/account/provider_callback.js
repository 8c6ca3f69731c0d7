// The screens at /signin after the provider has sent the browser back. They end on the page on which the trip began.
//
//   code ──► proof ──┬─ renewal ────────────────────────────────────────────► back
//                    ├─ known subject ───────────────► session (and code) ──► back
//                    ├─ invitation, or account page ─► confirm ─► session ──► back
//                    └─ unknown subject ─┬─ password ──┘             ▲
//                                        └─ sign-up ─► waits, or ────┘
import { button, explainImport, form, make, name, siteName } from "../dom.js";
import { recordSignIn, recordSignOut } from "../sign_out.js";
import { PROVIDER_TRIP } from "./detours.js";
import { leaveForProvider, pageOf, recordRenewal, settleSignOut, storedTrip, storeTrip } from "./provider.js";
import { CODE, gate, link, LOGIN, showGate, signInForm } from "./signin.js";
import { t, withNodes } from "../language.js";

class Callback {
  /** @param {Page} page @param {ProviderTrip} trip */
  constructor(page, trip) {
    this.page = page;
    this.herald = page.herald;
    this.trip = trip;
    this.provider = page.about.provider ?? "";
  }

  get #proven() {
    return /** @type {Proven} */ (this.trip.proven);
  }

  // The language menu reloads the page, and a code works only once.
  /** @param {Proven | undefined} proven */
  #remember(proven) {
    storeTrip(Object.assign(this.trip, { proven }));
  }

  /** @param {string} [hash] */
  #leave(hash = this.trip.hash) {
    if (this.trip.mode === "silent") recordRenewal(this.herald);
    sessionStorage.removeItem(PROVIDER_TRIP);
    location.replace(pageOf(this.herald.address, this.trip, hash));
  }

  // The provider may remember the wrong user, so it has to ask again.
  #repeat = () => leaveForProvider(this.page, { ...this.trip, mode: "fresh" });

  #ways = (cancel = t("Cancel")) => [
    button(t("Use another account"), this.#repeat, { className: "link" }),
    make("span", "grow"),
    link(cancel, () => this.#leave()),
  ];

  /**
   * @param {string} title @param {string} words They can name {label}, {username} and {provider}.
   * @param {HTMLFormElement} content
   */
  #show(title, words, content, username = this.trip.login ?? "") {
    const names = { label: make("b", {}, name(this.trip.proven?.label ?? "")), username: make("b", {}, name(username)) };
    // The focus is on a control, so a screen reader would otherwise skip the text.
    const text = make("p", { className: "soft", role: "alert" }, ...withNodes(words, { ...names, provider: this.provider }));
    showGate(this.page.about, title, "", content, text);
  }

  /** @param {string} reason */
  #fail(reason) {
    if (this.trip.mode === "silent") return this.#leave();
    const actions = form(
      [make("p", "wrong", reason)],
      t("Start again"),
      this.#repeat,
      link(t("Cancel"), () => this.#leave()),
    );
    this.#show(t("Cannot continue"), t("The sign-in with {provider} did not work."), actions);
    actions.querySelector(".wrong")?.setAttribute("role", "alert");
  }

  /** @param {string} words @param {string} [username] */
  #showWrongAccount(words, username) {
    const actions = form(
      [],
      t("Use another account"),
      this.#repeat,
      link(t("Cancel"), () => this.#leave()),
    );
    this.#show(t("This is another account"), words, actions, username);
  }

  /** @param {string} title @param {string} words @param {string} username @param {string} [hash] */
  #inform(title, words, username, hash) {
    const actions = form([], t("Continue"), async () => this.#leave(hash));
    this.#show(title, words, actions, username);
  }

  /** @param {URLSearchParams} query */
  async run(query) {
    // The user may have gone back to the provider, and chosen another account there.
    if (query.has("state")) this.#remember(undefined);
    const { challenge, state, proven } = this.trip;
    if (query.has("error")) return this.#fail([query.get("error"), query.get("error_description")].filter(Boolean).join(": "));
    try {
      if (!proven) this.#remember(await this.herald.request("POST", "/v1/proofs", { challenge, state, code: query.get("code") }));
      await this.#continue();
    } catch (why) {
      this.#fail(/** @type {Error} */ (why).message);
    }
  }

  async #continue() {
    const { renews, connects, link: secret, login: expected } = this.trip,
      { connected, waiting, login } = this.#proven;
    if (connects || secret) {
      if (connected && login !== expected)
        return this.#showWrongAccount(t("{label} is already connected to the account {username}."), login);
      if (!connected) return secret ? this.#confirm({ link: secret }, expected ?? "") : this.#connectOwn();
    } else if (expected && !(connected && login === expected))
      return this.#showWrongAccount(t("{label} is not connected to the account {username}."));
    if (renews) return this.#leave();
    if (connected) return this.#signIn();
    return waiting ? this.#showWaiting() : this.#showSignUp();
  }

  /** @param {Record<string, unknown>} fields @param {string} [hash] @param {Record<string, string>} [headers] */
  async #openSession(fields, hash = this.trip.link || this.trip.signup ? "" : this.trip.hash, headers) {
    const body = { proof: this.#proven.proof, keep: Boolean(this.trip.keep), ...fields },
      me = await this.herald.request("POST", "/v1/sessions", body, headers);
    recordSignIn(this.herald, me.uuid);
    settleSignOut(this.herald);
    new BroadcastChannel(`session ${this.herald.address}`).postMessage(/** @satisfies {SessionNews} */ ("signedIn"));
    this.#leave(hash);
  }

  // A refusal of anything but the code needs a new proof.
  /** @param {Refused} why */
  #refused = (why) => {
    if (why.status !== 401 || why.field === "code" || why.code === "code_required") throw why;
    this.#fail(why.message);
  };

  /** @param {string} [hash] */
  async #signIn(hash) {
    await this.#openSession({}, hash).catch((why) => {
      if (why.code !== "code_required") throw why;
      const send = (/** @type {Record<string, string>} */ { code }) => this.#openSession({ code }, hash).catch(this.#refused);
      this.#show(
        t("Enter your code"),
        t("{username} also needs a code to sign in."),
        form([{ ...CODE, required: true }], t("Sign in"), send, ...this.#ways()),
        this.#proven.login,
      );
    });
  }

  // --- connecting an existing account ---

  /** @param {Record<string, unknown>} fields @param {string} login @param {Record<string, string>} [headers] */
  #confirm(fields, login, headers) {
    const loss = t(
      "The account's password and passkeys are removed, and it is signed out everywhere else. Only an admin can undo this.",
    );
    /** @param {Record<string, string>} values */
    const connect = ({ code }) =>
      this.#openSession({ ...fields, ...(code && { code }) }, undefined, headers).catch((why) => {
        if (fields.connect && why.code === "credentials_missing")
          return this.#askForPassword(login, why.field === "connect" ? "" : why.message);
        if (fields.link && why.status === 403 && why.detail.includes("passkey"))
          return this.#inform(
            t("Cannot continue"),
            t(
              "{username} has a passkey, so this link cannot connect it. Choose a password, and then connect in Account settings.",
            ),
            login,
          );
        this.#refused(why);
      });
    this.#show(
      t("Connect your account"),
      t("{label} at {provider} will sign in as {username} from now on."),
      signInForm([make("p", {}, loss), CODE], t("Connect"), connect, ...this.#ways()),
      login,
    );
    // A stray Enter after the password must not confirm.
    /** @type {HTMLElement | null} */ (document.activeElement)?.blur();
  }

  // Connects the account of the browser's session.
  async #connectOwn() {
    const { herald, about } = this.page,
      { enrol } = await import("./enrolment.js").catch(explainImport);
    await enrol(herald.address, about, () => herald.signOut().then(() => recordSignOut(herald)));
    /** @type {Me | null} */
    const me = await herald.request("GET", "/v1/sessions/self").catch((why) => (why.status === 401 ? null : Promise.reject(why)));
    if (!me) return this.#askForPassword(this.trip.login);
    // Another tab can replace the session, so the request names the account that was shown.
    const shown = { "Herald-Account": me.uuid };
    if (!me.admin) return this.#confirm({ connect: true, keep: Boolean(me.kept || this.trip.keep) }, me.login, shown);
    this.#inform(
      t("Admins keep their password"),
      t("{username} is an admin, and cannot be connected to {provider}."),
      me.login,
      this.trip.signup && "",
    );
  }

  /** @param {string} [login] */
  async #askForPassword(login, reason = "") {
    const about = { ...this.page.about, provider: undefined, registration: "", anonymous: "", has_admin: true },
      words = t("Sign in to the account that you want to connect to {provider}.", { provider: this.provider }),
      signedIn = gate({ ...this.page, about }, "", undefined, undefined, { login, words: `${reason} ${words}`.trim() });
    document.querySelector(".gate .row")?.append(link(t("Cancel"), () => this.#leave()));
    await signedIn;
    recordSignIn(this.herald, this.herald.me?.uuid);
    await this.#connectOwn().catch((why) => this.#fail(why.message));
  }

  // --- a newcomer ---

  #showWaiting() {
    this.#show(
      t("Your request awaits approval"),
      t("When an admin has approved it, {label} can sign in with {provider}. Try again later."),
      form([], t("Continue to sign-in"), async () => this.#leave(this.trip.signup && "")),
    );
  }

  #showSignUp() {
    const { signup } = this.trip,
      needsApproval = signup?.needsApproval ?? true,
      existing = button(t("I already have an account"), async () => void this.#askForPassword());
    const steps = needsApproval
      ? t("If you are new here, choose a username. An admin must approve your account.")
      : t("If you are new here, choose a username.");
    this.#show(
      t("Join {site}", { site: siteName(this.page.about) }),
      t("{label} is not connected to an account here yet."),
      form(
        [
          existing,
          make("p", "second-part", steps),
          { ...LOGIN, value: this.#proven.login, hint: t("Your username appears next to your messages.") },
        ],
        needsApproval ? t("Request account") : t("Create account"),
        ({ login }) => this.#signUp(login),
        ...this.#ways(),
      ),
    );
    // An existing user who just presses Enter would get a second account.
    existing.focus();
  }

  /** @param {string} login */
  async #signUp(login) {
    const { signup } = this.trip;
    let account;
    try {
      account = await this.herald.request("POST", "/v1/identities", { proof: this.#proven.proof, login, signup: signup?.secret });
    } catch (error) {
      const why = /** @type {Refused} */ (error);
      // The link's own page explains why it no longer works.
      if (why.code === "signup_invalid") return this.#leave();
      if (why.code === "login_taken")
        Object.assign(why, {
          field: "login",
          message: t("This username is taken. If it is yours, choose “I already have an account”. Otherwise choose another."),
        });
      return this.#refused(why);
    }
    this.#remember({ ...this.#proven, login, connected: Boolean(account.uuid), waiting: !account.uuid });
    if (!account.uuid) return this.#showWaiting();
    await this.#signIn(signup?.room && `#stream?room=${signup.room}`).catch((why) => this.#fail(why.message));
  }
}

/**
 * Continues this tab's trip to the provider.
 * @param {Page} page @param {URLSearchParams} query The provider's response, which is empty after a reload.
 */
export async function continueTrip(page, query) {
  const { herald, about } = page,
    trip = storedTrip(),
    [navigation] = /** @type {PerformanceNavigationTiming[]} */ (performance.getEntriesByType("navigation"));
  // A proof survives only a reload, because the next visitor may be somebody else.
  const belongs = query.has("state") ? query.get("state") === trip?.state : trip?.proven && navigation?.type === "reload";
  if (trip && (belongs || trip.mode === "silent"))
    return new Callback(page, trip).run(belongs ? query : new URLSearchParams({ error: "" }));
  // Any site can link to this page, so the error in its query is not quoted.
  const words = t("This sign-in has expired, or was started in another browser or tab."),
    // The invitation of an abandoned trip may be somebody else's.
    again = async () => location.replace(pageOf(herald.address, trip ?? {}, trip && !trip.link ? trip.hash : ""));
  showGate(about, t("Cannot continue"), words, form([], t("Start again"), again));
}
