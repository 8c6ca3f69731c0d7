// Selects users in a list, and applies an action to all of them.
import { failureList, nameList, progressBar, runBatch } from "./batch.js";
import { isShut } from "./connection.js";
import { box, button, closer, destructive, fill, focusedCloser, form, inRow, make, toast, when } from "../dom.js";
import { chosenExpiry, EXPIRY_FIELD, hasExpired } from "./expiry.js";
import { confirmGuestInGroup } from "./guests.js";
import { handOut } from "./handout.js";
import { byLogin, people } from "../list.js";
import { accessSummary, DISABLE_WARNING, loadAccess } from "./remaining_access.js";
import { usernameNote } from "./reserved_logins.js";
import { removalWarning } from "./room_options.js";
import { perhaps } from "./server_status.js";
import { utcDay } from "./user_overview.js";

export class Selection {
  /** @type {Map<string, Person>} The selection outlasts a search, so that users can be collected one by one. */
  #users = new Map();
  /** @type {WeakMap<Element, Person>} */
  #owners = new WeakMap();
  /** @type {HTMLInputElement | undefined} The checkbox at which a Shift-click starts its range. */
  #anchor;
  // Whether "Select all" has added users beyond the rows.
  #exceedsRows = false;
  /** @type {Promise<Person[] | null> | null} The users for whom "Select all" waits. */
  #awaited = null;
  // The number of unfinished calls of narrow().
  #narrowings = 0;
  #count = make("b", { role: "status" });

  /**
   * @param {HTMLElement} body The table body that holds the rows.
   * @param {(deleted: string[]) => void} changed Called after an action, with the UUIDs of deleted users.
   * @param {[string, () => unknown][]} actions The label and the function of each button.
   * @param {() => Promise<Person[] | null>} [loadAll] Loads the whole list, also beyond its rows. Null means that it has changed.
   */
  constructor(body, changed, actions, loadAll) {
    this.body = body;
    this.changed = changed;
    this.all = make("input", {
      type: "checkbox",
      "aria-label": loadAll ? "Select all matching users" : "Select all listed users",
      onchange: () => {
        if (loadAll && this.all.checked) this.#selectAll(loadAll());
        else if (this.#exceedsRows || this.#awaited) this.reset();
        else this.#set(this.#boxes(), this.all.checked);
      },
    });
    // On a phone, many buttons would cover the list, so this button unfolds them.
    const unfold = make(
      "button",
      {
        className: "narrow main",
        "aria-expanded": "false",
        onclick: () => (unfold.ariaExpanded = `${unfold.ariaExpanded === "false"}`),
      },
      "Actions",
    );
    this.bar = make(
      "div",
      { className: "selection sheet", role: "group", "aria-label": "Selected users", hidden: true },
      inRow(
        make("span", "grow", this.#count, " ", make("button", { className: "link", onclick: () => this.#clear() }, "Clear")),
        actions.length > 2 && unfold,
      ),
      inRow(...actions.map(([text, onclick]) => make("button", { className: text === "Delete…" ? "alarm" : "", onclick }, text))),
    );
    new MutationObserver(() => this.#draw()).observe(body, { childList: true });
  }

  // Returns the checkbox for a user's row.
  /** @param {Person} user */
  checkbox(user) {
    const input = make("input", {
      type: "checkbox",
      "aria-label": `Select ${user.login}`,
      onclick: (/** @type {MouseEvent} */ { shiftKey }) => {
        const boxes = this.#boxes(),
          here = boxes.indexOf(input);
        const start = shiftKey && this.#anchor?.isConnected ? boxes.indexOf(this.#anchor) : here;
        this.#anchor = input;
        this.#set(boxes.slice(Math.min(start, here), Math.max(start, here) + 1), input.checked);
      },
    });
    this.#owners.set(input, user);
    return input;
  }

  #boxes() {
    return Array.from(this.body.querySelectorAll("input"));
  }

  /** @param {Element} input */
  #owner(input) {
    return /** @type {Person} */ (this.#owners.get(input));
  }

  chosen() {
    return Array.from(this.#users.values()).sort(byLogin);
  }

  /** @param {HTMLInputElement[]} boxes @param {boolean} selected */
  #set(boxes, selected) {
    this.#awaited = null;
    for (const user of boxes.map((input) => this.#owner(input))) {
      if (selected) this.#users.set(user.uuid, user);
      else this.#users.delete(user.uuid);
    }
    this.#draw();
  }

  // A failure selects nobody, because a part of the list would be mistaken for all of it.
  /** @param {Promise<Person[] | null>} loading */
  async #selectAll(loading) {
    this.#awaited = loading;
    this.#draw();
    const users = await loading.catch((why) => void toast(`The users could not be selected. ${why.message}`));
    if (this.#awaited !== loading) return;
    this.#awaited = null;
    if (users && users.length > this.#boxes().length) {
      // A user from an earlier search would go unnoticed among those who are not listed.
      this.#users.clear();
      this.#exceedsRows = true;
    }
    for (const user of users ?? []) this.#users.set(user.uuid, user);
    this.#draw();
  }

  // Keeps only the selected users whom `load` returns. No action is possible meanwhile.
  /** @param {() => Promise<Person[]>} load */
  async narrow(load) {
    const chosen = this.chosen();
    if (!chosen.length) return;
    this.#narrowings++;
    this.#draw();
    const users = await load().catch((why) => void toast(`The selection could not be checked. ${why.message}`)),
      uuids = new Set(users?.map(({ uuid }) => uuid));
    for (const user of chosen) if (!uuids.has(user.uuid) && this.#users.get(user.uuid) === user) this.#users.delete(user.uuid);
    this.#narrowings--;
    this.#draw();
  }

  // Only users whom the admin has seen stay selected during another search.
  searchChanged() {
    if (this.#exceedsRows) this.reset();
  }

  reset() {
    this.#users.clear();
    this.#awaited = null;
    this.#draw();
  }

  #clear() {
    this.reset();
    this.all.focus();
  }

  #draw() {
    const boxes = this.#boxes(),
      total = this.#users.size;
    for (const input of boxes) input.checked = this.#users.has(this.#owner(input).uuid);
    const listed = boxes.filter(({ checked }) => checked).length;
    const waits = !!this.#awaited;
    this.#exceedsRows &&= total > 0;
    this.all.checked = waits || (listed > 0 && listed === boxes.length);
    this.all.indeterminate = listed > 0 && !this.all.checked;
    this.#count.textContent = waits
      ? "Selecting…"
      : `${people(total)} selected${total > listed ? `, ${(total - listed).toLocaleString()} not listed here` : ""}`;
    for (const action of this.bar.lastElementChild?.querySelectorAll("button") ?? [])
      action.disabled = waits || this.#narrowings > 0;
    this.bar.hidden = !total && !waits;
  }

  /**
   * Runs an action in the dialog that confirmed it. Users for whom it fails stay selected.
   * @param {HTMLDialogElement} dialog @param {Person[]} users @param {string} result Completes "3 users ...".
   * @param {(user: Person) => Promise<unknown>} act
   * @param {() => HTMLElement | false} [report] Returns what the admin must read afterwards, also after "Stop".
   */
  async apply(dialog, users, result, act, report) {
    const bar = progressBar(),
      content = /** @type {HTMLElement} */ (dialog.firstElementChild),
      [heading] = content.children;
    fill(content, heading, bar, inRow(closer("Stop")));
    content.querySelector("button")?.focus();
    const failures = await runBatch(users, act, bar, () => !dialog.open);
    const failed = new Set(failures.map(({ item }) => item)),
      done = users.filter((user) => !failed.has(user));
    const summary = `${people(done.length)} ${result}.`;
    this.#users = new Map(Array.from(this.#users).filter(([, user]) => failed.has(user)));
    this.#draw();
    this.changed(result === "deleted" ? done.map(({ uuid }) => uuid) : []);
    const details = report?.();
    if (failures.length && dialog.open) {
      fill(content, heading, make("p", {}, summary), failureList(failures), details, inRow(closer("Close")));
      content.querySelector("button")?.focus();
      return;
    }
    dialog.close();
    this.all.focus();
    if (details) box(summary, details, inRow(closer("Close")));
    else toast(summary);
  }
}

/** The selection of the Users page. */
export class UserSelection extends Selection {
  /**
   * @param {AppPage} page @param {HTMLElement} body
   * @param {object} list
   * @param {() => {groups: Group[], shown: string}} list.groups Returns all groups, and the UUID of the one that is shown.
   * @param {(deleted: string[]) => void} list.changed @param {() => Promise<Person[] | null>} list.loadAll
   * @param {() => void} list.handedOut Called when the dialog for passwords or links has closed.
   */
  constructor(page, body, { groups, changed, loadAll, handedOut }) {
    /** @param {string} title @param {"passwords" | "links"} kind */
    const handOutTo = async (title, kind) =>
      (await handOut(page, title, this.chosen(), kind)).addEventListener("close", handedOut);
    super(
      body,
      changed,
      [
        ["Add to group…", () => this.#membership(true)],
        ["Remove from group…", () => this.#membership(false)],
        ["New passwords…", () => handOutTo("New passwords", "passwords")],
        ["Invitation links…", () => handOutTo("Invitation links", "links")],
        ["Set expiry…", () => this.#expiry()],
        ["Disable…", () => this.#status(true)],
        ["Enable…", () => this.#status(false)],
        ["Delete…", () => this.#delete()],
      ],
      loadAll,
    );
    this.page = page;
    this.groups = groups;
  }

  /** @param {boolean} adds */
  #membership(adds) {
    const { herald } = this.page,
      users = this.chosen(),
      { groups, shown } = this.groups();
    const title = adds ? `Add ${people(users.length)} to a group` : `Remove ${people(users.length)} from a group`;
    if (!groups.length)
      return box(title, make("p", {}, "There are no groups yet. Create one on the Groups tab."), inRow(closer("Close")));
    const choice = make(
      "select",
      { required: true },
      make("option", { value: "" }, "Choose a group"),
      ...groups.map((one) => make("option", { value: one.uuid, selected: !adds && one.uuid === shown }, one.name)),
    );
    const warning = make("p", { className: "soft", hidden: adds });
    const warn = () => (warning.textContent = removalWarning(groups.find(({ uuid }) => uuid === choice.value) ?? {}));
    choice.onchange = warn;
    warn();
    const fields = form(
      [make("label", {}, "Group", choice), warning],
      adds ? "Add to group" : "Remove from group",
      async () => {
        const path = `/v1/groups/${choice.value}/members`,
          group = groups.find(({ uuid }) => uuid === choice.value),
          guests = users.filter(({ guest }) => guest),
          who = guests.length > 1 ? `${guests.length} guests` : guests[0]?.login;
        if (adds && who && group && !(await confirmGuestInGroup(herald, who, group))) return;
        return this.apply(dialog, users, `${adds ? "added to" : "removed from"} ${choice.selectedOptions[0].text}`, ({ uuid }) =>
          adds ? herald.request("PUT", `${path}/${uuid}`, {}) : perhaps(herald.request("DELETE", `${path}/${uuid}`)),
        );
      },
      closer("Cancel"),
    );
    const dialog = box(title, nameList(users), adds ? fields : destructive(fields));
  }

  // Returns the selected users except the signed-in admin, who must not be locked out, and a note if that admin was selected.
  /** @returns {[Person[], Node | false]} */
  #others() {
    const users = this.chosen().filter(({ uuid }) => uuid !== this.page.herald.me?.uuid);
    return [users, users.length < this.chosen().length && make("p", "soft", "Your own account is left out.")];
  }

  #expiry() {
    const users = this.chosen().filter(({ admin }) => !admin);
    /** @type {Person[]} */
    const disabled = [];
    const report = () =>
      disabled.length > 0 &&
      make(
        "div",
        "form",
        make("p", {}, "The following users are still disabled. To let them sign in, enable them."),
        nameList(disabled.sort(byLogin)),
      );
    /** @param {string | null} day @returns {Promise<void>} */
    const set = (day) => {
      const change = async (/** @type {Person} */ user) => {
        const stored = await this.page.herald.request("PATCH", `/v1/identities/${user.uuid}`, { expires_at: day });
        if (isShut(stored)) disabled.push(user);
      };
      return this.apply(dialog, users, day ? `will expire on ${utcDay(day)}` : "will never expire", change, report);
    };
    const fields = form(
      [{ ...EXPIRY_FIELD, required: true, hint: "The accounts are disabled at the end of this day (UTC)." }],
      "Set expiry",
      ({ expires_at: day }) => set(chosenExpiry(day)),
      button("Remove dates", () => set(null), { disabled: !users.length }),
      closer("Cancel"),
    );
    const dialog = box(
      `Set the expiry of ${people(users.length)}`,
      nameList(users),
      users.length < this.chosen().length && make("p", "soft", "Admins cannot expire, and are left out."),
      when(fields, () => users.length > 0),
    );
  }

  /**
   * Works like apply(), and then shows one summary of the access that remains.
   * @param {HTMLDialogElement} dialog @param {Person[]} users @param {string} result @param {(user: Person) => Promise<unknown>} act
   */
  #removeAccess(dialog, users, result, act) {
    /** @type {(AccessItem[] | null)[]} */
    const lists = [];
    // A request that is repeated after a 503 may already have deleted the facts, so the first result is kept.
    const loaded = new Map();
    const remove = async (/** @type {Person} */ user) => {
      if (!loaded.has(user)) loaded.set(user, await loadAccess(this.page.herald, user.uuid));
      await act(user);
      lists.push(loaded.get(user));
    };
    return this.apply(dialog, users, result, remove, () => accessSummary(lists, "after"));
  }

  /** @param {boolean} disabled */
  #status(disabled) {
    const [users, note] = this.#others(),
      verb = disabled ? "Disable" : "Enable",
      lapsed = users.filter((user) => user.lapsed).length,
      expired = users.filter(({ expires_at: time }) => time && hasExpired(time)).length;
    const change = (/** @type {Person} */ { uuid }) => this.page.herald.request("PATCH", `/v1/identities/${uuid}`, { disabled });
    const confirm = button(
      verb,
      () => (disabled ? this.#removeAccess(dialog, users, "disabled", change) : this.apply(dialog, users, "enabled", change)),
      { className: "main", disabled: !users.length },
    );
    const dialog = box(
      `${verb} ${people(users.length)}?`,
      nameList(users),
      note,
      make("p", "soft", disabled ? DISABLE_WARNING : "They can sign in again."),
      disabled && make("p", "soft", "Any access that Herald cannot end is listed afterwards."),
      !disabled &&
        lapsed > 0 &&
        make(
          "p",
          "note",
          `This restores the app passwords and SSH keys of ${people(lapsed)} whom the provider has not confirmed in time.`,
        ),
      !disabled &&
        expired > 0 &&
        make(
          "p",
          "note",
          `This removes the past expiry date of ${people(expired)}, who will then never expire. To extend an account instead, set its new date first.`,
        ),
      inRow(confirm, focusedCloser("Cancel")),
    );
  }

  #delete() {
    const [users, note] = this.#others(),
      phrase = `delete ${users.length}`,
      usernames = make("div");
    usernameNote(this.page.herald, true).then((text) => usernames.replaceWith(text));
    const confirm = destructive(
      form(
        [{ name: "typed", label: `Type “${phrase}” to confirm` }],
        "Delete",
        () =>
          this.#removeAccess(dialog, users, "deleted", ({ uuid }) =>
            perhaps(this.page.herald.request("DELETE", `/v1/identities/${uuid}`)),
          ),
        closer("Cancel"),
      ),
    );
    const dialog = box(
      `Delete ${people(users.length)}?`,
      nameList(users),
      note,
      make("p", "soft", "This cannot be undone. The users' messages and files stay. To keep the accounts, disable them instead."),
      usernames,
      when(confirm, (field) => users.length > 0 && field("typed").trim() === phrase),
    );
  }
}
