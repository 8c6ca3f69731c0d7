// Rewords the server's remedies for the admin pages. The server names `herald` commands, and most have a counterpart here.
import { adminWording } from "../refusals.js";

/** @type {[RegExp, string][]} Every pattern that matches is replaced. */
const REWORDINGS = [
  // Users and groups
  [/ask an admin to run herald app release LOGIN/, "release it under Applications"],
  [/ \(herald user modify LOGIN --expires never\)/, ""],
  [/check the name with herald group list, or create it with herald group add/, "check the name, or create it under Groups"],
  [/repeat --group for each group, and see herald group list for their names/, "check the name under Groups"],
  [/with herald user add/, "under Users"],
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
