// Throttles the rendering of incoming messages, so that text does not move while it is being read and a flood
// cannot freeze the page.
//
// Messages are queued and rendered every 250 ms. While the user has scrolled up, has paused or is in another
// room, they are only counted.
import { icon, make } from "./dom.js";
import { Rows } from "./rows.js";

/** @typedef {{words: string, at: number}} Rule A separator with a notice, shown between messages. */

const STEP_MS = 250;
// Sustained number of rows rendered per step.
const PACE = 10;
// Maximum burst. It is below the row limit in rows.js, so that the "and N more" notice above a burst is kept.
const BURST = 250;
// Within this many pixels of the bottom, the view counts as scrolled to the end.
const NEAR = 40;
// Minimum interval between screen reader announcements.
const TELL_MS = 15_000;

export class Flow {
  /** @type {(Heard | Rule)[]} */
  // The latest BURST messages that are not rendered yet.
  #fresh = [];
  // The number of older messages dropped from the queue.
  #passed = 0;
  #allowed = BURST;
  #looked = Date.now();
  #paused = false;
  #away = true;
  // A decaying count of recently rendered messages.
  #busy = 0;
  #told = 0;
  /** @type {ReturnType<typeof setTimeout> | undefined} */
  #timer;

  #list = make("ol");
  #log = make("div", { role: "log", "aria-label": "What is said" }, this.#list);
  #status = make("p", { className: "unseen", role: "status" });
  rows = new Rows(this.#list);
  /** The button that pauses the view or shows the number of new messages. */
  hold = make("button", { onclick: () => (this.#isHeld() ? this.toEnd() : this.#pause()) });
  scroll = make("div", { className: "log", tabIndex: 0, role: "region", "aria-label": "The stream", onscroll: () => this.#scrolled() });

  /** @type {(waiting: Heard[], before: number) => void} Called with the queued messages and the number dropped before them. */
  counted = () => {};

  /** @param {Node[]} below Shown below the messages. */
  constructor(...below) {
    this.scroll.append(make("div", {}, this.#log, this.rows.none, ...below, this.#status));
    this.#draw();
  }

  /** @param {boolean} here Whether this room is open. */
  show(here) {
    this.#away = !here;
    if (here) this.toEnd();
  }

  /** @param {Heard | Rule} one */
  take(one) {
    this.#fresh.push(one);
    if (this.#fresh.length > BURST) this.#passed += this.#fresh.splice(0, 1).length;
    this.#timer ??= setTimeout(() => this.#look(), Math.max(0, this.#looked + STEP_MS - Date.now()));
  }

  // Removes a deleted message from the queue and from the rendered rows.
  /** @param {[string, number]} origin */
  gone(origin) {
    const gone = origin.join("/");
    this.#fresh = this.#fresh.filter((one) => "words" in one || one.name.join("/") !== gone);
    this.rows.gone(gone);
    this.#draw();
  }

  toEnd() {
    this.#paused = false;
    this.scroll.scrollTop = 0;
    this.#look();
  }

  #pause() {
    this.#paused = true;
    this.#draw();
  }

  #isHeld() {
    return this.#away || this.#paused || this.scroll.scrollTop < -NEAR;
  }

  #scrolled() {
    if (!this.#isHeld() && this.#fresh.length > 0) this.#look();
    else this.#draw();
  }

  #look() {
    const now = Date.now(), passed = now - this.#looked, count = this.#fresh.length + this.#passed;
    const held = this.#isHeld();
    clearTimeout(this.#timer);
    this.#timer = undefined;
    this.#looked = now;
    this.#allowed = Math.min(BURST, this.#allowed + passed / STEP_MS * PACE);
    this.#busy = this.#busy * Math.exp(-passed / 10_000) + (held ? 0 : count);
    // During a flood, screen readers announce a count instead of each message.
    this.#log.setAttribute("aria-live", this.#busy > 4 ? "off" : "polite");
    if (count > 0 && (held || this.#busy > 4) && now - this.#told > TELL_MS) {
      this.#status.textContent = `${count} new`;
      this.#told = now;
    }
    if (!held && count > 0) this.#show(now);
    this.#draw();
  }

  /** @param {number} now */
  #show(now) {
    const few = this.#fresh.slice(-Math.max(1, Math.floor(this.#allowed)));
    const more = this.#passed + this.#fresh.length - few.length;
    if (more > 0) this.rows.rule(`and ${more} more`, now);
    for (const one of few) {
      if ("words" in one) this.rows.rule(one.words, one.at);
      else this.rows.add(one);
    }
    this.#allowed -= few.length;
    [this.#fresh, this.#passed] = [[], 0];
    this.rows.arrange();
    this.scroll.scrollTop = 0;
  }

  #draw() {
    const held = this.#isHeld(), count = this.#fresh.length + this.#passed;
    const words = !held ? "Pause" : count > 0 ? `${count} new` : "Go on";
    if (this.hold.textContent !== words) this.hold.replaceChildren(icon(held ? "down" : "pause"), words);
    this.hold.className = held ? "new" : "";
    this.counted(held ? this.#fresh.flatMap((one) => ("words" in one ? [] : one)) : [], held ? this.#passed : 0);
  }
}
