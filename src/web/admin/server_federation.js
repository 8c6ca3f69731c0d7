// Follows the federated servers for the Servers page. A server forgets a lost neighbour at once, so the page remembers it.

const LOST_MAX = 100;

export class Federation {
  /** @type {Map<string, FederatedServer>} By ID. */
  #known = new Map();
  // A node looks like a federated server for a moment while it joins or leaves the cluster.
  #nodeIds = new Set();
  #isFirst = true;

  // Sorted by address, so that a server keeps its place in the picture.
  get servers() {
    return [...this.#known.values()].sort((a, b) => a.name.localeCompare(b.name, "en", { numeric: true }));
  }

  /**
   * Takes a response of GET /v1/servers, and returns what has changed.
   * @param {Server[]} servers @param {Member[]} nodes @returns {ServerEvent[]}
   */
  update(servers, nodes) {
    const [own, ...others] = servers;
    const isNode = (/** @type {Server} */ one) => one.state !== "linked" || nodes.some(({ stream }) => stream === one.address);
    for (const { id } of others.filter(isNode)) {
      this.#nodeIds.add(id);
      this.#known.delete(id);
    }
    const linked = others.filter((one) => !isNode(one)),
      present = new Set(linked.map(({ id }) => id)),
      events = [];
    for (const one of linked) {
      // A server that returns with new data has a new ID.
      const before = this.#known.get(one.id) ?? this.servers.find(({ id, name }) => name === one.name && !present.has(id));
      if (before) this.#known.delete(before.id);
      const link = one.id === own.parent ? "parent" : one.parent === own.id ? "child" : "indirect";
      this.#known.set(one.id, { ...one, link, via: servers.find(({ id }) => id === one.parent)?.name ?? "" });
      if (this.#isFirst || this.#nodeIds.has(one.id)) continue;
      if (!before) events.push({ text: `the federated server ${one.name} has joined` });
      else if (before.lostAt) events.push({ text: `the federated server ${one.name} is back` });
    }
    for (const one of this.#known.values()) {
      if (present.has(one.id) || one.lostAt) continue;
      one.lostAt = Date.now();
      if (this.#nodeIds.has(one.id)) this.#known.delete(one.id);
      else events.push({ text: `the federated server ${one.name} is lost`, isBad: true });
    }
    // The map is in the order in which the servers were last seen.
    for (const { id } of [...this.#known.values()].filter(({ lostAt }) => lostAt).slice(0, -LOST_MAX)) this.#known.delete(id);
    this.#isFirst = false;
    return events;
  }
}
