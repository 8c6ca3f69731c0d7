// The pages that a visitor sees after opening a sign-up link (#signup=SECRET).
import { form, make, name, setPasswordMin, siteName } from "../dom.js";
import { Refused } from "../herald.js";
import { forgetLink, storeReceipt } from "./detours.js";
import { inform } from "./forgot_password.js";
import { keepField, link, newAccountFields, showGate, withProvider } from "./signin.js";
import { language, t } from "../language.js";

/** @type {Record<string, string>} */
const REASONS = {
  used_up: t("This link has been used as many times as it allows. Ask an admin for a new link."),
  expired: t("This link has expired. Ask an admin for a new link."),
  deleted: t("An admin has deleted this link. Ask for a new link."),
  ended: t("This link is no longer valid. Ask an admin for a new link."),
  unknown: t("This link is not known. Check that you copied all of it, or ask an admin for a new link."),
};
const EMAIL = {
  name: "email",
  label: t("E-mail"),
  hint: t("Optional"),
  required: false,
  autocomplete: "email",
  inputMode: "email",
};

/** @typedef {{needs_approval: boolean, groups: {uuid: string, name: string}[], guest?: true, password_min: number}} Offer */
/**
 * @typedef {{unanswered?: string, waiting?: string, email?: string}} Progress The username of a request that got no response,
 * or the username and address of a request that awaits approval.
 */

// The history entry keeps the progress across a reload. Opening the link again starts afresh, as the next visitor needs.
/** @returns {Progress} */
const progress = () => history.state ?? {};
/** @param {Progress} state */
const record = (state) => history.replaceState(state, "");

const loginInput = () => /** @type {HTMLInputElement} */ (document.querySelector(".gate [name=login]"));

const newKey = () => crypto.getRandomValues(new Uint32Array(4)).join("-");

/** @param {Refused} why */
const explain = (why) => REASONS[why.reason] ?? why.message;

/** @param {string} login */
const perhapsDone = (login) =>
  t(
    "Your earlier attempt as {username} may have succeeded. Try to sign in, or ask an admin whether your request awaits approval.",
    { username: login },
  );

/** @param {boolean} isSent @param {string} address */
const explainVerification = (isSent, address) =>
  inform(
    t("Verify your e-mail address"),
    isSent
      ? t(
          "A verification link is on its way to {address}. If none arrives, check the address and request another in your account settings.",
          {
            address,
          },
        )
      : t("The verification e-mail could not be sent. Request it later in your account settings."),
    t("Until you open the link, you cannot reset a forgotten password or sign in with your address."),
  );

class Visit {
  // The last username that was questioned because it looks like an e-mail address.
  #questioned = "";
  // A repeat of the same values has the same idempotency key, so that it gets the response that was lost.
  /** @type {Map<string, string>} */
  #keys = new Map();

  /** @param {SessionClient} herald @param {string} secret @param {(login?: string) => void} done */
  constructor(herald, secret, done) {
    this.herald = herald;
    this.secret = secret;
    this.done = done;
  }

  /** @param {string} title @param {string} words @param {string} [note] */
  #showResult(title, words, note, action = t("Continue to sign-in")) {
    const next = form(note ? [make("p", {}, note)] : [], action, async () =>
      this.done(progress().waiting ?? progress().unanswered),
    );
    showGate(this.herald.about, title, words, next);
    // The focus is on the button, so a screen reader would otherwise skip the result.
    next.querySelector("div")?.setAttribute("role", "alert");
  }

  /** @param {string} login */
  showWaiting(login) {
    const { email } = progress();
    this.#showResult(
      t("Your request awaits approval"),
      t("When an admin has approved it, you can sign in as {username} with the password that you chose.", { username: login }),
      email && this.herald.about.mail
        ? t("You will then get an e-mail at {address}. If none arrives, try to sign in later.", { address: email })
        : t("You will not be notified, so try to sign in later."),
    );
  }

  /** @param {Refused} why */
  showInvalid(why) {
    const { unanswered } = progress();
    this.#showResult(
      t("This sign-up link does not work"),
      explain(why),
      unanswered && perhapsDone(unanswered),
      t("Already have an account? Sign in"),
    );
  }

  /** @param {Offer | Refused} offer @param {() => unknown} signOut */
  showSignedIn(offer, signOut) {
    const login = this.herald.me?.login ?? "",
      works = !(offer instanceof Refused);
    showGate(
      this.herald.about,
      t("You are already signed in"),
      // A member needs no new link, but an admin may be testing this link.
      works || !this.herald.me?.admin
        ? t("This link creates a new account. To join a group with your present account, ask an admin.")
        : explain(offer),
      form(
        [],
        t("Continue as {username}", { username: login }),
        async () => this.done(),
        works && link(t("Sign out and create another account"), signOut),
      ),
    );
  }

  /** @param {Offer} offer */
  showForm(offer) {
    const { about } = this.herald,
      [login, fullName, password] = newAccountFields(),
      groups = new Intl.ListFormat(language, { type: "unit" }).format(offer.groups.map((group) => group.name));
    let steps = offer.needs_approval
      ? t("Choose a username and a password. An admin must approve your account.")
      : t("Choose a username and a password.");
    if (about.provider) steps = offer.needs_approval ? t("An admin must approve your account.") : "";
    const signup = { secret: this.secret, needsApproval: offer.needs_approval, room: offer.groups[0]?.uuid };
    setPasswordMin(offer.password_min);
    showGate(
      about,
      t("Join {site}", { site: siteName(about) }),
      offer.guest ? `${t("You join as a guest, and will see only the rooms to which you are added.")} ${steps}` : steps,
      form(
        withProvider(
          { herald: this.herald, about },
          { signup },
          [
            { ...login, value: progress().unanswered },
            about.private || offer.guest ? { ...fullName, hint: t("Optional. Only an admin can change it later.") } : fullName,
            about.mail ? { ...EMAIL, hint: t("Optional. You need it to reset a forgotten password.") } : EMAIL,
            password,
          ],
          ...(offer.needs_approval ? [] : [keepField(true)]),
        ),
        offer.needs_approval ? t("Request account") : t("Create account"),
        (values) => this.#submit(offer, values),
        link(t("Already have an account? Sign in"), () => this.done(loginInput().value.trim())),
      ),
      groups &&
        make(
          "p",
          "soft",
          name(offer.groups.length > 1 ? t("Your groups: {groups}", { groups }) : t("Your group: {groups}", { groups })),
        ),
    );
  }

  // Offers the sign-in below the username, because a returning user would otherwise create a second account.
  /** @param {string} login */
  #offerSignIn(login) {
    const input = loginInput(),
      offer = make("button", { type: "button", onclick: () => this.done(login) }, t("Sign in with this username"));
    input.closest("label")?.after(offer);
    input.addEventListener("input", () => offer.remove(), { once: true });
    input.form?.addEventListener("submit", () => offer.remove(), { once: true });
  }

  // The response has no `uuid` if the request awaits approval.
  /** @param {Record<string, string>} account @returns {Promise<{uuid?: string, verification?: {sent: boolean, receipt: string}}>} */
  async #create(account) {
    const values = JSON.stringify(account),
      key = this.#keys.get(values) ?? newKey(),
      before = progress();
    this.#keys.set(values, key);
    record({ unanswered: account.login });
    try {
      const headers = { "Idempotency-Key": key };
      return await this.herald.attempt("POST", "/v1/identities", { ...account, signup: this.secret }, headers);
    } catch (why) {
      if (!(why instanceof Refused)) throw new Error(t("The server did not respond. Check your connection, and try again."));
      if (why.code && why.status < 500) {
        record(before);
        this.#keys.delete(values);
      }
      throw why;
    }
  }

  /** @param {Offer} offer @param {Record<string, any>} values */
  async #submit({ groups: [group] }, { login, name: fullName, email, password, keep }) {
    const signIn = async () => {
      await this.herald.signIn(login, password, keep);
      if (group) history.replaceState(null, "", `#stream?room=${group.uuid}`);
      this.done();
    };
    // Some sites do use addresses as usernames, so the server decides if the visitor insists.
    if (login.includes("@") && login !== this.#questioned) {
      this.#questioned = login;
      const detail = t("Other users see your username, so choose a name without @. Your e-mail address has its own field below.");
      throw new Refused(422, { field: "login", detail }, 0);
    }
    email = email.trim();
    try {
      const { uuid, verification } = await this.#create({ login, name: fullName.trim(), email, password });
      if (verification) storeReceipt(this.herald, login, verification.receipt);
      if (!uuid) {
        record({ waiting: login, email });
        return this.showWaiting(login);
      }
      await signIn().catch(() =>
        this.#showResult(
          t("Your account has been created"),
          t("Sign in as {username} with the password that you chose.", { username: login }),
        ),
      );
      if (verification) explainVerification(verification.sent, email);
    } catch (why) {
      if (!(why instanceof Refused)) throw why;
      if (why.code === "signup_invalid") return this.showInvalid(why);
      if (why.code !== "login_taken") throw why;
      // A reload has discarded the idempotency key, so the visitor's own earlier attempt may have taken the username.
      const isRepeat = progress().unanswered === login;
      Object.assign(why, {
        field: "login",
        message: isRepeat ? perhapsDone(login) : t("This username is taken. If it is yours, sign in. Otherwise choose another."),
      });
      this.#offerSignIn(login);
      if (!isRepeat) throw why;
      await signIn().catch(() => Promise.reject(why));
    }
  }
}

/**
 * Resolves when the visitor has signed up and is signed in, or has left the link's pages. Returns the username to suggest.
 * @param {SessionClient} herald @param {string} secret
 * @param {(ask: () => Promise<any>) => Promise<any>} insist Repeats a request until the server responds. @param {() => unknown} signOut
 */
export async function signUp(herald, secret, insist, signOut) {
  const left = new AbortController();
  // Signing out erases the stored secret, so the page opens the link again.
  if (herald.me) herald.on("change", () => herald.me || location.replace(`#signup=${encodeURIComponent(secret)}`), left.signal);
  herald.showsLink = true;
  // A throttled check is shown, because only unknown links are throttled.
  const check = () =>
    herald.attempt("POST", "/v1/signups/check", { signup: secret }).catch((why) => {
      if (why.code !== "too_many_requests") throw why;
      return Object.assign(why, { reason: "unknown" });
    });
  const offer = await insist(check).catch((why) => why);
  /** @type {string | undefined} */
  const login = await new Promise((done) => {
    const visit = new Visit(herald, secret, done),
      { waiting } = progress();
    if (herald.me) visit.showSignedIn(offer, signOut);
    else if (waiting) visit.showWaiting(waiting);
    else if (offer instanceof Refused) visit.showInvalid(offer);
    else visit.showForm(offer);
  });
  left.abort();
  forgetLink("signup");
  record({});
  return login;
}
