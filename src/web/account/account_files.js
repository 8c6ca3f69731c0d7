// The section of the account page that lists the files that the user has uploaded, largest first.
import { byteSize } from "../byte_size.js";
import { fill, make, name, toast } from "../dom.js";
import { fileLink } from "../download.js";
import { list, rowButton } from "../list.js";
import { confirmAction } from "../panel.js";
import { usageMeter } from "../usage.js";
import { section } from "./account_section.js";
import { locale, t, withNodes } from "../language.js";

/** @typedef {{id: string, name: string, size: number, received: number, created_at: number, message?: number}} OwnFile */

/** @param {OwnFile} file */
const stateOf = ({ size, received, message }) => (received < size ? t("Upload not finished") : message ? "" : t("Not sent"));

// The time tells files with the same name and size apart.
/** @param {OwnFile} file */
const timeOf = (file) => new Date(file.created_at).toLocaleString(locale, { dateStyle: "medium", timeStyle: "medium" });

/** @param {OwnFile} file */
const confirmDeletion = (file) =>
  confirmAction(
    t("Delete this file?"),
    withNodes(
      file.message
        ? t("{file} will be removed from its message for everyone. This cannot be undone.")
        : t("{file} will be deleted. This cannot be undone."),
      { file: name(file.name) },
    ),
    t("Delete file"),
  );

// The section stays hidden while uploads are off, unless the user still has files.
/** @param {import("./account_section.js").AccountState} state */
export async function ownFiles({ page: { herald } }) {
  const meter = make("div", { tabIndex: -1, className: "usage-total" }),
    rows = make("ul", "choices");
  /** @param {string} after */
  const page = async (after) => {
    const { files, used, quota, next } = await herald.request("GET", `/v1/files?limit=100${after}`);
    fill(meter, quota > 0 ? usageMeter(used, quota) : t("{size} used", { size: byteSize(used) }));
    whole.hidden &&= files.length === 0;
    return { rows: files, next };
  };
  /** @param {OwnFile} file */
  const row = (file) =>
    make(
      "li",
      {},
      make(
        "div",
        "grow",
        file.received < file.size ? name(file.name) : fileLink(herald, file.id, file.name, name(file.name)),
        make("span", "soft small line", [byteSize(file.size), timeOf(file), stateOf(file)].filter(Boolean).join(" · ")),
      ),
      rowButton(t("Delete"), file.name, async () => {
        if (!(await confirmDeletion(file))) return false;
        await herald.deleteFile(file.id);
        meter.focus({ preventScroll: true });
        await files.load();
        toast(t("File deleted."));
      }),
    );
  const files = list(rows, page, row, (count) => [!count && t("You have not uploaded any files.")], Infinity);
  const whole = section(t("Your files"), meter, make("div", "usage-list", rows, files.foot));
  whole.hidden = !(await herald.supports("files"));
  await files.load();
  return whole;
}
