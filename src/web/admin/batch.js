// Runs one request for each of many users, and reports those for whom it failed.
import { make, name, pause } from "../dom.js";
import { Refused } from "../herald.js";

// Browsers open six connections to a server. The chat and the page itself need some of them.
const PARALLEL = 3;
const ATTEMPTS = 3;
// The most users that a dialog lists by name.
const NAMED_MOST = 20;

// Repeats a request that the server was too busy for.
/** @param {() => Promise<unknown>} send */
async function retrying(send) {
  for (let attempt = 1; ; attempt++) {
    try {
      return await send();
    } catch (why) {
      if (attempt === ATTEMPTS || !(why instanceof Refused) || ![429, 503].includes(why.status)) throw why;
      await pause((why.wait || 1) * 1000);
    }
  }
}

/**
 * Calls `act` for each item and advances `bar`. Resolves to the items that failed. If the server is unreachable or the
 * session has ended, the remaining items fail for the same reason without a request.
 * @template Item @param {Item[]} items @param {(item: Item) => Promise<unknown>} act @param {HTMLProgressElement} bar
 * @param {() => boolean} [stopped] Once it returns true, the remaining items fail. @returns {Promise<Failure<Item>[]>}
 */
export async function runBatch(items, act, bar, stopped = () => false) {
  /** @type {Failure<Item>[]} */
  const failures = [];
  /** @type {Error | undefined} */
  let fatal;
  const queue = items.values();
  Object.assign(bar, { max: items.length, value: 0 });
  const work = async () => {
    for (const item of queue) {
      if (stopped()) fatal ??= new Error("Stopped.");
      if (fatal) failures.push({ item, why: fatal });
      else
        await retrying(() => act(item)).catch((why) => {
          failures.push({ item, why });
          if (!(why instanceof Refused) || why.status === 401 || why.status >= 500) fatal = why;
        });
      bar.value++;
    }
  };
  await Promise.all(Array.from({ length: PARALLEL }, work));
  return failures;
}

export const progressBar = () => make("progress", { "aria-label": "Progress" });

/** @param {Person} user */
export const fullName = (user) => (user.name ? `${user.name} (${user.login})` : user.login);

// Lists the first users by name, so that an admin can check whom an action affects.
/** @param {Person[]} users @param {(index: number) => string} [remark] */
export const nameList = (users, remark = () => "", most = NAMED_MOST) =>
  make(
    "ul",
    "small names",
    ...users.slice(0, most).map((user, index) => make("li", {}, name(fullName(user)), remark(index))),
    users.length > most && make("li", "soft", `and ${(users.length - most).toLocaleString()} more`),
  );

/** @param {Failure<Person>[]} failures */
export const failureList = (failures) =>
  make(
    "div",
    { className: "note alarm failures", role: "alert", tabIndex: 0 },
    make("b", {}, `This failed for ${failures.length === 1 ? "1 user" : `${failures.length.toLocaleString()} users`}:`),
    nameList(
      failures.map(({ item }) => item),
      (index) => `: ${failures[index].why.message}`,
      // Each refusal is named. The users whom an outage or Stop has skipped come last, and share one error.
      Math.max(NAMED_MOST, new Set(failures.map(({ why }) => why)).size),
    ),
  );
