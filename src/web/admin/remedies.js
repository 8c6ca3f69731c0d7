// Rewords the server's remedies for the admin pages. The server names `herald` commands, and most have a counterpart here.
import { make, name } from "../dom.js";
import { adminWording } from "../refusals.js";
import { seeManual } from "./manual.js";
import { sentence } from "./problems.js";

// --- refusals, warnings and notes -----------------------------------------------------------------------------

/** @type {[RegExp, string][]} Every pattern that matches is replaced. */
const REWORDINGS = [
  // Users and groups
  [/ask an admin to run herald app release LOGIN/, "release it under Applications"],
  [/ \(herald user modify LOGIN --expires never\)/, ""],
  [/\bcheck the name with herald group list, or create it with herald group add/, "check the name, or create it under Groups"],
  [/repeat --group for each group, and see herald group list for their names/, "check the name under Groups"],
  [/with herald user add/, "under Users"],
  [/(an admin must first run herald user disconnect LOGIN|run herald user disconnect LOGIN first)/, "disconnect the user first"],
  // Applications and webhooks
  [/; (herald app list shows the names|check it with herald webhook list)/, ""],
  [/ in the web UI,? or with herald .*/, ""],
  [/first run herald app modify NAME --unset public/, "change that in its settings"],
  [/with herald app modify NAME .*/, "in its settings"],
  [/herald webhook list/, "the list of webhooks"],
  [/as an admin user, join with herald room join .*/, "join the room in Chat, and try again"],
  // The access that a former admin keeps
  [/\. On the server, run herald admin token list.*/, ", under Applications › Admin tokens."],
  [/with herald app secret NAME/, "under Applications"],
  [/herald user list --status connected/, "the connected users under Users"],
  [/herald signup list/, "Users › Sign-up links"],
  [/herald cluster status for/, "Servers for"],
  // Imports
  [/use herald user enable LOGIN/, "enable the user under Users"],
  [
    /use herald user disable LOGIN, or herald user modify LOGIN --expires DATE/,
    "disable the user or change the date under Users",
  ],
  [/use herald user disable LOGIN/, "disable the user under Users"],
  [/herald user import --update/, "“Update existing users”"],
  [/ignore the column with --columns provider_subject=/, "choose Ignore for the column provider_subject"],
  [/first run herald user disconnect LOGIN/, "first disconnect the account under Users"],
  [/add the provider_subject to a file from herald user export.*/, "add a column uuid, or connect the account under Users"],
  [/add --allow-self-registered/, "select “Allow self-registered accounts”"],
  [/with herald user modify LOGIN --email$/, "under Users"],
  [/run herald user modify OLD --login NEW/, "rename the user under Users"],
  [/first run: herald user modify .*/, "first rename that user under Users"],
  [/use herald user modify$/, "edit the user under Users"],
  [
    /free the login with herald user modify .*/,
    "free the login: under Users, disable the account, remove its e-mail address, and rename it to LOGIN.former1 or the next free number; then release the username",
  ],
  [/run the command below and try again/, "make this change under Users, and try again"],
  [/run the command below/, "choose Release"],
  [/: herald (user modify|app release) .*$/, ""],
];

/** @param {string} text */
export const withoutCommands = (text) => REWORDINGS.reduce((result, [command, words]) => result.replace(command, words), text);

adminWording.of = withoutCommands;

// --- the list of problems -------------------------------------------------------------------------------------

const SETTINGS = ["#settings", "Go to Settings"];
const WEBHOOKS = ["#webhooks", "Go to Webhooks"];
// What an admin can do here instead of running a command: the command in the server's remedy, the advice, and its link.
const REMEDIES = [
  ["admin private", "Review the accounts, or set the option “open” for a public server.", ...SETTINGS],
  ["settings set herald.history.size", "Raise the size limit, or set an age limit.", ...SETTINGS],
  ["message purge --by LOGIN", "Set an age limit, or a size limit for all messages, which replaces the quota.", ...SETTINGS],
  ["settings set herald.files.size 0", "Free or add space on that disk, delete files, or turn uploads off.", ...SETTINGS],
  ["settings set herald.files.size", "Delete files, raise their size limit, or set an age limit.", ...SETTINGS],
  ["user modify ADMIN --email", "Add your e-mail address, and verify it.", "#account", "Go to Account settings"],
  [
    "mail test",
    `Check the mail server and the option smtp, and then send a test e-mail. ${seeManual("admin/mail.md")}`,
    "#health",
    "Go to Health",
  ],
  ["cluster remove ", "Start the node. If it is lost for good, remove it.", "#servers", "Go to Servers"], // A name follows.
  ["room join", "Check the webhook’s URL. Then delete it, or join its room and resume it.", ...WEBHOOKS],
  ["webhook resume", "Check the webhook’s URL and its receiver. Then resume the webhook, or retry it.", ...WEBHOOKS],
  ["webhook list", "Repair the webhook’s room or bot, or else pause or delete the webhook.", ...WEBHOOKS],
  [
    "app modify NAME --backchannel-logout",
    "Check the application, its log and its logout URL. Users may still be signed in there.",
    "#apps",
    "Go to Applications",
  ],
];

// The Health page adds the server's own words, which name the commands.
/** @param {string} remedy @param {boolean} inFull @returns {Content} */
function advice(remedy, inFull) {
  const [, text, href, label] = REMEDIES.find(([command]) => remedy.includes(`herald ${command}`)) ?? [];
  return [
    text ?? sentence(remedy),
    " ",
    href && !(inFull && href === "#health") && make("a", { href }, label),
    inFull && text && make("span", "soft small line", sentence(remedy)),
  ];
}

/** @param {ListedProblem} problem @param {boolean} inFull @param {Content} more Follows the text. */
export const problemItem = ({ name: id, severity, summary, cause, remedy, node }, inFull, ...more) =>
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
      make("p", "problem-details", ...advice(remedy, inFull)),
    ),
    ...more,
  );
