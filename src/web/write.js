// The message composer, each room's draft, and the outbox of unsent messages. Drafts and the outbox survive a
// reload, but not closing the tab, because the computer may be shared. `room` is a group's UUID, or empty for
// the public stream.
import { hour, make, toast } from "./dom.js";
import { linked, line } from "./rows.js";

// Returns an accessor for a sessionStorage entry. Entries are keyed by user and cleared at sign-out.
/** @param {Herald} herald @param {string} what */
function kept({ me }, what) {
  const key = `${me?.uuid} ${what}`;
  return {
    key, get: () => sessionStorage.getItem(key) || "",
    set: (/** @type {string} */ value) => (value ? sessionStorage.setItem(key, value) : sessionStorage.removeItem(key)),
  };
}

// Returns the rooms that have a draft.
/** @param {Herald} herald */
export function drafted(herald) {
  const { key } = kept(herald, "draft ");
  return Object.keys(sessionStorage).filter((one) => one.startsWith(key)).map((one) => one.slice(key.length));
}

// Persists the outbox, and resends the messages that were pending before a reload.
/** @param {Herald} herald @param {(room: string, activity: Activity) => void} say @param {() => void} changed */
export function remember(herald, say, changed) {
  const store = kept(herald, "waiting");
  const { clock = "", words = [] } = JSON.parse(store.get() || "{}");
  herald.changed = () => {
    const words = herald.waiting.map(({ activity, to = "" }) => [to, activity]);
    store.set(words.length > 0 ? JSON.stringify({ clock: herald.clock, words }) : "");
    changed();
  };
  herald.clock = clock || herald.clock;
  for (const [room, activity] of words) say(room, activity);
}

// Renders a room's pending messages below the delivered ones.
/** @param {Herald} herald @param {string} room @param {(text: string) => void} giveBack Receives the text of a cancelled message. */
export function waiting(herald, room, giveBack) {
  const list = make("ol", { "aria-label": "What waits to be said" });
  const draw = () => list.replaceChildren(...herald.waiting.filter(({ to = "" }) => to === room).map(({ activity, posted }) => {
    const text = activity.object.content;
    const back = () => herald.takeBack(activity.id) && giveBack(text);
    const beside = posted ? [] : [make("span", {}, "waiting · ", make("button", { className: "link", onclick: back }, "take back"))];
    const item = line(herald.me?.login || "", Date.parse(activity.published), [linked(text)], beside);
    item.classList.add("first", "waits");
    return item;
  }));
  return { list, draw };
}

// Creates a room's message composer.
/** @param {Herald} herald @param {string} room @param {() => void} said @param {() => void} refused */
export function writing(herald, room, said, refused) {
  const draft = kept(herald, `draft ${room}`);
  const area = make("textarea", { rows: 1, value: draft.get() });
  const wrong = make("p", { className: "why wrong", role: "alert", hidden: true });
  let whom = "";
  const form = make("form", "write", area, make("button", "main", "Post"));

  // Resizes the textarea to fit its content.
  const fit = () => {
    area.style.height = "auto";
    area.style.height = `${area.scrollHeight + 2}px`;
  };
  /** @param {string} text */
  const put = (text) => {
    area.value = text;
    draft.set(text);
    fit();
  };
  /** @param {string} text Is put back into the composer, before anything typed since. */
  const giveBack = (text) => {
    put([text, area.value].filter(Boolean).join("\n"));
    area.focus();
  };
  /** @param {string | Activity} what */
  const say = (what) => herald.say(what, room || undefined).catch((why) => {
    // The user has signed out.
    if (!herald.me) return;
    wrong.textContent = `Not posted at ${hour(Date.now())}: ${why.message}`;
    wrong.hidden = false;
    giveBack(typeof what === "string" ? what : what.object.content);
    if (!area.offsetParent) toast(`Not posted to ${whom}: ${why.message}`);
    refused();
  });

  area.oninput = () => put(area.value);
  area.onkeydown = (event) => {
    if (event.key !== "Enter" || event.shiftKey || event.isComposing) return;
    event.preventDefault();
    form.requestSubmit();
  };
  form.onsubmit = (event) => {
    event.preventDefault();
    const text = area.value.trim();
    if (!text) return;
    wrong.hidden = true;
    put("");
    say(text);
    said();
  };
  return {
    element: make("div", {}, wrong, form), giveBack, say,
    typed: () => area.value !== "",
    call: (/** @type {string} */ name) => (area.ariaLabel = area.placeholder = `Say something to ${(whom = name)}`),
    shown: () => {
      fit();
      // Do not focus on touch devices, where the keyboard would cover half the screen.
      if (!matchMedia("(pointer: coarse)").matches) area.focus();
    },
  };
}
