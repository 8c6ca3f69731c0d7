// Shows how much of a storage limit is used.
import { byteSize } from "./byte_size.js";
import { make } from "./dom.js";
import { t } from "./view_language.js";

/** @param {number} used @param {number} limit Both are in bytes. @param {Content} more Shown below the meter. */
export const usageMeter = (used, limit, ...more) =>
  make(
    "label",
    "usage",
    t("{used} of {limit} used ({percent}%)", {
      used: byteSize(used),
      limit: byteSize(limit),
      percent: Math.floor((100 * used) / limit),
    }),
    make("meter", { max: limit, high: limit * 0.8, optimum: 0, value: used }),
    ...more,
  );
