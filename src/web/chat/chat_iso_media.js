// Removes the metadata from an ISO base media file, such as an MP4 or MOV video or a HEIC photo. Such a file is a tree of boxes:
//
//   size of the whole box (4 bytes) │ type (4 letters) │ size (8 bytes, if the first is 1) │ data or further boxes
//
// Tables point to positions in the file, so nothing may move. Metadata is overwritten with zeros, and gets the type `free`, which
// readers skip. Only headers and small tables are read, and the result refers to the other parts of the original file.

// Cameras put the location in many different boxes within these. The rotation and the colours are stored elsewhere.
// `mpvd` and `sefd` hold the video of a motion photo, and `free` may hold an earlier version of any box.
const METADATA = /udta|meta|uuid|mpvd|sefd|free|skip/;
// Any other box in the file or in `moov` may hold a location.
const HARMLESS = /ftyp|styp|pdin|wide|mdat|moof|mfra|sidx|mvhd|iods|mvex/;
// These limit the time and the memory for a damaged file. An hour of fragmented video has several thousand boxes.
const [STEPS_MAX, TABLE_MAX_BYTES] = [30_000, 1 << 20];
const ZEROS = new Blob([new Uint8Array(1 << 16)]);

/** @typedef {{type: string, typeAt: number, start: number, end: number}} Box `start` and `end` enclose the data. */

// Reads consecutive fields, and throws a RangeError beyond the end.
class Fields {
  at = 0;

  /** @param {ArrayBuffer} buffer */
  constructor(buffer) {
    this.view = new DataView(buffer);
    this.text = new TextDecoder("latin1").decode(buffer);
  }

  /** @param {number} bytes */
  number(bytes) {
    let value = 0;
    while (bytes-- > 0) value = value * 256 + this.view.getUint8(this.at++);
    return value;
  }

  // Returns the version of a box, and skips its flags.
  version() {
    return this.number(4) >>> 24;
  }
}

class Cleaner {
  /** @type {{start: number, end: number, text?: string}[]} A range without a text gets zeros. */
  edits = [];
  isComplete = true;
  #stepsLeft = STEPS_MAX;
  #file;

  /** @param {Blob} file */
  constructor(file) {
    this.#file = file;
  }

  /** @param {{start: number, end: number} | undefined} range */
  async #read(range) {
    if (!range || range.end - range.start > TABLE_MAX_BYTES) throw new RangeError();
    return new Fields(await this.#file.slice(range.start, range.end).arrayBuffer());
  }

  // Lists the boxes in a range, up to the first damaged box.
  /** @param {{start: number, end: number}} range */
  async #boxes({ start, end }, skippedBytes = 0) {
    /** @type {Box[]} */
    const boxes = [];
    for (let at = start + skippedBytes; at + 8 <= end;) {
      const header = await this.#read({ start: at, end: at + 16 }),
        short = header.number(4);
      header.at += 4;
      const size = short === 1 && at + 16 <= end ? header.number(8) : short || end - at;
      if (size < header.at || at + size > end || this.#stepsLeft-- <= 0) {
        this.isComplete = false;
        break;
      }
      boxes.push({ type: header.text.slice(4, 8), typeAt: at + 4, start: at + header.at, end: at + size });
      at += size;
    }
    return boxes;
  }

  /** @param {Box | undefined} box @param {string[]} path */
  async #find(box, ...path) {
    for (const type of path) box &&= (await this.#boxes(box)).find((child) => child.type === type);
    return box;
  }

  /** @param {number} start */
  #rename(start) {
    this.edits.push({ start, end: start + 4, text: "free" });
  }

  /** @param {Box} box */
  #blank({ typeAt, start, end }) {
    if (start === end) return;
    this.#rename(typeAt);
    this.edits.push({ start, end });
  }

  /** @param {Box} track */
  async #cleanTrack(track) {
    // The `uuid` of a track describes a spherical video.
    for (const box of await this.#boxes(track)) if (METADATA.test(box.type) && box.type !== "uuid") this.#blank(box);
    const handler = await this.#read(await this.#find(track, "mdia", "hdlr"));
    if (/vide|auxv|pict|soun|tmcd/.test(handler.text.slice(8, 12))) return;
    // Action cameras and drones record their route in a further track. Apple's tracks (`mebx`) name what they record.
    const { text } = await this.#read(await this.#find(track, "mdia", "minf", "stbl", "stsd"));
    if (!text.includes("mebx") || text.includes("location")) this.isComplete = false;
  }

  // Lists the items that describe only auxiliary pictures, such as an HDR gain map or a depth map, which need that description.
  /** @param {Box | undefined} iref */
  async #auxiliaryDescriptions(iref) {
    if (!iref) return [];
    const idBytes = (await this.#read(iref)).version() === 0 ? 2 : 4,
      links = [];
    for (const box of await this.#boxes(iref, 4)) {
      const fields = await this.#read(box),
        from = fields.number(idBytes);
      links.push({ type: box.type, from, to: Array.from({ length: fields.number(2) }, () => fields.number(idBytes)) });
    }
    const pictures = new Set(links.filter(({ type }) => type === "auxl").map(({ from }) => from));
    return links.filter(({ type, to }) => type === "cdsc" && to.every((id) => pictures.has(id))).map(({ from }) => from);
  }

  // A photo consists of items. `iinf` has their types, and `iloc` has their positions. XMP has the type `mime`.
  /** @param {Box} meta */
  async #cleanItems(meta) {
    const { iinf, iloc, iref, idat } = Object.fromEntries((await this.#boxes(meta, 4)).map((box) => [box.type, box])),
      needed = await this.#auxiliaryDescriptions(iref),
      unwanted = new Set();
    for (const entry of await this.#boxes(iinf, (await this.#read(iinf)).version() === 0 ? 6 : 8)) {
      const fields = await this.#read(entry),
        id = fields.number(fields.version() < 3 ? 2 : 4),
        at = fields.at + 2,
        type = fields.text.slice(at, at + 4);
      // An embedded file of another media type may be the picture itself, and may have metadata of its own.
      if (type === "mime" && !fields.text.includes("xml")) this.isComplete = false;
      else if (type === "Exif" || (type === "mime" && !needed.includes(id))) {
        unwanted.add(id);
        this.#rename(entry.start + at);
      }
    }
    const table = await this.#read(iloc),
      version = table.version(),
      sizes = table.number(2),
      [offsetBytes, lengthBytes, baseBytes, indexBytes] = [12, 8, 4, 0].map((shift) => (sizes >> shift) & 15),
      idBytes = version < 2 ? 2 : 4;
    for (let items = table.number(idBytes); items > 0; items--) {
      const isUnwanted = unwanted.delete(table.number(idBytes)),
        area = [{ start: 0, end: this.#file.size }, idat][table.number(version > 0 ? 2 : 0)],
        isExternal = table.number(2) !== 0,
        base = table.number(baseBytes);
      for (let extents = table.number(2); extents > 0; extents--) {
        if (version > 0) table.at += indexBytes;
        const start = base + table.number(offsetBytes),
          end = start + table.number(lengthBytes);
        if (this.#stepsLeft-- <= 0) throw new RangeError();
        if (!isUnwanted) continue;
        // A length of 0 stands for the whole area.
        if (isExternal || !area || end === start || area.start + end > area.end) throw new RangeError();
        this.edits.push({ start: area.start + start, end: area.start + end });
      }
    }
    if (unwanted.size > 0) throw new RangeError();
  }

  /** @param {Box[]} boxes @param {boolean} hasMovie Without a movie, `meta` is the content of the file. */
  async #cleanAll(boxes, hasMovie) {
    for (const box of boxes)
      if (box.type === "moov") await this.#cleanAll(await this.#boxes(box), true);
      else if (box.type === "trak") await this.#cleanTrack(box);
      else if (box.type === "meta" && (!hasMovie || (await this.#holdsPhoto(box)))) await this.#cleanItems(box);
      else if (METADATA.test(box.type)) this.#blank(box);
      else if (!HARMLESS.test(box.type)) this.isComplete = false;
  }

  // The first box in `meta` names its handler.
  /** @param {Box} meta */
  async #holdsPhoto({ start }) {
    return /^.{8}hdlr.{8}pict/s.test((await this.#read({ start, end: start + 24 })).text);
  }

  // Collects the edits. Returns false if the file has another format, and throws a RangeError if it is damaged.
  async run() {
    const boxes = await this.#boxes({ start: 0, end: this.#file.size });
    // Canon's raw photos need their `uuid` boxes.
    if ((await this.#read({ start: 4, end: 12 })).text === "ftypcrx ") return false;
    const types = boxes.map(({ type }) => type);
    if (!types.includes("moov") && !types.includes("meta")) return false;
    await this.#cleanAll(boxes, types.includes("moov"));
    return true;
  }
}

/**
 * @param {Blob} file
 * @returns {Promise<{blob: Blob, isChanged: boolean, isComplete: boolean} | null>} `isComplete` is false if a location may
 *   remain. The result is null if the file has another format or is damaged.
 */
export async function blankMetadata(file) {
  const cleaner = new Cleaner(file);
  try {
    if (!(await cleaner.run())) return null;
  } catch (why) {
    if (why instanceof RangeError) return null;
    throw why;
  }
  const parts = [];
  let at = 0;
  for (const { start, end, text } of cleaner.edits.sort((one, other) => one.start - other.start)) {
    if (start < at) return null;
    parts.push(file.slice(at, start), text ?? "");
    for (at = text ? end : start; at < end; at += ZEROS.size) parts.push(ZEROS.slice(0, end - at));
    at = end;
  }
  return { blob: new Blob([...parts, file.slice(at)]), isChanged: at > 0, isComplete: cleaner.isComplete };
}
