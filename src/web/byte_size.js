// Formats a number of bytes, such as "1.5 GiB".
import { locale, t, tn } from "./language.js";

/** @param {number} bytes */
export function byteSize(bytes) {
  const power = Math.min(4, Math.floor(Math.log2(Math.max(1, bytes)) / 10)),
    size = (bytes / 1024 ** power).toLocaleString(locale, { maximumFractionDigits: 1 });
  if (power === 0) return tn("{count} byte", "{count} bytes", bytes, { count: size });
  return [t("{size} KiB", { size }), t("{size} MiB", { size }), t("{size} GiB", { size }), t("{size} TiB", { size })][power - 1];
}
