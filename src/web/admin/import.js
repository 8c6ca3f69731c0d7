// The Import admin page: previews a file of users, then imports it. The import continues while another tab of
// the UI is open.
import { button, fill, inRow, make, name, pause, toast } from "../dom.js";
import { handOut } from "./handout.js";
import { Refused } from "../herald.js";
import { people, rowButton, sheet } from "../list.js";
import { checkbox } from "../panel.js";
import { expiryCell } from "./user_export.js";
import { withoutCommands } from "./remedies.js";
import { offerRelease } from "./reserved_logins.js";

// The server's upload limit, in bytes.
const MOST = 1024 * 1024;
// After this many failed requests in a row, the import stops and offers to resume.
const ATTEMPTS_MOST = 30;
/** @type {Record<string, string>} */
const COLUMNS = {
  login: "Username",
  name: "Full name",
  first_name: "First name",
  last_name: "Last name",
  job_title: "Job title",
  password: "Password",
  email: "E-mail",
  groups: "Groups",
  disabled: "Disabled",
  guest: "Guest",
  account_expires_at: "Expiry date",
  uuid: "Unique ID (UUID)",
  "": "Ignore",
};

const SUBJECT = { provider_subject: "ID at the provider" };

// The options of an import, by query parameter. The last one only refines an update.
const OPTIONS = [
  [
    "verified",
    "Mark e-mail addresses as verified",
    "Only verified addresses work for signing in and are passed to applications.",
  ],
  [
    "allow_self_registered",
    "Allow self-registered accounts",
    "Anyone could have registered under a name in this file. Select this only if these accounts belong to the right people.",
  ],
  [
    "update",
    "Update existing users",
    "Moves them between the groups in the file, sets expiry dates, disables leavers, and adds missing names and e-mail addresses.",
  ],
  [
    "replace_groups",
    "Remove them from all other groups",
    "For example, from last year’s class. This includes groups that you added by hand.",
  ],
];

// The encodings that an admin can choose, by their names in iconv.
const ENCODINGS = {
  "": "Choose…",
  "windows-1252": "Western European (Windows-1252)",
  "windows-1250": "Central European (Windows-1250)",
  "windows-1251": "Cyrillic (Windows-1251)",
  "windows-1253": "Greek (Windows-1253)",
  "windows-1254": "Turkish (Windows-1254)",
  "utf-16le": "UTF-16, little-endian",
  "utf-16be": "UTF-16, big-endian",
};

// Returns true for a file that is neither UTF-8 nor a spreadsheet, and has no byte order mark.

/** @param {File} file */
async function needsEncoding(file) {
  const bytes = new Uint8Array(await file.arrayBuffer());
  if (/^(\xef\xbb\xbf|\xff\xfe|(\0\0)?\xfe\xff|PK\x03\x04|\xd0\xcf)/.test(String.fromCharCode(...bytes.slice(0, 4))))
    return false;
  try {
    return new TextDecoder("utf-8", { fatal: true }).decode(bytes).slice(0, 2).includes("\0");
  } catch {
    return true;
  }
}

// A refusal may have several lines: a cause and advice that several users share, and last the details, which begin with the username.

/** @param {Line[]} lines @param {(login: string) => Promise<unknown>} [release] */
function groupByAdvice(lines, release) {
  /** @type {Map<string, HTMLElement[]>} */
  const groups = new Map([["", []]]);
  for (const { line, login, why: original } of lines) {
    const why = withoutCommands(original),
      // The command quotes a username with special characters. Otherwise its argument can be a UUID or an earlier username.
      [, isFormer, former = login] = /(: herald app release )(?:([\w.@-]+)$)?/.exec(original) ?? [];
    const end = why.lastIndexOf("\n");
    const [advice, details] = end < 0 ? ["", ""] : [why.slice(0, end), why.slice(end + 1)];
    const words = details ? [name(details)] : [make("b", {}, name(login)), " ", name(why)];
    const remedy = isFormer && release ? [" ", rowButton("Release…", former, () => release(former))] : [];
    groups.set(advice, [...(groups.get(advice) ?? []), make("li", {}, `Line ${line}: `, ...words, ...remedy)]);
  }
  return [...groups].flatMap(([advice, items]) => [
    ...(advice ? [make("p", {}, `Refused, because ${advice.replace(/\n(.)/g, (_, first) => `. ${first.toUpperCase()}`)}.`)] : []),
    ...(items.length ? [make("ul", "small", ...items)] : []),
  ]);
}

/** @param {Line[]} lines @param {string} file @param {Parameters<typeof groupByAdvice>[1]} [release] */
const listed = (lines, file, release) => [
  ...groupByAdvice(lines.slice(0, 20), release),
  sheet(file, [["line", "login", "reason"], ...lines.map(({ line, login, why }) => [`${line}`, login, why])], "Download as CSV"),
];

// Separates the notes about who can sign in from the many routine notes of a large update.

/** @param {Line[]} notes */
const sortNotes = (notes) => ({
  disabled: notes.filter(({ code }) => code === "disabled"),
  status: notes.filter(({ code }) => code === "status"),
  moves: notes.filter(({ code }) => code === "rare_move"),
  factors: notes.filter(({ code }) => code === "factor_dropped"),
  other: notes.filter(({ code = "" }) => !["disabled", "status", "rare_move", "factor_dropped"].includes(code)),
});

/** @type {Tab} */
export const open = (root, page) => {
  const { herald } = page;
  let file = new File([], ""),
    ended = false;
  /** @type {Record<string, string>} Maps a Herald field to the column that the user selected for it. */
  let chosen = {};
  const about = make("p", "soft");
  const body = make("div", { className: "form", "aria-live": "polite" });
  const input = make("input", {
    type: "file",
    accept: ".xlsx,.ods,.csv,.tsv,.txt,.json,.jsonl,.ndjson,.ldif,.ldf,.htpasswd,.yml,.yaml",
  });
  const options = OPTIONS.map(([key, label, hint]) => checkbox(label, hint, { name: key }));
  const [verified, allow, update, ...refinements] = options;
  const refined = make("div", { className: "nested", hidden: true }, ...refinements.map(({ whole }) => whole));
  const encoding = make("select", {}, ...Object.entries(ENCODINGS).map(([value, text]) => make("option", { value }, text)));
  const encodingChoice = make("label", { hidden: true }, "Character encoding", encoding);
  const settings = make(
    "fieldset",
    {
      hidden: true,
      onchange: () => {
        refined.hidden = !update.input.checked;
        if (refined.hidden) for (const one of refinements) one.input.checked = false;
        look();
      },
    },
    make("legend", {}, "Options"),
    encodingChoice,
    verified.whole,
    update.whole,
    refined,
    allow.whole,
  );
  root.className = "admin";
  root.append(
    make(
      "main",
      {},
      make("div", "head", make("div", "grow", make("h1", {}, "Import"), about)),
      make(
        "div",
        "form",
        make(
          "div",
          "sheet form",
          make("label", {}, "File", input),
          make(
            "p",
            "soft",
            "Choose a spreadsheet (xlsx, ods or CSV), a JSON, LDIF or htpasswd file, or Authelia’s user file. You see a preview first.",
          ),
          make(
            "p",
            "soft",
            "A spreadsheet needs a header row and a “Username” column. Full name, e-mail, password and group (or class) columns are optional.",
          ),
          settings,
        ),
        body,
      ),
    ),
  );

  /** @param {Record<string, string>} more @returns {Promise<Read>} */
  const ask = (more) => {
    const columns = Object.entries(chosen)
      .map((pair) => pair.join("="))
      .join(",");
    const flags = Object.fromEntries(options.map(({ input: { name: key, checked } }) => [key, checked ? "true" : ""]));
    const query = Object.entries({ file: file.name, columns, encoding: encoding.value, ...flags, ...more }).filter(
      ([, value]) => value,
    );
    return herald.request(
      "POST",
      `/v1/import?${query.map(([key, value]) => `${key}=${encodeURIComponent(value)}`).join("&")}`,
      file,
    );
  };

  /** @param {Read["columns"][0]} column */
  const choice = ({ name: title, is = "" }) => {
    const select = make(
      "select",
      {
        onchange: () => {
          if (is === "password" || select.value === "password") delete chosen.clear_password;
          if (is) chosen[is] = "";
          if (select.value) chosen[select.value] = title;
          look();
        },
      },
      ...Object.entries({
        [is]: is === "password_hash" ? "Password hash" : is,
        ...(page.about.provider && SUBJECT),
        ...COLUMNS,
      }).map(([value, text]) => make("option", { value, selected: value === is }, text)),
    );
    return make("label", {}, name(title), select);
  };

  /**
   * @param {Read["first"][0]} one
   * @param {boolean} parts Whether the table has columns for the first and last name.
   * @param {boolean} dates Whether it has a column for the expiry date.
   */
  const row = (one, parts, dates) =>
    make(
      "tr",
      {},
      ...[
        one.login,
        one.name,
        ...(parts ? [one.first_name ?? "", one.last_name ?? ""] : []),
        one.email,
        one.groups.join(", "),
        one.provider_subject ? "Provider" : one.password ? "••••••••" : "none",
        (one.disabled ? "Disabled" : "Enabled") + (one.guest ? " guest" : ""),
        ...(dates ? [expiryCell(one.expires_at)] : []),
      ].map((text) => make("td", {}, name(text))),
    );

  /** @param {string} title @param {number} count @param {Content} more */
  const count = (title, count, ...more) =>
    count ? [make("dt", "number", count.toLocaleString()), make("dd", {}, title, ...more)] : [];

  /** @param {string} login */
  const release = async (login) => (await offerRelease(page.herald, login)) && toast(`${login} is available again.`);
  /** @param {string} login @returns {Promise<unknown>} */
  const releaseAndLook = async (login) => (await release(login)) && look();

  /** @param {string} title @param {Line[]} notes @param {string} fileName */
  const countNotes = (title, notes, fileName) => (notes.length ? count(title, notes.length, ...listed(notes, fileName)) : []);

  /** @param {string} title @param {string[]} names */
  const countNames = (title, names, total = names.length) =>
    count(title, total, ...names.flatMap((one, at) => [at ? ", " : "", name(one)]), total > names.length && ", …");

  // Returns a button that maps a column and repeats the preview.

  /** @param {string} label @param {string} field @param {string} title */
  const remap = (label, field, title) =>
    button(label, async () => {
      if (field.endsWith("password")) for (const key of ["password", "clear_password"]) delete chosen[key];
      chosen[field] = title;
      await look();
    });

  // Explains why the import stopped, and offers the choices that let it continue.

  /** @param {Read} seen @param {string} trouble @param {boolean} empty True if no line was read. */
  const explain = ({ columns, trouble_code: code }, trouble, empty) => {
    if (code === "password_digests") {
      const title = columns.find(({ is }) => is === "password")?.name ?? "password";
      return [
        make(
          "p",
          "wrong",
          "The passwords in this file look like hashes that Herald cannot check. Users could not sign in with their old passwords.",
        ),
        inRow(remap("Import without passwords", "password", ""), remap("These are the real passwords", "clear_password", title)),
      ];
    }
    if (code === "ambiguous_login") {
      return [
        make("p", "wrong", "More than one column could be the username. Select the right one below."),
        make("p", "soft", trouble),
      ];
    }
    if (!empty || !columns.length || columns.some(({ is }) => is === "login")) return [make("p", "wrong", trouble)];
    return [
      make(
        "p",
        "wrong",
        "No username column found. Select it below, or add a “Username” column to the file and choose the file again.",
      ),
    ];
  };

  /** @param {Read} seen */
  const show = (seen) => {
    // The option appears only when a line needs it, so that it is not selected out of habit.
    allow.whole.hidden = !allow.input.checked && !seen.lines.some(({ code }) => code === "self_registered");
    const picks = make(
      "div",
      { className: "sheet picks", role: "group", "aria-label": "Column mapping" },
      ...seen.columns.map(choice),
    );
    const all = seen.made + seen.updated + seen.present + seen.refused;
    const unchanged = seen.present + seen.updated - seen.changed;
    const parts = seen.first.some((one) => one.first_name || one.last_name);
    const dates = seen.first.some((one) => one.expires_at);
    const table = make(
      "div",
      { className: "sheet rows scroll", tabIndex: 0, role: "region", "aria-label": "Preview" },
      make(
        "table",
        {},
        make(
          "tr",
          {},
          ...[
            "Username",
            "Full name",
            ...(parts ? ["First name", "Last name"] : []),
            "E-mail",
            "Groups",
            "Password",
            "Status",
            ...(dates ? ["Expiry date"] : []),
          ].map((text) => make("th", {}, text)),
        ),
        ...seen.first.map((one) => row(one, parts, dates)),
      ),
      seen.first.length < all && make("div", "foot soft", `First ${seen.first.length} of ${all.toLocaleString()}`),
    );
    const { disabled, status, moves, factors, other } = sortNotes(seen.notes);
    const what = make(
      "div",
      "sheet form",
      make(
        "dl",
        "counts",
        ...count("to import", seen.made),
        ...count(
          seen.no_password === 1 ? "of them has no password." : "of them have no password.",
          seen.no_password,
          " You can create passwords or invitation links in the next step.",
        ),
        ...count(seen.disabled === 1 ? "of them is disabled" : "of them are disabled", seen.disabled),
        ...count("to update", seen.changed),
        ...count(unchanged === 1 ? "already exists" : "already exist", unchanged),
        ...count("to add to groups", seen.joined),
        ...count(seen.left === 1 ? "membership to remove" : "memberships to remove", seen.left),
        ...countNames(seen.new_groups.length === 1 ? "new group: " : "new groups: ", seen.new_groups),
        ...countNames("not in the file, and not changed or disabled: ", seen.first_missing ?? [], seen.missing),
        ...count("cannot be imported:", seen.refused, ...(seen.refused ? listed(seen.lines, "refused.csv", releaseAndLook) : [])),
        ...countNotes("to disable anyway:", disabled, "disabled.csv"),
        ...countNotes("with a status to check:", status, "status.csv"),
        ...countNotes("with a rare change of groups. Check that these are the same people:", moves, "moves.csv"),
        ...countNotes("without their password and second factor:", factors, "second-factors.csv"),
        ...countNotes("to review:", other, "check.csv"),
      ),
    );
    if (!all && !seen.trouble) fill(what, make("p", "wrong", "This file has no users. Choose another file."));
    if (seen.trouble) fill(what, ...explain(seen, seen.trouble, !all), ...what.childNodes);
    /** @param {string} field @param {string} why @param {string} label */
    const offerIds = (field, why, label) => {
      const column = seen.columns.find(({ name: title, is }) => !is && title.toLowerCase() === field);
      if (column && seen.made && !chosen.uuid) what.append(make("p", "soft", why), inRow(remap(label, "uuid", column.name)));
    };
    // A column named "sub" can also hold other values than IDs.
    if (seen.notes.some(({ code }) => code === "sub_dropped"))
      offerIds("sub", "Applications that sign in with OpenID Connect recognize users by their sub.", "Keep each user’s sub");
    if (seen.notes.some(({ code }) => code === "id_dropped"))
      offerIds("id", "Applications that signed in with Keycloak recognize users by their id.", "Keep each user’s id");
    offerIds(
      "entryuuid",
      "Applications that used your old directory may recognize users by their entryUUID.",
      "Keep each user’s entryUUID",
    );
    const label = seen.made
      ? `Import ${people(seen.made)}${seen.changed ? ` and update ${seen.changed.toLocaleString()}` : ""}`
      : seen.changed
        ? `Update ${people(seen.changed)}`
        : seen.joined || seen.left
          ? `${seen.left ? "Change the groups" : `Add ${people(seen.joined)} to groups`}${disabled.length ? ` and disable ${disabled.length.toLocaleString()}` : ""}`
          : `Disable ${people(disabled.length)}`;
    if (!update.input.checked && (seen.present || seen.lines.some(({ code }) => code === "login_taken"))) {
      what.append(make("p", "soft", "To change users who already exist, select “Update existing users” above."));
    }
    if (!allow.whole.hidden && !allow.input.checked) {
      what.append(make("p", "soft", "To accept self-registered accounts, select “Allow self-registered accounts” above."));
    }
    if (seen.made || seen.updated || seen.joined || disabled.length)
      what.append(inRow(make("button", { className: "main", onclick: () => work(seen, what) }, label)));
    fill(body, what, seen.columns.length && picks, seen.first.length && table);
    about.textContent = [
      file.name,
      seen.separator && `${{ ",": "commas", ";": "semicolons", "|": "pipes" }[seen.separator] || "tabs"} between fields`,
    ]
      .filter(Boolean)
      .join(", ");
  };

  let previews = 0,
    isNewFile = false;
  // Previews the import. For a new file, "verified" is preselected unless the file has its own column for that.
  const look = async () => {
    const mine = ++previews;
    about.textContent = file.name;
    // The button of the previous preview must not start an import with other options than it describes.
    const focused = Array.from(body.querySelectorAll("select")).findIndex((one) => one === document.activeElement);
    body.inert = true;
    try {
      if (file.size > MOST) throw new Error("This file is larger than 1 MB. Split it, or use the herald user import command.");
      if (!encodingChoice.hidden && !encoding.value)
        throw new Error("This file is not UTF-8. Choose its character encoding above, or save it as “CSV UTF-8” or xlsx.");
      const seen = await ask({ preview: "true", moves: update.input.checked ? "true" : "" });
      if (mine !== previews) return;
      const isFirst = isNewFile;
      isNewFile = false;
      if (isFirst && seen.columns.some(({ is }) => is === "email_verified")) {
        verified.input.checked = false;
        await look();
        return;
      }
      show(seen);
    } catch (why) {
      if (mine !== previews) return;
      fill(body, make("p", { className: "wrong", role: "alert" }, /** @type {Error} */ (why).message));
    }
    body.inert = false;
    body.querySelectorAll("select")[focused]?.focus();
  };
  // Browsers report no change when the same file is chosen again, although the admin may have corrected it.
  input.onclick = () => void (input.value = "");
  input.onchange = async () => {
    if (!input.files?.[0]) return;
    [file] = input.files;
    chosen = {};
    verified.input.checked = true;
    for (const one of [allow, ...refinements]) one.input.checked = false;
    allow.whole.hidden = true;
    settings.hidden = false;
    encoding.value = "";
    encodingChoice.hidden = file.size > MOST || !(await needsEncoding(file));
    isNewFile = true;
    await look();
  };

  // Imports the file in batches. A batch whose response was lost is resent, and its users then count as
  // already existing.

  /** @param {Read} seen @param {HTMLElement} place */
  const work = async (seen, place) => {
    const all = seen.made + seen.updated + seen.present + seen.refused,
      done = { made: 0, updated: 0, changed: 0, joined: 0, left: 0, present: 0, refused: 0 };
    /** @type {string[]} */
    const groups = [];
    /** @type {Set<string>} */
    const withoutPassword = new Set();
    /** @type {Line[]} */
    const lines = [];
    /** @type {Line[]} */
    const notes = [];
    let after = "",
      stopped = false;
    const bar = make("progress", { max: all, value: 0, "aria-label": "Import progress" });
    const left = make("span", "soft", "You can use other pages of this app meanwhile.");
    const stop = make("button", { onclick: () => (stopped = true) }, "Stop");
    /** @param {BeforeUnloadEvent} event */
    const stay = (event) => event.preventDefault();
    const go = async () => {
      stopped = false;
      input.disabled = settings.disabled = true;
      // Only the progress remains, so that the columns cannot change in the middle of the file.
      fill(body, place);
      addEventListener("beforeunload", stay);
      fill(place, bar, inRow(stop, left));
      stop.focus();
      let wrong = "",
        failures = 0;
      while (!stopped && !ended && !wrong) {
        try {
          const piece = await ask({ after });
          failures = 0;
          for (const key of /** @type {const} */ (["made", "updated", "changed", "joined", "left", "present", "refused"]))
            done[key] += piece[key];
          groups.push(...piece.new_groups);
          lines.push(...piece.lines);
          notes.push(...piece.notes);
          for (const uuid of piece.without_password) withoutPassword.add(uuid);
          bar.value = done.made + done.updated + done.present + done.refused;
          left.textContent = `${bar.value.toLocaleString()} of ${all.toLocaleString()}. You can use other pages of this app meanwhile.`;
          wrong = piece.trouble || "";
          after = piece.next || "";
          if (!after) break;
        } catch (why) {
          if (why instanceof Refused && why.status < 500) wrong = why.message;
          else if (++failures === ATTEMPTS_MOST)
            wrong = "The server is still busy or unreachable. Check its status, and then resume.";
          else left.textContent = "The server is busy or unreachable. Retrying…";
          await pause(1000);
        }
      }
      removeEventListener("beforeunload", stay);
      input.disabled = settings.disabled = false;
      const over = !stopped && !wrong;
      const made = over ? Math.min(seen.made, done.made + Math.max(0, done.present - seen.present)) : done.made;
      const results = [
        (made || !(done.updated || done.joined)) && `${people(made)} imported`,
        done.changed && `${people(done.changed)} updated`,
        done.joined && `${people(done.joined)} added to groups`,
        done.left && `${done.left.toLocaleString()} ${done.left === 1 ? "membership" : "memberships"} removed`,
      ]
        .filter(Boolean)
        .join(", ");
      const nextStep = make(
        "span",
        {},
        `hand out passwords or invitation links. The import left ${people(withoutPassword.size)} without a password.`,
      );
      const handedOut = () => {
        fill(nextStep, "choose moderators and room settings in ", make("a", { href: "#groups" }, "Groups"), ".");
        place.querySelector(".main")?.classList.remove("main");
      };
      const logins =
        over &&
        withoutPassword.size > 0 &&
        make(
          "button",
          {
            className: "main",
            onclick: () =>
              handOut(
                page,
                "Passwords or links for the imported users",
                Array.from(withoutPassword, (uuid) => ({ uuid })),
                "passwords",
                handedOut,
              ),
          },
          page.about.mail ? "Create passwords or send invitations…" : "Create passwords or invitation links…",
        );
      const heading = make("h2", { tabIndex: -1 }, over ? results : `Stopped: ${results}`);
      const { disabled, status, factors } = sortNotes(notes);
      const changes = [
        ...countNames(groups.length === 1 ? "new group: " : "new groups: ", groups),
        ...countNotes("disabled anyway:", disabled, "disabled.csv"),
        ...countNotes("with a status to check:", status, "status.csv"),
        ...countNotes("without their password and second factor:", factors, "second-factors.csv"),
      ];
      settings.hidden = over;
      // Let the admin choose the same file again after correcting it.
      input.value = "";
      fill(
        place,
        heading,
        wrong && make("p", "wrong", wrong),
        ...(done.refused ? [make("p", {}, `${people(done.refused)} skipped:`), ...listed(lines, "refused.csv", release)] : []),
        changes.length > 0 && make("dl", "counts", ...changes),
        logins && make("p", {}, make("b", {}, "Next step: "), nextStep),
        inRow(logins, over ? make("a", { href: "#people" }, "View users") : button("Resume", go, { className: "main" })),
      );
      (logins || heading).focus();
    };
    await go();
  };

  return { close: () => (ended = true) };
};
