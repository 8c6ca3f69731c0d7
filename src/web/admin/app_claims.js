// The editor for an application's claim rules.
import { fill, make } from "../dom.js";
import { parseExactly } from "../panel.js";

const RULES_MAX = 32;

/** @type {Choice[]} */
const SOURCES = [
  ["", "Fixed value"],
  ["login", "Username"],
  ["name", "Full name"],
  ["email", "Verified e-mail address"],
  ["groups", "Group names"],
];

// Numbers the rows, so that an error can name its input.
let rowsMade = 0;

/** @param {Choice[]} choices @param {string} chosen */
const select = (choices, chosen) =>
  make("select", {}, ...choices.map(([value, text]) => make("option", { value, selected: value === chosen }, text)));

/** @param {string} name @param {string} value @param {string} placeholder */
const textInput = (name, value, placeholder) =>
  make("input", { name, value, placeholder, autocomplete: "off", spellcheck: false, autocapitalize: "none", translate: false });

/** @param {ClaimRule} rule @param {Group[]} groups */
function ruleRow(rule, groups) {
  const id = `claim-${++rowsMade}`,
    name = textInput(`${id}-name`, rule.name, "roles"),
    source = select(SOURCES, rule.from ?? ""),
    json = textInput(`${id}-value`, JSON.stringify(rule.value) ?? "", '["admin"]');
  // The list of all groups is limited in length, so it may lack the group of the rule.
  const names = new Set([...groups.map((one) => one.name), ...(rule.group ? [rule.group] : [])]),
    group = select([["", "All users"], ...Array.from(names, (one) => /** @type {Choice} */ ([one, one]))], rule.group ?? "");
  const jsonLabel = make("label", {}, "Value as JSON", json),
    legend = make("legend", "unseen");
  const showSource = () => (jsonLabel.hidden = source.value !== "");
  source.onchange = showSource;
  showSource();
  // Returns undefined if the text is not JSON.
  const value = () => {
    try {
      return parseExactly(json.value);
    } catch {
      return undefined;
    }
  };
  const actions = make("div", "actions");
  return {
    name,
    legend,
    actions,
    whole: make(
      "fieldset",
      "claim",
      legend,
      make("label", {}, "Claim", name),
      make("label", {}, "For group", group),
      make("label", {}, "Source", source),
      jsonLabel,
      actions,
    ),
    /** @returns {ClaimRule} */
    read: () => ({
      name: name.value.trim(),
      ...(source.value ? { from: source.value } : { value: value() }),
      ...(group.value && { group: group.value }),
    }),
    mistakes: () => ({
      [name.name]: !name.value.trim() && "Enter the name of the claim, or remove the rule.",
      [json.name]:
        !source.value && value() === undefined && 'The value is not JSON. Write it like "admin", ["admin", "editor"], true or 5.',
    }),
  };
}

/**
 * Returns the editor. `mistakes` returns an error message, or false, for the name of each input.
 * @param {Group[]} groups
 */
export function claimsEditor(groups) {
  /** @type {ReturnType<typeof ruleRow>[]} */
  let rows = [];
  const list = make("div", "form");
  const read = () => rows.map((row) => row.read());
  /** @param {typeof rows} changed @param {HTMLElement} [focus] */
  const draw = (changed, focus) => {
    rows = changed;
    rows.forEach((row, i) => {
      const others = rows.filter((one) => one !== row),
        moveUp = () => draw([...others.slice(0, i - 1), row, ...others.slice(i - 1)], row.name);
      row.legend.textContent = `Rule ${i + 1}`;
      fill(
        row.actions,
        i > 0 && make("button", { "aria-label": `Move up rule ${i + 1}`, onclick: moveUp }, "Move up"),
        make("button", { "aria-label": `Remove rule ${i + 1}`, onclick: () => draw(others, add) }, "Remove"),
      );
    });
    fill(list, ...rows.map((row) => row.whole));
    list.hidden = rows.length === 0;
    add.disabled = rows.length >= RULES_MAX;
    focus?.focus();
  };
  const addRule = () => {
    const row = ruleRow({ name: "" }, groups);
    draw([...rows, row], row.name);
  };
  const add = make("button", { onclick: addRule }, "Add rule");
  draw([]);
  return {
    whole: make(
      "fieldset",
      { name: "claims", className: "form claims", tabIndex: -1 },
      make("legend", {}, "Claim rules"),
      make(
        "p",
        "soft small",
        `Up to ${RULES_MAX} rules add claims, such as roles, to ID tokens and userinfo. If several rules for a claim match, arrays are merged, and otherwise the first rule wins. A site behind a proxy gets only the claim “groups”.`,
      ),
      list,
      make("div", {}, add),
    ),
    read,
    // Drawing the same rules again would take the focus from them.
    show: (/** @type {ClaimRule[]} */ rules = []) =>
      JSON.stringify(rules) === JSON.stringify(read()) || draw(rules.map((rule) => ruleRow(rule, groups))),
    /** @returns {Record<string, string | false>} */
    mistakes: () => Object.assign({}, ...rows.map((row) => row.mistakes())),
  };
}
