// The E-mail section of the Health page: the state of the mail queue, unsent invitations, a test e-mail, and the e-mails
// about missed messages.
import { box, button, closer, fill, form, inRow, make, name, toast } from "../dom.js";
import { moment } from "./problems.js";
import { writeText } from "./settings.js";
import { seeManual } from "./manual.js";

/** @param {Herald} herald */
export function sendTest(herald) {
  const dialog = box(
    "Send test e-mail",
    make("p", "soft", "If the mail server refuses it, you see its reply here."),
    form(
      [{ name: "to", label: "Recipient", inputMode: "email", autocomplete: "email" }],
      "Send",
      async ({ to }) => {
        await herald.request("POST", "/v1/mail/test", { to: to.trim() });
        dialog.close();
        toast("The mail server accepted the test e-mail.");
      },
      closer("Cancel"),
    ),
  );
}

/** @typedef {{login: string, email: string, state: "waiting" | "failed", error?: string}} Unsent */

/** @param {string} title @param {Unsent[]} invitations */
const invitationList = (title, invitations) =>
  invitations.length &&
  make(
    "section",
    {},
    make("h3", {}, `${title} (${invitations.length.toLocaleString()})`),
    make(
      "div",
      { className: "picklist", tabIndex: 0, role: "region", "aria-label": title, style: "overflow-wrap: anywhere" },
      make(
        "table",
        {},
        ...invitations.map(({ login, email, error }) =>
          make(
            "tr",
            {},
            make(
              "td",
              {},
              name(login),
              make("span", "soft small line", name(email)),
              error && make("span", "wrong small line", name(error)),
            ),
          ),
        ),
      ),
    ),
  );

/** @param {Herald} herald */
async function showUnsent(herald) {
  /** @type {Unsent[]} */
  const all = [];
  for (let after = ""; ;) {
    const { invitations, next } = await herald.request("GET", `/v1/mail/invitations?limit=1000${after}`);
    all.push(...invitations);
    if (!next) break;
    after = `&after=${encodeURIComponent(next)}`;
  }
  const failed = all.filter(({ state }) => state === "failed");
  box(
    "Unsent invitations",
    !all.length && make("p", "soft", "No invitations are waiting or have failed."),
    invitationList("Failed", failed),
    failed.length &&
      make(
        "p",
        "soft small",
        "Fix the cause, and send invitation e-mails again with “Only users whose invitation was not sent”.",
      ),
    invitationList(
      "Waiting",
      all.filter(({ state }) => state === "waiting"),
    ),
    inRow(closer("Close")),
  );
}

// Returns the form for `herald.mail.missed`, and a function that shows the field `missed` of the mail status in it.
/** @param {Herald} herald @param {() => Promise<void>} refresh */
function missedMessages(herald, refresh) {
  const counts = make("p");
  const field = {
    name: "missed",
    label: "E-mails about missed messages per day",
    hint:
      "They go to users without push notifications. 0 turns them off. Stay well below your mail provider’s quota. " +
      "A quarter is reserved for direct messages.",
    inputMode: "numeric",
  };
  const whole = form([field, counts], "Save limit", async ({ missed }) => {
    await writeText(herald, "herald.mail.missed", missed.trim());
    await refresh();
    toast("The limit was saved.");
  });
  const input = /** @type {HTMLInputElement} */ (whole.querySelector("input"));
  const show = ({ limit = 0, sent = 0, dropped = 0, trouble = "" } = {}) => {
    // A refresh must not replace what the admin is typing.
    if (input.value === input.defaultValue) input.value = `${limit}`;
    input.defaultValue = `${limit}`;
    counts.hidden = limit === 0;
    fill(
      counts,
      `In the last 24 hours: ${sent.toLocaleString()} sent, ${dropped.toLocaleString()} dropped`,
      trouble && make("span", "wrong line", `Problem: ${trouble}`),
    );
  };
  whole.hidden = true;
  return { whole, show };
}

/**
 * Returns the section, and a function that refreshes it.
 * @param {Herald} herald @returns {[HTMLElement, () => Promise<void>]}
 */
export function mailStatus(herald) {
  const facts = make("div", { className: "form", style: "overflow-wrap: anywhere" });
  const test = make("button", { hidden: true, onclick: () => sendTest(herald) }, "Send test e-mail…");
  const unsent = button("Unsent invitations…", () => showUnsent(herald), { hidden: true });
  const refresh = async () => {
    const { enabled, server, from, queued, sent, failed, last_failure: last, missed } = await herald.request("GET", "/v1/mail");
    test.hidden = unsent.hidden = !enabled;
    limit.whole.hidden = !enabled && !missed;
    limit.show(missed);
    fill(
      facts,
      !enabled &&
        make(
          "p",
          "soft",
          `E-mail is off. Set the server options “smtp” and “mail_from” to send password resets and invitations. ${seeManual("admin/mail.md")}`,
        ),
      enabled &&
        make(
          "p",
          {},
          `${sent.toLocaleString()} sent, ${queued.toLocaleString()} waiting, ${failed.toLocaleString()} failed`,
          make("span", "soft small line", "From ", name(from), " through ", name(server)),
        ),
      last && make("p", "small", `Last failure, ${moment(last.at)}, to `, name(last.to), ": ", name(last.error)),
    );
  };
  const limit = missedMessages(herald, refresh);
  return [make("section", "sheet form", make("h2", {}, "E-mail"), facts, inRow(test, unsent), limit.whole), refresh];
}
