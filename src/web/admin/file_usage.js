// The admin page that shows the space that uploaded files use, in total and by uploader. Admins cannot read the files.
import { section } from "../account/account_section.js";
import { called } from "../avatar.js";
import { byteSize } from "../byte_size.js";
import { button, fill, inRow, make, name, toast } from "../dom.js";
import { list, rowButton } from "../list.js";
import { confirmAction } from "../panel.js";
import { usageMeter } from "../usage.js";
import { FILE_KEYS } from "./file_settings.js";
import { writeText } from "./settings.js";

/** @typedef {{uuid: string, login?: string, name?: string, count: number, used: number}} Uploader */

/** @param {number} count */
const fileCount = (count) => (count === 1 ? "1 file" : `${count.toLocaleString()} files`);

/** @param {() => Promise<void>} turnOn */
const offNotice = (turnOn) =>
  make(
    "div",
    "note form",
    make(
      "p",
      {},
      make("b", {}, "Uploads are off. "),
      "Users can neither attach files nor choose an avatar. An upgrade leaves uploads off, because every node stores every file. Turning them on allows 10 GiB of files, so check the free disk space first.",
    ),
    inRow(button("Turn on uploads", turnOn, { className: "main" })),
  );

/** @param {Uploader} uploader */
const confirmDeletion = ({ login, count, used }) =>
  confirmAction(
    `Delete ${fileCount(count)}?`,
    [
      "All files of ",
      login ? name(login) : "this deleted user",
      ` (${byteSize(used)}) will be removed from their messages. The messages stay. This cannot be undone.`,
    ],
    "Delete files",
  );

/** @type {Tab} */
export const open = (root, { herald }) => {
  const heading = make("h1", { tabIndex: -1 }, "File usage"),
    notice = make("div", { hidden: true }),
    total = make("div", "usage-total"),
    rows = make("ul", "choices");
  /** @param {string} message */
  const changed = async (message) => {
    heading.focus({ preventScroll: true });
    await uploaders.load();
    toast(message);
  };
  const turnOn = () => writeText(herald, FILE_KEYS.filesSize, "10GiB").then(() => changed("Uploads are on."));
  /** @param {string} after */
  const page = async (after) => {
    const usage = await herald.request("GET", `/v1/file-usage?limit=100${after}`);
    notice.hidden = usage.limit > 0;
    fill(total, usage.limit > 0 ? usageMeter(usage.used, usage.limit) : `${byteSize(usage.used)} used`);
    return { rows: usage.uploaders, next: usage.next };
  };
  /** @param {Uploader} one */
  const row = (one) =>
    make(
      "li",
      {},
      make(
        "div",
        "grow",
        one.login ? make("a", { href: `#people?open=${one.uuid}` }, called(one.login)) : "Deleted user",
        one.name && make("span", "soft", " ", name(one.name)),
        make("span", "soft small line", `${byteSize(one.used)} · ${fileCount(one.count)}`),
      ),
      rowButton("Delete files", one.login ?? one.uuid, async () => {
        if (!(await confirmDeletion(one))) return false;
        await herald.request("DELETE", `/v1/file-usage/${one.uuid}`);
        await changed("Files deleted.");
      }),
    );
  const uploaders = list(rows, page, row, (count) => [!count && "Nobody has uploaded a file."], Infinity);
  notice.append(offNotice(turnOn));
  root.className = "admin";
  root.append(
    make(
      "main",
      "single",
      make(
        "div",
        "head",
        make("div", "grow", heading, make("p", "soft", "The space that uploaded files use on every node.")),
        make("a", { href: "#settings" }, "Back to settings"),
      ),
      make(
        "div",
        "form",
        notice,
        section(
          "Storage",
          total,
          make("p", "soft small", "The total includes avatars and the logo. Change the limits on the Settings page."),
        ),
        section("Uploaders", make("div", "usage-list", rows, uploaders.foot)),
      ),
    ),
  );
  return { shown: () => void uploaders.load() };
};
