// Keeps a tab's idea of the signed-in user in step with the session cookie, which all tabs of a browser share.
import { Herald, Refused } from "./herald.js";

const SELF = "/v1/sessions/self";

/** A client that never acts as another user, even if somebody else has signed in from another tab. */
export class SessionClient extends Herald {
  #channel = new BroadcastChannel(`session ${this.address}`);
  // Receives the announcements of other tabs.
  /** @type {(news: SessionNews) => void} */
  announced = () => {};

  /** @param {string} address */
  constructor(address) {
    super(address);
    this.#channel.onmessage = ({ data }) => this.announced(data);
  }

  // Reports a change of the session to the other tabs.
  /** @param {SessionNews} news */
  announce(news) {
    this.#channel.postMessage(news);
  }

  /**
   * Names the expected user, so that the server refuses another user's cookie.
   * @param {string} method @param {string} path @param {unknown} [body] @param {Record<string, string>} [headers]
   */
  async ask(method, path, body, headers = {}) {
    const expected = path.startsWith("/v1/sessions") ? "" : this.me?.uuid;
    const response = await super.ask(method, path, body, expected ? { ...headers, "Herald-Account": expected } : headers);
    if (path.startsWith("/v1/sessions") && response.status === 201) this.announce("signedIn");
    return response;
  }

  // Returns the owner of the cookie, or null if there is no session. Throws if the server does not respond.
  /** @returns {Promise<Me | null>} */
  cookieOwner() {
    return this.request("GET", SELF).catch((why) => {
      if (why instanceof Refused && why.status === 401) return null;
      throw why;
    });
  }
}

/**
 * Returns an accessor for a JSON value that survives a reload, such as a draft. The computer may be shared, so the value belongs to
 * one user and one tab, and signing out erases it.
 * @param {Herald} herald @param {string} what
 */
export function tabStorage(herald, what) {
  const key = `${herald.me?.uuid} ${what}`;
  return {
    /** @returns {any} */
    get: () => JSON.parse(sessionStorage.getItem(key) || "null"),
    /** @param {unknown} value Null removes the value. */
    set(value) {
      try {
        if (value === null) sessionStorage.removeItem(key);
        else if (herald.me) sessionStorage.setItem(key, JSON.stringify(value));
      } catch {
        // The storage is full or disabled, so the value lasts only until a reload.
      }
    },
  };
}
