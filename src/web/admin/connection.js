// The part of a user's panel about the identity provider: whether the account is connected or has lapsed, and the actions for that.
import { box, button, closer, fill, form, inRow, make, name, toast } from "../dom.js";
import { confirmAction } from "../panel.js";
import { expiryText } from "./expiry.js";

// A lapsed account is disabled too, but its user can return without an admin.
/** @param {Partial<Person>} user */
export const isShut = ({ disabled, lapsed }) => !!disabled && !lapsed;

/** @param {string} provider */
export const subjectField = (provider) => ({
  name: "provider_subject",
  label: `User ID at ${provider}`,
  hint: "The value of the claim that the server option “provider_subject” names. The provider’s user with this ID can then sign in to the account.",
});

/** @param {Partial<Person>} user @param {string} provider */
function describeLapse({ lapses_at: time = "", lapsed, disabled, other_provider: other }, provider) {
  if (other)
    return make(
      "p",
      "note",
      `That is not this server’s provider, so the user cannot sign in${lapsed ? `, and lapsed on ${expiryText(time)}` : ""}.`,
    );
  if (lapsed)
    return make(
      "p",
      "note",
      `Lapsed on ${expiryText(time)}. The user has no access, but can return by signing in through ${provider}. To prevent that, tick “Disabled”.`,
    );
  return !disabled && make("p", "soft", `Lapses on ${expiryText(time)}, unless ${provider} confirms the user again.`);
}

/**
 * Returns the section, which is hidden if it has nothing to show or offer. Call `draw` after each change of the entry.
 * @param {Page["about"]} about @param {import("../panel.js").Entry} entry
 * @param {{change: (patch: Record<string, any>) => Promise<unknown>, enable: () => Promise<unknown>, needsPassword: () => void}} on
 */
export function connectionSection(about, entry, on) {
  // An account stays connected if the provider is removed from the server's options.
  const provider = about.provider ?? "the provider";
  const whole = make("section", { className: "form connection", tabIndex: -1 });
  const connect = () => {
    const dialog = box(
      `Connect ${entry.now.login} to ${provider}`,
      make(
        "p",
        {},
        "The user is signed out, and loses the password, passkeys and unused links. App passwords and SSH keys stay.",
      ),
      form(
        [subjectField(provider)],
        "Connect",
        async ({ provider_subject: subject }) => {
          await on.change({ provider_subject: subject.trim() });
          dialog.close();
          whole.focus();
          toast("Connected.");
        },
        closer("Cancel"),
      ),
    );
  };
  const disconnect = async () => {
    const { login, disabled } = entry.now;
    const consequence = [
      name(login),
      " is signed out, loses app passwords and SSH keys, and can no longer sign in through a provider. ",
      disabled ? "The account stays disabled." : "In the next step, you give the user a password or a link.",
    ];
    if (!(await confirmAction(`Disconnect ${login}?`, consequence, "Disconnect"))) return;
    await on.change({ provider_subject: null });
    whole.focus();
    if (entry.now.disabled) toast("Disconnected. The user is still disabled.");
    else on.needsPassword();
  };
  const enable = async () => {
    await on.enable();
    whole.focus();
    toast("Enabled until the next lapse.");
  };
  const draw = () => {
    const { provider_subject: subject, other_provider: other, lapsed, admin, bot } = entry.now;
    whole.hidden = !subject && (!about.provider || !!admin || !!bot);
    if (whole.hidden) return fill(whole);
    fill(
      whole,
      make("h3", {}, "Identity provider"),
      subject
        ? make("p", "names", `Connected to ${other ?? provider} as `, make("code", { translate: false }, name(subject)))
        : make("p", "soft", `Not connected to ${provider}.`),
      subject && describeLapse(entry.now, provider),
      inRow(
        about.provider && (!subject || other) && make("button", { onclick: connect }, "Connect…"),
        subject && button("Disconnect…", disconnect),
        lapsed && button("Enable for now", enable),
      ),
    );
  };
  return { whole, draw };
}
