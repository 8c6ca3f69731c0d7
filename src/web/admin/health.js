// The Health admin page: the server's problems, charts of its last hour, its backups and its e-mail.
import { draw, fill, hour, make, name } from "../dom.js";
import { address, people } from "../list.js";
import { mailStatus } from "./mail_status.js";
import { seeManual } from "./manual.js";
import { differs, moment } from "./problems.js";
import { problemItem } from "./remedies.js";
import { watch } from "./watch.js";

const HOUR = 3_600_000,
  LEAST = 600_000,
  WIDE = 360,
  HIGH = 80;
/** @param {number} value */
const round = (value) => value.toLocaleString(undefined, { maximumSignificantDigits: 3 });

// A chart's title, its unit, and a function that gets its value from a ten-second sample (a "step").
/** @typedef {[string, string | ((step: Step) => string), (step: Step) => number]} What */
/** @type {What[]} */
const CHARTS = [
  ["Messages", "per minute", ({ activities, room_messages: inRooms }) => (activities + inRooms) * 6],
  ["Subscribers", "connected", ({ listeners }) => listeners],
  ["Delivery latency", "ms (p99)", ({ sent_us }) => sent_us / 1000],
  ["Sign-ins", ({ wrong }) => `per minute, ${wrong * 6} failed`, ({ sign_ins }) => sign_ins * 6],
  ["CPU", "% of all cores", ({ cpu_ms, cores }) => cpu_ms / 100 / cores],
  ["Free disk space", "GB", ({ disk_free }) => disk_free / 1e9],
];

/** @param {What} what @param {Step[]} steps */
function chart([title, unit, of], steps) {
  const values = steps.map(of),
    most = Math.max(...values),
    last = steps.length - 1,
    end = steps[last].at;
  // Show at least ten minutes, even if the server has only just started.
  const from = Math.min(steps[0].at, end - LEAST);
  const x = (/** @type {Step} */ { at }) => (WIDE * (at - from)) / (end - from);
  /** @param {Step} step */
  const upright = (step) => `M${x(step)} 0v${HIGH}`;
  const now = make("b", {}),
    when = make("span", "soft");
  const mark = draw("path", { class: "mark" });
  /** @param {number} i */
  const tell = (i) => {
    now.textContent = round(values[i]);
    when.textContent = ` ${typeof unit === "string" ? unit : unit(steps[i])}${i < last ? ` at ${hour(steps[i].at)}` : ""}`;
    mark.setAttribute("d", i < last ? upright(steps[i]) : "");
    range.setAttribute("aria-valuetext", `${now.textContent}${when.textContent}`);
  };
  const line = steps
    .map((step, i) => `${x(step).toFixed(1)} ${(HIGH * (1 - values[i] / (most * 1.1 || 1))).toFixed(1)}`)
    .join("L");
  const picture = draw(
    "svg",
    { viewBox: `0 0 ${WIDE} ${HIGH}`, preserveAspectRatio: "none", "aria-hidden": "true" },
    draw("path", { class: "under", d: `M${x(steps[0])} ${HIGH}L${line}V${HIGH}` }),
    draw("path", {
      class: "away",
      d: steps
        .filter(({ away }) => away)
        .map(upright)
        .join(""),
    }),
    draw("path", { d: `M${line}` }),
    mark,
  );
  // A slider over the chart selects a sample by mouse, touch or arrow keys.
  const range = make("input", {
    type: "range",
    "aria-label": `${title}, peak ${round(most)} since ${hour(steps[0].at)}`,
    max: last,
    value: last,
    style: `width: ${100 - (x(steps[0]) * 100) / WIDE}%`,
    oninput: () => tell(range.valueAsNumber),
  });
  tell(last);
  return make(
    "section",
    "sheet chart",
    make("h2", {}, title),
    make("p", {}, now, when),
    make("div", "picture", range, picture),
    make("div", "row soft small", make("span", "grow", hour(from)), make("span", "grow", `peak ${round(most)}`), "now"),
  );
}

/** @param {ServerStatus["backup"]} backup @returns {Content} */
const backupFacts = (backup) =>
  backup
    ? [
        make(
          "p",
          {},
          backup.last ? `Last backup: ${moment(backup.last)}` : "No backup has been made yet.",
          make(
            "span",
            "soft small line",
            backup.next ? `Next backup: ${moment(backup.next)}` : "Backups begin with the first account.",
          ),
          make("span", "soft small line", "Directory: ", make("code", { translate: false }, backup.directory)),
        ),
      ]
    : [make("p", "soft", "Scheduled backups are off.")];

/** @param {NonNullable<ServerStatus["provider"]>} counts @param {boolean} isFailing @returns {Content} */
const providerFacts = ({ connected, lapsed, next_lapse: next }, isFailing, provider = "No provider is configured") => [
  make("h2", {}, "Identity provider"),
  make(
    "p",
    {},
    make("b", {}, name(provider)),
    isFailing && make("span", "wrong line", "There is a problem with the provider, which is described above."),
    make(
      "span",
      "line",
      make("a", { href: address("people", { status: "connected" }) }, `${people(connected)} connected`),
      lapsed > 0 && ", ",
      lapsed > 0 && make("a", { href: address("people", { status: "lapsed" }) }, `${lapsed.toLocaleString()} of them lapsed`),
    ),
    next && make("span", "soft small line", `Next lapse: ${moment(next)}`),
  ),
];

// The server does not list this notice, because backups may well be made in a way that it cannot see.
/** @param {string} node */
const backupNotice = (node) =>
  make(
    "li",
    { className: "problem notice", "data-problem": "no_backups" },
    make(
      "div",
      "grow",
      make("p", {}, make("b", {}, "No backup is scheduled on ", name(node), ".")),
      make(
        "p",
        {},
        `The server option “backup_dir” is empty. Remove it or name a directory, unless another node or a job of your own makes backups. ${seeManual("admin/backup.md")}`,
      ),
    ),
  );

// "No problems detected" would contradict a notice below it.
/** @param {number} count The number of problems. @param {boolean} hasNotice */
function summaryOf(count, hasNotice) {
  if (count) return `${count} ${count === 1 ? "problem needs" : "problems need"} attention.`;
  return hasNotice ? "" : "No problems detected.";
}

/** @type {Tab} */
export const open = (root, { herald, about }) => {
  const first = make("p", { role: "status" });
  const problems = make("ul", { className: "form", "aria-label": "Problems", hidden: true });
  const charts = make("div", "charts", make("p", "soft", "The first data arrives within ten seconds."));
  const backups = make("div", { style: "overflow-wrap: anywhere" });
  const upstream = make("section", { className: "sheet form names", hidden: true });
  const [mail, refreshMail] = mailStatus(herald);
  /** @type {Step[]} */
  let steps = [];
  root.className = "admin health";
  root.append(
    make(
      "main",
      "form",
      make("div", {}, make("h1", {}, "Health"), make("p", "soft", `${about.name}, last hour`)),
      first,
      problems,
      charts,
      make("section", "sheet form", make("h2", {}, "Backups"), backups),
      upstream,
      mail,
    ),
  );
  return {
    shown: watch(
      root,
      first,
      async () => {
        /** @type {ServerStatus} */
        const { problems: listed, backup, provider } = await herald.request("GET", "/v1/status");
        const count = listed.filter(({ severity }) => severity !== "notice").length;
        const summary = summaryOf(count, listed.length > count || !backup);
        if (differs(first, summary)) fill(first, summary);
        if (differs(problems, [listed, !backup]))
          fill(
            problems,
            ...listed.map((one) => problemItem(one, true, make("span", "soft small", `Since ${moment(one.since)}`))),
            !backup && backupNotice(about.name),
          );
        problems.hidden = !problems.firstChild;
        if (differs(backups, backup ?? null)) fill(backups, ...backupFacts(backup));
        const isFailing = listed.some((one) => one.name === "provider");
        upstream.hidden = !provider;
        if (provider && differs(upstream, [provider, isFailing]))
          fill(upstream, ...providerFacts(provider, isFailing, about.provider));
        const path = `/v1/load?since=${steps[steps.length - 1]?.at || 0}`;
        const { cores, numbers, steps: more } = await herald.request("GET", path);
        steps.push(
          ...more.map((/** @type {number[]} */ one) =>
            Object.fromEntries([["cores", cores], ...one.map((value, i) => [numbers[i], value])]),
          ),
        );
        const end = steps[steps.length - 1];
        steps = steps.filter(({ at }) => at > end.at - HOUR);
        await refreshMail();
        if (more.length && !charts.querySelector(":focus")) fill(charts, ...CHARTS.map((one) => chart(one, steps)));
      },
      5000,
    ),
  };
};
