// The server's list of problems (GET /v1/status), as a banner above every page of an admin. The Health page shows the same list.
// The banner also leads to an unfinished setup guide and to waiting sign-up requests.
import { byId, day, fill, hour, make, name } from "../dom.js";
import { Herald, Refused } from "../herald.js";

// The words in this setting record the progress of the setup guide, so that every device offers an unfinished guide.
export const SETUP = "herald.setup";
export const FINISHED = "finished";
// The problems that an admin can repair on the Settings page.
const IN_SETTINGS = ["open", "history", "eviction", "file_space"];

/** @param {string | number} time */
export const moment = (time) => `${day(+new Date(time))}, ${hour(+new Date(time))}`;

// The server's texts are written for the log, without a capital letter or a full stop. A command keeps its spelling.
/** @param {string} text */
export const sentence = (text) =>
  text.replace(/^(?!herald)[a-z](?=[a-z]* )/, (letter) => letter.toUpperCase()).replace(/[^.!?]$/, "$&.");

/** @param {ListedProblem} problem @param {Content} more Follows the text. */
export const problemItem = ({ name: id, severity, summary, cause, remedy, node }, ...more) =>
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
      make(
        "p",
        "problem-details",
        sentence(remedy),
        " ",
        IN_SETTINGS.includes(id) && make("a", { href: "#settings" }, "Go to Settings"),
      ),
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
      (withReminders || ++this.#refreshes % 10 === 0) && this.#loadRequests(),
    ]);
    this.#draw();
  }

  async #loadRequests() {
    this.#requests = (
      await this.#client.request("GET", "/v1/sessions/self", undefined, { Prefer: "session-details" })
    ).signup_requests;
  }

  async #loadProblems() {
    /** @type {ServerStatus | null} A node of an earlier release has no list. */
    const status = await this.#client.request("GET", "/v1/status").catch((why) => {
      if (why instanceof Refused && why.status === 404) return null;
      throw why;
    });
    this.#problems = status?.problems ?? [];
    // If the server becomes open again, that is news.
    if (status?.private && this.#problems.every(({ severity }) => severity !== "notice"))
      localStorage.removeItem(this.#dismissedKey);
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

  /** @param {ListedProblem} notice */
  #dismissButton({ name: id, summary }) {
    const onclick = () => {
      localStorage.setItem(this.#dismissedKey, [...this.#dismissed, id].join(" "));
      this.#draw();
      /** @type {HTMLElement | null} */ (byId("tabs").querySelector("[aria-current]"))?.focus();
    };
    return make("button", { className: "link", "aria-label": `Dismiss: ${summary}`, onclick }, "Dismiss");
  }

  #draw() {
    const shown = this.#problems.filter(({ severity, name: id }) => severity !== "notice" || !this.#dismissed.includes(id));
    if (!differs(this.#list, [shown, this.#inSetup, this.#requests])) return;
    const hadFocus = this.#list.contains(document.activeElement),
      summaries = shown.map(({ summary }) => sentence(summary)).join(" ");
    fill(
      this.#list,
      ...shown.map((one) => problemItem(one, one.severity === "notice" && this.#dismissButton(one))),
      this.#requests &&
        make("li", "reminder", make("a", { href: "#signups?requests" }, `Waiting sign-up requests: ${this.#requests}`)),
      this.#inSetup &&
        make("li", "reminder", "The setup is not finished. ", make("a", { href: "#setup?start" }, "Continue the setup")),
    );
    this.#element.hidden = !this.#list.firstChild;
    if (differs(this.#announcer, summaries)) this.#announcer.textContent = summaries;
    if (hadFocus) this.#element.focus();
  }
}
