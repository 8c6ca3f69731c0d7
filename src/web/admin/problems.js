// The server's list of problems (GET /v1/status), as a banner above every page of an admin. The Health page shows the same list.
// The banner also leads to waiting sign-up requests, an unfinished setup guide and the first invitation. herald.css shows only
// the first entry that applies to the current page.
import { byId, day, fill, hour, make } from "../dom.js";
import { Herald } from "../herald.js";

// The words in this setting record the progress of the setup guide, so that every device offers an unfinished guide.
export const SETUP = "herald.setup";
export const FINISHED = "finished";
const INVITATION = { name: "invitation", summary: "You are the only user." };

/** @param {string | number} time */
export const moment = (time) => `${day(+new Date(time))}, ${hour(+new Date(time))}`;

// The server's texts are written for the log, without a capital letter or a full stop. A command keeps its spelling.
/** @param {string} text */
export const sentence = (text) =>
  text.replace(/^(?!herald)[a-z](?=[a-z]* )/, (letter) => letter.toUpperCase()).replace(/[^.!?]$/, "$&.");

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
  /** @type {typeof import("./remedies.js") | undefined} It is loaded with the first problem. */
  #remedies;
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
    this.#requests = (await this.#client.request("GET", "/v1/sessions/self")).signup_requests;
  }

  async #loadUsers() {
    const { identities } = await this.#client.request("GET", "/v1/identities?limit=2");
    this.#isAlone = identities.length === 1;
  }

  async #loadProblems() {
    /** @type {ServerStatus} */
    const status = await this.#client.request("GET", "/v1/status");
    if (status.problems.length > 0) this.#remedies ??= await import("./remedies.js");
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
      this.#remedies?.problemItem(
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
