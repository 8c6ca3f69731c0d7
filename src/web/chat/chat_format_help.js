// The dialog that explains the marks which format a message.
import { format } from "./chat_format.js";
import { popup } from "./chat_popup.js";
import { closer, make } from "../dom.js";
import { t } from "../language.js";

const EXAMPLES = [
  `**${t("bold")}**`,
  `_${t("italic")}_`,
  `~~${t("deleted")}~~`,
  `\`${t("code")}\``,
  `\`\`\`sh\n${t("code block")}\n\`\`\``,
  `[${t("link")}](https://example.org)`,
  `## ${t("heading")}`,
  `> ${t("quotation")}`,
  `- ${t("list item")}`,
  `- [x] ${t("task")}`,
  "| 1 | 2 |\n|---|---|\n| 3 | 4 |",
];
const DESCRIBED = [
  ["@", t("Mentions a user")],
  ["#", t("Links to a room")],
  [":tada:", "🎉"],
];

/** @param {string} typed @param {Content} result */
const row = (typed, ...result) => [make("dt", {}, make("code", {}, typed)), make("dd", "message-text", ...result)];

/** @param {MouseEvent} click @param {() => void} closed */
export function showFormatHelp(click, closed) {
  // The user may have clicked again while this module was loading.
  if (document.querySelector("dialog[open]")) return;
  popup(
    click,
    "format-help",
    t("Formatting"),
    make(
      "dl",
      {},
      ...EXAMPLES.flatMap((typed) => row(typed, ...format(typed, () => null))),
      ...DESCRIBED.flatMap(([typed, description]) => row(typed, description)),
    ),
    Object.assign(closer(t("Close")), { autofocus: true }),
  ).addEventListener("close", closed);
}
