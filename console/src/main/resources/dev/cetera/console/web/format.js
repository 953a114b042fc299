// Numbers, sizes and durations as text.

/** @param {number} value */
export function number(value) {
  return value.toLocaleString("en-US");
}

/**
 * @param {number} value
 * @param {string} noun in the singular
 */
export function count(value, noun) {
  return `${number(value)} ${noun}${value === 1 ? "" : "s"}`;
}

/** @param {number} value */
export function compact(value) {
  return value.toLocaleString("en-US", { notation: "compact", maximumSignificantDigits: 3 });
}

/** @param {number} value */
export function bytes(value) {
  const units = ["B", "KiB", "MiB", "GiB", "TiB"];
  const power = Math.min(Math.floor(Math.log2(Math.max(value, 1)) / 10), units.length - 1);
  const scaled = value / 1024 ** power;
  return `${Number(scaled.toFixed(scaled < 100 ? 1 : 0))} ${units[power]}`;
}

/** @param {number} seconds */
export function latency(seconds) {
  return seconds >= 1 ? `${compact(seconds)} s` : `${Number((seconds * 1000).toPrecision(3))} ms`;
}

/** @param {number} seconds */
export function duration(seconds) {
  const whole = Math.max(0, Math.round(seconds));
  const amounts = [whole / 86400, (whole / 3600) % 24, (whole / 60) % 60, whole % 60].map(Math.floor);
  const first = amounts.findIndex((amount) => amount > 0);
  const parts = amounts.map((amount, index) => amount > 0 && index <= first + 1 && `${amount} ${["d", "h", "min", "s"][index]}`);
  return parts.filter(Boolean).join(" ") || "0 s";
}

/** @param {number} millis since the epoch */
export function clock(millis) {
  return new Date(millis).toTimeString().slice(0, 8);
}

/**
 * Returns a key up to and including its last slash.
 * @param {string} key
 */
export function folderOf(key) {
  return key.slice(0, key.lastIndexOf("/") + 1);
}

/** Colours of chart series and treemap groups, legible in both themes. */
const PALETTE = ["#5b72f2", "#17a589", "#e08a1e", "#c45ad6", "#2e9fd9", "#e0607e", "#7aa62b", "#8a7ff0"];

/** @param {number} index */
export function seriesColor(index) {
  return PALETTE[index % PALETTE.length];
}
