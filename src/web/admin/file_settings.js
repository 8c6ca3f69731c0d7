// The controls of the `herald.files.*` settings on the Settings admin page.
import { section } from "../account/account_section.js";
import { AGES, dropDown } from "./room_options.js";
import { readText } from "./settings.js";

export const FILE_KEYS = {
  filesSize: "herald.files.size",
  filesUser: "herald.files.user",
  filesMax: "herald.files.max",
  filesAge: "herald.files.age",
  filesRate: "herald.files.rate",
};
/** @typedef {Record<keyof FILE_KEYS, string>} FileValues */

// Returns the choices for these sizes. The default is chosen by deleting the setting.
/** @param {string[]} values @param {string} [fallback] @returns {Choice[]} */
const sizes = (values, fallback) =>
  values.map((value) => {
    const text = value.replace(/\d+/, "$& ");
    return value === fallback ? ["", `${text} (default)`] : [value, text];
  });

/** @param {Herald} herald @returns {Promise<FileValues>} */
export async function loadFileSettings(herald) {
  const [usage, filesSize, filesUser, filesMax, filesAge, filesRate] = await Promise.all([
    herald.request("GET", "/v1/file-usage?limit=1"),
    ...Object.values(FILE_KEYS).map((key) => readText(herald, key)),
  ]);
  // The default of the total depends on the database's origin, so its control always names a size.
  return { filesSize: filesSize || (usage.limit ? "10GiB" : "0"), filesUser, filesMax, filesAge, filesRate };
}

/** @param {FileValues} saved */
export function fileSettings(saved) {
  /** @type {(field: keyof FileValues, label: string, choices: Choice[], hint?: string) => ReturnType<typeof dropDown>} */
  const control = (field, label, choices, hint) => dropDown(field, label, choices, saved[field], hint);
  const controls = [
    control(
      "filesSize",
      "Storage for all files",
      [["0", "Uploads are off"], ...sizes(["1GiB", "5GiB", "10GiB", "25GiB", "50GiB"])],
      "When it is full, uploads are refused. Every node of a cluster needs this much disk space.",
    ),
    control("filesUser", "Storage for each user", sizes(["100MiB", "250MiB", "1GiB", "5GiB", "10GiB"], "1GiB")),
    control("filesMax", "Largest file", sizes(["10MiB", "25MiB", "100MiB", "500MiB", "1GiB"], "100MiB")),
    control("filesAge", "Delete old files", [["", "Only with their message"], ...AGES], "The messages stay."),
    control(
      "filesRate",
      "Upload speed of a cluster node",
      sizes(["1MiB", "2MiB", "4MiB", "8MiB", "16MiB"], "4MiB"),
      "Per second, for all uploads together. It does not limit a single server.",
    ),
  ];
  return {
    whole: section("Files", ...controls.map(({ whole }) => whole)),
    values: () => Object.fromEntries(controls.map(({ input }) => [input.name, input.value])),
  };
}
