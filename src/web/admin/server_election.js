// Explains the election of the coordinator on the Servers page. The nodes decide it (src/cluster/members/member_election.h), and
// the sentences are those of `herald cluster status` and `herald cluster events`.
import { fill, make, name } from "../dom.js";
import { differs } from "./problems.js";
import { isUnfit } from "./server_status.js";

/** @type {Record<string, string>} */
const RULES = {
  stable: "The coordinator keeps its role, and the lowest rank succeeds it",
  bully: "The highest rank wins",
  random: "The highest random number wins",
  rank: "The lowest rank with the latest revision wins",
  chain: "The first node of the chain wins",
};

// Returns why a node is not available for the role, or an empty string.
/** @param {Member} node */
function obstacleOf(node) {
  if (node.state === "away") return "offline";
  if (isUnfit(node)) return "unfit";
  if (node.state === "joining" || node.fitness === "catching_up") return "catching up";
  return node.fitness === "recovering" ? "recovering" : "";
}

// Returns a node's place in the chain, from 1, or 0 if it is not listed.
/** @param {Cluster} cluster @param {Member} node */
const positionOf = ({ chain = [] }, node) => chain.indexOf(node.name) + 1;

// Returns the nodes in the order in which the rule prefers them. The rule `stable` prefers the node `holder`.
/** @param {Cluster} cluster @param {string} holder */
function preference(cluster, holder) {
  /** @param {Member} node */
  const score = (node) => {
    if (cluster.election === "stable") return BigInt(node.name === holder);
    if (cluster.election === "bully") return BigInt(node.rank);
    if (cluster.election === "random") return BigInt(node.number);
    return BigInt(-(positionOf(cluster, node) || Number.MAX_SAFE_INTEGER));
  };
  return [...cluster.members].sort((a, b) => Number(score(b) - score(a)) || a.rank - b.rank);
}

/**
 * Returns why the coordinator has won against the earlier coordinator `holder`, or an empty string if the status does not show that.
 * @param {Cluster} cluster @param {string} holder
 */
export function reasonOf(cluster, holder) {
  const winner = preference(cluster, holder).find((node) => !obstacleOf(node));
  if (winner?.name !== cluster.coordinator) return "";
  const { rank, number, clock } = winner,
    position = positionOf(cluster, winner);
  if (cluster.election === "bully") return `it has the highest rank (${rank}) among the available nodes`;
  if (cluster.election === "random") return `it has the highest random number (${number}) among the available nodes`;
  if (cluster.election === "rank")
    return `it has the lowest rank (${rank}) among the available nodes with the latest revision (${clock})`;
  if (position > 0) return `it is the first available node of the chain (position ${position})`;
  return `it has the lowest rank (${rank}) among the available nodes`;
}

// Says why the coordinator has its role. The text follows the coordinator's name, if there is a coordinator.
/** @param {Cluster} cluster */
function outcomeOf(cluster) {
  const { majority, coordinator, election, members } = cluster;
  if (!majority) return "There is no coordinator, because an election needs quorum.";
  if (!coordinator) return "The nodes are electing a coordinator.";
  const keeps = election === "stable" && members.some((node) => node.name === coordinator && !obstacleOf(node)),
    reason = reasonOf(cluster, "") || (keeps ? "it keeps the role while it is available" : "");
  return reason ? ` is the coordinator: ${reason}.` : " is the coordinator for now.";
}

// Returns the columns with the values that the rule compares.
/** @param {Cluster} cluster @returns {[string, (node: Member) => string | number][]} */
function valuesOf(cluster) {
  /** @type {[string, (node: Member) => number]} */
  const rank = ["Rank", (node) => node.rank];
  if (cluster.election === "random") return [["Random number", ({ number }) => (Number(number) ? `${number}` : "unknown")]];
  if (cluster.election === "chain" && cluster.chain)
    return [["Position", (node) => positionOf(cluster, node) || "not listed"], rank];
  return cluster.election === "rank" ? [rank, ["Revision", ({ clock }) => clock]] : [rank];
}

/** @param {HTMLElement} place @param {Cluster | null} cluster */
export function drawElection(place, cluster) {
  place.hidden = !cluster || cluster.members.length < 2;
  if (!cluster) return;
  const { election, coordinator } = cluster,
    values = valuesOf(cluster),
    outcome = outcomeOf(cluster);
  const rows = preference(cluster, "").map((node) => [
    node.name,
    ...values.map(([, value]) => `${value(node)}`),
    node.name === coordinator ? "coordinator" : obstacleOf(node) || "available",
  ]);
  if (!differs(place, [election, outcome, rows])) return;
  /** @param {string[]} row */
  const line = ([who, ...cells]) =>
    make(
      "tr",
      who === coordinator ? "elected" : "",
      make("td", {}, name(who)),
      ...cells.map((text) => make("td", "number", text)),
    );
  const titles = ["Node", ...values.map(([title]) => title), "Status"];
  fill(
    place,
    make("h2", {}, "Election"),
    make("p", {}, "Rule ", make("code", {}, election), RULES[election] ? `: ${RULES[election]}.` : "."),
    make("p", {}, coordinator && make("b", {}, name(coordinator)), outcome),
    make(
      "table",
      {},
      make("thead", {}, make("tr", {}, ...titles.map((title) => make("th", {}, title)))),
      make("tbody", {}, ...rows.map(line)),
    ),
    make(
      "p",
      "soft small",
      "Only online nodes that have caught up take part, and fit nodes come first. The coordinator admits nodes and sends notifications.",
    ),
  );
}
