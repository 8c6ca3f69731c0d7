// The actions of the Servers page: adding a node, removing a node and choosing the coordinator.
import { box, closer, destructive, form, make, pause, toast, when } from "../dom.js";
import { blobLink } from "../download.js";
import { clusterOf, isUnfit, perhaps } from "./server_status.js";

const TRANSFER_MS = 15_000;

// Returns why a node cannot become the coordinator now, or an empty string.
/** @param {Cluster | null} cluster @param {string} who */
function refusalFor(cluster, who) {
  const node = cluster?.members.find(({ name }) => name === who);
  if (!cluster || !node) return `${who} is not in the cluster.`;
  if (!cluster.majority) return "The cluster has no quorum, so it cannot elect a coordinator. Start the offline nodes first.";
  if (node.state === "away") return `${who} is offline. Only an online node can be the coordinator.`;
  if (node.state === "joining" || node.fitness === "catching_up") return `${who} has not caught up yet. Try again later.`;
  if (node.fitness === "recovering") return `${who} was unfit within the last minute. Try again later.`;
  return isUnfit(node) ? `${who} is unfit, so it cannot be the coordinator. Repair it first.` : "";
}

// Makes a node the coordinator, like `herald cluster transfer`: puts it first in the election rule, waits for
// it to take over, and restores the rule if that was "stable".
/** @param {Herald} herald @param {string} who */
export async function makeCoordinator(herald, who) {
  const refusal = refusalFor(await clusterOf(herald), who);
  if (refusal) throw new Error(refusal);
  const path = "/v1/settings/cluster.election",
    old = await perhaps(herald.ask("GET", path)),
    before = await old?.text();
  const [rule = "stable", ...names] = before?.match(/[^\s,]+/g) || [];
  if (rule !== "stable" && rule !== "chain")
    throw new Error(`The election rule ${rule} chooses the coordinator. Set cluster.election to stable or to a chain first.`);
  /** @param {string | undefined} text @param {string | null | undefined} tag */
  const put = async (text, tag) =>
    (
      await herald.ask(
        text ? "PUT" : "DELETE",
        path,
        text && new Blob([text]),
        tag ? { "If-Match": tag } : { "If-None-Match": "*" },
      )
    ).headers.get("etag");
  const tag = await put(["chain", who, ...names.filter((one) => one !== who)].join(" "), old?.headers.get("etag"));
  let leads = false;
  for (const end = performance.now() + TRANSFER_MS; !leads && performance.now() < end;) {
    await pause(500);
    leads = (await clusterOf(herald).catch(() => null))?.coordinator === who;
  }
  if (rule === "stable") await put(before, tag);
  if (!leads) throw new Error(`${who} did not become the coordinator in time. Check its state, and try again.`);
}

/** @param {Herald} herald @param {Cluster} cluster */
export async function addNode(herald, cluster) {
  const { token } = await herald.request("POST", "/v1/cluster/tokens");
  const at = cluster.members.find(({ state }) => state !== "away")?.address;
  box(
    "Add node",
    make("p", {}, "This token lets one node join within an hour. Anyone who has it can copy all accounts."),
    blobLink(new Blob([token]), "cluster.token", "Download cluster.token"),
    make("p", {}, `Copy it to the new machine, which must be able to reach ${at}. Run this there, with that machine’s address:`),
    make("code", "secret", "heraldd --cluster ADDRESS --join-file cluster.token"),
    closer("Close"),
  );
}

/** @param {Herald} herald @param {string} who @param {() => void} close */
export function removeNode(herald, who, close) {
  const dialog = box(
    `Remove ${who}?`,
    make("p", {}, "The node stops voting and replicating. Its copy of the database stays on its disk."),
    when(
      destructive(
        form(
          [{ name: "name", label: `Type ${who} to confirm` }],
          "Remove node",
          async () => {
            const path = `/v1/cluster/members/${encodeURIComponent(who)}`,
              response = await herald.ask("DELETE", path),
              { warning } = await response.json().catch(() => ({}));
            dialog.close();
            close();
            toast(`${who} is leaving the cluster.${warning ? ` Warning: ${warning}.` : ""}`);
          },
          closer("Cancel"),
        ),
      ),
      (field) => field("name") === who,
    ),
  );
}
