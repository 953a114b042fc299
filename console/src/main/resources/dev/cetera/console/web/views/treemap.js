// Draws the two levels below a prefix as nested rectangles whose areas are their bytes or keys.
import { hierarchy, treemap } from "d3-hierarchy";
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { a, div, span } from "../dom.js";
import { bytes, count, folderOf, seriesColor } from "../format.js";
import { link, linkWith } from "../route.js";

/** @typedef {{prefix: string, keys: number, bytes: number, children: Usage[]}} Usage */
/** @typedef {"bytes" | "keys"} Measure */

const HEADER_HEIGHT = 24;

/**
 * Returns the children, largest first.
 * @param {Usage} usage
 * @param {Measure} measure
 */
export function largest({ children }, measure) {
  return children.toSorted((one, other) => other[measure] - one[measure]);
}

/**
 * Skips the folders that hold nothing but one other folder.
 * @param {Usage} usage
 * @returns {Usage}
 */
export function firstBranch(usage) {
  const [child] = usage.children;
  return child?.keys === usage.keys && child.children.length ? firstBranch(child) : usage;
}

/**
 * Returns the link that scans a folder, or that shows a key.
 * @param {Usage} usage
 */
export function linkTo({ prefix }) {
  return prefix.endsWith("/") ? linkWith({ prefix }) : link("keys", { key: prefix });
}

/**
 * @param {Usage} usage
 * @param {Measure} measure
 */
export function amount(usage, measure) {
  return measure === "bytes" ? bytes(usage.bytes) : count(usage.keys, "key");
}

/** @param {{root: Usage, measure: Measure}} props */
export function Treemap({ root, measure }) {
  const host = useRef(/** @type {HTMLDivElement | null} */ (null));
  const [size, setSize] = useState(/** @type {[number, number]} */ ([0, 0]));
  useLayoutEffect(() => {
    const observer = new ResizeObserver(([{ contentRect }]) => setSize([contentRect.width, contentRect.height]));
    if (host.current) observer.observe(host.current);
    return () => observer.disconnect();
  }, []);

  const groups = largest(root, measure);
  const children = groups.map((group) => ({
    ...group,
    children: largest(firstBranch(group), measure).map((child) => ({ ...child, children: [] })),
  }));
  // The amount of a folder beyond that of its listed children stays as free area.
  const tree = hierarchy(/** @type {Usage} */ ({ ...root, children })).sum((usage) =>
    usage.children.reduce((rest, child) => rest - child[measure], usage[measure]),
  );
  /** @type {import("d3-hierarchy").TreemapLayout<Usage>} */
  const layout = treemap();
  layout
    .size(size)
    .round(true)
    .paddingInner(({ depth }) => (depth ? 2 : 4))
    .paddingOuter(({ depth }) => (depth ? 3 : 0))
    .paddingTop(({ depth }) => (depth ? HEADER_HEIGHT : 0));

  const tiles = layout(tree)
    .descendants()
    .filter(({ depth, x0, x1, y0, y1 }) => depth > 0 && x1 - x0 > 2 && y1 - y0 > 2)
    .map(({ data, parent, depth, x0, x1, y0, y1 }) => {
      const group = depth === 1 || !parent ? data : parent.data;
      const color = seriesColor(groups.findIndex(({ prefix }) => prefix === group.prefix));
      const name = data.prefix.slice(folderOf(parent?.data.prefix ?? "").length);
      const labelled = x1 - x0 > 44 && y1 - y0 > 20;
      return a(
        {
          key: `${depth} ${data.prefix}`,
          class: depth === 1 ? "tile group" : "tile",
          href: linkTo(data),
          tabIndex: -1,
          title: `${data.prefix}\n${bytes(data.bytes)} in ${count(data.keys, "key")}`,
          style: { left: `${x0}px`, top: `${y0}px`, width: `${x1 - x0}px`, height: `${y1 - y0}px`, "--tile": color },
        },
        labelled && span("name", name),
        labelled && (depth === 1 ? x1 - x0 > 150 : y1 - y0 > 40) && span("amount", amount(data, measure)),
      );
    });
  return div({ ref: host, class: "treemap" }, tiles);
}
