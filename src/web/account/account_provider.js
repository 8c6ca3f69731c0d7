// The account page's section for the upstream provider.
import { section } from "./account_section.js";
import { button, inRow, make } from "../dom.js";
import { goToProvider } from "./signin.js";
import { t } from "../language.js";

/** @param {import("./account_section.js").AccountState} state */
export function providerSection({ page }) {
  const { me } = page.herald,
    { provider } = page.about;
  // The server may have lost its provider since the account was connected.
  if (!provider || !me || me.admin) return null;
  const title = t("Sign-in with {provider}", { provider });
  if (me.connected)
    return section(
      title,
      make("p", {}, t("You sign in with {provider}, and have no password or passkeys here.", { provider })),
      make(
        "p",
        "soft",
        t("Open this site regularly. Otherwise your access pauses until your next sign-in, also for app passwords and SSH keys."),
      ),
    );
  return section(
    title,
    make(
      "p",
      "soft",
      t("Sign in with your account at {provider} instead. Connecting removes your password and passkeys.", { provider }),
    ),
    inRow(
      button(t("Connect to {provider}", { provider }), () =>
        goToProvider(page, { connects: true, login: me.login, mode: "fresh" }),
      ),
    ),
  );
}
