// The page "My applications" (#my-apps): links to the applications that the user may open, and those with a sign-in.
import "../admin_styles.js";
import { remove } from "./credential_list.js";
import { shield } from "../avatar.js";
import { button, fill, loadFailure, make, name, reopen, toast } from "../dom.js";
import { byName, date, search } from "../list.js";
import { t } from "../language.js";

// A longer list gets a search field.
const SHORT_LIST = 12;

/** @param {UserApp} app */
const hostOf = ({ url }) => make("a", { href: url }).host;

// The link opens a new tab, so that the chat keeps running.
/** @param {UserApp} app */
const tile = (app) =>
  make(
    "li",
    {},
    make(
      "a",
      { className: "sheet", href: app.url, target: "_blank" },
      shield(app.display_name),
      make(
        "span",
        "grow",
        make("b", "line", name(app.display_name)),
        make("span", { className: "soft small line", translate: false }, hostOf(app)),
        app.second_factor && make("span", "soft small line", t("Requires a second factor")),
      ),
    ),
  );

/** @param {boolean} isAdmin */
const emptyState = (isAdmin) =>
  make(
    "div",
    "sheet form",
    make("h2", {}, t("You have no applications yet.")),
    make(
      "p",
      "soft",
      isAdmin
        ? t("An application appears here once it has an address and you are among the users who can sign in to it.")
        : t("Applications appear here when an admin gives you access to them. If one is missing, ask an admin."),
    ),
    isAdmin && make("a", { href: "#apps" }, t("Manage applications")),
  );

/**
 * Lists the applications that the user is signed in to. An application has a grant for each sign-in, oldest first.
 * @param {Grant[]} grants @param {(grants: Grant[], title: string) => Promise<void>} revoke
 */
function signIns(grants, revoke) {
  const rows = [...new Set(grants.map(({ app }) => app))].map((app) => {
    const own = grants.filter((one) => one.app === app),
      title = own[0].display_name ?? app;
    return make(
      "li",
      "row",
      make(
        "div",
        "grow",
        make("div", "names", name(title)),
        make("div", "soft small", t("Since {date}", { date: date(own[0].since) })),
      ),
      button(t("Revoke"), () => revoke(own, title), { "aria-label": t("Revoke: {session}", { session: title }) }),
    );
  });
  return make(
    "section",
    "sheet form",
    make("h2", {}, t("Signed in")),
    make("p", "soft", t("Revoking ends an application’s access on all your devices. Some applications keep their own sessions.")),
    make("ul", "form", ...rows),
  );
}

/** @type {Tab} */
export const open = (root, { herald }) => {
  /** @type {UserApp[]} */
  let apps = [];
  /** @type {Grant[]} */
  let grants = [];
  let [drawn, started] = ["", 0];
  const closed = new AbortController(),
    grantsPath = `/v1/identities/${herald.me?.uuid}/grants`,
    heading = make("h1", { className: "grow", tabIndex: -1 }, t("My applications")),
    signedIn = make("div", "sign-ins"),
    links = make("ul", "launcher"),
    status = make("div", { role: "status" });
  const draw = () => {
    find.whole.hidden = apps.length <= SHORT_LIST;
    const text = find.whole.hidden ? "" : find.input.value.trim().toLowerCase(),
      matching = apps.filter((app) => `${app.display_name} ${hostOf(app)}`.toLowerCase().includes(text));
    fill(links, ...matching.map(tile));
    fill(
      status,
      apps.length
        ? !matching.length && make("p", "soft", t("No matching applications."))
        : !grants.length && emptyState(!!herald.me?.admin),
    );
  };
  const find = search(t("Search my applications"), t("Name or address…"), links, draw);
  find.whole.hidden = true;
  root.className = "admin my-apps-page";
  root.append(make("main", {}, make("div", "head", heading, find.whole), links, status, signedIn));

  /** @param {Grant[]} ended @param {string} application */
  const revoke = async (ended, application) => {
    await Promise.all(ended.map(({ id }) => remove(herald, `${grantsPath}/${id}`)));
    toast(t("Your sign-in to {application} is revoked.", { application }));
    await load();
    heading.focus({ preventScroll: true });
  };
  const load = async () => {
    const number = ++started;
    try {
      const [loaded, more] = await Promise.all([herald.loadApps(), herald.attempt("GET", grantsPath)]),
        look = JSON.stringify([loaded, more.grants.map((/** @type {Grant} */ { id }) => id)]);
      // Drawing the same links again would take the focus from them.
      if (number < started || look === drawn) return;
      [drawn, apps, grants] = [look, loaded.sort((a, b) => byName(a.display_name, b.display_name)), more.grants];
      draw();
      fill(signedIn, grants.length > 0 && signIns(grants, revoke));
    } catch (why) {
      if (!drawn) fill(status, loadFailure(why, reopen));
    }
  };
  for (const type of /** @type {const} */ (["wake", "recover"])) herald.on(type, () => root.hidden || load(), closed.signal);
  return { shown: load, close: () => closed.abort() };
};
