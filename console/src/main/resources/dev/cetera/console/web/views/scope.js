// Shows which keys the console's user may read.
import { useResource } from "../api.js";
import { a, code, div, span } from "../dom.js";
import { number } from "../format.js";
import { link } from "../route.js";
import { banner, icon } from "../widgets.js";

/** @typedef {{access: string, scope: "KEY" | "PREFIX" | "FROM" | "RANGE" | "ALL", key: string, end: string}} Grant */

const REFRESH_MILLIS = 2000;

/**
 * Describes the keys of a permission.
 * @param {Grant} grant
 * @param {string} view where a prefix links to
 */
export function grantKeys({ scope, key, end }, view) {
  return {
    ALL: ["All keys"],
    KEY: ["Key ", a({ href: link("keys", { key }) }, code("key", key))],
    PREFIX: ["Prefix ", a({ href: link(view, { prefix: key }) }, code("key", key))],
    FROM: ["From ", code("key", key)],
    RANGE: ["From ", code("key", key), " to before ", code("key", end)],
  }[scope];
}

/**
 * Lists the readable ranges of a user who may not read all keys.
 * @param {{view: string, stale: string | null}} props
 */
export function ReadableRanges({ view, stale }) {
  /** @type {import("../api.js").Resource<{restricted: boolean, ranges: Grant[], rangeCount: number}>} */
  const { data } = useResource("scope", { stale });
  if (!data?.restricted || !data.rangeCount) return null;
  const more = data.rangeCount - data.ranges.length;
  return div(
    "banner accent scope",
    icon("lock"),
    span("strong", "Only what this user may read is shown:"),
    data.ranges.map((range) => span("", grantKeys(range, view))),
    more > 0 && span("muted", `and ${number(more)} more`),
  );
}

/**
 * Reports why keys cannot be read, in a view that works without reading any.
 * @param {{expected: boolean}} props an `expected` failure is polled for, because the server caches a success
 */
export function ReadFailure({ expected }) {
  const { error } = useResource("scope", {}, { refreshMillis: expected ? REFRESH_MILLIS : undefined });
  return error ? banner("warn", error.message) : null;
}
