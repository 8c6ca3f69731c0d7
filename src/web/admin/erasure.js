// The dialogs that erase a user: what will be removed, and what an erasure cannot reach.
import { box, closer, destructive, focusedCloser, form, inRow, make, name, when } from "../dom.js";

const COUNTS = {
  messages: "Room and direct messages",
  public_messages: "Public messages",
  reactions: "Reactions",
  files: "Files",
};

/** @param {{uuid: string, public_messages_left: number}} erased */
function showRemains({ uuid, public_messages_left: left }) {
  box(
    "User erased",
    make(
      "p",
      {},
      "The user's data can remain in backups, a cluster's saved databases, logs, other users' messages and quotations, room names and topics, applications, Linux hosts, federated servers and webhook receivers.",
    ),
    left > 0 &&
      make(
        "p",
        {},
        `Public messages that remain under this username, because they may be a federated or earlier user's: ${left}`,
      ),
    make(
      "p",
      {},
      "Restoring a backup or a merge after a cluster split can bring data back. Keep this command to erase it again:",
    ),
    make("p", {}, make("code", { translate: false }, `herald user erase ${uuid}`)),
    inRow(focusedCloser("Close")),
  );
}

/** @param {Herald} herald @param {string} uuid @param {() => void} done */
export async function confirmErasure(herald, uuid, done) {
  const path = `/v1/identities/${uuid}/erasure`;
  const extent = await herald.request("GET", path);
  const erase = async () => {
    const erased = await herald.request("POST", path);
    dialog.close();
    done();
    showRemains(erased);
  };
  const dialog = box(
    `Erase ${extent.login}?`,
    make("p", {}, make("b", {}, name(extent.name || extent.login))),
    make("p", {}, "This deletes the account, its names and the following data. It cannot be undone."),
    make(
      "ul",
      {},
      ...Object.entries(COUNTS).map(([field, label]) => make("li", {}, `${label}: ${extent[field].toLocaleString()}`)),
    ),
    extent.predecessors.length > 0 &&
      make(
        "p",
        "wrong",
        `This username belonged to another user before. If you mean that user, erase ${extent.predecessors.join(" or ")} instead.`,
      ),
    when(
      destructive(form([{ name: "typed", label: `Type “${extent.login}” to confirm` }], "Erase", erase, closer("Cancel"))),
      (field) => field("typed") === extent.login,
    ),
  );
}
