// Entry point of the web UI: shows the open tab and the state of the session, which session.js owns. The URL fragment holds the
// current view, such as #people?begins=car.
import { drawAccount } from "./account/account.js";
import { forgetLink, pendingLink } from "./account/detours.js";
import { untilAttended, watchAttention } from "./attention.js";
import {
  box,
  byId,
  explainImport,
  fill,
  focusedCloser,
  form,
  icon,
  loadFailure,
  logoOf,
  make,
  pause,
  siteName,
  toast,
} from "./dom.js";
import { admitsAnonymous, gate, noAdminHint, signInAgain } from "./account/signin.js";
import { SessionClient } from "./session.js";
import { ownStamp, reloadOnce, serverStamp } from "./version.js";
import { known, t } from "./language.js";

/** @type {{id: string, title: string, all?: true, under?: string, load: () => Promise<{open: Tab}>}[]}
 * `id` also names the icon in index.html. `all` shows the tab to non-admins. `under` is the parent tab of a view without its own tab. */
const TABS = [
  { id: "stream", title: t("Chat"), all: true, load: () => import("./chat/chat.js") },
  { id: "my-apps", title: t("My applications"), all: true, load: () => import("./account/my_apps.js") },
  { id: "people", title: "Users", load: () => import("./admin/users.js") },
  { id: "import", title: "Import", under: "people", load: () => import("./admin/import.js") },
  { id: "signups", title: "Sign-up links", under: "people", load: () => import("./admin/signups.js") },
  { id: "groups", title: "Groups", load: () => import("./admin/groups.js") },
  { id: "rooms", title: "User rooms", under: "groups", load: () => import("./admin/user_rooms.js") },
  { id: "apps", title: "Applications", load: () => import("./admin/applications.js") },
  { id: "webhooks", title: "Webhooks", under: "apps", load: () => import("./admin/webhooks.js") },
  { id: "settings", title: "Settings", load: () => import("./admin/site.js") },
  { id: "texts", title: "Key-value settings", under: "settings", load: () => import("./admin/settings.js") },
  { id: "files", title: "File usage", under: "settings", load: () => import("./admin/file_usage.js") },
  { id: "setup", title: "Setup", under: "settings", load: () => import("./admin/setup.js") },
  { id: "servers", title: "Servers", load: () => import("./admin/servers.js") },
  { id: "health", title: "Health", load: () => import("./admin/health.js") },
  { id: "account", title: t("Account settings"), all: true, under: "account", load: () => import("./account/account_page.js") },
];

const ANONYMOUS_CHECK_MS = 30_000;

const herald = new SessionClient(new URL("..", import.meta.url).href); // A reverse proxy may serve the page under a path.

// Retries a request until it succeeds or fails with a client error, because the server may still be starting.
/** @template T @param {() => Promise<T>} ask @returns {Promise<T>} */
const insist = (ask) =>
  herald.persist(() =>
    ask().catch((why) => {
      fill(byId("page"), make("p", { className: "gate soft", role: "status" }, t("Cannot reach the server. Retrying…")));
      throw why;
    }),
  );

// Waits for the module that handles a link. It resolves to undefined if the server no longer has that module.
/** @template T @param {() => Promise<T>} load */
const loadForLink = (load) => insist(() => load().catch(explainImport)).catch((why) => void toast(why.message));

// Shows nothing else until the server has ended the session of a user who has signed out.
async function finishSignOut() {
  if (!herald.isSigningOut) return;
  const heading = make("h1", {}, t("Signing out…")),
    words = make("p", { role: "alert" });
  fill(byId("page"), make("main", "gate delayed", make("form", "form", heading, words)));
  const message = await herald.persist(() =>
    herald.finishSignOut().catch((why) => {
      heading.textContent = t("You are not signed out yet");
      words.textContent = t(
        "{reason} This page keeps trying to sign you out. If you close it, it tries again on your next visit. On a shared computer, wait until this message disappears, or delete the browser's cookies.",
        { reason: why.message },
      );
      throw why;
    }),
  );
  if (message) toast(message);
}

async function signOut() {
  if (!herald.hasUnsentInAnyTab) return herald.signOut();
  box(
    t("Sign out?"),
    make("p", {}, t("Some of your drafts, messages or changes have not been sent. Signing out discards them.")),
    form([], t("Discard and sign out"), () => herald.signOut(), focusedCloser(t("Cancel"))),
  );
}

/**
 * Shows the session's state: the account menu, and the dialog that asks for the password. An ended session hides everything else.
 * @param {AppPage} page @param {AbortSignal} left
 */
function showSession(page, left) {
  let [shownState, shownUser] = ["active", ""];
  let asking = new AbortController();
  const draw = () => {
    const { state, me, fullName } = herald,
      user = JSON.stringify([me?.login, fullName, herald.avatar]);
    if (user !== shownUser) {
      if (me) drawAccount(page, byId("me"));
      else fill(byId("me"), make("button", { className: "main", onclick: page.signIn }, t("Sign in")));
    }
    shownUser = user;
    byId("me").classList.toggle("has-apps", herald.hasApps || herald.hasGrants);
    if (state === shownState) return;
    shownState = state;
    for (const part of document.querySelectorAll("#page, #tabs, #me, dialog"))
      part.classList.toggle("concealed", state === "ended");
    if (state === "ended") byId("toasts").replaceChildren();
    asking.abort();
    // Chromium returns the focus to a field in another dialog, but not the caret, so typing would have no effect.
    const field = document.querySelector("dialog:not(.concealed) :focus");
    if (field instanceof HTMLElement) {
      field.blur();
      field.focus();
    }
    const { signal } = (asking = new AbortController());
    if (state === "ended") signInAgain(page, signal);
    if (state === "confirming")
      import("./account/account_dialogs.js")
        .then(
          ({ confirmSession }) => confirmSession(page, signal),
          () => signal.aborted || signInAgain(page, signal),
        )
        .then(() => signal.aborted || herald.decline());
  };
  herald.on("change", draw, left);
  draw();
  herald.check();
}

// Shows an admin the server's problems in a banner, and flags the Servers tab while the cluster has a problem.
/** @param {AppPage} page @param {AbortSignal} left */
async function watchServers(page, left) {
  /** @type {import("./admin/problems.js").Banner | undefined} */
  let banner;
  page.refreshBanner = (withReminders) => banner?.refresh(withReminders);
  for (; !left.aborted && herald.me?.admin; await pause(3000).then(untilAttended)) {
    if (document.hidden || herald.state !== "active") continue;
    await Promise.allSettled([
      import("./admin/problems.js").then(({ Banner }) => (banner ??= new Banner(page, left)).refresh()),
      import("./admin/server_status.js").then(({ glance }) => glance()),
    ]);
  }
}

// Shows the site's current logo in the header, and gives iOS the site's name for the home screen.
function watchBranding() {
  /** @type {number | undefined} */
  let shown;
  herald.on("change", () => {
    byId("app-name").setAttribute("content", siteName(herald.about));
    if (shown === herald.about.logo) return;
    shown = herald.about.logo;
    document.querySelector(".place .logo")?.remove();
    document.querySelector(".place")?.prepend(logoOf(herald.about));
  });
}

// Keeps `about` current. An anonymous reader gets no events about settings, and must sign in once there is nothing to read.
/** @param {AppPage} page @param {AbortSignal} left */
async function watchAbout(page, left) {
  const load = () => herald.loadAbout().catch(() => {});
  herald.on("wake", load, left);
  if (herald.me) return;
  let wasOffline = false;
  const changed = () => {
    // A server that no longer admits anonymous readers ends their subscriptions. It may still be restarting.
    if (herald.offline && !wasOffline) herald.persist(() => herald.loadAbout(), left).catch(() => {});
    wasOffline = herald.offline;
    if (admitsAnonymous(page.about)) return;
    page.signIn();
    toast(t("The public stream can no longer be read anonymously."));
  };
  herald.on("change", changed, left);
  const due = () => pause(ANONYMOUS_CHECK_MS).then(untilAttended);
  for (await due(); !left.aborted; await due()) await load();
}

// Finds out whether the user may open any application. An admin may give the user access later.
/** @param {AbortSignal} left */
function watchApps(left) {
  if (!herald.me) return;
  herald.persist(() => herald.loadApps(), left).catch(() => {});
  herald.on("wake", () => herald.hasApps || herald.loadApps().catch(() => {}), left);
}

/**
 * Returns whether the navigation bar offers a tab. Users who have applications are not offered a chat that is off.
 * @param {string} id @param {ChatUse} chat
 */
const isOffered = (id, chat) =>
  id === "my-apps" ? herald.hasApps || herald.hasGrants : herald.me?.admin || !herald.hasApps || chat !== "off";

// Whether the user has typed into a form. The chat stores its drafts, but other forms do not.
let edited = false;

// Reloads the page without asking, unless that would discard the user's work. Returns whether it does.
/** @param {string} reason */
const reloadIfIdle = (reason) => !edited && !document.querySelector("dialog[open]") && reloadOnce(herald, reason);

/**
 * Reloads the page once the server has other scripts. If that would discard the user's work, it offers to reload instead.
 * @param {AbortSignal} left @param {boolean} isFresh The page has just been loaded, so its first connection needs no check.
 */
function watchVersion(left, isFresh) {
  edited = false;
  const offer = make(
    "p",
    { className: "page-notice", role: "status" },
    `${t("A new version is available.")} `,
    make("button", { className: "link", onclick: () => herald.reload() }, t("Reload")),
  );
  const check = async () => {
    // All browsers recover at once after a restart. A hidden tab checks when it is shown.
    const stamp = !document.hidden && (await serverStamp(herald));
    if (stamp && stamp !== ownStamp() && !left.aborted && !reloadIfIdle(`version ${stamp}`)) byId("page").prepend(offer);
  };
  /** @param {Event} event */
  const typed = ({ target, isTrusted }) =>
    (edited ||= isTrusted && !(/** @type {Element} */ (target).closest(".chat, [role=search]")));
  byId("page").addEventListener("input", typed, { signal: left });
  // The subscription's first connection also starts a recovery.
  let connecting = true;
  const recovered = () => {
    if (!connecting || (herald.hasSubscribed && !isFresh)) check();
    connecting &&= !herald.hasSubscribed;
  };
  herald.on("change", () => (connecting &&= !herald.offline), left);
  herald.on("recover", recovered, left);
}

/**
 * Loads a tab's scripts, and opens the tab in `root`. If that fails, it says so.
 * @param {(typeof TABS)[number]} tab @param {HTMLElement} root @param {AppPage} page @param {AbortSignal} left
 * @param {() => void} openAgain Replaces `root`. @returns {Promise<Opened>}
 */
async function openTab(tab, root, page, left, openAgain) {
  /** @param {string} text */
  const refuse = (text) => {
    fill(root, make("main", "gate", make("div", "failure", make("h1", {}, tab.title), make("p", { role: "alert" }, text))));
    return {};
  };
  if (tab.id === "stream" && isOldBrowser())
    return refuse(
      t("This browser is too old for the chat. Update it, or use another browser. You can still sign in to applications."),
    );
  let isUnreadable = false;
  const module = await tab.load().catch((why) => void (isUnreadable = why instanceof SyntaxError));
  if (left.aborted) return {};
  // Some of an admin's tabs import modules of the chat.
  if (isUnreadable && isOldBrowser()) return refuse("This browser is too old for this page. Update it, or use another browser.");
  if (module) return module.open(root, page);
  const reason = herald.offline
    ? t("This page could not be loaded. The server did not respond.")
    : t("This page could not be loaded. The download of its scripts or styles failed.");
  const failure = loadFailure(new Error(reason), async (byUser) => {
    if (await tab.load().catch(() => null)) return void (root.isConnected && openAgain());
    // The server may have other scripts by now.
    const stamp = await serverStamp(herald);
    if (stamp && byUser) herald.reload();
    else if (stamp) reloadIfIdle(`failure ${stamp}`);
  });
  failure.prepend(make("h1", {}, tab.title));
  fill(root, make("main", "gate", failure));
  return { shown: () => herald.recoverLater() };
}

// Tells the style sheets which kind of view is shown. With :has(), each change in a view would restyle much of the page.
/** @param {HTMLElement} [root] */
function announceView(root) {
  for (const kind of ["chat", "admin", "health", "setup"])
    document.documentElement.classList.toggle(`shows-${kind}`, Boolean(root?.classList.contains(kind)));
}

/** @param {boolean} isShown */
function showTabs(isShown) {
  byId("tabs").hidden = !document.documentElement.classList.toggle("has-tabs", isShown);
}

// Shows the tabs. Resolves when the user signs out or an anonymous reader chooses to sign in.
/** @param {About} about @param {boolean} isFresh The page has just been loaded. @returns {Promise<void>} */
function stay(about, isFresh) {
  const tabs = TABS.filter(({ id, all }) => (all ? id === "stream" || herald.me : herald.me?.admin)),
    left = new AbortController();
  /** @type {Map<string, {root: HTMLElement, opened: Promise<Opened>}>} */
  const open = new Map();
  let current = tabs[0],
    status = { room: "", unread: "", chat: /** @type {ChatUse} */ ("") },
    shownTabs = "";
  const drawTabs = () => {
    const active = current.under || current.id,
      offered = tabs.filter(({ id, under }) => !under && (id === active || isOffered(id, status.chat))),
      look = JSON.stringify([active, offered]);
    if (look === shownTabs) return;
    shownTabs = look;
    showTabs(offered.length > 1);
    fill(
      byId("tabs"),
      ...offered.map(({ id, title, all }) =>
        make(
          "a",
          {
            href: `#${id}`,
            lang: all ? undefined : "en",
            "data-unread": `: ${t("unread messages")}`,
            "aria-current": id === active ? "page" : undefined,
          },
          icon(id),
          title,
        ),
      ),
    );
  };
  // The chat's subscription notices an outage behind every tab. The chat has its own notice.
  const offline = make("p", { className: "page-notice offline", role: "status" });
  const noAdmin = make("p", { className: "page-notice no-admin small", role: "status" }, ...noAdminHint());
  const drawStatus = () => {
    if (left.signal.aborted) return;
    drawTabs();
    if (about.has_admin || herald.me?.admin) noAdmin.remove();
    else if (!noAdmin.isConnected) offline.after(noAdmin);
    const notice = herald.offline && current !== tabs[0] ? t("Reconnecting… This page may be out of date.") : "";
    if (offline.textContent !== notice) offline.textContent = notice;
    const view = `${status.unread && `(${status.unread}) `}${(current === tabs[0] && status.room) || current.title}`;
    document.title = `${herald.state === "ended" ? t("Session ended") : view} · ${siteName(about)}`;
    if (byId("place").textContent !== siteName(about)) byId("place").textContent = siteName(about);
    byId("tabs").classList.toggle("has-unread", status.unread !== "" && current !== tabs[0]);
  };
  return new Promise((done) => {
    const leave = () => {
      left.abort();
      for (const [, { opened }] of open) opened.then((tab) => tab.close?.());
      for (const dialog of document.querySelectorAll("dialog")) dialog.close();
      for (const id of ["page", "me", "toasts"]) byId(id).replaceChildren();
      showTabs(false);
      announceView();
      done();
    };
    /** @type {AppPage} */
    const page = {
      herald,
      about,
      signIn: leave,
      signOut,
      refreshBanner: () => {},
      setStatus: (room, unread, chat) => {
        status = { room, unread, chat };
        drawStatus();
      },
      chooseStart: (chat) => {
        page.startsWithApps ??= me && chat !== "used" ? herald.hasApps : false;
        if (location.hash || page.startsWithApps === false) return true;
        if (page.startsWithApps) show();
        return false;
      },
    };
    /** @param {typeof current} tab */
    const load = (tab) => {
      const root = make("div", { hidden: true, lang: tab.all ? undefined : "en" }),
        here = { root, opened: openTab(tab, root, page, left.signal, () => (root.remove(), open.delete(tab.id), show())) };
      open.set(tab.id, here);
      byId("page").append(root);
      return here;
    };
    const show = async () => {
      if (page.startsWithApps && !location.hash) history.replaceState(null, "", "#my-apps");
      const [id, query] = location.hash.slice(1).split("?");
      const tab = (current = tabs.find((one) => one.id === id) || tabs[0]),
        here = open.get(tab.id) ?? load(tab);
      // The chat also runs behind the other tabs, to count unread messages and to notify.
      if (!open.has(tabs[0].id)) load(tabs[0]);
      for (const [, { root }] of open) root.hidden = root !== here.root;
      drawStatus();
      announceView(here.root);
      const opened = await here.opened;
      // A view that has just loaded has only now set its classes.
      if (tab === current && !left.signal.aborted) announceView(here.root);
      opened.shown?.(new URLSearchParams(query));
    };
    const retry = () => {
      for (const button of open.get(current.id)?.root.querySelectorAll("button.retry") ?? [])
        /** @type {HTMLElement} */ (button).click();
    };
    const { me } = herald;
    byId("page").replaceChildren(offline);
    showSession(page, left.signal);
    watchServers(page, left.signal);
    watchAbout(page, left.signal);
    watchApps(left.signal);
    if (me?.connected && about.provider)
      herald.load(loadRenewal, left.signal).then(
        ({ watchLapse }) => watchLapse(page, left.signal),
        () => {},
      );
    watchVersion(left.signal, isFresh);
    herald.on("change", () => (me && !herald.me ? leave() : drawStatus()), left.signal);
    herald.on("recover", retry, left.signal);
    addEventListener("hashchange", show, { signal: left.signal });
    show();
  });
}

// Returns the owner of a password link. If the link is no longer valid, explains that and resolves to null afterwards.
/** @param {string} link @returns {Promise<{login: string, name: string, admin?: true} | null>} */
async function linkOwner(link) {
  const owner = await insist(() => herald.request("POST", "/v1/links/check", { link })).catch(() => null);
  if (owner) return owner;
  const module = await loadForLink(() => import("./account/invalid_link.js"));
  await module?.explainInvalidLink();
  return null;
}

const loadRenewal = () => import("./account/provider_renewal.js");
const loadVerification = () => loadForLink(() => import("./account/account_email.js"));

// The Back button and a restored browser session take the page from the cache, without asking the server.
const isRestored = () =>
  /** @type {PerformanceNavigationTiming[]} */ (performance.getEntriesByType("navigation"))[0]?.type === "back_forward";

// Stores the translations for sw.js, which runs while no page is open.
async function shareTexts() {
  const { scope } = await navigator.serviceWorker.ready;
  if (known.size) await (await caches.open(scope)).put("texts", new Response(JSON.stringify([...known])));
  else await caches.delete(scope);
}

async function start() {
  byId("tabs").setAttribute("aria-label", t("Pages"));
  document.querySelector(".loading")?.replaceChildren(t("Loading… If nothing happens, reload the page."));
  shareTexts().catch(() => {});
  // Pasting a link into an open page changes only the fragment, which does not load the page again.
  addEventListener("hashchange", () => /^#(link|verify|signup)=./.test(location.hash) && location.reload());
  // A click on a notification also reaches a tab that shows the sign-in form, which then continues to the room.
  navigator.serviceWorker?.addEventListener("message", ({ data }) => {
    if (data?.type === "clicked" && data.hash) location.hash = data.hash;
  });
  // A focused field that is removed fires no event, so the style sheets combine this class with :focus-within.
  byId("page").addEventListener("focusin", ({ target }) =>
    byId("page").classList.toggle("typing", target instanceof HTMLTextAreaElement),
  );
  watchAttention();
  watchBranding();
  await finishSignOut();
  const secret = pendingLink("link"),
    signup = pendingLink("signup");
  let verification = pendingLink("verify");
  const resume = () => insist(() => herald.resume()).catch(() => {});
  await Promise.all([insist(() => herald.loadAbout()), secret || resume()]);
  const { about } = herald;
  byId("place").textContent = document.title = siteName(about);
  if (herald.me?.renew && about.provider && !signup && !verification)
    await loadRenewal()
      .then(({ renewSilently }) => renewSilently(herald))
      .catch(() => {});
  const owner = secret ? await linkOwner(secret) : null;
  if (!owner) forgetLink("link");
  if (secret && !owner) await resume();
  /** @type {{login?: string, words?: string, isSpent?: true, hasSignedUp?: true, admin?: true} | undefined} */
  let prompt = owner ?? undefined;
  if (signup) {
    const module = await loadForLink(() => import("./account/signup.js"));
    prompt = { login: await module?.signUp(herald, signup, insist, signOut) };
  }
  if (verification && !herald.me) prompt = await (await loadVerification())?.confirmWithReceipt(herald, verification);
  if (prompt?.isSpent) verification = "";
  for (let link = owner ? secret : "", isFresh = herald.me !== null && !isRestored(); ; link = "", isFresh = false) {
    herald.showsLink = link !== "";
    const isFirstAdmin = link !== "" && !about.has_admin;
    const signsIn = !herald.me;
    if (signsIn) await gate({ herald, about, signIn: () => {}, signOut: async () => {} }, link, owner?.login, undefined, prompt);
    if (herald.me?.second_factor_step) {
      const module = await loadForLink(() => import("./account/enrolment.js"));
      await insist(async () => module?.enrol(herald.address, about, () => herald.signOut()));
      await finishSignOut();
      await resume();
      if (!herald.me) continue;
    }
    // Somebody may have become the admin while the form was open.
    if (signsIn && !about.has_admin) herald.loadAbout().catch(() => {});
    if (signsIn && !verification && about.mail && /** @type {Me | null} */ (herald.me)?.from_signup)
      await (await loadVerification())?.offerVerification(herald);
    prompt = undefined;
    if (isFirstAdmin && herald.me?.admin) history.replaceState(null, "", "#setup?start");
    if (herald.me?.needs_second_factor) history.replaceState(null, "", "#account");
    if (verification && herald.me && (await (await loadVerification())?.confirmAddress(herald, verification))) verification = "";
    await stay(about, isFresh);
    document.title = siteName(about);
    await finishSignOut();
    // The sign-in page offers only what the server allows now.
    await herald.loadAbout().catch(() => {});
  }
}

// Without theme.js, the styles may be missing too. The page then keeps asking for a reload.
if ("theme" in window) start();
