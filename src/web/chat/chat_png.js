// Removes the metadata from a PNG file without decoding it. After its signature, such a file is a series of chunks:
//
//   length of the data (4 bytes) │ type (4 letters) │ data │ checksum (4 bytes)

const SIGNATURE_BYTES = 8;
const FRAME_BYTES = 12;
// The chunks that affect the picture: those that a decoder must know, transparency, colours, density and animation.
const VISIBLE = /^[A-Z]|tRNS|bKGD|gAMA|cHRM|sRGB|iCCP|sBIT|cICP|mDCV|cLLI|pHYs|acTL|fcTL|fdAT/;
// An EXIF orientation other than upright, in both byte orders.
const TURNED = /\x01\x12\0\x03\0\0\0\x01\0[\x02-\x08]|\x12\x01\x03\0\x01\0\0\0[\x02-\x08]/;

/**
 * @param {Blob} file
 * @returns {Promise<{blob: Blob, isTurned: boolean} | null>} `isTurned` says that the picture needs its metadata to appear upright.
 *   The result is null if the file is incomplete.
 */
export async function withoutMetadata(file) {
  const bytes = new Uint8Array(await file.arrayBuffer()),
    view = new DataView(bytes.buffer),
    text = new TextDecoder("latin1");
  const kept = [bytes.subarray(0, SIGNATURE_BYTES)];
  let isTurned = false;
  for (let at = SIGNATURE_BYTES; at + FRAME_BYTES <= bytes.length;) {
    const chunk = bytes.subarray(at, at + FRAME_BYTES + view.getUint32(at)),
      type = text.decode(chunk.subarray(4, 8));
    if (VISIBLE.test(type)) kept.push(chunk);
    if (type === "eXIf") isTurned = TURNED.test(text.decode(chunk));
    if (type === "IEND") return { blob: new Blob(kept, { type: "image/png" }), isTurned };
    at += chunk.length;
  }
  return null;
}
