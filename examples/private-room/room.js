// Shows one private room on another origin than Herald. The user signs in on Herald's own page, so this page never sees a
// password. docs/tutorial.md explains how to run it.
import { Herald, textOf } from "../herald.js";

const { herald: address = "", client = "", room = "" } = document.body.dataset;

/** @param {string} id */
const element = (id) => /** @type {HTMLElement} */ (document.getElementById(id));
/** @param {string | Error} status */
const report = (status) => (element("status").textContent = status instanceof Error ? status.message : status);

/** @param {Herald} herald */
function showRoom(herald) {
  /** @param {import("../herald.js").RoomMessage} message */
  const lineOf = (message) => `${message.activity.authenticated_user}: ${textOf(message)}`;
  herald.subscribe({
    to: room,
    room: (message) =>
      element("messages").append(
        Object.assign(document.createElement("li"), { id: message.name.join("/"), textContent: lineOf(message) }),
      ),
    edited: (message) => document.getElementById(message.name.join("/"))?.replaceChildren(lineOf(message)),
    deleted: (name) => document.getElementById(name.join("/"))?.remove(),
    connected: () => report(`Signed in as ${herald.me?.login}.`),
    disconnected: report,
  });
  const composer = /** @type {HTMLFormElement} */ (element("composer"));
  composer.onsubmit = (event) => {
    event.preventDefault();
    herald.publish(String(new FormData(composer).get("text")), { to: room }).catch(report);
    composer.reset();
  };
  composer.hidden = false;
}

Herald.authorize(address, { client }).then(showRoom).catch(report);
