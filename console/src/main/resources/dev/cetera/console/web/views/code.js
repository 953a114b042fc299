// Displays values and diffs, with colours for the syntax of JSON and YAML.
import { div, p, pre, span } from "../dom.js";
import { icon, notice } from "../widgets.js";

/** @typedef {{format: string, text: string, truncated: boolean}} Rendering */
/** @typedef {{lines: {change: "SAME" | "REMOVED" | "ADDED" | "SKIPPED", text: string}[], truncated: boolean}} Diff */

const MAX_HIGHLIGHTED_CHARS = 70_000;
const SIGNS = { SAME: " ", REMOVED: "-", ADDED: "+", SKIPPED: " " };

/**
 * Each pattern's first group is a name, its second a string and its third another literal.
 * @type {Record<string, RegExp | undefined>}
 */
const TOKENS = {
  JSON: /("(?:[^"\\\n]|\\.)*"(?=:))|("(?:[^"\\\n]|\\.)*")|(-?\d[\d.eE+-]*|true|false|null)/g,
  YAML: /(?<=^[ -]{0,80})([^\s-][^\s]{0,200}(?=:(?: |$)))|(?<=[:-] )(?:(["'].*)|(-?[\d.]+$|true$|false$|null$))/gm,
  HEX: /(^[\da-f]{8})/gm,
};

/** @param {Rendering} rendering */
export function codeBlock({ format, text }) {
  const pattern = text.length <= MAX_HIGHLIGHTED_CHARS ? TOKENS[format] : undefined;
  /** @type {import("../dom.js").Children[]} */
  const parts = [];
  let position = 0;
  for (const match of pattern ? text.matchAll(pattern) : []) {
    parts.push(text.slice(position, match.index), span(match[1] ? "t-name" : match[2] ? "t-string" : "t-literal", match[0]));
    position = match.index + match[0].length;
  }
  parts.push(text.slice(position));
  return pre({ class: `code ${format.toLowerCase()}`, tabIndex: 0 }, text ? parts : span("muted", "(empty value)"));
}

/** @param {Diff} diff */
export function diffBlock({ lines, truncated }) {
  if (!lines.length && !truncated) return notice("check", "The values are equal");
  return div(
    { class: "code diff", tabIndex: 0 },
    lines.map(({ change, text }) => div(change.toLowerCase(), `${SIGNS[change]} ${text}`)),
    truncated && p("banner warn", icon("warning"), "The values are too large to compare in full. Later differences are not shown."),
  );
}
