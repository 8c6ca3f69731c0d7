// The history of an account, for the account page and for the admin's page of that user.
import { make, name } from "../dom.js";
import { locale, withNodes } from "../language.js";
import { list } from "../list.js";
import { t, tn } from "../view_language.js";

/**
 * @typedef {{at: string, event: string, by: {kind: string, name?: string | null}, address: string | null,
 *   detail: Record<string, string>, count: number, first_at: string}} AccountEvent
 */

const FIRST_PAGE = 20;
const LATER_PAGES = 100;

const moment = new Intl.DateTimeFormat(locale, { dateStyle: "medium", timeStyle: "short" });

// An expiry is a day in UTC, or a time. The browser's time zone could show another day.
/** @param {string} value */
const expiryDate = (value) =>
  value.includes("T")
    ? `${new Date(value).toLocaleString(locale, { dateStyle: "medium", timeStyle: "short", timeZone: "UTC" })} UTC`
    : new Date(value).toLocaleDateString(locale, { dateStyle: "medium", timeZone: "UTC" });

// Returns the titles by event, which is followed by its method or its kind of credential. The language depends on the view.
/** @returns {Record<string, string>} */
const titles = () => ({
  account_made: t("Account created"),
  "signed_in password": t("Signed in with the password"),
  "signed_in totp": t("Signed in with the authenticator app"),
  "signed_in recovery_code": t("Signed in with a recovery code"),
  "signed_in passkey": t("Signed in with a passkey"),
  "signed_in provider": t("Signed in with the identity provider"),
  connected: t("Connected to the identity provider"),
  disconnected: t("Disconnected from the identity provider"),
  lapsed: t("Access paused, because the identity provider had not confirmed it"),
  returned: t("Access restored by the identity provider"),
  grant_made: t("Signed in to an application"),
  link_made: t("Password link created"),
  password_changed: t("Password changed"),
  password_removed: t("Password removed"),
  "credential_added totp": t("Authenticator app added"),
  "credential_removed totp": t("Authenticator app removed"),
  "credential_added passkey": t("Passkey added"),
  "credential_removed passkey": t("Passkey removed"),
  "credential_added recovery_codes": t("Recovery codes created"),
  "credential_added app_password": t("App password added"),
  "credential_removed app_password": t("App password removed"),
  "credential_added ssh_key": t("SSH key added"),
  "credential_removed ssh_key": t("SSH key removed"),
  factors_reset: t("Second factors reset"),
  login_changed: t("Username changed"),
  email_changed: t("E-mail address changed"),
  email_verified: t("E-mail address verified"),
  disabled: t("Account disabled"),
  enabled: t("Account enabled"),
  expiry_set: t("Expiry date set"),
  expiry_removed: t("Expiry date removed"),
  expired: t("Account expired"),
  admin_granted: t("Admin rights granted"),
  admin_revoked: t("Admin rights revoked"),
  became_guest: t("Account limited to guest access"),
  became_full_user: t("Guest limits removed"),
  group_joined: t("Added to a group"),
  group_left: t("Removed from a group"),
});

// An intruder may have used the account, so its own actions are not attributed to "you".
/** @param {AccountEvent["by"]} by @param {boolean} isGuest A guest does not learn the names of admins and tokens. */
function actorOf(by, isGuest) {
  if (isGuest && ["admin", "token"].includes(by.kind)) return t("by an admin");
  const text = {
    user: t("by this account"),
    admin: by.name ? t("by the admin {name}") : t("by a deleted admin"),
    token: by.name ? t("by the admin token {name}") : t("by a revoked admin token"),
    server: t("by an admin on the server"),
    link: t("by someone with a link"),
    merge: t("by an automatic repair"),
  }[by.kind];
  return text ? make("span", {}, ...withNodes(text, { name: name(by.name ?? "") })) : by.kind;
}

/** @param {Content} parts */
const separated = (...parts) => parts.filter(Boolean).flatMap((part, index) => (index ? [" · ", part] : [part]));

// An event of a newer release appears by its name.
/** @param {AccountEvent} entry @param {boolean} isGuest */
function row({ at, event, by, address, detail, count, first_at: firstAt }, isGuest) {
  const { method, kind, from, to, ...subjects } = detail,
    key = [event, method, kind].filter(Boolean).join(" ");
  return make(
    "li",
    {},
    make(
      "div",
      {},
      ...separated(
        make("b", {}, titles()[key] ?? key),
        from
          ? make("span", {}, name(from), " → ", to ? name(to) : t("no address"))
          : to && name(event === "expiry_set" ? expiryDate(to) : to),
        ...Object.values(subjects).filter(Boolean).map(name),
      ),
    ),
    make(
      "div",
      "soft small",
      ...separated(
        make("time", { dateTime: at }, moment.format(Date.parse(at))),
        !(by.kind === "user" && ["signed_in", "grant_made"].includes(event)) &&
          !["expired", "lapsed", "returned"].includes(event) &&
          actorOf(by, isGuest),
        address && name(address),
        count > 1 &&
          tn("{count} time since {time}", "{count} times since {time}", count, { time: moment.format(Date.parse(firstAt)) }),
      ),
    ),
  );
}

// Returns the history, newest first, which is empty until `load` is called.
/** @param {Herald} herald @param {string} uuid */
export function accountHistory(herald, uuid) {
  const rows = make("ol");
  /** @param {string} after */
  const page = async (after) => {
    const limit = after ? LATER_PAGES : FIRST_PAGE;
    const { events, next } = await herald.request("GET", `/v1/identities/${uuid}/history?limit=${limit}${after}`);
    return { rows: events, next };
  };
  const show = (/** @type {AccountEvent} */ entry) => row(entry, Boolean(herald.me?.guest));
  const { foot, load } = list(rows, page, show, (count) => [!count && t("No events are recorded.")], Infinity);
  // The history scrolls, so that the controls below it stay within reach.
  const region = { className: "account-history names", tabIndex: 0, role: "group", "aria-label": t("Account history") };
  return { whole: make("div", region, rows, foot), load };
}
