// The lines between the messages of a user room that show who was added and by whom, and which admins have joined a private room.
import { make, name, pause } from "../dom.js";
import { locale, t, withNodes } from "../language.js";

const PAGE = 100;
// After an event, only the newest entries are usually missing.
const UPDATE_PAGE = 5;
// The users whom one user adds within this time share a line, up to this number.
const RUN_MS = 5 * 60_000;
const RUN_MAX = 20;
// All members get an event at once, so each waits for a random part of this time for each member.
const SPREAD_MS_PER_MEMBER = 3;

const timeFormat = new Intl.DateTimeFormat(locale, { dateStyle: "medium", timeStyle: "short" });

/** @typedef {{kind: string, at: number, user?: ChatUser, by?: ChatUser}} Join */
/** @typedef {(key: string, inputs: unknown[], create: () => HTMLElement) => void} PutRow */

// Users choose their own full names, so the username follows.
/** @param {ChatUser | undefined} user @returns {Content} */
const label = (user) =>
  !user ? [t("Deleted user")] : user.name ? [name(user.name), " (", name(`@${user.login}`), ")"] : [name(`@${user.login}`)];

/** @param {Join} join */
function sentence({ kind, by }) {
  if (kind === "joined") return t("{user} joined as an admin.");
  return kind === "added_by_admin" && !by ? t("An admin added {users}.") : t("{member} added {users}.");
}

/** @param {Join[]} run */
function line(run) {
  const [first] = run,
    users = make("span", {}, ...run.flatMap(({ user }, index) => [index > 0 && ", ", ...label(user)]));
  const parts = withNodes(sentence(first), { member: make("span", {}, ...label(first.by)), user: users, users });
  return make("li", "join soft small", make("span", {}, ...parts), " ", make("time", {}, timeFormat.format(first.at)));
}

/** @param {Join[]} run @param {Join} join */
const continues = ([first, ...rest], { kind, by, at }) =>
  kind !== "joined" && kind === first.kind && by?.uuid === first.by?.uuid && at - first.at < RUN_MS && rest.length + 1 < RUN_MAX;

export class Joins {
  /** @type {Join[]} The loaded entries, in the server's order. */
  #entries = [];
  /** @type {string | null} The parameter for the next older page, or null at the end of the list. */
  #next = "";
  // Whether the newest entries, or all entries, must be loaded again.
  #lacksNewest = false;
  #isOutdated = false;
  #isBusy = false;
  /** @type {unknown} A failed request is repeated after the next event, and after a recovery unless it was refused. */
  #failure = null;
  #state;
  #room;
  #changed;

  /** @param {ChatState} state @param {Room} room @param {() => void} changed Asks for a call of start(). */
  constructor(state, room, changed) {
    this.#state = state;
    this.#room = room;
    this.#changed = changed;
  }

  /** @param {DetailsEvent} event An event of any room. */
  apply({ group, user: uuid, member, deleted, missed }) {
    const isNamed = () => this.#entries.some(({ user, by }) => user?.uuid === uuid || by?.uuid === uuid);
    if (missed === "all" || (deleted && isNamed())) this.#isOutdated = true;
    else if (group === this.#room.uuid && member !== undefined) this.#lacksNewest = true;
    else return;
    this.#failure = null;
  }

  // Only start() makes requests, so they stop while the room is not on the screen.
  recover() {
    if (!this.#failure || this.#state.herald.isFinal(this.#failure)) return;
    this.#failure = null;
    this.#changed();
  }

  /**
   * Starts to draw the lines from a time on, and loads what is missing. Each call of the result draws the lines up to a later time,
   * and returns whether there were any.
   * @param {number} from @param {PutRow} put
   */
  start(from, put) {
    if (this.#isOutdated || this.#lacksNewest) this.#run(() => this.#loadNewest());
    else if (this.#next !== null && (this.#entries.at(-1)?.at ?? Infinity) >= from) this.#run(() => this.#loadOlder());
    const waiting = this.#entries.filter(({ at }) => at >= from).sort((a, b) => b.at - a.at);
    return (/** @type {number} */ until) => {
      /** @type {Join[][]} */
      const runs = [];
      for (let join; (join = waiting.at(-1)) && join.at <= until; waiting.pop()) {
        const last = runs.at(-1);
        if (last && continues(last, join)) last.push(join);
        else runs.push([join]);
      }
      for (const run of runs) put(JSON.stringify(run), [], () => line(run));
      return runs.length > 0;
    };
  }

  /** @param {() => Promise<void>} load */
  async #run(load) {
    if (this.#isBusy || this.#failure) return;
    this.#isBusy = true;
    await load().catch((why) => ([this.#isOutdated, this.#failure] = [true, why]));
    this.#isBusy = false;
    this.#changed();
  }

  /** @param {number} limit @param {string | null} after @returns {Promise<[Join[], string | null]>} */
  async #page(limit, after) {
    this.#state.closed.throwIfAborted();
    const { joins, next } = await this.#state.herald.attempt("GET", `${this.#room.path}/joins?limit=${limit}${after}`);
    return [joins, next && `&after=${encodeURIComponent(next)}`];
  }

  async #loadOlder() {
    const [joins, next] = await this.#page(PAGE, this.#next);
    [this.#entries, this.#next] = [[...this.#entries, ...joins], next];
  }

  async #loadNewest() {
    await pause(Math.random() * SPREAD_MS_PER_MEMBER * (this.#room.info?.members ?? 0));
    const known = this.#isOutdated ? undefined : JSON.stringify(this.#entries[0]);
    this.#lacksNewest = this.#isOutdated = false;
    const [newest] = known ? await this.#page(UPDATE_PAGE, "") : [[]],
      count = newest.findIndex((join) => JSON.stringify(join) === known);
    if (count >= 0) this.#entries.unshift(...newest.slice(0, count));
    else [this.#entries, this.#next] = await this.#page(PAGE, "");
  }
}
