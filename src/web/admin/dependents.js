// The warnings of a dialog that deletes a group, a room or a bot: what else stops working. A failed request gives no warning,
// because it must not prevent the deletion.
import { make, name } from "../dom.js";

/** @param {string} words @param {string[]} names */
const warning = (words, names) => names.length > 0 && make("p", "wrong", `${words}: `, name(names.join(", ")), ".");

/** @param {Herald} herald @param {(webhook: Webhook) => boolean} isAffected */
export async function webhookWarning(herald, isAffected) {
  /** @type {{webhooks: Webhook[]}} */
  const { webhooks } = await herald.request("GET", "/v1/webhooks").catch(() => ({ webhooks: [] }));
  return warning(
    "These webhooks stop working",
    webhooks.filter(isAffected).map((one) => one.name),
  );
}

/** @param {Herald} herald @param {string} groupName */
async function lockOutWarning(herald, groupName) {
  /** @type {{apps: App[]}} */
  const { apps } = await herald.request("GET", "/v1/apps");
  const names = apps.filter(({ groups }) => groups.length === 1 && groups[0] === groupName).map((app) => app.name);
  return warning("Users can no longer sign in to the applications that have no other group", names);
}

/** @param {Herald} herald @param {string} uuid */
async function linkWarning(herald, uuid) {
  let [count, after] = [0, ""];
  do {
    /** @type {{signups: SignupLink[], next: string | null}} */
    const { signups, next } = await herald.request("GET", `/v1/signups?limit=100${after}`);
    count += signups.filter(({ state, groups }) => state === "active" && groups.some((one) => one.uuid === uuid)).length;
    after = next ? `&after=${encodeURIComponent(next)}` : "";
  } while (after);
  const links = count === 1 ? "1 sign-up link for this group keeps" : `${count} sign-up links for this group keep`;
  return count > 0 && make("p", "wrong", `${links} creating accounts, without the group. See Users › Sign-up links.`);
}

/** @param {Herald} herald @param {Record<string, any>} group @param {Promise<Record<string, any>[]>} rooms All groups and General. */
export function groupWarnings(herald, { uuid, name: groupName }, rooms) {
  const warnings = [
    lockOutWarning(herald, groupName),
    webhookWarning(herald, (one) => one.group === uuid),
    linkWarning(herald, uuid),
    rooms.then((all) =>
      warning(
        "Only moderators can then post in",
        all.filter((one) => one.speakers === uuid && one.uuid !== uuid).map((one) => one.name),
      ),
    ),
  ];
  return Promise.all(warnings.map((one) => one.catch(() => null)));
}
