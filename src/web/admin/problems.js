// The server's list of problems (GET /v1/status), as a banner above every page of an admin. The Health page shows the same list.
// The banner also leads to waiting sign-up requests, an unfinished setup guide and the first invitation. herald.css shows only
// the first entry that applies to the current page.
import { byId, day, fill, hour, make, name } from "../dom.js";
import { Herald } from "../herald.js";
import { seeManual } from "./manual.js";
import "./remedies.js";

// The words in this setting record the progress of the setup guide, so that every device offers an unfinished guide.
export const SETUP = "herald.setup";
export const FINISHED = "finished";
const INVITATION = { name: "invitation", summary: "You are the only user." };
const SETTINGS = ["#settings", "Go to Settings"];
const WEBHOOKS = ["#webhooks", "Go to Webhooks"];
// What an admin can do here instead of running a command: the command in the server's remedy, the advice, and its link.
const REMEDIES = [
  ["admin private", "Review the accounts, or set the option “open” for a public server.", ...SETTINGS],
  ["settings set herald.history.size", "Raise the size limit, or set an age limit.", ...SETTINGS],
  ["message purge --by LOGIN", "Set an age limit, or a size limit for all messages, which replaces the quota.", ...SETTINGS],
  ["settings set herald.files.size 0", "Free or add space on that disk, delete files, or turn uploads off.", ...SETTINGS],
  ["settings set herald.files.size", "Delete files, raise their size limit, or set an age limit.", ...SETTINGS],
  ["user modify ADMIN --email", "Add your e-mail address, and verify it.", "#account", "Go to Account settings"],
  [
    "mail test",
    `Check the mail server and the option smtp, and then send a test e-mail. ${seeManual("admin/mail.md")}`,
    "#health",
    "Go to Health",
  ],
  ["cluster remove ", "Start the node. If it is lost for good, remove it.", "#servers", "Go to Servers"], // A name follows.
  ["room join", "Check the webhook’s URL. Then delete it, or join its room and resume it.", ...WEBHOOKS],
  ["webhook resume", "Check the webhook’s URL and its receiver. Then resume the webhook, or retry it.", ...WEBHOOKS],
  ["webhook list", "Repair the webhook’s room or bot, or else pause or delete the webhook.", ...WEBHOOKS],
  [
    "app modify NAME --backchannel-logout",
    "Check the application, its log and its logout URL. Users may still be signed in there.",
    "#apps",
    "Go to Applications",
  ],
];

/** @param {string | number} time */
export const moment = (time) => `${day(+new Date(time))}, ${hour(+new Date(time))}`;

// The server's texts are written for the log, without a capital letter or a full stop. A command keeps its spelling.
/** @param {string} text */
export const sentence = (text) =>
  text.replace(/^(?!herald)[a-z](?=[a-z]* )/, (letter) => letter.toUpperCase()).replace(/[^.!?]$/, "$&.");

// The Health page adds the server's own words, which name the commands.
/** @param {string} remedy @param {boolean} inFull @returns {Content} */
function advice(remedy, inFull) {
  const [, text, href, label] = REMEDIES.find(([command]) => remedy.includes(`herald ${command}`)) ?? [];
  return [
    text ?? sentence(remedy),
    " ",
    href && !(inFull && href === "#health") && make("a", { href }, label),
    inFull && text && make("span", "soft small line", sentence(remedy)),
  ];
}

/** @param {ListedProblem} problem @param {boolean} inFull @param {Content} more Follows the text. */
export const problemItem = ({ name: id, severity, summary, cause, remedy, node }, inFull, ...more) =>
  make(
    "li",
    { className: severity === "notice" ? "problem notice" : "problem", "data-problem": id },
    make(
      "div",
      "grow",
      make(
        "p",
        {},
        make("b", {}, node && name(node), node && ": ", sentence(summary)),
        " ",
        make("span", "problem-details", sentence(cause)),
        make("a", { className: "problem-link", href: "#health" }, "Details"),
      ),
      make("p", "problem-details", ...advice(remedy, inFull)),
    ),
    ...more,
  );

// Returns whether `content` differs from the last call for this element. Redrawing only then keeps the focus and the selection.
/** @param {HTMLElement} place @param {unknown} content */
export const differs = (place, content) => place.dataset.told !== (place.dataset.told = JSON.stringify(content));

// Returns whether an account exists that is neither the user's own nor self-registered.
/** @param {Herald} client @param {Me | null} me @param {Privacy} privacy */
export async function hasAddedUsers(client, me, privacy) {
  /** @type {{identities: Person[]}} */
  const { identities } = await client.request("GET", "/v1/identities?limit=100");
  return identities.some(({ uuid, login }) => uuid !== me?.uuid && !privacy.self_registered.logins.includes(login));
}

export class Banner {
  /** @type {ListedProblem[]} */
  #problems = [];
  /** @type {boolean | undefined} Whether the setup guide is unfinished. It is undefined until the server has said. */
  #inSetup;
  /** @type {boolean | undefined} Whether the server had no added users when the page was opened. */
  #wasNew;
  /** @type {boolean | undefined} Whether the admin has the only account. */
  #isAlone;
  // The number of sign-up requests that await approval. The session reports it, and every tenth refresh reads it again.
  #requests;
  #refreshes = 0;
  // It shares the session cookie, but never asks for a password.
  #client;
  #dismissedKey;
  #page;
  #list = make("ul");
  // Screen readers announce only the summaries, because the figures in a cause keep changing.
  #announcer = make("p", { className: "unseen", role: "status" });
  #element = make("section", { id: "banner", lang: "en", hidden: true, tabIndex: 0, "aria-label": "Server status" }, this.#list);

  /** @param {AppPage} page @param {AbortSignal} left */
  constructor(page, left) {
    this.#page = page;
    this.#requests = /** @type {Me | null} */ (page.herald.me)?.signup_requests;
    this.#client = new Herald(page.herald.address);
    this.#dismissedKey = `dismissed notices ${page.herald.address}`;
    if (!left.aborted) byId("page").prepend(this.#element, this.#announcer);
  }

  // After a failure the banner stays as it is, because the problems have not been repaired.
  /** @param {boolean} [withReminders] The setup guide or the sign-up requests may have changed. */
  async refresh(withReminders = false) {
    await Promise.allSettled([
      this.#loadProblems(),
      (withReminders || this.#inSetup !== false) && this.#loadSetup(),
      this.#isAlone !== false && !this.#dismissed.includes(INVITATION.name) && this.#loadUsers(),
      (withReminders || ++this.#refreshes % 10 === 0) && this.#loadRequests(),
    ]);
    this.#draw();
  }

  async #loadRequests() {
    this.#requests = (
      await this.#client.request("GET", "/v1/sessions/self", undefined, { Prefer: "session-details" })
    ).signup_requests;
  }

  async #loadUsers() {
    const { identities } = await this.#client.request("GET", "/v1/identities?limit=2");
    this.#isAlone = identities.length === 1;
  }

  async #loadProblems() {
    /** @type {ServerStatus} */
    const status = await this.#client.request("GET", "/v1/status");
    this.#problems = status.problems;
  }

  // A new server needs the guide even if nobody has started it, as when `herald admin add` has promoted the first admin.
  async #loadSetup() {
    const client = this.#client,
      { settings } = await client.request("GET", `/v1/settings?limit=1&prefix=${SETUP}`);
    if (settings[0]?.key === SETUP) {
      const words = await (await client.ask("GET", `/v1/settings/${SETUP}`)).text();
      this.#inSetup = !words.split(" ").includes(FINISHED);
    } else {
      this.#wasNew ??= !(await hasAddedUsers(client, this.#page.herald.me, await client.request("GET", "/v1/privacy")));
      this.#inSetup = this.#wasNew;
    }
  }

  get #dismissed() {
    return localStorage.getItem(this.#dismissedKey)?.split(" ") ?? [];
  }

  set #dismissed(ids) {
    if (ids.length > 0) localStorage.setItem(this.#dismissedKey, ids.join(" "));
    else localStorage.removeItem(this.#dismissedKey);
  }

  /** @param {{name: string, summary: string}} notice */
  #dismissButton({ name: id, summary }) {
    const onclick = () => {
      this.#dismissed = [...this.#dismissed, id];
      this.#draw();
      /** @type {HTMLElement | null} */ (byId("tabs").querySelector("[aria-current]"))?.focus();
    };
    return make("button", { className: "link", "aria-label": `Dismiss: ${summary}`, onclick }, "Dismiss");
  }

  #draw() {
    const shown = this.#problems.filter(({ severity, name: id }) => severity !== "notice" || !this.#dismissed.includes(id));
    const invites = this.#isAlone && !this.#dismissed.includes(INVITATION.name);
    if (!differs(this.#list, [shown, this.#inSetup, this.#requests, invites])) return;
    const isUrgent = (/** @type {ListedProblem} */ one) => one.severity !== "notice" || one.name === "closed";
    const item = (/** @type {ListedProblem} */ one) =>
      problemItem(
        one,
        false,
        shown.length > 1 && make("a", { className: "problem-details", href: "#health" }, `${shown.length - 1} more in Health`),
        one.severity === "notice" && this.#dismissButton(one),
      );
    const invitation = invites && make("a", { href: "#signups?new" }, "Invite users");
    const hadFocus = this.#list.contains(document.activeElement),
      summaries = shown.map(({ summary }) => sentence(summary)).join(" ");
    fill(
      this.#list,
      ...shown.filter(isUrgent).map(item),
      this.#requests &&
        make("li", "reminder", make("a", { href: "#signups?requests" }, `Waiting sign-up requests: ${this.#requests}`)),
      this.#inSetup
        ? make(
            "li",
            "reminder",
            "The setup is not finished. ",
            make("a", { href: "#setup?start" }, "Continue the setup"),
            invitation,
          )
        : invitation && make("li", "invitation", INVITATION.summary, invitation, this.#dismissButton(INVITATION)),
      ...shown.filter((one) => !isUrgent(one)).map(item),
    );
    this.#element.hidden = !this.#list.firstChild;
    if (differs(this.#announcer, summaries)) this.#announcer.textContent = summaries;
    if (hadFocus) this.#element.focus();
  }
}
