// Decides what is uploaded for a file that the user has added:
//
//   PNG                       the same pixels without metadata, unless the user chooses the original
//   GIF, animated WebP        unchanged, so that animations keep moving
//   other images (photos)     upright, scaled and without metadata, unless the user chooses the original
//   MP4, MOV, undecoded HEIC  the same frames without metadata, unless the user chooses the original
//   anything else             unchanged, as a plain file
//
// A large image also gets a preview, which the timeline shows in its place. The preview of a video is one of its frames.
import { pause } from "../dom.js";
import { AUTOMATIC_MAX_BYTES } from "./chat_files.js";
import { blankMetadata } from "./chat_iso_media.js";
import { playerTag } from "./chat_player.js";
import { withoutMetadata } from "./chat_png.js";
import { decodePicture, encodePicture } from "../pictures.js";

// A limit on the area keeps a panorama or a scrolling screenshot legible. Not every browser has a canvas with a longer side.
const [PHOTO_PIXELS, PHOTO_SIDE] = [2560 * 2560, 16_384];
// Browsers do not know the media type of every format that cameras write.
const CAMERA_NAME = /\.(hei[cf]|hif|avif|tiff?|dng|cr[23]|nef|arw|mov|mp4|m4v|3gp)$/i;
// This is twice the largest size in the timeline, for screens with a high density.
const PREVIEW_SIDE = 720;
const PREVIEW_BYTES = 128 * 1024;
// Many videos start with a black frame, so the preview comes from this position.
const FRAME_SECONDS = 1;
// A browser may report neither a frame nor an error, for example in a hidden tab.
const FRAME_WAIT_MS = 2500;
const FRAME_RETRY_MS = 50;
const NAME_MAX_BYTES = 255;
// The formats that the server sends as images, by the first bytes of a file.
const SIGNATURES = {
  "image/png": /^\x89PNG/,
  "image/gif": /^GIF8/,
  "image/jpeg": /^\xff\xd8\xff/,
  "image/webp": /^RIFF.{4}WEBP/s,
};
// The offset and the bit of the animation flag in an extended WebP file.
const [WEBP_FLAGS, WEBP_ANIMATED] = [20, 2];

/**
 * @typedef {object} UploadContent
 * @property {File} file
 * @property {File} [preview]
 * @property {number} [width] Only a file that the chat can show as an image, or a video with a preview, has dimensions.
 * @property {number} [height]
 * @property {boolean} offersOriginal Whether the choice of the original makes a difference.
 * @property {boolean} hasMetadata Whether the file is a picture or a video whose metadata has not been removed.
 */

// Returns a name that the server accepts. A long name keeps its extension.
/** @param {string} name */
function validName(name) {
  const line = name.replace(/[\p{Cc}\u2028\u2029]/gu, " ").trim() || "file",
    extension = /\.\w{1,16}$/.exec(line)?.[0] ?? "",
    stem = line.slice(0, line.length - extension.length);
  const { read } = new TextEncoder().encodeInto(stem, new Uint8Array(NAME_MAX_BYTES - extension.length));
  return stem.slice(0, read) + extension;
}

/** @param {Blob} blob @param {string} name */
const named = (blob, name, type = blob.type) => new File([blob], validName(name), { type });

// Names a picture after its source, with the extension of its new format.
/** @param {Blob} blob @param {string} name */
const converted = (blob, name) => named(blob, name.replace(/\.\w+$/, "") + (blob.type === "image/png" ? ".png" : ".jpg"));

/** @param {File} file */
async function formatOf(file) {
  const bytes = new Uint8Array(await file.slice(0, WEBP_FLAGS + 1).arrayBuffer()),
    start = String.fromCharCode(...bytes);
  const [type = ""] = Object.entries(SIGNATURES).find(([, signature]) => signature.test(start)) ?? [];
  return { type, isAnimated: type === "image/gif" || (start.includes("WEBPVP8X") && (bytes[WEBP_FLAGS] & WEBP_ANIMATED) > 0) };
}

// Returns the length that the longer side of a photo may have.
/** @param {HTMLImageElement} image */
const photoSide = ({ naturalWidth: width, naturalHeight: height }) =>
  Math.min(PHOTO_SIDE, Math.sqrt(PHOTO_PIXELS * Math.max(width / height, height / width)));

// Resolves to the preview and the dimensions of a video, or to null if the browser does not decode it in time.
/** @param {File} file */
async function videoPreview(file) {
  const src = URL.createObjectURL(file),
    video = Object.assign(document.createElement("video"), { muted: true, playsInline: true, preload: "auto", src });
  let isLate = false;
  try {
    await new Promise((resolve, reject) => {
      video.onloadedmetadata = () =>
        video.videoWidth ? (video.currentTime = Math.min(FRAME_SECONDS, video.duration / 2)) : reject();
      video.onseeked = resolve;
      video.onerror = reject;
      setTimeout(() => {
        isLate = true;
        reject();
      }, FRAME_WAIT_MS);
    });
    while (!isLate) {
      const { blob } = await encodePicture(video, { side: PREVIEW_SIDE, maxBytes: PREVIEW_BYTES });
      if (blob.type !== "image/png")
        return { preview: converted(blob, `Preview of ${file.name}`), width: video.videoWidth, height: video.videoHeight };
      // A busy browser can report the seek before it has the frame. The picture is then transparent, and therefore a PNG.
      await pause(FRAME_RETRY_MS);
    }
    return null;
  } catch {
    return null;
  } finally {
    // This frees the decoder.
    video.removeAttribute("src");
    video.load();
    URL.revokeObjectURL(src);
  }
}

/**
 * @param {File} source @param {boolean} keepOriginal
 * @returns {Promise<UploadContent>} Rejects if the file cannot be read.
 */
export async function contentOf(source, keepOriginal) {
  const { type, isAnimated } = await formatOf(source),
    // A browser knows the type of a MOV file only if the operating system does.
    unchanged = named(source, source.name, type || source.type || (/\.mov$/i.test(source.name) ? "video/quicktime" : ""));
  const mayBeImage = type !== "" || /^image\/(?!svg)/.test(source.type),
    image = mayBeImage && (await decodePicture(unchanged).catch(() => null));
  const png = type === "image/png" ? await withoutMetadata(source) : null,
    isPhoto = Boolean(image) && type !== "image/png" && !isAnimated;
  const mayHaveMetadata = !png && (mayBeImage || source.type.startsWith("video/") || CAMERA_NAME.test(source.name)),
    blanked = mayHaveMetadata && !image ? await blankMetadata(source) : null;
  const offersOriginal = png ? png.blob.size < source.size : (blanked?.isChanged ?? isPhoto),
    keepsMetadata = mayHaveMetadata && !isPhoto && !blanked?.isComplete;
  const facts = { offersOriginal, hasMetadata: keepsMetadata || (offersOriginal && keepOriginal) },
    cleaned = !keepOriginal && (png ?? blanked);
  let file = cleaned ? named(cleaned.blob, source.name, unchanged.type) : unchanged;
  if (!mayBeImage && playerTag(file.name, file.type) === "video") return { file, ...facts, ...(await videoPreview(file)) };
  // Other browsers may not know the format of an original, such as HEIC.
  if (!image || (keepOriginal && !type)) return { file, ...facts };
  const redrawn =
    !keepOriginal && (isPhoto || png?.isTurned) && (await encodePicture(image, { side: photoSide(image), sharp: !isPhoto }));
  if (redrawn) file = converted(redrawn.blob, source.name);
  const { width, height } = redrawn || { width: image.naturalWidth, height: image.naturalHeight };
  if (file.size <= (isAnimated ? AUTOMATIC_MAX_BYTES : PREVIEW_BYTES)) return { file, width, height, ...facts };
  const { blob } = await encodePicture(image, { side: PREVIEW_SIDE, maxBytes: PREVIEW_BYTES, sharp: !isPhoto });
  return { file, preview: converted(blob, `Preview of ${file.name}`), width, height, ...facts };
}
