// The controls for the site's logo on the Settings page.
import { logoOf, make } from "../dom.js";
import { imageEditor } from "../image_editor.js";

const LOGO_PIXELS = 512;

/** @param {AppPage} page */
export const logoEditor = ({ herald, about }) =>
  imageEditor(herald, {
    path: "/v1/logo",
    encoding: { side: LOGO_PIXELS, sharp: true },
    className: "logo",
    texts: {
      choose: "Choose logo…",
      replace: "Replace logo…",
      remove: "Remove logo…",
      preview: "New logo",
      confirm: "Remove the logo?",
      saved: "Logo saved.",
      removed: "Logo removed.",
      hint: "Shown in the header and on the sign-in pages, also to visitors. The dark theme puts it on a white background.",
    },
    exists: () => !!about.logo,
    draw: () => logoOf(about) || make("span", "soft", "No logo"),
    changed: () => herald.loadAbout(),
  });
