// What an admin copies from Herald into an application, a reverse proxy or a Linux host.
import { typeOf } from "./app_form.js";
import { box, closer, fill, inRow, loadFailure, make } from "../dom.js";
import { checkbox, lockDialog } from "../panel.js";
import { withoutCommands } from "./remedies.js";

/** @typedef {[string, string | false | undefined][]} Values Labelled values. A row without a value is left out. */

const PROXIES = { nginx: "nginx", caddy: "Caddy", traefik: "Traefik" };

// Copies the text of an element. Without the Clipboard API, which needs HTTPS, it copies the selected text.
/** @param {HTMLElement} source @param {HTMLButtonElement} control */
async function copy(source, control) {
  getSelection()?.selectAllChildren(source);
  const copied =
    (await navigator.clipboard?.writeText(source.textContent || "").then(
      () => true,
      () => false,
    )) || document.execCommand("copy");
  if (!copied) return;
  control.textContent = "Copied";
  setTimeout(() => (control.textContent = "Copy"), 2000);
}

/** @param {string} title @param {HTMLElement} source */
function copyButton(title, source) {
  /** @type {HTMLButtonElement} */
  const control = make(
    "button",
    { className: "bare", "aria-label": `Copy ${title}`, onclick: () => copy(source, control) },
    "Copy",
  );
  return control;
}

/** @param {Values} values */
export const copyList = (values) =>
  make(
    "dl",
    "values",
    ...values.flatMap(([title, value]) => {
      if (!value) return [];
      const text = make("code", { translate: false }, value);
      return [make("dt", {}, title), make("dd", {}, text, copyButton(title, text))];
    }),
  );

/** @param {App} app */
function openIdValues(app) {
  const bot = typeOf(app) === "bot",
    { issuer } = app;
  /** @type {Values} */
  const endpoints = [
    ["Authorization endpoint", `${issuer}/oauth/authorize`],
    ["Token endpoint", `${issuer}/oauth/token`],
    ["Userinfo endpoint", `${issuer}/oauth/userinfo`],
    ["Signing keys (JWKS)", `${issuer}/oauth/jwks`],
    ["Logout endpoint", `${issuer}/oauth/logout`],
    ["Username claim", "preferred_username"],
    ["Groups claim", "groups"],
  ];
  return make(
    "section",
    {},
    make("h3", {}, bot ? "OAuth" : "OpenID Connect"),
    copyList(
      bot
        ? [
            ["Token endpoint", `${issuer}/oauth/token`],
            ["Client ID", app.client_id],
            ["Grant type", "client_credentials"],
            ["Scope", app.stream && "stream"],
          ]
        : [
            ["Issuer", issuer],
            ["Discovery URL", `${issuer}/.well-known/openid-configuration`],
            ["Client ID", app.client_id],
            ["Scopes", `openid profile email groups${app.stream ? " stream" : ""}`],
          ],
    ),
    !bot && make("details", {}, make("summary", {}, "Endpoints and claims"), copyList(endpoints)),
  );
}

/** @param {App} app */
function ldapValues({ bind_dn: bind, ldap_base: base, ldap_url: url }) {
  return make(
    "section",
    {},
    make("h3", {}, "LDAP"),
    copyList([
      ["Server", url],
      ["Bind DN", bind],
      ["Base DN", base],
      ["Users", `ou=people,${base}`],
      ["Groups", `ou=groups,${base}`],
      ["User filter", "(objectClass=inetOrgPerson)"],
      ["Username attribute", "uid"],
    ]),
    make("p", "soft small", "The bind password is the client secret."),
  );
}

// Returns the place for a text that the server generates, its Copy button, and the function that loads it.
/** @param {Herald} herald @param {() => string} currentPath */
function generatedText(herald, currentPath) {
  const place = make("div"),
    text = make("code", { translate: false }),
    control = copyButton("configuration", text);
  let requests = 0;
  const load = async () => {
    const number = ++requests;
    // The previous configuration must not be copied under the name of another proxy.
    control.disabled = true;
    try {
      const loaded = await (await herald.ask("GET", currentPath())).text();
      if (number !== requests) return;
      text.textContent = loaded;
      control.disabled = false;
      fill(place, make("pre", { className: "scroll", tabIndex: 0, role: "group", "aria-label": "Configuration" }, text));
    } catch (why) {
      if (number === requests) fill(place, loadFailure(why, load));
    }
  };
  return { place, control, load };
}

/** @param {Herald} herald @param {string} path */
function hostSetup(herald, path) {
  const { place, control, load } = generatedText(herald, () => `${path}/sssd`);
  const whole = make(
    "section",
    "proxy",
    make("h3", {}, "Linux hosts"),
    make("p", "soft small", "Save this script on each host, and run it with bash as root. It asks for the client secret."),
    make("div", "row spread", make("code", { translate: false }, "herald-login.sh"), control),
    place,
  );
  return { whole, load };
}

/** @param {Herald} herald @param {string} path */
function proxyConfiguration(herald, path) {
  let chosen = "nginx";
  const { place, control, load } = generatedText(herald, () => `${path}/proxies/${chosen}`);
  const choices = Object.entries(PROXIES).map(([value, label]) => {
    const onchange = () => {
      chosen = value;
      load();
    };
    return checkbox(label, "", { type: "radio", name: "proxy", checked: value === chosen, onchange }).whole;
  });
  const whole = make(
    "section",
    "proxy",
    make("h3", {}, "Reverse proxy"),
    make("p", "soft small", "Paste this into the configuration of the proxy in front of the site."),
    make("div", "row spread", make("div", { className: "row", role: "radiogroup", "aria-label": "Proxy" }, ...choices), control),
    place,
  );
  return { whole, load };
}

/** @param {App} app */
const warningsOf = ({ warnings }) =>
  warnings.length &&
  make(
    "ul",
    "note small form",
    ...warnings.map(withoutCommands).map((text) => make("li", {}, `${text[0].toUpperCase()}${text.slice(1)}.`)),
  );

// Shows a client secret, which the server does not keep.
/** @param {App} app */
export function showSecret(app) {
  const done = closer("Done");
  done.className = "main";
  lockDialog(
    box(
      `Client secret of ${app.name}`,
      make("p", {}, "Copy the secret now. It will not be shown again."),
      copyList([
        ["Client ID", app.client_id],
        ["Client secret", app.client_secret],
      ]),
      inRow(done),
    ),
  );
}

/**
 * Returns the element with an application's warnings and values, and the function that draws them.
 * @param {Herald} herald @param {string} path The application's path in the API.
 */
export function appValues(herald, path) {
  const whole = make("div", "form"),
    proxy = proxyConfiguration(herald, path),
    host = hostSetup(herald, path);
  /** @param {App} app */
  const draw = (app) => {
    const type = typeOf(app),
      usesOAuth = type === "forward" ? app.redirect_uris.length > 0 : type !== "directory" && type !== "unix";
    fill(
      whole,
      warningsOf(app),
      app.forward && proxy.whole,
      app.unix && host.whole,
      usesOAuth && openIdValues(app),
      app.directory && ldapValues(app),
    );
    if (app.forward) proxy.load();
    if (app.unix) host.load();
  };
  return { whole, draw };
}
