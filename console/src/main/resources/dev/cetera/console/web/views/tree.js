// The key tree. A folder loads when it is opened, and its later pages when they scroll into view.
import { h } from "preact";
import { useEffect, useLayoutEffect, useRef, useState } from "preact/hooks";
import { useResource } from "../api.js";
import { a, button, div, span } from "../dom.js";
import { folderOf, number } from "../format.js";
import { linkWith } from "../route.js";
import { failure, icon, loading, noKeys } from "../widgets.js";

/** @typedef {{key: string, keys: number}} Entry */
/** @typedef {{revision: string | null, stale: string | null, selected: string | null, generation: number}} Context */
/** @typedef {{prefix: string, from: string, depth: number, context: Context}} PageProps */

/** A folder without siblings opens by itself, down to this depth. */
const AUTO_OPEN_DEPTH = 8;

/**
 * @param {Entry} entry
 * @param {PageProps} page
 */
function rowOf({ key }, { prefix, depth }) {
  return {
    name: span("name", key.slice(folderOf(prefix).length) || "(this prefix)"),
    attributes: { role: /** @type {const} */ ("treeitem"), title: key, tabIndex: -1, "aria-level": depth + 1, style: { "--depth": depth } },
  };
}

/** @param {{entry: Entry, page: PageProps, alone: boolean}} props */
function Folder({ entry, page, alone }) {
  const { context, depth } = page;
  const onPath = context.selected?.startsWith(entry.key) ?? false;
  const [open, setOpen] = useState(onPath || (alone && depth < AUTO_OPEN_DEPTH));
  useLayoutEffect(() => {
    if (onPath) setOpen(true);
  }, [context.selected]);
  const { name, attributes } = rowOf(entry, page);
  return [
    button(
      { ...attributes, class: "row", "aria-expanded": open, onClick: () => setOpen(!open) },
      icon("chevron"),
      icon("folder"),
      name,
      span("count", number(entry.keys)),
    ),
    open && h(Page, { prefix: entry.key, from: "", depth: depth + 1, context }),
  ];
}

/** @param {{entry: Entry, page: PageProps}} props */
function Leaf({ entry, page }) {
  const selected = entry.key === page.context.selected;
  const element = useRef(/** @type {HTMLAnchorElement | null} */ (null));
  useEffect(() => {
    if (selected) element.current?.scrollIntoView({ block: "nearest" });
  }, [selected]);
  const { name, attributes } = rowOf(entry, page);
  const href = linkWith({ key: entry.key, from: null, to: null, format: null });
  return a({ ...attributes, ref: element, class: "row leaf", href, "aria-selected": selected }, icon("file"), name);
}

/** @param {PageProps} props */
function NextPage(props) {
  const [wanted, setWanted] = useState(false);
  const element = useRef(/** @type {HTMLDivElement | null} */ (null));
  useEffect(() => {
    const observer = new IntersectionObserver((seen) => seen.some(({ isIntersecting }) => isIntersecting) && setWanted(true));
    if (element.current) observer.observe(element.current);
    return () => observer.disconnect();
  }, []);
  return wanted ? h(Page, props) : div({ ref: element, class: "row more", style: { "--depth": props.depth } }, "More…");
}

/**
 * @param {PageProps} props
 * @returns {import("../dom.js").Children}
 */
function Page(props) {
  const { prefix, from, depth, context } = props;
  /** @type {import("../api.js").Resource<{entries: Entry[], next: string | null}>} */
  const { data, error } = useResource("tree", { prefix, from, revision: context.revision, stale: context.stale }, { generation: context.generation });
  const first = depth === 0 && !from;
  if (!data) {
    if (!first) return div({ class: "row more", style: { "--depth": depth } }, error?.message ?? "Loading…");
    return error ? failure(error, "Search for a prefix that this user may read.") : loading();
  }
  if (first && !data.entries.length) {
    return noKeys(prefix, !context.revision && a({ href: linkWith({ key: prefix }) }, "Look for a deleted key with this name"));
  }
  const alone = !from && data.entries.length === 1;
  return [
    data.entries.map((entry) =>
      entry.keys ? h(Folder, { key: entry.key, entry, page: props, alone }) : h(Leaf, { key: entry.key, entry, page: props }),
    ),
    data.next !== null && h(NextPage, { ...props, from: data.next }),
  ];
}

/** @param {KeyboardEvent & {currentTarget: HTMLElement}} event */
export function onTreeKeyDown(event) {
  const rows = [...event.currentTarget.querySelectorAll("[role=treeitem]")].filter((row) => row instanceof HTMLElement);
  const index = rows.findIndex((row) => row === event.target);
  const row = rows[index];
  const level = Number(row?.ariaLevel);
  /** @type {Record<string, (() => void) | undefined>} */
  const moves = {
    ArrowDown: () => rows[index + 1]?.focus(),
    ArrowUp: () => rows[index - 1]?.focus(),
    Home: () => rows[0]?.focus(),
    End: () => rows.at(-1)?.focus(),
    ArrowRight: () => (row?.ariaExpanded === "true" ? rows[index + 1]?.focus() : row?.click()),
    ArrowLeft: () =>
      row?.ariaExpanded === "true" ? row.click() : rows.findLast((other, at) => at < index && Number(other.ariaLevel) < level)?.focus(),
  };
  const move = moves[event.key];
  if (move) {
    event.preventDefault();
    move();
  }
}

/** @param {{prefix: string, context: Context}} props */
export function Tree({ prefix, context }) {
  return div(
    { class: "tree", role: "tree", "aria-label": "Keys", tabIndex: 0, onKeyDown: onTreeKeyDown },
    h(Page, { key: prefix, prefix, from: "", depth: 0, context }),
  );
}
