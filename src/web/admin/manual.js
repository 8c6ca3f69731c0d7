// Points to the manual. The server does not serve it, so a hint names the file in Herald's source.

/** @param {string} page A path below the folder docs, such as "admin/backup.md". */
export const seeManual = (page) => `See docs/${page} in the manual.`;

// Every server option is described on this page.
export const SEE_OPTIONS = seeManual("reference/configuration.md");

// Ends a dialog that deletes something which a site file can list.
export const SITE_FILE_RESTORES =
  "If it comes from a site file, the next run of herald apply creates it again, or refuses its revoked secret. Otherwise this cannot be undone.";
