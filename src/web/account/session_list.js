// The list of a user's sessions, for the account menu and for the admin's page of that user.
import { remove } from "./credential_list.js";
import { box, button, day, focusedCloser, form, hour, inRow, make } from "../dom.js";
import { locale } from "../language.js";
import { t } from "../view_language.js";

/** @param {Session} session */
function lifetime({ kept, until }) {
  const end = new Date(until).toLocaleString(locale, { dateStyle: "medium", timeStyle: "short" });
  return kept ? t("Kept signed in. Without use, it ends {time}.", { time: end }) : t("Ends {time}.", { time: end });
}

// Returns the list of a user's sessions and sign-ins to applications, and a button that revokes all of them except
// the current session.
/** @param {Herald} herald @param {string} uuid @returns {Promise<[HTMLUListElement, HTMLButtonElement]>} */
export async function signedIn(herald, uuid) {
  const path = `/v1/identities/${uuid}/sessions`,
    grantsPath = `/v1/identities/${uuid}/grants`;
  const list = make("ul", "form");
  /** @param {string} title @param {Session | Grant} one @param {string} collection */
  const row = (title, one, collection) => {
    const since = Date.parse(one.since),
      start = { day: day(since), time: hour(since) };
    const end = async () => {
      await remove(herald, `${collection}/${one.id}`);
      await draw();
    };
    return make(
      "li",
      "row",
      make(
        "div",
        "grow",
        make("div", "names", title),
        make(
          "div",
          "soft small",
          one.address
            ? t("since {day}, {time}, from {address}", { ...start, address: one.address })
            : t("since {day}, {time}", start),
        ),
        "self" in one && make("div", "soft small", lifetime(one)),
      ),
      "self" in one && one.self
        ? make("span", "soft", t("This session"))
        : button(t("Revoke"), end, { "aria-label": t("Revoke: {session}", { session: title }) }),
    );
  };
  const draw = async () => {
    /** @type {[{sessions: Session[]}, {grants: Grant[]}]} */
    const [{ sessions }, { grants }] = await Promise.all([herald.request("GET", path), herald.request("GET", grantsPath)]);
    list.replaceChildren(
      ...sessions.map((one) => row(one.client || t("API client"), one, path)),
      ...grants.map((one) => row(t("Application {name}", { name: one.display_name ?? one.app }), one, grantsPath)),
    );
    if (!list.children.length) list.append(make("li", "soft", t("No active sessions")));
  };
  const own = uuid === herald.me?.uuid;
  const revokeAll = () => {
    const dialog = box(
      own ? t("Revoke all other sessions?") : t("Revoke all sessions?"),
      make(
        "p",
        {},
        own
          ? t(
              "You are signed out on all other devices, and your sign-ins to applications are revoked. Some applications keep their own sessions.",
            )
          : t(
              "The user is signed out on all devices, and their sign-ins to applications are revoked. Some applications keep their own sessions.",
            ),
      ),
      form(
        [],
        t("Revoke sessions"),
        async () => {
          await herald.request("DELETE", path);
          await draw();
          dialog.close();
        },
        focusedCloser(t("Cancel")),
      ),
    );
  };
  // An empty list needs the button too, because an application's session can outlive its grant.
  const others = make("button", { onclick: revokeAll }, own ? t("Revoke all others…") : t("Revoke all…"));
  await draw();
  return [list, others];
}

/** @param {Page} page */
export async function whereSignedIn({ herald }) {
  const [list, others] = await signedIn(herald, herald.me?.uuid || "");
  box(t("Sessions"), list, inRow(others, focusedCloser(t("Close"))));
}
