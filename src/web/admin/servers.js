// The Servers admin page: shows the cluster or federation topology, any problems, and how to fix them.
import { box, button, closer, destructive, fill, form, inRow, make, name, pause, toast, when } from "../dom.js";
import { blobLink } from "../download.js";
import { address } from "../list.js";
import { columns, panel } from "../panel.js";
import { differs } from "./problems.js";
import { clusterOf, perhaps, survey } from "./server_status.js";

/** @type {Record<string, string>} */
const STATES = { coordinator: "coordinator", follower: "follower", joining: "joining", away: "offline", linked: "linked" };

// Describes the load of a server. Other servers report only their TCP clients, so the label names what is counted.
/** @param {Server} server */
function load({ subscribers, clients }) {
  const count = subscribers ?? clients;
  return `${count.toLocaleString()} ${subscribers === undefined ? "TCP client" : "subscriber"}${count === 1 ? "" : "s"}`;
}

// Makes a node the coordinator, like `herald cluster transfer`: puts it first in the election rule, waits for
// it to take over, and restores the rule if that was "stable".

/** @param {Herald} herald @param {string} who */
async function coordinate(herald, who) {
  const path = "/v1/settings/cluster.election",
    old = await perhaps(herald.ask("GET", path)),
    before = await old?.text();
  const [rule = "stable", ...names] = before?.match(/[^\s,]+/g) || [];
  if (rule !== "stable" && rule !== "chain")
    throw new Error(`Cannot choose the coordinator while the setting cluster.election is ${rule}.`);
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
  for (let tries = 0; tries < 30 && (await clusterOf(herald).catch(() => null))?.coordinator !== who; tries++) await pause(500);
  if (rule === "stable") await put(before, tag);
}

/** @param {Herald} herald @param {Cluster} cluster */
async function letIn(herald, cluster) {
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
function remove(herald, who, close) {
  const dialog = box(
    `Remove ${who}?`,
    make("p", {}, "The node stops voting and replicating. Its copy of the database stays on its disk."),
    make("p", {}, "To replace this node, add the new node first. Otherwise a healthy node can lose its vote."),
    when(
      destructive(
        form(
          [{ name: "name", label: `Type ${who} to confirm` }],
          "Remove node",
          async () => {
            await herald.ask("DELETE", `/v1/cluster/members/${encodeURIComponent(who)}`);
            dialog.close();
            close();
            toast(`${who} is leaving the cluster.`);
          },
          closer("Cancel"),
        ),
      ),
      (field) => field("name") === who,
    ),
  );
}

// Returns a function that calls `look` and repeats it every `each` ms while the tab is visible. The window need not be
// attended, because admins watch these pages while they work in a terminal.
/** @param {HTMLElement} root @param {HTMLElement} place Shows errors. @param {() => Promise<void>} look @param {number} each ms */
export function watch(root, place, look, each) {
  let soon = 0;
  /** @returns {Promise<void>} */
  const run = async () => {
    clearTimeout(soon);
    if (root.hidden || !root.isConnected) return;
    if (document.hidden) return document.addEventListener("visibilitychange", run, { once: true });
    await look().catch((why) => {
      place.textContent = `${why.message} Retrying…`;
      place.hidden = false;
      delete place.dataset.told;
    });
    clearTimeout(soon); // Another call may have ended meanwhile.
    soon = setTimeout(run, each);
  };
  return run;
}

/** @type {Tab} */
export const open = (root, { herald }) => {
  const note = make("div", { role: "status", hidden: true });
  const tree = make("ul", "tree");
  /** @type {Cluster | null} */
  let cluster = null;
  let opened = "";
  const more = button("Add node…", async () => cluster && letIn(herald, cluster), { hidden: true });
  let facts = make("div");
  const close = () => (location.hash = "servers");
  const side = columns(root, "Servers", "Cluster nodes and federated servers", [more], [note], [tree], close);

  /** @param {Server[]} servers @param {Server} one @param {Set<string>} seen @returns {HTMLLIElement} */
  const branch = (servers, one, seen) => {
    seen.add(one.id);
    const below = servers.filter(({ id, parent }) => parent === one.id && !seen.has(id));
    const link = make(
      "a",
      {
        href: address("servers", { open: one.name }),
        className: one.state,
        "aria-current": one.name === opened ? "true" : undefined,
      },
      make("b", {}, name(one.name)),
      make("span", "soft", servers.length > 1 ? STATES[one.state] : "standalone"),
      make("span", "number", one.state === "away" ? "" : load(one)),
    );
    return make("li", {}, link, below.length && make("ul", {}, ...below.map((next) => branch(servers, next, seen))));
  };

  /** @param {Server | undefined} one */
  const show = (one) => {
    const member = cluster?.members.find((other) => other.name === one?.name);
    const behind = one?.state === "away" ? 0 : Math.round((member?.lag_ms || 0) / 1000);
    if (!differs(facts, [one && { ...one, clients: 0, subscribers: 0 }, member?.trouble, behind])) return;
    if (!one) return fill(facts, "This server is no longer listed.");
    const told = [
      ["Address", one.address],
      ["Version", one.version || "unknown"],
      ["Role", !member ? "independent, with its own accounts" : member.role === "voter" ? "voter" : "standby"],
      ...(member && one.state !== "away" ? [["Replication lag", `${behind} s`]] : []),
    ];
    fill(
      facts,
      make("dl", {}, ...told.flatMap(([title, text]) => [make("dt", {}, title), make("dd", {}, name(text))])),
      member?.trouble && make("p", "wrong", member.trouble),
      member &&
        inRow(
          one.state === "follower" &&
            button("Make coordinator", async () => {
              await coordinate(herald, one.name);
              await look();
            }),
          button("Remove…", async () => remove(herald, one.name, close), { className: "alarm" }),
        ),
    );
  };

  const look = watch(
    root,
    note,
    async () => {
      const now = await survey(herald),
        { servers, wrong } = now;
      cluster = now.cluster;
      note.hidden = !wrong;
      if (differs(note, wrong) && wrong) fill(note, make("b", {}, wrong[0]), ` ${wrong[1]}`, make("br"), wrong[2]);
      note.className = wrong?.[0] ? "note alarm" : "sheet soft";
      more.hidden = !cluster;
      if (differs(tree, [servers, opened])) {
        const focus = tree.querySelector("a:focus")?.getAttribute("href"),
          seen = new Set();
        fill(tree);
        for (const one of [...servers.filter((/** @type {Server} */ { parent }) => !parent), ...servers])
          if (!seen.has(one.id)) tree.append(branch(servers, one, seen));
        tree.classList.toggle("boxes", tree.querySelectorAll("li:not(:has(ul))").length <= 4);
        for (const link of tree.querySelectorAll("a")) if (link.getAttribute("href") === focus) link.focus();
      }
      if (opened) show(servers.find((/** @type {Server} */ one) => one.name === opened));
    },
    2000,
  );
  return {
    shown: (query) => {
      const back = /** @type {HTMLElement | null} */ (tree.querySelector("[aria-current]"));
      opened = query.get("open") || "";
      const aside = panel(close, name(opened));
      aside.append((facts = make("div", "form")));
      look();
      side(opened ? Promise.resolve(aside) : null, back || tree);
    },
  };
};
