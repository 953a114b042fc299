// The results of a search by substring. A search ends at a limit or on Stop, and can continue from there.
import { h } from "preact";
import { useState } from "preact/hooks";
import { useResource } from "../api.js";
import { a, code, div, mark, span } from "../dom.js";
import { count } from "../format.js";
import { linkWith } from "../route.js";
import { action, failure } from "../widgets.js";
import { onTreeKeyDown } from "./tree.js";

/** @typedef {{key: string, excerpt: {before: string, text: string, after: string} | null}} Match */
/** @typedef {{matches: Match[], scanned: number, skippedSecrets: number, next: string | null, done: boolean}} Progress */
/** @typedef {{found: number, scanned: number, skippedSecrets: number}} Totals */
/** @typedef {{prefix: string, text: string, values: boolean, revision: string | null, stale: string | null}} Query */

/** @type {(match: Match, text: string, selected: string | null) => import("../dom.js").Children} */
const matchRow = ({ key, excerpt }, text, selected) => {
  const start = key.indexOf(text);
  const href = linkWith({ key, from: null, to: null, format: null });
  return a(
    { key, class: "row match", href, role: "treeitem", tabIndex: -1, "aria-selected": key === selected },
    span("key", start < 0 ? key : [key.slice(0, start), mark("", text), key.slice(start + text.length)]),
    excerpt && code("muted", excerpt.before, mark("", excerpt.text), excerpt.after),
  );
};

/**
 * One request of a search, followed by the next one after Continue.
 * @param {{query: Query, from: string, earlier: Totals, selected: string | null}} props
 * @returns {import("../dom.js").Children}
 */
function Run({ query, from, earlier, selected }) {
  const [stopped, setStopped] = useState(false);
  const [continued, setContinued] = useState(false);
  const [progress, setProgress] = useState(/** @type {Progress} */ ({ matches: [], scanned: 0, skippedSecrets: 0, next: from, done: false }));
  const { error } = useResource(stopped ? null : "search", { ...query, from }, { receive: setProgress });
  if (error) return failure(error, "Enter a prefix that this user may read.");
  const { matches, next, done } = progress;
  const totals = {
    found: earlier.found + matches.length,
    scanned: earlier.scanned + progress.scanned,
    skippedSecrets: earlier.skippedSecrets + progress.skippedSecrets,
  };
  const running = !done && !stopped;
  const state = running ? "Searching: " : next === null ? "" : "Stopped: ";
  return [
    matches.map((match) => matchRow(match, query.text, selected)),
    continued && next !== null
      ? h(Run, { query, from: next, earlier: totals, selected })
      : div(
          { class: "search-status", role: "status" },
          span(
            "grow",
            `${state}${count(totals.found, "result")} in ${count(totals.scanned, "key")}.`,
            totals.skippedSecrets > 0 && ` Skipped the value of ${count(totals.skippedSecrets, "secret")}.`,
          ),
          running ? action("Stop", () => setStopped(true), "small") : next !== null && action("Continue", () => setContinued(true), "small"),
        ),
  ];
}

/** @param {{query: Query, selected: string | null, generation: number}} props */
export function SearchResults({ query, selected, generation }) {
  return div(
    { class: "tree", role: "tree", "aria-label": "Search results", tabIndex: 0, onKeyDown: onTreeKeyDown },
    h(Run, { key: JSON.stringify([query, generation]), query, from: "", earlier: { found: 0, scanned: 0, skippedSecrets: 0 }, selected }),
  );
}
