// The card that replaces the picture of the Servers page while the server has neither a cluster nor a federated server.
import { fill, make, name } from "../dom.js";
import { differs } from "./problems.js";
import { load } from "./server_picture.js";

export class SingleServer {
  #stale = make("p", { className: "stale", hidden: true });
  #facts = make("dl", "names");
  #load = make("dd", "number");
  #advice = make("p");
  element = make(
    "section",
    { className: "sheet form single-server", hidden: true },
    make("h2", {}, "This server"),
    this.#stale,
    this.#facts,
    this.#advice,
  );

  /** @param {string} text Why the card is outdated, or an empty string. */
  markStale(text) {
    this.#stale.textContent = text;
    this.#stale.hidden = !text;
  }

  /** @param {Server} own @param {string} advice */
  draw(own, advice) {
    const facts = [
      ["Name", own.name],
      ["Address", own.address],
      ["Version", own.version],
    ];
    if (differs(this.#load, load(own))) this.#load.textContent = load(own);
    if (!differs(this.element, [facts, advice])) return;
    fill(
      this.#facts,
      ...facts.flatMap(([label, text]) => [make("dt", {}, label), make("dd", {}, name(text))]),
      make("dt", {}, "Connected"),
      this.#load,
    );
    this.#advice.textContent = advice;
  }
}
