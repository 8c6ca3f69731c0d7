// Entry point of the web UI: tracks the signed-in user and the open tab. The URL fragment holds the current
// view, such as #people?begins=car.
import { account } from "./account.js";
import { byId, icon, make, pause, siteName } from "./dom.js";
import { gate, signInAgain } from "./signin.js";
import { Herald, Refused } from "./herald.js";

/** @type {{id: string, title: string, all?: true, under?: string, load: () => Promise<{open: Tab}>}[]}
 * `id` also names the icon in index.html. `all` shows the tab to non-admins. `under` is the parent tab of a view without its own tab. */
const TABS = [
  { id: "stream", title: "Chat", all: true, load: () => import("./stream.js") },
  { id: "people", title: "Users", load: () => import("./users.js") },
  { id: "import", title: "Import", under: "people", load: () => import("./import.js") },
  { id: "groups", title: "Groups", load: () => import("./groups.js") },
  { id: "apps", title: "Applications", load: () => import("./applications.js") },
  { id: "settings", title: "Settings", load: () => import("./site.js") },
  { id: "texts", title: "Key-value settings", under: "settings", load: () => import("./settings.js") },
  { id: "servers", title: "Servers", load: () => import("./servers.js") },
  { id: "health", title: "Health", load: () => import("./health.js") },
];

const herald = new Herald(new URL("..", import.meta.url).href); // A reverse proxy may serve the page under a path.

// Retries a request until it succeeds or fails with a client error, because the server may still be starting.
/** @template T @param {() => Promise<T>} ask @returns {Promise<T>} */
async function insist(ask) {
  for (;;) {
    try {
      return await ask();
    } catch (why) {
      if (why instanceof Refused && why.status < 500 && why.status !== 429) throw why;
      byId("page").replaceChildren(make("p", { className: "gate soft", role: "status" }, "Cannot reach the server. Retrying…"));
      await pause(1000);
    }
  }
}

// Shows the tabs. Resolves when the user signs out or a guest chooses to sign in.
/** @param {About} about @returns {Promise<void>} */
function stay(about) {
  const tabs = TABS.filter(({ all }) => all || herald.me?.admin);
  /** @type {Map<string, {root: HTMLElement, opened: Promise<Opened>}>} */
  const open = new Map();
  return new Promise((done) => {
    /** @type {Page} */
    const page = {
      herald, about, signIn: () => leave(),
      signOut: async () => {
        await herald.signOut();
        sessionStorage.clear();
        leave();
      },
    };
    const show = async () => {
      const [id, query] = location.hash.slice(1).split("?");
      const tab = tabs.find((one) => one.id === id) || tabs[0];
      let here = open.get(tab.id);
      if (!here) {
        const root = make("div");
        here = { root, opened: tab.load().then((module) => module.open(root, page)) };
        open.set(tab.id, here);
        byId("page").append(root);
      }
      for (const [, { root }] of open) root.hidden = root !== here.root;
      byId("tabs").replaceChildren(...tabs.filter(({ under }) => !under).map((one) => make("a", { href: `#${one.id}`, "aria-current": one.id === (tab.under || tab.id) ? "page" : undefined }, icon(one.id), one.title)));
      document.title = `${tab.title} · ${siteName(about)}`;
      (await here.opened).shown?.(new URLSearchParams(query));
    };
    let left = false;
    const guard = async () => {
      for (; !left && herald.me?.admin; await pause(3000)) if (!document.hidden && !later) await (await import("./server_status.js")).glance();
    };
    const leave = async () => {
      left = true;
      removeEventListener("hashchange", show);
      for (const [, { opened }] of open) (await opened).close?.();
      byId("me").replaceChildren();
      byId("tabs").hidden = true;
      done();
    };

    /** @type {Promise<boolean> | null} */
    let asking = null;
    // True after the user chose "Not now". From then on only the Sign in button reopens the dialog.
    let later = false;
    const again = () => (asking ??= signInAgain(page).then((well) => {
      later = !well;
      drawMe();
      return well;
    }).finally(() => (asking = null)));
    const drawMe = () => byId("me").replaceChildren(...(herald.me && !later ? account(page)
      : [make("button", { className: "main", onclick: herald.me ? again : page.signIn }, "Sign in")]));
    herald.signedOut = async () => !later && again();
    byId("page").replaceChildren();
    drawMe();
    byId("tabs").hidden = tabs.length < 2;
    addEventListener("hashchange", show);
    show();
    guard();
  });
}

// Returns the token of the password link in the address bar, or an empty string.
const linkInAddress = () => new URLSearchParams(location.hash.slice(1)).get("link") || "";

// Returns the owner of a password link. If the link is no longer valid, explains that and resolves to null afterwards.
/** @param {string} link @returns {Promise<{login: string, name: string} | null>} */
async function linkOwner(link) {
  const owner = await insist(() => herald.request("POST", "/v1/links/check", { link })).catch(() => null);
  return owner || new Promise((done) => {
    const next = make("button", { className: "main", onclick: () => done(null) }, "Continue to sign-in");
    byId("page").replaceChildren(make("main", "gate", make("form", "form", make("h1", {}, "This link is no longer valid"),
      make("p", "soft", "It has been used, has expired or was replaced. If you have already chosen a password, sign in with it. Otherwise ask an admin for a new link."), next)));
    next.focus();
  });
}

async function start() {
  // Pasting a link into an open page changes only the fragment, which does not load the page again.
  addEventListener("hashchange", () => linkInAddress() && location.reload());
  const about = await insist(() => herald.request("GET", "/v1/about"));
  byId("place").textContent = document.title = siteName(about);
  const secret = linkInAddress();
  // Remove the reset link's token from the address bar and the browser history.
  if (secret) history.replaceState(null, "", location.pathname);
  const owner = secret ? await linkOwner(secret) : null;
  if (!owner) herald.me = await insist(() => herald.request("GET", "/v1/sessions/self")).catch(() => null);
  for (let link = owner ? secret : ""; ; link = "") {
    if (!herald.me) await gate({ herald, about, signIn: () => {}, signOut: async () => {} }, link, owner?.login);
    await stay(about);
    document.title = siteName(about);
  }
}

start();
