// The setup guide's step for e-mail and backups. Both are server options, so the step can only show their lines and their state.
import { inRow, make } from "../dom.js";
import { keptStorage, tabStorage } from "../session.js";
import { sendTest } from "./mail_status.js";
import { seeManual } from "./manual.js";
import { sentence } from "./problems.js";

export const SERVICES = "services";
const MAIL_LINES = [
  "address = https://id.example.org",
  "smtp = smtps://herald@mail.example.org",
  "smtp_password_file = /etc/herald/smtp_password",
  "mail_from = herald@example.org",
];
const BACKUP_LINES = ["backup_dir = /var/backups/herald", "backup_files = shared"];

/** @typedef {{isOn: boolean, works: boolean, trouble?: string, directory?: string}} Service */

// A service works once it has succeeded, and not as soon as it is configured.
/** @param {SessionClient} herald @returns {Promise<{mail: Service, backups: Service}>} */
export async function readServices(herald) {
  /** @type {[ServerStatus, {enabled: boolean, sent: number, trouble?: string, last_failure?: {error: string}}]} */
  const [{ backup, problems }, mail] = await Promise.all([
    herald.request("GET", "/v1/status"),
    herald.request("GET", "/v1/mail"),
  ]);
  // The server's count starts at 0 after a restart.
  const hasSent = (herald.kept ? keptStorage : tabStorage)(herald, "has sent e-mail");
  if (mail.sent > 0) hasSent.set(true);
  const mailTrouble = mail.trouble ?? (mail.sent ? undefined : mail.last_failure?.error),
    backupTrouble = problems.find(({ name, node }) => name === "backup" && !node)?.cause;
  return {
    mail: {
      isOn: mail.enabled,
      works: mail.enabled && (mail.sent > 0 || Boolean(hasSent.get())) && !mailTrouble,
      trouble: mailTrouble,
    },
    backups: {
      isOn: Boolean(backup),
      works: Boolean(backup?.last) && !backupTrouble,
      trouble: backupTrouble,
      directory: backup?.directory,
    },
  };
}

/** @param {string} title @param {Service} service @param {string} text @param {string[]} lines @param {Content} more */
const part = (title, { works, trouble }, text, lines, ...more) =>
  make(
    "section",
    "form",
    make("h3", {}, title),
    make("p", {}, text),
    trouble && make("p", "wrong", sentence(trouble)),
    !works &&
      make(
        "pre",
        { className: "scroll", tabIndex: 0, role: "group", "aria-label": `${title}: lines for herald.conf` },
        make("code", { translate: false }, lines.join("\n")),
      ),
    ...(works ? [] : more),
  );

/** @param {SessionClient} herald @param {Service} mail */
function mailPart(herald, mail) {
  const todo = mail.isOn
    ? "E-mail is configured. Send a test e-mail to check it."
    : "E-mail is off, so Herald cannot send password resets or invitations.";
  return part(
    "E-mail",
    mail,
    mail.works ? "E-mail works." : todo,
    MAIL_LINES,
    make("p", "soft small", `The password file must belong to the server’s user, with mode 0600. ${seeManual("admin/mail.md")}`),
    mail.isOn && inRow(make("button", { onclick: () => sendTest(herald) }, "Send test e-mail…")),
  );
}

/** @param {Service} backups */
function backupPart(backups) {
  const todo = backups.isOn ? "Backups are scheduled, but do not work yet." : "No backup is scheduled.";
  return part(
    "Backups",
    backups,
    backups.works ? `Backups work. Copy ${backups.directory} to another machine regularly.` : todo,
    BACKUP_LINES,
    make("p", "soft small", `The directory must exist. ${seeManual("admin/backup.md")}`),
  );
}

/** @param {SessionClient} herald @returns {Promise<import("./setup.js").SetupStep>} */
export async function servicesStep(herald) {
  const services = await readServices(herald),
    done = services.mail.works && services.backups.works;
  return {
    id: SERVICES,
    title: "Set up e-mail and backups",
    done,
    inputs: services,
    content: (skip) => [
      !done &&
        make(
          "p",
          "soft",
          "Add these lines to herald.conf with your own values, and run ",
          make("code", { translate: false }, "systemctl reload herald"),
          ". This page notices the change.",
        ),
      mailPart(herald, services.mail),
      backupPart(services.backups),
      skip && inRow(skip),
    ],
  };
}
