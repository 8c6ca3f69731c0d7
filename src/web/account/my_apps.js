// The page "My applications" (#my-apps): links to the applications that the user may open.
import "../admin_styles.js";
import { shield } from "../avatar.js";
import { fill, loadFailure, make, name, reopen } from "../dom.js";
import { byName, search } from "../list.js";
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

/** @type {Tab} */
export const open = (root, { herald }) => {
  /** @type {UserApp[]} */
  let apps = [];
  const closed = new AbortController(),
    links = make("ul", "launcher"),
    status = make("div", { role: "status" });
  const draw = () => {
    find.whole.hidden = apps.length <= SHORT_LIST;
    const text = find.whole.hidden ? "" : find.input.value.trim().toLowerCase(),
      matching = apps.filter((app) => `${app.display_name} ${hostOf(app)}`.toLowerCase().includes(text));
    fill(links, ...matching.map(tile));
    fill(
      status,
      apps.length ? !matching.length && make("p", "soft", t("No matching applications.")) : emptyState(!!herald.me?.admin),
    );
  };
  const find = search(t("Search my applications"), t("Name or address…"), links, draw);
  find.whole.hidden = true;
  root.className = "admin my-apps-page";
  root.append(make("main", {}, make("div", "head", make("h1", "grow", t("My applications")), find.whole), links, status));

  const load = async () => {
    try {
      const loaded = (await herald.loadApps()).sort((a, b) => byName(a.display_name, b.display_name));
      // Drawing the same links again would take the focus from them.
      if (apps.length > 0 && JSON.stringify(loaded) === JSON.stringify(apps)) return;
      apps = loaded;
      draw();
    } catch (why) {
      if (apps.length === 0) fill(status, loadFailure(why, reopen));
    }
  };
  herald.on("wake", () => root.hidden || load(), closed.signal);
  return { shown: load, close: () => closed.abort() };
};
