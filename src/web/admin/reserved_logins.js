// While an application exists, the username of a deleted or renamed user stays reserved until an admin releases it.
import { box, closer, form, make, name, toast } from "../dom.js";
import { Refused } from "../herald.js";
import { confirmAction } from "../panel.js";
import "./remedies.js";

const RISK =
  "Applications may know the former user by this username, and give the old account to its next owner. First delete that account in each application.";

/** @param {Herald} herald @param {string} login The UUID of a deleted account also works. */
const release = (herald, login) => herald.request("DELETE", `/v1/reserved-logins/${encodeURIComponent(login)}`);

// Says what becomes of a deleted user's username.
/** @param {Herald} herald @param {boolean} [several] */
export const usernameNote = (herald, several = false) =>
  herald.request("GET", "/v1/apps").then(
    ({ apps }) =>
      make(
        "p",
        {},
        several ? "Each username " : "The username ",
        apps.length > 0 ? "stays reserved until you release it under Applications." : "becomes available to others.",
      ),
    () => "", // A failure must not prevent the deletion.
  );

// Releases a username after a question. Resolves to false if the admin cancels.
/** @param {Herald} herald @param {string} login */
export async function offerRelease(herald, login) {
  const reason = [name(login), " belonged to a deleted or renamed user. ", RISK];
  if (!(await confirmAction(`Release ${login}?`, reason, "Release"))) return false;
  await release(herald, login);
  return true;
}

/**
 * Runs a request that takes a username. If the username is reserved, it offers to release it, and then repeats the request.
 * @template T @param {Herald} herald @param {string} login @param {(isRepeated: boolean) => Promise<T>} take
 */
export const withRelease = (herald, login, take) =>
  take(false).catch(async (why) => {
    if (why.code === "login_taken" && why.detail.includes("herald app release") && (await offerRelease(herald, login)))
      return take(true);
    throw why;
  });

/** @param {Herald} herald */
export function releaseDialog(herald) {
  /** @param {Record<string, string>} values */
  const send = async ({ login }) => {
    await release(herald, login).catch((why) => {
      if (why instanceof Refused) why.field = "login";
      throw why;
    });
    dialog.close();
    toast(make("span", {}, name(login), " is available again."));
  };
  const dialog = box(
    "Release a username",
    make("p", {}, "While an application exists, the username of a deleted or renamed user stays reserved. ", RISK),
    form([{ name: "login", label: "Username" }], "Release", send, closer("Cancel")),
  );
}
