// What an admin must run on Linux hosts after a change of their application. src/wire/host_commands.h has the same commands.
import { make } from "../dom.js";

/** @param {string} text @param {string} command @param {Content} more */
const advice = (text, command, ...more) =>
  make("div", "note form", make("p", {}, text), make("p", "names", make("code", { translate: false }, command)), ...more);

export const newSecretAdvice = () =>
  advice(
    "Linux hosts with the old secret keep admitting their cached users, even disabled ones. On every host, save the new secret in a file, and run this as root:",
    "bash herald-login.sh --secret FILE",
  );

export const disconnectAdvice = () =>
  advice(
    "Linux hosts keep admitting their cached users, even disabled ones. To end these logins, sign in to every host as a local admin, and run this as root:",
    "systemctl disable --now sssd && rm -f /etc/sssd/sssd.conf /etc/sudoers.d/herald /etc/herald-login/* /var/lib/sss/db/* /var/lib/sss/mc/*",
    make(
      "p",
      {},
      "An app password for “All Linux machines” belongs to its user's oldest Linux application. If that is this application, the password stops working on all other hosts too, and the user must create a new one.",
    ),
  );
