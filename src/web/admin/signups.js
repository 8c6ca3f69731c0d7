// The admin page for sign-up links and the requests that await approval (#signups). #signups?new opens the form for a new link.
import { called } from "../avatar.js";
import { box, button, focusedCloser, inRow, make, name, toast } from "../dom.js";
import { date, list, people, rowButton } from "../list.js";
import { checkbox, confirmAction } from "../panel.js";
import { nameList } from "./batch.js";
import { GUEST_HINT } from "./guests.js";
import { Selection } from "./selection.js";
import { perhaps } from "./server_status.js";
import { createLink, expiry, roomsAndGroups } from "./signup_link.js";

const STATES = { active: "", used_up: "used up", expired: "expired", ended: "ended" };
const HOW_TO_DECIDE = "Tick the requests that you want to approve or reject.";

/** @param {Content} parts */
const details = (...parts) => make("span", "soft small line", name(parts.filter(Boolean).join(" · ")));

/** @param {{guest?: boolean}} item */
const guestMark = ({ guest }) => guest && make("span", "mark", "Guest");

// A newcomer chooses the username and may choose the name, so the admin needs the facts that the provider has confirmed.
/** @param {SignupRequest} request */
const providerFacts = ({ provider_subject: subject, email, email_verified: verified }, provider = "the provider") =>
  subject ? [email && !verified && "address not verified", `ID at ${provider}: ${subject}`] : [];

class RequestSelection extends Selection {
  /** @param {Herald} herald @param {HTMLElement} body @param {() => void} changed */
  constructor(herald, body, changed) {
    super(body, changed, [
      ["Approve…", () => this.#decide(true)],
      ["Reject…", () => this.#decide(false)],
    ]);
    this.herald = herald;
  }

  /** @param {boolean} approves */
  #decide(approves) {
    const requests = this.chosen();
    const asGuest = checkbox(requests.length > 1 ? "Approve as guests" : "Approve as a guest", GUEST_HINT);
    /** @param {Person} request */
    const send = ({ uuid }) =>
      this.herald.request(
        approves ? "POST" : "DELETE",
        `/v1/signup-requests/${uuid}${asGuest.input.checked ? "?guest=true" : ""}`,
      );
    const confirm = button(
      approves ? "Approve" : "Reject",
      () => this.apply(dialog, requests, approves ? "approved" : "rejected", send),
      { className: approves ? "main" : "main alarm" },
    );
    const notice = /** @type {SessionClient} */ (this.herald).about.mail
      ? `Users who gave an address get an e-mail (${requests.filter(({ email }) => email).length} in all).`
      : "The users are not notified.";
    const dialog = box(
      approves ? `Approve ${people(requests.length)}?` : `Reject ${people(requests.length)}?`,
      nameList(requests, (index) => (requests[index].guest ? ", as a guest" : "")),
      approves && requests.some((request) => request.provider_subject && !request.guest) && asGuest.whole,
      make(
        "p",
        "soft",
        approves
          ? `Check that no username belongs to somebody else in one of your applications. ${notice}`
          : "This deletes the requests. The users are not notified.",
      ),
      inRow(confirm, focusedCloser("Cancel")),
    );
  }
}

/** @param {AppPage} page @param {() => void} reload */
function requestSection({ herald, about }, reload) {
  const body = make("tbody"),
    selection = new RequestSelection(herald, body, reload);
  /** @param {string} after */
  const ask = async (after) => {
    const { requests, next } = await herald.request("GET", `/v1/signup-requests?limit=100${after}`);
    return { rows: requests, next };
  };
  /** @param {SignupRequest} request */
  const row = (request) =>
    make(
      "tr",
      {},
      make("td", "pick", make("label", {}, selection.checkbox({ ...request, uuid: request.id, groups: [] }))),
      make(
        "td",
        {},
        make("b", {}, called(request.login)),
        " ",
        name(request.name),
        guestMark(request),
        details(
          roomsAndGroups(request),
          request.email,
          ...providerFacts(request, about.provider),
          date(request.created_at),
          request.created_from,
        ),
      ),
    );
  const { foot, load } = list(body, ask, row, (count) => [count ? HOW_TO_DECIDE : "No requests are waiting."], Infinity);
  const head = make("thead", {}, make("tr", {}, make("td", "pick", make("label", {}, selection.all)), make("th", {}, "User")));
  const whole = make(
    "section",
    "form",
    inRow(make("h2", "grow", "Waiting requests"), make("button", { onclick: reload }, "Refresh")),
    make("div", {}, make("div", "sheet rows", make("table", {}, head, body), foot), selection.bar),
  );
  return { whole, load };
}

/** @param {AppPage} page */
function linkSection({ herald }) {
  const body = make("ul", "choices"),
    heading = make("h2", { tabIndex: -1 }, "Links");
  /** @param {string} after */
  const ask = async (after) => {
    const { signups, next } = await herald.request("GET", `/v1/signups?limit=100${after}`);
    return { rows: signups, next };
  };
  /** @param {SignupLink} link */
  const remove = async ({ id }) => {
    const warning = "Nobody can use the link afterwards. Its accounts and waiting requests stay.";
    if (!(await confirmAction("Delete this sign-up link?", [warning], "Delete link"))) return false;
    await perhaps(herald.request("DELETE", `/v1/signups/${id}`));
    await load();
    heading.focus();
  };
  /** @param {SignupLink} link */
  const row = (link) => {
    const title = roomsAndGroups(link) || (link.guest ? "No room" : "No group"),
      isActive = link.state === "active";
    return make(
      "li",
      {},
      make(
        "div",
        "grow",
        make("b", {}, name(title)),
        guestMark(link),
        !isActive && make("span", "mark", STATES[link.state]),
        details(
          `${link.used.toLocaleString()} of ${link.uses.toLocaleString()} used`,
          isActive ? `Expires ${expiry(link)}` : `Created ${date(link.created_at)}`,
          isActive && link.needs_approval && "Needs approval",
        ),
      ),
      rowButton("Delete…", title, () => remove(link)),
    );
  };
  const { foot, load } = list(body, ask, row, (count) => [!count && "There are no sign-up links."], Infinity);
  return { whole: make("section", "form", heading, make("div", "sheet rows", body, foot)), load };
}

/** @type {Tab} */
export const open = (root, page) => {
  const reload = () => {
    requests.load();
    links.load();
    page.refreshBanner(true);
  };
  const requests = requestSection(page, reload),
    links = linkSection(page);
  // The button stays enabled, so that the focus returns to it.
  let opening = false;
  const create = async () => {
    if (opening) return;
    opening = true;
    await createLink(page, links.load).catch((why) => toast(why.message));
    opening = false;
  };
  root.className = "admin signups";
  root.append(
    make(
      "main",
      "single",
      make(
        "div",
        "head",
        make("div", "grow", make("h1", {}, "Sign-up links"), make("p", "soft", "With a link, users create their own accounts.")),
        make("a", { href: "#people" }, "Users"),
        make("button", { className: "main", onclick: create }, "New link"),
      ),
      requests.whole,
      links.whole,
    ),
  );
  return {
    shown: (query) => {
      reload();
      if (root.hidden) return;
      // Without the parameters in the address, the link in the banner also reloads the open page.
      history.replaceState(null, "", "#signups");
      if (query.has("new")) create();
    },
  };
};
