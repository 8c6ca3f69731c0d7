// The controls of the form for an application.
import { fill, make, name } from "../dom.js";
import { checkbox } from "../panel.js";

const LITERAL = { autocomplete: "off", spellcheck: false, translate: false, autocapitalize: "none" };

/** @type {Record<string, string>} */
const SCOPES = { profile: "Full name and username", email: "Verified e-mail address", groups: "Group names" };

// An empty text is read as null, which removes the value.
/** @param {string} field @param {string} label @param {string} hint @param {Record<string, any>} [props] @returns {AppControl} */
export function textField(field, label, hint, props) {
  const input = make("input", { name: field, ...LITERAL, ...props });
  return {
    whole: make("label", {}, label, input, make("small", {}, hint)),
    read: () => input.value.trim() || null,
    show: (text) => (input.value = text ?? ""),
  };
}

/** @param {string} field @param {string} label @param {string} hint @returns {AppControl} */
export function uriList(field, label, hint) {
  const input = make("textarea", { name: field, rows: 2, ...LITERAL });
  return {
    whole: make("label", "uris", label, input, make("small", {}, hint)),
    read: () => input.value.split(/\s+/).filter(Boolean),
    show: (uris = []) => (input.value = uris.join("\n")),
  };
}

/** @param {string} field @param {string} label @param {string} hint @returns {AppControl} */
export function flag(field, label, hint) {
  const { input, whole } = checkbox(label, hint, { name: field });
  return { whole, read: () => input.checked, show: (on) => (input.checked = !!on) };
}

// The checkbox tells an empty list, which allows no room, from null, which allows all.
/** @returns {AppControl} */
export function roomLimit() {
  const input = make("textarea", { name: "rooms", rows: 2, ...LITERAL }),
    list = make(
      "label",
      "uris",
      "Rooms",
      input,
      make("small", {}, "One on each line: a group, @general, or a user room as @name."),
    ),
    update = () => (list.hidden = all.input.checked),
    all = checkbox("All rooms", "Messaging covers all of the user’s rooms, including direct messages.", { name: "all_rooms" });
  return {
    whole: make("div", { className: "form", onchange: update }, all.whole, list),
    read: () =>
      all.input.checked
        ? null
        : input.value
            .split("\n")
            .map((line) => line.trim())
            .filter(Boolean),
    show: (rooms) => {
      all.input.checked = !rooms;
      input.value = rooms?.join("\n") ?? "";
      update();
    },
  };
}

/** @returns {AppControl} */
export function defaultScopes() {
  const ticks = Object.entries(SCOPES).map(([value, hint]) => checkbox(value, hint, { name: "scopes", value }));
  return {
    whole: make(
      "fieldset",
      {},
      make("legend", {}, "Default scopes"),
      make("p", "soft small", "The application gets these even if it does not ask for them."),
      ...ticks.map(({ whole }) => whole),
    ),
    read: () => ticks.filter(({ input }) => input.checked).map(({ input }) => input.value),
    show: (scopes = []) => ticks.forEach(({ input }) => (input.checked = scopes.includes(input.value))),
  };
}

// Returns the controls that choose who can use the application.
/** @param {About} about @param {Group[]} groups @param {App | null} app */
export function admission(about, groups, app) {
  const some = checkbox("Members of these groups", "", { type: "radio", name: "admission", checked: !app?.everyone });
  const all = checkbox("Everyone with an account", "Guests can sign in only through a group.", {
    type: "radio",
    name: "admission",
    checked: !!app?.everyone,
  });
  const list = make("div", "picklist nested-box");
  const ofGuests = make("details", "nested-box", make("summary", {}, "Also admit the guests of groups"));
  /** @type {Map<string, ReturnType<typeof checkbox>>} */
  let ticks = new Map();
  const ticked = () => [...ticks.keys()].filter((one) => ticks.get(one)?.input.checked);
  const showGroups = (/** @type {string[]} */ admitted) => {
    // The list of all groups is limited in length, so it may lack a group of the application.
    const names = [...admitted, ...groups.map((one) => one.name)];
    ticks = new Map(names.map((one) => [one, checkbox(name(one), "", { name: "groups", checked: admitted.includes(one) })]));
    fill(list, ...Array.from(ticks.values(), ({ whole }) => whole), !ticks.size && make("p", "soft", "There are no groups yet."));
    ofGuests.open = admitted.length > 0;
  };
  showGroups(app?.groups || []);
  // Each choice has its own groups, so that choosing everyone admits no guest by accident.
  /** @type {string[]} */
  let ofOtherChoice = [];
  some.input.onchange = all.input.onchange = () => {
    const current = ticked();
    showGroups(ofOtherChoice);
    ofOtherChoice = current;
  };
  const warning = make(
    "p",
    "note small",
    "Registration is open, so anybody can create an account under any unused name and get in.",
  );
  const whole = make("fieldset", {}, make("legend", {}, "Who can sign in"), some.whole, all.whole, ofGuests, warning);
  const update = () => {
    ofGuests.hidden = !all.input.checked;
    if (all.input.checked && list.parentNode !== ofGuests) ofGuests.append(list);
    if (!all.input.checked && list.parentNode !== whole) some.whole.after(list);
    // For a saved application, the server reports this warning itself.
    warning.hidden = !all.input.checked || !!app?.everyone || about.registration !== "open";
  };
  whole.onchange = update;
  update();
  return {
    whole,
    read: () => ({ everyone: all.input.checked, groups: ticked() }),
    showGroups,
    showEveryone: (/** @type {boolean} */ everyone) => {
      (everyone ? all : some).input.checked = true;
      update();
    },
  };
}
