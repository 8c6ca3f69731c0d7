// Draws a QR code from the field `qr_code` of a response.
import { draw } from "./dom.js";
import { t } from "./view_language.js";

// Scanners need dark modules on a light ground with a margin of four modules, also in the dark theme.
/** @param {string[]} rows */
export function qrCode(rows) {
  const size = rows.length + 8;
  const modules = rows.flatMap((row, y) =>
    Array.from(row.matchAll(/1+/g), (run) => `M${(run.index || 0) + 4} ${y + 4}h${run[0].length}v1h-${run[0].length}z`),
  );
  return draw(
    "svg",
    {
      viewBox: `0 0 ${size} ${size}`,
      width: "100%",
      height: String(Math.max(225, size * 3)),
      role: "img",
      "aria-label": t("QR code"),
      "shape-rendering": "crispEdges",
    },
    draw("rect", { width: String(size), height: String(size), fill: "#fff" }),
    draw("path", { d: modules.join(""), fill: "#000" }),
  );
}
