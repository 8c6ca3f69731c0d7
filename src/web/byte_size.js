// Formats a number of bytes, such as "1.5 GiB".
/** @param {number} bytes */
export function byteSize(bytes) {
  const power = Math.min(4, Math.floor(Math.log2(Math.max(1, bytes)) / 10)),
    count = (bytes / 1024 ** power).toLocaleString(undefined, { maximumFractionDigits: 1 });
  return `${count} ${[bytes === 1 ? "byte" : "bytes", "KiB", "MiB", "GiB", "TiB"][power]}`;
}
