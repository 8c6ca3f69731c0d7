// Forms for signing in, creating an account and using a password reset link, and the dialog for an expired
// session.
import {
  box,
  button,
  byId,
  closer,
  explainImport,
  form,
  icon,
  isAppleApp,
  logoOf,
  make,
  name,
  preventEscape,
  setPasswordMin,
  siteName,
} from "../dom.js";
import { forgetApplication, forgetLink, waitingApplication } from "./detours.js";
import { forgotPassword } from "./forgot_password.js";
import { languageMenu } from "../language_menu.js";
import { isOutcomeUnknown } from "../refusals.js";
import { inUserLanguage } from "../view_language.js";
import { t, withNodes } from "../language.js";

export const LOGIN = { name: "login", label: t("Username"), autocomplete: "username" };
const PASSWORD = { name: "password", label: t("Password"), type: "password", autocomplete: "current-password" };
const NEW_PASSWORD = { ...PASSWORD, autocomplete: "new-password" };
export const CODE = {
  name: "code",
  label: t("Authentication code"),
  hint: t("From your authenticator app, or a recovery code"),
  autocomplete: "one-time-code",
  required: false,
};
const KEEP = { name: "keep", label: t("Keep me signed in on this device"), type: "checkbox" };

// Tablets do not count, because schools and families share them.
const isPhone = () => matchMedia("(pointer: coarse)").matches && Math.min(screen.width, screen.height) < 600;

// Users install the app for push, which needs a kept session.
export const keepField = (hasSignedUp = false) => ({ ...KEEP, checked: isAppleApp() || (hasSignedUp && isPhone()) });

/** @returns {Field[]} */
export const newAccountFields = () => [
  LOGIN,
  {
    name: "name",
    label: t("Full name"),
    hint: t("Optional"),
    required: false,
    autocomplete: "name",
    autocapitalize: "words",
  },
  NEW_PASSWORD,
  keepField(),
];

/** @param {string} text @param {() => void} onclick */
export const link = (text, onclick) => make("button", { className: "link", onclick }, text);

/** @type {Promise<{self_service?: string, web?: string, password_min?: number}> | undefined} */
let options;

// Returns the options that decide what the page offers. If they cannot be read, it offers everything, and the server decides.
/** @param {Herald} herald */
export const serverOptions = (herald) =>
  (options ??= herald.request("GET", "/v1/about").then(
    (all) => (setPasswordMin(all.password_min), all),
    () => ((options = undefined), {}),
  ));

// Anonymous readers can read nothing but the public stream.
/** @param {About} about */
export const admitsAnonymous = (about) => about.anonymous === "accept" && about.public_stream !== false;

// Returns whether the user may change their own full name and e-mail address.
/** @param {SessionClient} herald */
export const mayEditProfile = async (herald) =>
  herald.me?.admin || (!herald.me?.guest && (await serverOptions(herald)).self_service !== "password");

// Passkeys belong to the host name in the server's address, which must not be an IP address.
/** @param {About} about */
export const hasPasskeys = ({ address }) =>
  "PublicKeyCredential" in window &&
  !!address &&
  new URL(address).origin === location.origin &&
  !/^[\d.]+$|^\[/.test(location.hostname);

/**
 * Like form(), for fields that include CODE. That field stays hidden until the server asks for a code.
 * @param {(Field | HTMLElement)[]} fields @param {string} action
 * @param {(values: Record<string, any>) => Promise<unknown>} send @param {Content} more
 */
export function signInForm(fields, action, send, ...more) {
  const whole = form(
    fields,
    action,
    (values) =>
      send(values).catch((why) => {
        // The limit on wrong codes lasts up to an hour, which is too long for an automatic retry.
        if (values.code && why.status === 429) throw new Error(why.message);
        if (why.code === "credentials_wrong" && why.field === "password")
          why.message = values.login?.includes("@")
            ? t("Incorrect username or password. If your e-mail address is not verified yet, enter your username.")
            : values.login
              ? t("Incorrect username or password.")
              : t("Incorrect password.");
        if (why.code !== "code_required" || !label.hidden) throw why;
        label.hidden = false;
        code.focus();
      }),
    ...more,
  );
  const code = /** @type {HTMLInputElement} */ (whole.elements.namedItem("code")),
    label = /** @type {HTMLElement} */ (code.parentElement);
  label.hidden = true;
  return whole;
}

// Browsers report a cancellation and a missing passkey alike, and in words that are meant for developers.
/** @param {Error} why @returns {never} */
export function explainPasskey(why) {
  if (why.name === "InvalidStateError") throw new Error(t("This device already has a passkey for your account."));
  throw why.name === "NotAllowedError"
    ? new Error(t("No passkey was used. The request was cancelled, or the device could not verify you."))
    : why;
}

/** @param {Herald} herald */
const askForPasskey = async (herald) =>
  (await import("./passkey.js").catch(explainImport)).usePasskey(herald).catch(explainPasskey);

// Signs in with a passkey, and asks for the password too if that passkey is suspended.
/** @param {Herald} herald @param {boolean} keep @param {() => unknown} done */
export async function signInWithPasskey(herald, keep, done) {
  const passkey = await askForPasskey(herald);
  try {
    await herald.openSession({ passkey, keep });
    done();
  } catch (why) {
    if (/** @type {{code?: string}} */ (why).code !== "password_required") throw why;
    const dialog = box(
      t("Reactivate your passkey"),
      make(
        "p",
        {},
        t(
          "Your password was reset by e-mail, which suspended this passkey. Enter the new password once to use the passkey again.",
        ),
      ),
      make("p", "soft", t("If you did not reset your password, someone else can read your e-mail. Tell an admin.")),
      form(
        [PASSWORD],
        t("Reactivate"),
        async ({ password }) => {
          await herald.openSession({ passkey, password, keep }).catch((refused) => {
            if (refused.code === "credentials_wrong" && refused.field === "password") refused.message = t("Incorrect password.");
            throw refused;
          });
          dialog.close();
          done();
        },
        closer(t("Cancel")),
      ),
    );
  }
}

/** @param {Pick<Page, "herald" | "about">} page @param {() => void} done */
function passkeyButton({ herald, about }, done, mustKeep = false) {
  if (!hasPasskeys(about)) return null;
  const one = button(
    t("Sign in with a passkey"),
    () => signInWithPasskey(herald, mustKeep || !!one.form?.querySelector("[name=keep]:checked"), done),
    { className: "passkey" },
  );
  return one;
}

/** @param {Pick<Page, "herald" | "about">} page @param {ProviderErrand} errand */
export const goToProvider = async (page, errand) =>
  (await import("./provider.js").catch(explainImport)).leaveForProvider(page, errand);

/**
 * Returns the fields of a form, which starts with "Continue with NAME" if the server has a provider.
 * @param {Pick<Page, "herald" | "about">} page @param {ProviderErrand | false} errand
 * @param {Field[]} fields @param {Field[]} keep The checkbox, if there is one, applies to both ways.
 */
export function withProvider(page, errand, fields, ...keep) {
  const { provider } = page.about;
  if (!provider || !errand) return [...fields, ...keep];
  // A dialog would cover a toast.
  const wrong = make("p", { className: "wrong", role: "alert" });
  const go = () => goToProvider(page, { keep: !!one.form?.querySelector("[name=keep]:checked"), ...errand });
  const one = button(t("Continue with {provider}", { provider }), () => go().catch((why) => (wrong.textContent = why.message)), {
    className: "main provider",
  });
  return [one, wrong, ...keep, ...(fields.length ? [make("p", "soft second-part", t("Or use a password:")), ...fields] : [])];
}

// The user is already signed in, so a failure only skips the offer to reactivate a passkey.
/** @param {Herald} herald @returns {Promise<boolean>} */
const hasSuspendedPasskey = (herald) =>
  herald.request("GET", `/v1/identities/${herald.me?.uuid}/credentials`).then(
    ({ credentials }) => credentials.some((/** @type {{suspended?: true}} */ { suspended }) => suspended),
    () => false,
  );

/**
 * Shows a form as the whole page, below the site's logo.
 * @param {About} about @param {string} title @param {string} words @param {HTMLFormElement} content @param {Content[0]} [more] Follows the words.
 */
export function showGate(about, title, words, content, more) {
  const flag = icon("flag");
  flag.classList.add("flag");
  content.prepend(logoOf(about), flag, make("div", {}, make("h1", {}, title), words && make("p", "soft", words), more));
  // The menu reloads the page, which would lose the result of a finished step.
  if (content.querySelector("input")) content.append(languageMenu());
  byId("page").replaceChildren(make("main", "gate", content));
  /** @type {HTMLElement | null} */ (content.querySelector(".provider, input") || content.querySelector("button"))?.focus();
}

/** @param {string} sentence */
const withCommands = (sentence) =>
  withNodes(sentence, { command: make("code", {}, "herald admin link"), script: make("code", {}, "./scripts/run") });

export const noAdminHint = () =>
  withCommands(t("This server has no admin yet. To become one, run {command} on the server and open the link that it prints."));

/**
 * Shows the sign-in screen. Resolves when the user has signed in or continues anonymously.
 * @param {Page} page @param {string} secret The token of a password reset link, or empty.
 * @param {string} [owner] The username of the link's owner.
 * @param {{name: string, destination: Content[0], login?: string, fresh?: boolean}} [app] The application that the user signs in to,
 * the paragraph that says where the browser goes afterwards, the username to suggest, and whether the provider must ask again.
 * @param {{login?: string, words?: string, hasSignedUp?: true, admin?: true}} [prompt] The presets that follow from a sign-up
 * or a link.
 * @returns {Promise<void>}
 */
export function gate(page, secret, owner, app, prompt) {
  const { herald, about } = page;
  options = undefined;
  return new Promise((done) => {
    /** @param {string} title @param {string} words @param {HTMLFormElement} content */
    const show = (title, words, content) => {
      if (about.has_admin || secret || app) showGate(about, title, words, content, app?.destination);
      else {
        // The form stays, because a server without an admin can have users.
        content.prepend(make("div", "second-part", make("h2", {}, title), make("p", "soft", words)));
        const steps = [
          t("To become its admin, run {command} on the server and open the link that it prints."),
          t("If you started the server with {script}, its terminal already shows the link or the full command."),
        ].map((sentence) => make("p", {}, ...withCommands(sentence)));
        showGate(about, t("This server has no admin yet"), "", content, make("div", "first-admin", ...steps));
      }
      if (content.querySelector("[minlength]")) serverOptions(herald);
    };
    let wasLost = false;
    // A request that saves a password may have succeeded without a response, or may have used up its link in that way.
    /** @param {Refused} why @param {Record<string, any>} values */
    const trySavedPassword = (why, { login, password, keep, code }) => {
      wasLost ||= isOutcomeUnknown(why);
      if (!wasLost && why.field !== "link") throw why;
      return herald
        .signIn(login, password, keep, code)
        .catch((refused) => Promise.reject(refused.field === "password" ? why : refused));
    };
    const ways = () => [
      link(t("Forgot password?"), () => forgotPassword(page, app?.name)),
      make("span", "grow"),
      ...(about.registration === "open" ? [link(t("Create account"), create)] : []),
      ...(admitsAnonymous(about) && !app ? [link(t("Continue anonymously"), done)] : []),
    ];
    const signIn = () =>
      show(
        siteName(about),
        app
          ? t("Sign in to continue to {application}.", { application: app.name })
          : location.hash === "#my-apps"
            ? t("Sign in to open your applications.")
            : (prompt?.words ?? t("Sign in to read and send messages.")),
        signInForm(
          withProvider(
            page,
            { mode: app?.fresh ? "fresh" : undefined },
            [{ ...LOGIN, value: (app ?? prompt)?.login }, PASSWORD, CODE],
            keepField(prompt?.hasSignedUp),
          ),
          t("Sign in"),
          async ({ login, password, keep, code }) => {
            await herald.signIn(login, password, keep, code);
            done();
          },
          passkeyButton(page, done),
          ...ways(),
        ),
      );
    const create = () =>
      show(
        t("Create account"),
        t("Your username appears next to your messages."),
        form(
          newAccountFields(),
          t("Create account"),
          async ({ login, password, name, keep }) => {
            await herald.request("POST", "/v1/identities", { login, password, name }).then(
              () => herald.signIn(login, password, keep),
              (why) => trySavedPassword(why, { login, password, keep }),
            );
            done();
          },
          link(t("Already have an account? Sign in"), signIn),
        ),
      );
    // An admin cannot be connected.
    const connects = !!about.provider && about.has_admin && !prompt?.admin;
    const choose = () =>
      show(
        connects ? t("Choose how you sign in") : t("Choose a password"),
        connects
          ? t("Your username is {username}.", { username: owner ?? "" })
          : t("Your username is {username}. You will sign in with it and this password.", { username: owner ?? "" }),
        signInForm(
          withProvider(page, connects && { link: secret, login: owner, mode: "fresh" }, [NEW_PASSWORD, CODE], keepField()),
          t("Sign in"),
          async ({ password, code, keep }) => {
            const me = await herald
              .openSession({ link: secret, password, code, keep })
              .catch((why) => trySavedPassword(why, { login: owner, password, keep, code }));
            about.has_admin ||= me.admin;
            forgetLink("link");
            if (hasPasskeys(about) && (await hasSuspendedPasskey(herald))) reactivate(password);
            else finishReset();
          },
          // The browser may still be signed in, which only a new start of the page finds out.
          link(t("Back to sign-in"), () => (forgetLink("link"), location.reload())),
        ),
      );
    const reactivate = (/** @type {string} */ password) =>
      show(
        t("Reactivate your passkey"),
        t(
          "Your password is changed. In case someone else added a passkey, each of your passkeys is suspended until you use it with the new password. If you have lost yours, ask an admin to reset your second factors.",
        ),
        form(
          [],
          t("Use passkey"),
          async () => {
            await herald.openSession({ passkey: await askForPasskey(herald), password });
            finishReset();
          },
          link(t("Not now"), finishReset),
        ),
      );
    // An application can keep the state of its sign-in in the first tab, so this tab can only start a new one.
    const finishReset = async () => {
      const application = waitingApplication("reset")?.name;
      if (!application) return done();
      forgetApplication();
      /** @type {{apps?: UserApp[]}} */
      const { apps } = await herald.request("GET", `/v1/identities/${herald.me?.uuid}/apps`).catch(() => ({})),
        url = apps?.find((one) => one.display_name === application)?.url;
      show(
        t("Password saved"),
        t("To continue to {application}, return to the tab in which you were signing in, or open it again.", { application }),
        url
          ? form([], t("Open {application}", { application }), async () => location.assign(url), link(t("Go to the chat"), done))
          : form([], t("Go to the chat"), async () => done()),
      );
    };
    if (secret) choose();
    else signIn();
  });
}

/** @param {Pick<Page, "herald" | "about">} page */
const usesProvider = ({ herald, about }) => about.provider && /** @type {Me | null} */ (herald.me)?.connected;

/**
 * Returns the form with which the page's user signs in again, with a password and any code, a passkey, or the provider.
 * @param {Pick<AppPage, "herald" | "about">} page @param {boolean} mustKeep Keeps the session, instead of offering the choice.
 * @param {() => void} done @param {Content} more
 */
export function reauthenticationForm(page, mustKeep, done, ...more) {
  const { herald } = page,
    login = herald.me?.login ?? "",
    errand = { login, ...(mustKeep && { keep: true }) },
    keep = mustKeep ? [] : [{ ...KEEP, checked: herald.kept }];
  if (usesProvider(page)) {
    const whole = form(withProvider(page, errand, [], ...keep), "", async () => {}, ...more);
    whole.querySelector(".row > .main")?.remove();
    return whole;
  }
  return signInForm(
    // Connecting the account on another device ends this session.
    withProvider(
      page,
      herald.state === "ended" && !herald.me?.admin && errand,
      [{ ...PASSWORD, label: t("Password for {username}", { username: login }) }, CODE],
      ...keep,
    ),
    mustKeep ? t("Stay signed in") : t("Sign in"),
    async ({ password, code, keep }) => {
      await herald.signIn(login, password, mustKeep || keep, code);
      done();
    },
    passkeyButton(page, done, mustKeep),
    ...more,
  );
}

/**
 * Asks the user to sign in again, and resolves to true if they do. If the session has ended, the only other way out is to sign out.
 * @param {AppPage} page @param {AbortSignal} [signal] Closes the dialog. @returns {Promise<boolean>}
 */
export function signInAgain(page, signal) {
  const { herald } = page,
    login = herald.me?.login ?? "",
    ended = herald.state === "ended";
  /** @param {(signedIn: boolean) => void} done */
  const open = (done) => {
    const signedIn = () => {
      done(true);
      dialog.close();
    };
    const again = reauthenticationForm(
      page,
      false,
      signedIn,
      ended && !usesProvider(page) && link(t("Forgot password?"), () => forgotPassword(page)),
      ended ? link(t("Use another account"), () => herald.signOut()) : closer(t("Not now")),
    );
    const dialog = box(
      t("Sign in again"),
      make(
        "p",
        {},
        ...withNodes(
          usesProvider(page)
            ? ended
              ? t("Your session has ended, {username}. Your unsent text is kept, unless you use another account.")
              : t("This needs a recent sign-in, {username}. You will return to this page, and can then repeat your last step.")
            : ended
              ? t(
                  "Your session has ended. Enter your password to continue, {username}. Your unsent text is kept, unless you use another account.",
                )
              : t("Enter your password to continue, {username}. Your unsent text is kept."),
          { username: name(login) },
        ),
      ),
      again,
    );
    if (ended) preventEscape(dialog);
    signal?.addEventListener("abort", () => dialog.close());
    dialog.addEventListener("close", () => done(false));
  };
  return new Promise((done) => inUserLanguage(() => open(done)));
}
