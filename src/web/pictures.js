// Scales and encodes images in the browser, because the server decodes none. The result is upright and has no metadata, such as
// the place where a photo was taken.
//
//     const avatar = await encodePicture(await decodePicture(file), { side: 256, square: true, maxBytes: 65_536 });
import { t } from "./view_language.js";

// JPEG is tried with each quality before the picture is made smaller.
const JPEG_QUALITIES = [0.85, 0.7];
const SHRINK_FACTOR = 0.8;

/** @typedef {{blob: Blob, width: number, height: number}} Picture */

/**
 * Decodes an image, and applies its EXIF rotation. Of an animation, only the first frame is used.
 * @param {Blob} blob @returns {Promise<HTMLImageElement>} Rejects if the browser cannot decode the image.
 */
export async function decodePicture(blob) {
  const image = new Image();
  try {
    // decode() rejects valid images that exceed the browser's cache of decoded images.
    await new Promise((onload, onerror) => Object.assign(image, { onload, onerror, src: URL.createObjectURL(blob) }));
    if (image.naturalWidth > 0 && image.naturalHeight > 0) return image;
  } catch {
    // The event has no reason.
  } finally {
    URL.revokeObjectURL(image.src);
  }
  throw new Error(t("This browser cannot read the file as an image. Choose a PNG, JPEG, GIF or WebP file."));
}

/** @param {CanvasRenderingContext2D} context */
function hasTransparency(context) {
  const { data } = context.getImageData(0, 0, context.canvas.width, context.canvas.height);
  for (let alpha = 3; alpha < data.length; alpha += 4) if (data[alpha] < 255) return true;
  return false;
}

// Draws the image, or the square at its centre, so that the longer side has at most `side` pixels.
/** @param {HTMLImageElement | HTMLVideoElement} image @param {number} side @param {boolean} square */
function paint(image, side, square) {
  const [naturalWidth, naturalHeight] =
      image instanceof HTMLVideoElement ? [image.videoWidth, image.videoHeight] : [image.naturalWidth, image.naturalHeight],
    shorter = Math.min(naturalWidth, naturalHeight);
  const [width, height] = square ? [shorter, shorter] : [naturalWidth, naturalHeight],
    scale = Math.min(1, side / Math.max(width, height));
  const canvas = Object.assign(document.createElement("canvas"), {
    width: Math.max(1, Math.round(width * scale)),
    height: Math.max(1, Math.round(height * scale)),
  });
  const context = /** @type {CanvasRenderingContext2D} */ (canvas.getContext("2d", { willReadFrequently: true }));
  context.imageSmoothingQuality = "high";
  const [left, top] = [(naturalWidth - width) / 2, (naturalHeight - height) / 2];
  context.drawImage(image, left, top, width, height, 0, 0, canvas.width, canvas.height);
  return context;
}

/**
 * Encodes an image as PNG if it has transparency, and otherwise as JPEG. The picture is never enlarged, and is made smaller until
 * it fits into `maxBytes`.
 * @param {HTMLImageElement | HTMLVideoElement} image The result of decodePicture(), or a video at the wanted frame.
 * @param {{side: number, square?: boolean, maxBytes?: number, sharp?: boolean}} options `side` is the most pixels of the longer side.
 *   `square` crops the image to its centre. `sharp` prefers PNG if that fits, which suits screenshots and drawings.
 * @returns {Promise<Picture>}
 */
export async function encodePicture(image, { side, square = false, maxBytes = Infinity, sharp = false }) {
  while (side >= 1) {
    const context = paint(image, side, square),
      { canvas } = context,
      { width, height } = canvas;
    // An undefined quality stands for PNG.
    const qualities = hasTransparency(context) ? [undefined] : sharp ? [undefined, ...JPEG_QUALITIES] : JPEG_QUALITIES;
    for (const quality of qualities) {
      /** @type {Blob | null} */
      const blob = await new Promise((resolve) => canvas.toBlob(resolve, quality ? "image/jpeg" : "image/png", quality));
      if (blob && blob.size <= maxBytes) return { blob, width, height };
    }
    side = Math.floor(Math.max(width, height) * SHRINK_FACTOR);
  }
  throw new Error(t("This browser cannot convert the image. Choose a smaller image."));
}
