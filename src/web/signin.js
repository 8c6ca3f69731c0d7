// Forms for signing in, creating an account and using a password reset link, and the dialog for an expired
// session.
import { box, byId, closer, form, icon, make, name, siteName } from "./dom.js";

const LOGIN = { name: "login", label: "Username", autocomplete: "username" };
const PASSWORD = { name: "password", label: "Password", type: "password", autocomplete: "current-password" };
const NEW_PASSWORD = { ...PASSWORD, autocomplete: "new-password", hint: "At least 8 characters" };
const KEEP = { name: "keep", label: "Keep me signed in on this device", type: "checkbox" };

/** @param {string} text @param {() => void} onclick */
export const link = (text, onclick) => make("button", { className: "link", onclick }, text);

/**
 * Shows the sign-in screen. Resolves when the user has signed in or continues as a guest.
 * @param {Page} page @param {string} secret The token of a password reset link, or empty.
 * @param {string} [owner] The username of the link's owner.
 * @param {{name: string, login?: string}} [app] The application that the user signs in to, and the username to suggest.
 * @returns {Promise<void>}
 */
export function gate(page, secret, owner, app) {
  const { herald, about } = page;
  return new Promise((done) => {
    /** @param {string} title @param {string} words @param {HTMLFormElement} content */
    const show = (title, words, content) => {
      const flag = icon("flag");
      flag.classList.add("flag");
      content.prepend(flag, make("div", {}, make("h1", {}, title), make("p", "soft", words)));
      if (!about.has_admin && !secret && !app) {
        content.append(make("p", "soft small", "This server has no admin yet. To become one, run ", make("code", {}, "herald admin link"),
          " on the server and open the link that it prints."));
      }
      byId("page").replaceChildren(make("main", "gate", content));
      content.querySelector("input")?.focus();
    };
    const ways = () => [
      ...(about.registration === "open" ? [link("Create account", create)] : []), make("span", "grow"),
      ...(about.anonymous === "accept" && !app ? [link("Continue as guest", done)] : [])];
    const signIn = () => show(siteName(about), app ? `Sign in to continue to ${app.name}.` : "Sign in to read and send messages.",
      form([{ ...LOGIN, value: app?.login }, PASSWORD, KEEP], "Sign in", async ({ login, password, keep }) => {
        await herald.signIn(login, password, keep);
        done();
      }, ...ways()));
    const create = () => show("Create account", "Your username appears next to your messages.",
      form([LOGIN, { name: "name", label: "Full name", hint: "Optional", required: false, autocomplete: "name", autocapitalize: "words" }, NEW_PASSWORD],
        "Create account", async ({ login, password, name }) => {
          await herald.request("POST", "/v1/identities", { login, password, name });
          await herald.signIn(login, password);
          done();
        }, link("Already have an account? Sign in", signIn)));
    const choose = () => show("Choose a password", `Your username is ${owner}. You will sign in with it and this password.`,
      form([NEW_PASSWORD], "Sign in", async ({ password }) => {
        herald.me = await herald.request("POST", "/v1/sessions", { link: secret, password });
        about.has_admin ||= !!herald.me?.admin;
        done();
      }, link("Back to sign-in", signIn)));
    if (secret) choose();
    else signIn();
  });
}

// Asks for the password after the session has ended. Resolves to true if the user signed in again.
/** @param {Page} page @returns {Promise<boolean>} */
export function signInAgain({ herald }) {
  const login = herald.me?.login || "";
  return new Promise((done) => {
    const again = form([{ ...PASSWORD, label: `Password for ${login}` }], "Sign in", async ({ password }) => {
      await herald.signIn(login, password);
      done(true);
      dialog.close();
    }, closer("Not now"));
    const dialog = box("Sign in again", make("p", {}, "Enter your password to continue, ", name(login), ". Your unsent text is kept."), again);
    dialog.addEventListener("close", () => done(false));
  });
}
