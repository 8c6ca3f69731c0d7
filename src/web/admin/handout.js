// Creates passwords or invitation links for one or many users, as slips to print, as a CSV file or by e-mail.
import { failureList, fullName, progressBar, runBatch } from "./batch.js";
import { box, button, closer, fill, form, inRow, make, name, siteName } from "../dom.js";
import { Refused } from "../herald.js";
import { byName, people, sheet } from "../list.js";
import { checkbox, lockDialog } from "../panel.js";
import { copyButton, newPassword } from "./user.js";
import { loadCatalog, SITE_CATALOG, translator } from "../language.js";
import { SEE_OPTIONS } from "./manual.js";

/** @typedef {"passwords" | "links" | "emails"} Kind */

/** @type {Record<Kind, {label: string, single: string, hint: string, noun: string}>} */
const KINDS = {
  passwords: {
    label: "Passwords",
    single: "Password",
    hint: "Best on paper. Users can change their password later.",
    noun: "password",
  },
  links: {
    label: "Invitation links",
    single: "Invitation link",
    hint: "You pass each link on. Users choose a password that you never see.",
    noun: "invitation link",
  },
  emails: {
    label: "Invitation e-mails",
    single: "Invitation e-mail",
    hint: "Each user gets a link by e-mail and chooses a password.",
    noun: "invitation e-mail",
  },
};

/** @param {number} count @param {Kind} kind */
const counted = (count, kind) => `${count.toLocaleString()} ${KINDS[kind].noun}${count === 1 ? "" : "s"}`;

// Returns the address at which users reach this site. The admin's own address is only a fallback.
/** @param {Page} page */
const siteAddress = ({ about, herald }) => about.address || herald.address;

/** @param {Page} page */
export const addressWarning = (page) =>
  /^https?:\/\/(localhost|127\.|\[::1\])/.test(siteAddress(page)) &&
  make(
    "p",
    "note small",
    `Users will get the address ${siteAddress(page)}, which works only on the server’s machine. To change it, set the server option “address”. ${SEE_OPTIONS}`,
  );

/** @param {Person} user */
const groupsOf = (user) => [...(user.groups || [])].sort(byName).join(", ");

// Orders slips so that those of one class lie together.
/** @param {Person} a @param {Person} b */
const byGroupAndName = (a, b) => byName(groupsOf(a), groupsOf(b)) || byName(a.name || a.login, b.name || b.login);

// Paper is printed in the language of the setting herald.language.
export const siteTranslator = async () => translator(await loadCatalog(SITE_CATALOG));
/** @typedef {ReturnType<typeof translator>} Translator */

/** @param {Page} page @param {Slip} slip @param {Translator} site */
function printedSlip(page, { user, secret, until }, { t, language, locale }) {
  const facts = until
    ? [
        [t("Username"), user.login],
        [t("Link"), secret],
      ]
    : [
        [t("Address"), siteAddress(page)],
        [t("Username"), user.login],
        [t("Password"), secret],
      ];
  return make(
    "section",
    { className: "slip", lang: language },
    make("p", "small", name([siteName(page.about), groupsOf(user)].filter(Boolean).join(" · "))),
    make("h2", {}, name(user.name || user.login)),
    make("dl", {}, ...facts.flatMap(([title, text]) => [make("dt", {}, title), make("dd", {}, make("code", {}, name(text)))])),
    until &&
      make(
        "p",
        "small",
        t("Open the link by {date} to choose your password.", {
          date: new Date(until).toLocaleDateString(locale, { dateStyle: "medium" }),
        }),
      ),
  );
}

/** @param {Page} page @param {Kind} kind @param {Slip[]} slips */
function download(page, kind, slips) {
  const heading = ["login", "name", "email", "groups", ...(kind === "links" ? ["link", "expires"] : ["password", "address"])];
  sheet(`${kind}.csv`, [
    heading,
    ...slips.map(({ user, secret, until }) => [
      user.login,
      user.name || "",
      user.email || "",
      groupsOf(user),
      secret,
      until || siteAddress(page),
    ]),
  ]).click();
}

// Returns a function that creates the slip of one user. Calling it again for a user repeats the same password under
// the same idempotency key, so a lost response cannot leave an unknown password behind.
/** @param {Herald} herald @param {Kind} kind @returns {(user: Recipient) => Promise<Slip>} */
function slipMaker(herald, kind) {
  /** @type {Map<string, [string, string]>} */
  const attempts = new Map();
  return async (user) => {
    const path = `/v1/identities/${user.uuid}`;
    if (kind === "links") {
      const { address, until } = await herald.request("POST", `${path}/links`);
      return { user, secret: address, until };
    }
    const [password, key] = attempts.get(user.uuid) || [newPassword(), newPassword()];
    attempts.set(user.uuid, [password, key]);
    // The condition protects a user who has chosen a password or become an admin since the list was loaded.
    await herald.request("PATCH", path, { password }, { "If-Match": user.tag, "Idempotency-Key": key }).catch((why) => {
      throw why instanceof Refused && why.status === 412
        ? new Refused(412, { detail: "The account has just changed, so its password was kept." }, 0)
        : why;
    });
    return { user, secret: password };
  };
}

// Returns the element that is printed while a dialog is open. The dialog itself would be cut off on paper.
/** @param {HTMLDialogElement} dialog */
export function paperOf(dialog) {
  const paper = make("div", "slips");
  document.body.append(paper);
  dialog.addEventListener("close", () => paper.remove());
  return paper;
}

// Creates the slips and shows them. Nothing but the Done button closes the dialog, because the secrets exist nowhere else.
/** @param {Page} page @param {HTMLDialogElement} dialog @param {HTMLElement} body @param {Kind} kind @param {Recipient[]} users */
async function createSlips(page, dialog, body, kind, users) {
  /** @type {Slip[]} */
  const slips = [];
  const create = slipMaker(page.herald, kind);
  const paper = paperOf(dialog),
    loading = siteTranslator();
  let saved = false;
  lockDialog(dialog);
  dialog.addEventListener("copy", () => (saved ||= slips.length === 1));

  const finish = () => {
    if (saved || !slips.length) return dialog.close();
    const keep = closer("Go back");
    const question = box(
      "Close without saving?",
      make(
        "p",
        {},
        slips.length === 1
          ? "You have not copied, printed or downloaded it. It cannot be shown again."
          : `You have not printed or downloaded the ${counted(slips.length, kind)}. They cannot be shown again.`,
      ),
      inRow(
        keep,
        button("Close anyway", async () => [question, dialog].forEach((one) => one.close()), { className: "alarm" }),
      ),
    );
    keep.className = "main";
  };
  /** @param {string} text @param {() => void} act */
  const saver = (text, act) =>
    make(
      "button",
      {
        className: (text === "Print") === (kind === "passwords") ? "main" : "",
        hidden: !slips.length,
        onclick: () => {
          saved = true;
          act();
        },
      },
      text,
    );

  /** @param {Recipient[]} pending */
  const run = async (pending) => {
    let stopped = false;
    const bar = progressBar(),
      stop = make("button", { onclick: () => (stopped = true) }, "Stop");
    fill(body, bar, inRow(stop));
    stop.focus();
    const failures = await runBatch(
      pending,
      async (user) => {
        slips.push(await create(user));
        saved = false;
      },
      bar,
      () => stopped,
    );
    const site = await loading;
    slips.sort((a, b) => byGroupAndName(a.user, b.user));
    fill(paper, ...slips.map((slip) => printedSlip(page, slip, site)));
    fill(
      body,
      make(
        "p",
        { role: "status" },
        make("b", {}, `${counted(slips.length, kind)} created.`),
        slips.length === 1 && " Copy, print or download it now. It will not be shown again.",
        slips.length > 1 && " Print or download them now. They will not be shown again.",
      ),
      failures.length && failureList(failures),
      inRow(
        slips.length === 1 && copyButton(slips[0].secret, () => (saved = true)),
        saver("Print", () => print()),
        saver("Download CSV", () => download(page, kind, slips)),
        failures.length && make("button", { onclick: () => run(failures.map(({ item }) => item)) }, "Try again"),
        make("button", { className: "bare", onclick: finish }, "Done"),
      ),
      slips.length &&
        make(
          "div",
          { className: "picklist", tabIndex: 0, role: "region", "aria-label": KINDS[kind].label },
          make(
            "table",
            kind,
            ...slips.map(({ user, secret }) =>
              make(
                "tr",
                {},
                make("td", {}, name(user.login), make("span", "soft small line", name(user.name))),
                make("td", {}, make("code", { translate: false }, secret)),
              ),
            ),
          ),
        ),
    );
    /** @type {HTMLElement | null} */ (
      body.querySelector(".row > .main:not([hidden])") || body.querySelector(".row > :not([hidden])")
    )?.focus();
  };
  await run(users);
}

// Mails an invitation to each user. There is nothing to save, because the admin never sees the links.
/**
 * @param {Page} page @param {HTMLElement} body @param {Recipient[]} users
 * @param {boolean} unsent Whether to skip users who have a valid invitation or a password. @param {{queued: number, skipped: number}} [tally]
 */
async function mailInvitations(page, body, users, unsent, tally = { queued: 0, skipped: 0 }) {
  let stopped = false;
  const bar = progressBar(),
    stop = make("button", { onclick: () => (stopped = true) }, "Stop"),
    done = closer("Done");
  fill(body, bar, inRow(stop));
  stop.focus();
  const failures = await runBatch(
    users,
    async ({ uuid }) => {
      const { status } = await page.herald.ask("POST", `/v1/identities/${uuid}/invitations${unsent ? "?unsent=true" : ""}`);
      tally[status === 204 ? "skipped" : "queued"]++;
    },
    bar,
    () => stopped || !body.isConnected,
  );
  done.className = "main";
  fill(
    body,
    make(
      "p",
      { role: "status" },
      make("b", {}, `${counted(tally.queued, "emails")} queued.`),
      " The Health tab lists the invitations that are waiting or have failed.",
    ),
    tally.skipped && make("p", {}, `Skipped ${people(tally.skipped)} with a valid invitation or a password.`),
    failures.length && failureList(failures),
    inRow(
      done,
      failures.length &&
        make(
          "button",
          {
            onclick: () =>
              mailInvitations(
                page,
                body,
                failures.map(({ item }) => item),
                unsent,
                tally,
              ),
          },
          "Try again",
        ),
    ),
  );
  done.focus();
}

/** @param {Page} page */
const offeredKinds = ({ about }) => /** @type {Kind[]} */ (Object.keys(KINDS)).filter((one) => one !== "emails" || about.mail);

/** @param {Kind[]} offered @param {Kind} preselected @param {(kind: Kind) => void} choose @param {"label" | "single"} [label] */
const kindChoice = (offered, preselected, choose, label = "label") =>
  make(
    "fieldset",
    {},
    make("legend", {}, "Create"),
    ...offered.map(
      (one) =>
        checkbox(KINDS[one][label], KINDS[one].hint, {
          type: "radio",
          name: "kind",
          checked: one === preselected,
          onchange: () => choose(one),
        }).whole,
    ),
  );

// Returns the reason why a user cannot be chosen, or an empty string.
/** @param {Person} user */
const exclusion = (user) =>
  user.admin ? "Admins are left out" : user.provider_subject ? "Signs in through the provider" : user.disabled ? "Disabled" : "";

/**
 * Returns the form in which the admin chooses the users. Only users without a password are preselected.
 * @param {Recipient[]} users @param {Kind[]} offered @param {Kind} kind @param {(kind: Kind, chosen: Recipient[], unsent: boolean) => void} start
 */
function chooser(users, offered, kind, start) {
  const rows = users.sort(byGroupAndName).map((user) => {
    const remark =
      exclusion(user) ||
      [
        user.moderator && "Moderator",
        user.has_password && "Has a password",
        offered.includes("emails") && !user.email && "No e-mail address",
      ]
        .filter(Boolean)
        .join(" · ");
    return {
      user,
      ...checkbox(name(fullName(user)), remark, { checked: !exclusion(user) && !user.has_password, disabled: !!exclusion(user) }),
    };
  });
  const ticked = () => rows.filter(({ input, whole }) => input.checked && !whole.hidden).map(({ user }) => user);
  const chosen = () => ticked().filter((user) => kind !== "emails" || user.email);
  // A teacher who moderates the class is reset only by a tick of their own.
  const resettable = rows.filter(({ user }) => user.has_password && !user.moderator && !exclusion(user));
  const all = checkbox("Include users who already have a password", "", {
    onchange: () => resettable.forEach(({ input }) => (input.checked = all.input.checked)),
  });
  const groups = [...new Set(users.flatMap((user) => user.groups || []))].sort(byName);
  const group = make(
    "select",
    { onchange: () => rows.forEach(({ user, whole }) => (whole.hidden = !!group.value && !user.groups?.includes(group.value))) },
    make("option", { value: "" }, "All groups"),
    ...groups.map((one) => make("option", { value: one }, one)),
  );
  const unsent = checkbox(
    "Only users whose invitation was not sent",
    "Skips users who have a password, or a valid invitation link that was e-mailed, printed or is waiting.",
  );
  const warning = make("p", { className: "wrong", role: "status" }),
    submit = make("button", "main");
  const update = () => {
    const replaced = kind === "passwords" ? chosen().filter((user) => user.has_password).length : 0;
    const unreachable = ticked().length - chosen().length;
    warning.textContent = replaced
      ? `This replaces the password of ${people(replaced)} and signs them out.`
      : unreachable
        ? `This leaves out ${people(unreachable)} without an e-mail address.`
        : "";
    submit.textContent = `${kind === "emails" ? "Send" : "Create"} ${counted(chosen().length, kind)}`;
    submit.disabled = !chosen().length;
    unsent.whole.hidden = kind !== "emails";
  };
  update();
  return make(
    "form",
    {
      className: "form",
      onchange: update,
      onsubmit: (/** @type {Event} */ event) => {
        event.preventDefault();
        start(kind, chosen(), unsent.input.checked);
      },
    },
    kindChoice(offered, kind, (one) => (kind = one)),
    groups.length > 1 && make("label", {}, "Group", group),
    make(
      "fieldset",
      {},
      make("legend", {}, "For these users"),
      make("div", "picklist", ...rows.map(({ whole }) => whole), !rows.length && make("p", "soft", "No users.")),
      resettable.length && all.whole,
      offered.includes("emails") && unsent.whole,
    ),
    warning,
    inRow(submit, closer("Cancel")),
  );
}

/** @param {Herald} herald @param {string} uuid @returns {Promise<Recipient>} */
export async function loadRecipient(herald, uuid) {
  const response = await herald.ask("GET", `/v1/identities/${uuid}?groups=true&has_password=true`);
  return { ...(await response.json()), tag: response.headers.get("etag") };
}

// Works like handOut() for a user who has just been added. That user may be an admin.
/** @param {Page} page @param {Recipient} user */
export function welcome(page, user) {
  const offered = offeredKinds(page).filter((one) => one !== "emails" || user.email);
  /** @type {Kind} */
  let kind = offered.includes("emails") ? "emails" : "passwords";
  const start = () =>
    kind === "emails" ? mailInvitations(page, body, [user], false) : createSlips(page, dialog, body, kind, [user]);
  /** @type {HTMLElement} */
  const body = make(
    "div",
    "form",
    make("p", {}, "The account has been created. To sign in, the user needs a password or an invitation."),
    addressWarning(page),
    form([kindChoice(offered, kind, (one) => (kind = one), "single")], "Continue", start, closer("Later")),
  );
  const dialog = box(`Password or invitation for ${user.login}`, body);
  /** @type {HTMLElement} */ (body.querySelector(":checked")).focus();
  return dialog;
}

/**
 * Opens the dialog that creates passwords or invitation links, and resolves to it.
 * @param {Page} page @param {string} title @param {{uuid: string, moderator?: true}[]} candidates @param {Kind} [kind] The preselected kind.
 * @param {() => void} [finished] Called after the first attempt for the chosen users has ended.
 */
export async function handOut(page, title, candidates, kind = "passwords", finished) {
  const bar = progressBar(),
    body = make("div", "form", bar, inRow(closer("Cancel")));
  const dialog = box(title, body);
  /** @type {Recipient[]} */
  const users = [];
  const failures = await runBatch(
    candidates,
    async ({ uuid, moderator }) => users.push({ ...(await loadRecipient(page.herald, uuid)), moderator }),
    bar,
    () => !dialog.open,
  );
  // A user who has been deleted in the meantime needs no password.
  const failure = failures.find(({ why }) => !(why instanceof Refused && why.status === 404));
  if (failure) fill(body, make("p", { className: "wrong", role: "alert" }, failure.why.message), inRow(closer("Close")));
  else {
    fill(
      body,
      addressWarning(page),
      chooser(users, offeredKinds(page), kind, (wanted, chosen, unsent) =>
        (wanted === "emails"
          ? mailInvitations(page, body, chosen, unsent)
          : createSlips(page, dialog, body, wanted, chosen)
        ).then(finished),
      ),
    );
  }
  /** @type {HTMLElement | null} */ (body.querySelector(":checked, button"))?.focus();
  return dialog;
}
