// The Top view: the busiest prefixes and clients of the last minute, and the largest prefixes.
import { useResource } from "../api.js";
import { code, span, td, tr } from "../dom.js";
import { bytes, compact, latency, number } from "../format.js";
import { linkWith } from "../route.js";
import { banner, card, dataTable, loaded, notice, pageHeader, segments } from "../widgets.js";

/** @typedef {"requests" | "readBytes" | "writtenBytes" | "watchEvents" | "seconds"} Measure */
/** @typedef {{kind: string, name: string} & Record<Measure, number>} Load */
/** @typedef {{prefix: string, keys: number, bytes: number}} Stored */
/** @typedef {{prefixes: Load[], clients: Load[], stored: Stored[], storedRevision: number, historyNote: string, members: string[], missing: string[]}} Usage */

const REFRESH_MILLIS = 2000;
const ROWS = 15;

/** @type {{measure: Measure, title: string, format: (value: number) => string}[]} */
const COLUMNS = [
  { measure: "requests", title: "Requests", format: compact },
  { measure: "readBytes", title: "Read", format: bytes },
  { measure: "writtenBytes", title: "Written", format: bytes },
  { measure: "watchEvents", title: "Events", format: compact },
  { measure: "seconds", title: "Time", format: latency },
];

/** @param {string} prefix */
const prefixText = (prefix) => (prefix ? code("key", prefix) : span("muted", "No prefix"));

/** @param {Load} load */
function loadRow(load) {
  const { kind, name } = load;
  return tr(
    { key: `${kind} ${name}` },
    td("fill", kind === "prefix" ? prefixText(name) : [span("muted", `${kind} `), code("key", name)]),
    COLUMNS.map(({ measure, format }) => td("right", format(load[measure]))),
  );
}

/**
 * @param {string} subject
 * @param {Load[]} loads
 * @param {Measure} order
 */
function loadCard(subject, loads, order) {
  const rows = [...loads].sort((one, other) => other[order] - one[order]).slice(0, ROWS);
  const columns = [subject, ...COLUMNS.map(({ title }) => `>${title}`)];
  return card(`Load by ${subject.toLowerCase()}`, span("muted small", "Per second, in the last minute"), dataTable(columns, rows.map(loadRow)));
}

/** @param {Usage} usage */
function storedCard({ stored, storedRevision }) {
  const rows = stored
    .slice(0, ROWS)
    .map((row) => tr({ key: row.prefix }, td("fill", prefixText(row.prefix)), td("right", number(row.keys)), td("right", bytes(row.bytes))));
  const age = storedRevision ? `At revision ${number(storedRevision)}` : "Counting…";
  return card("Largest prefixes", span("muted small", age), dataTable(["Prefix", ">Keys", ">Size"], rows));
}

/**
 * @param {Usage | null} usage
 * @param {Measure} order
 */
function show(usage, order) {
  if (!usage) return notice("empty", "No member reports its usage", "Only Cetera members account for their requests.");
  return [
    usage.missing.length > 0 && banner("warn", `Not included: ${usage.missing.join(", ")}`),
    loadCard("Prefix", usage.prefixes, order),
    loadCard("Client", usage.clients, order),
    usage.historyNote !== "" && banner("warn", usage.historyNote),
    storedCard(usage),
  ];
}

/** @param {import("../route.js").ViewProps} props */
export function TopView({ query }) {
  /** @type {import("../api.js").Resource<{usage: Usage | null}>} */
  const top = useResource("top", {}, { refreshMillis: REFRESH_MILLIS });
  const order = (COLUMNS.find(({ measure }) => measure === query.get("sort")) ?? COLUMNS[0]).measure;
  const choices = COLUMNS.map(({ measure, title }) => ({ text: title, href: linkWith({ sort: measure }), current: measure === order }));
  return [pageHeader("Top", segments(choices)), loaded(top, ({ usage }) => show(usage, order), "Only a user with the role root can see the usage.")];
}
