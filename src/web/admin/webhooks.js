// The Webhooks admin page: adds, pauses and deletes incoming and outgoing webhooks.
import { copyList } from "./app_values.js";
import { box, button, closer, form, inRow, make, name, toast } from "../dom.js";
import { Refused } from "../herald.js";
import { address, byName, list, search } from "../list.js";
import { SITE_FILE_RESTORES } from "./manual.js";
import { checkbox, columns, confirmDiscard, discardEdits, Entry, guardEdits, lockDialog, panel } from "../panel.js";
import { withRelease } from "./reserved_logins.js";
import { GENERAL } from "./room_options.js";

// The label and the explanation of each type.
const TYPES = {
  incoming: ["Incoming", "Another program posts to a room. It works with tools made for Slack."],
  messages: ["Outgoing: messages", "This server sends the messages of a room to a URL."],
  accounts: ["Outgoing: accounts", "This server sends changes of users and groups to a URL."],
};

/** @param {Webhook} webhook */
const typeOf = (webhook) => (webhook.direction === "incoming" ? "incoming" : webhook.accounts ? "accounts" : "messages");

// An outgoing webhook loses nothing while its room has no new messages.
/** @param {Webhook} webhook */
function stateOf({ paused, error, direction, failing_since: since }) {
  if (paused || !error) return paused ? "Paused" : "";
  return direction === "incoming" || since ? "Failing" : "Idle";
}

/** @param {Herald} herald @returns {Promise<Webhook[]>} */
const allWebhooks = async (herald) => (await herald.request("GET", "/v1/webhooks")).webhooks;

// --- adding ---------------------------------------------------------------------------------------------------

// Shows the URL or the signing secret of a new webhook, which the server never returns again.
/** @param {Webhook} webhook */
function showSecret(webhook) {
  const done = closer("Done");
  done.className = "main";
  const advice = webhook.secret
    ? "Copy the secret into the receiver now. It will not be shown again."
    : "Copy the URL now. It will not be shown again, and anyone who has it can post to the room.";
  const values = copyList([webhook.secret ? ["Signing secret", webhook.secret] : ["Webhook URL", webhook.url]]);
  lockDialog(box(`Added ${webhook.name}`, make("p", {}, advice), values, inRow(done)));
}

/**
 * Adds a webhook, and its bot if no account has that login. The server checks the bot last,
 * so a refused webhook leaves no bot behind.
 * @param {Herald} herald @param {Record<string, string | boolean>} fields @returns {Promise<Webhook>}
 */
async function addWebhook(herald, fields) {
  try {
    return await herald.request("POST", "/v1/webhooks", fields);
  } catch (why) {
    if (!(why instanceof Refused) || why.status !== 422 || why.field !== "as") throw why;
  }
  const login = `${fields.as}`;
  await withRelease(herald, login, () => herald.request("POST", "/v1/identities", { login, bot: true })).catch((why) => {
    if (why instanceof Refused && why.field === "login") why.field = "as";
    throw why;
  });
  return herald.request("POST", "/v1/webhooks", fields);
}

// Returns the API's name for a room. Admins may type General and user rooms without their "@". A group takes precedence,
// so that a user cannot receive its alerts by creating a room with the same name.
/** @param {Herald} herald @param {string} typed */
async function roomAddress(herald, typed) {
  if (/^@|^[0-9a-f-]{36}$/i.test(typed)) return typed;
  return herald.request("GET", `/v1/groups?name=${encodeURIComponent(typed)}`).then(
    () => typed,
    (why) => (why.status === 404 ? `@${typed}` : typed),
  );
}

/** @param {Herald} herald @param {(webhook: Webhook) => void} added */
function addDialog(herald, added) {
  let type = "incoming";
  const usedFields = () => ({ to: type !== "accounts", as: type === "incoming", url: type !== "incoming" });
  const showFields = () => {
    for (const [field, used] of Object.entries(usedFields())) {
      const input = /** @type {HTMLInputElement} */ (whole.elements.namedItem(field));
      input.disabled = !used;
      /** @type {HTMLElement} */ (input.parentElement).hidden = !used;
    }
  };
  const choices = Object.entries(TYPES).map(([value, [label, hint]]) => {
    const onchange = () => {
      type = value;
      showFields();
    };
    return checkbox(label, hint, { type: "radio", name: "type", checked: value === type, onchange }).whole;
  });
  const whole = form(
    [
      { name: "name", label: "Name", hint: "Letters, digits, dots, hyphens and underscores. The members of the room see it." },
      make("fieldset", {}, make("legend", {}, "Type"), ...choices),
      {
        name: "to",
        label: "Room",
        hint: "The name of a room, such as General. If a group has the same name, put @ before a user room’s name.",
      },
      { name: "as", label: "Post as", hint: "The username of a bot. A new bot is created if nobody has this username." },
      { name: "url", label: "URL", type: "url" },
    ],
    "Add webhook",
    async (values) => {
      /** @type {Record<string, string | boolean>} */
      const fields = { name: values.name.trim() };
      for (const [field, used] of Object.entries(usedFields())) if (used) fields[field] = values[field].trim();
      if (type === "accounts") fields.accounts = true;
      else fields.to = await roomAddress(herald, values.to.trim());
      const webhook = await addWebhook(herald, fields);
      dialog.close();
      added(webhook);
    },
    closer("Cancel"),
  );
  showFields();
  const dialog = box("Add webhook", whole);
}

// --- one webhook ----------------------------------------------------------------------------------------------

// Links to the page that can repair a room. The API puts "@" before the names of General and of user rooms.
/** @param {Webhook} webhook */
function roomLink({ to, group = "" }) {
  const tab = to?.startsWith("@") && group !== GENERAL ? "rooms" : "groups";
  return to ? make("a", { href: address(tab, { open: group }) }, name(to)) : "Deleted";
}

/** @param {Webhook} webhook */
const botLink = ({ as }) => (as ? make("a", { href: address("people", { begins: as }) }, name(as)) : "Deleted");

/** @param {Webhook} webhook */
function facts(webhook) {
  const rows = [
    ["Status", stateOf(webhook) || "Active"],
    ["Room", !webhook.accounts && roomLink(webhook)],
    ["Posts as", webhook.direction === "incoming" && botLink(webhook)],
    ["Skipped events", webhook.skipped?.toLocaleString()],
    ["Created", new Date(webhook.created_at).toLocaleString(undefined, { dateStyle: "medium", timeStyle: "short" })],
  ];
  return make("dl", "values", ...rows.flatMap(([title, value]) => (value ? [make("dt", {}, title), make("dd", {}, value)] : [])));
}

/**
 * @param {Herald} herald @param {string} id The name of the webhook.
 * @param {{close: () => void, changed: () => Promise<void>}} on
 */
async function details(herald, id, on) {
  const webhook = (await allWebhooks(herald)).find((one) => one.name.toLowerCase() === id.toLowerCase());
  if (!webhook) throw new Refused(404, { detail: "No webhook has this name." }, 0);
  const entry = new Entry(herald, `/v1/webhooks/${webhook.name}`);
  /** @param {{paused?: boolean, url?: string}} patch @param {string} news */
  const change = async (patch, news) => {
    if (!patch.url && whole.querySelector(".unsaved") && !(await confirmDiscard())) return;
    await entry.change(patch);
    discardEdits();
    await on.changed();
    toast(news);
  };
  const consequence =
    webhook.direction === "incoming"
      ? "Its URL stops working at once. Its bot and its messages remain."
      : "Nothing more is sent to its URL.";
  const remove = () => entry.remove(webhook.name, [make("p", {}, consequence), make("p", {}, SITE_FILE_RESTORES)], on.close);
  const { error, paused } = webhook;

  const whole = panel(on.close, name(webhook.name), make("span", "mark", TYPES[typeOf(webhook)][0]));
  if (error) whole.append(make("p", "note small", `${error[0].toUpperCase()}${error.slice(1)}.`));
  whole.append(facts(webhook));
  if (webhook.direction === "outgoing") {
    const fields = form([{ name: "url", label: "URL", type: "url", value: webhook.url }], "Save", ({ url }) =>
      change({ url: url.trim() }, "Saved."),
    );
    whole.append(guardEdits(fields, () => fields.querySelector("input")?.value !== webhook.url));
  }
  // Resuming an active webhook ends its wait for the next attempt, and the problem about its skipped events.
  const retry = button("Retry now", () => change({ paused: false }, "Retrying."));
  const dismiss = button("Dismiss", async () => {
    await entry.change({ paused: false });
    // The status follows a moment later, so reading it now could bring the button back.
    dismiss.remove();
    whole.querySelector("h2")?.focus();
    toast("Dismissed.");
  });
  whole.append(
    make(
      "section",
      "row",
      button(paused ? "Resume" : "Pause", () => change({ paused: !paused }, paused ? "Resumed." : "Paused.")),
      !paused && (webhook.failing_since ? retry : webhook.skipped_at && dismiss),
      make("span", "grow"),
      make("button", { className: "alarm", onclick: remove }, "Delete…"),
    ),
  );
  return whole;
}

// --- the page -------------------------------------------------------------------------------------------------

/** @param {Webhook} webhook @param {boolean} current */
const listEntry = (webhook, current) =>
  make(
    "li",
    {},
    make(
      "a",
      { href: address("webhooks", { open: webhook.name }), "aria-current": current ? "true" : undefined },
      make(
        "span",
        {},
        name(webhook.name),
        make("span", "soft line", TYPES[typeOf(webhook)][0], webhook.to && " · ", webhook.to && name(webhook.to)),
      ),
      stateOf(webhook) && make("span", "mark", stateOf(webhook)),
    ),
  );

/** @type {Tab} */
export const open = (root, { herald }) => {
  let opened = "";
  const close = () => (location.hash = "webhooks");
  const body = make("ul", "keys");
  const wanted = () => find.input.value.trim().toLowerCase();
  const webhooks = list(
    body,
    async () => ({
      rows: (await allWebhooks(herald))
        .filter((one) => `${one.name}\n${one.to ?? ""}`.toLowerCase().includes(wanted()))
        .sort((a, b) => byName(a.name, b.name)),
      next: null,
    }),
    (/** @type {Webhook} */ one) => listEntry(one, one.name === opened),
    (count) =>
      count ? [] : [wanted() ? "No matching webhooks." : "No webhooks yet. Add one to get alerts and build results in a room."],
  );
  const find = search("Search webhooks", "Name or room…", body, webhooks.load);

  /** @param {Webhook} webhook */
  const added = (webhook) => {
    find.input.value = "";
    location.hash = address("webhooks", { open: webhook.name });
    showSecret(webhook);
  };
  const look = columns(
    root,
    "Webhooks",
    "Let other programs post to rooms, or send them messages and account changes",
    [make("button", { className: "main", onclick: () => addDialog(herald, added) }, "Add webhook")],
    [find.whole],
    [body, webhooks.foot],
    close,
  );
  /** @returns {Promise<void>} */
  const show = () => {
    webhooks.load();
    return look(opened ? details(herald, opened, { close, changed: show }) : null, find.input);
  };
  return {
    shown: async (query) => {
      opened = query.get("open") || "";
      await show();
    },
  };
};
