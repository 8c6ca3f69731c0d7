// Applies the theme chosen in account.js, or else the system theme. Runs before the first paint.
function theme() {
  const dark = /** @type {HTMLLinkElement} */ (document.getElementById("dark"));
  dark.media = { light: "not all", dark: "all" }[localStorage.getItem("theme") || ""] || "(prefers-color-scheme: dark)";
}

theme();
