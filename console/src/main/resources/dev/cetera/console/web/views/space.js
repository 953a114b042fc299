// The Space view: which prefixes hold the keys and the bytes.
import { h } from "preact";
import { useState } from "preact/hooks";
import { useResource } from "../api.js";
import { a, code, div, li, nav, span, ul } from "../dom.js";
import { bytes, count, folderOf, number, seriesColor } from "../format.js";
import { link, linkWith } from "../route.js";
import { action, badge, card, loaded, meter, noKeys, notice, pageHeader, QueryField, segments } from "../widgets.js";
import { amount, firstBranch, largest, linkTo, Treemap } from "./treemap.js";

/** @typedef {import("./treemap.js").Usage} Usage */
/** @typedef {{usage: Usage, expectedKeys: number, done: boolean}} Progress */

const RANKED = 50;

/** @param {string} prefix */
function breadcrumbs(prefix) {
  const folders = prefix.match(/[^/]*\/|[^/]+/g) ?? [];
  return nav(
    { class: "breadcrumbs", "aria-label": "Prefix" },
    a({ href: linkWith({ prefix: null }) }, "All keys"),
    folders.map((name, index) => a({ href: linkWith({ prefix: folders.slice(0, index + 1).join("") }) }, code("", name))),
    div("grow"),
    a({ href: link("keys", { prefix }) }, "Browse these keys"),
  );
}

/**
 * @param {Usage} root
 * @param {import("./treemap.js").Measure} measure
 */
function ranking(root, measure) {
  const ranked = largest(root, measure).slice(0, RANKED);
  const rest = { prefix: "", keys: root.keys, bytes: root.bytes, children: [] };
  for (const usage of ranked) {
    rest.keys -= usage.keys;
    rest.bytes -= usage.bytes;
  }
  return ul(
    "ranking",
    ranked.map((usage, index) =>
      li(
        { key: usage.prefix, style: { "--accent": seriesColor(index) } },
        a({ href: linkTo(usage), title: usage.prefix }, code("", usage.prefix.slice(folderOf(root.prefix).length))),
        span("", amount(usage, measure)),
        meter(usage[measure] / root[measure]),
      ),
    ),
    rest.keys > 0 && li("muted", span("", "All others"), span("", amount(rest, measure)), meter(rest[measure] / root[measure])),
  );
}

/** @param {{query: URLSearchParams}} props */
function Scan({ query }) {
  const measure = query.get("by") === "keys" ? "keys" : "bytes";
  const [run, setRun] = useState(0);
  const [stopped, setStopped] = useState(/** @type {Progress | null} */ (null));
  /** @type {import("../api.js").Resource<Progress>} */
  const scan = useResource(stopped ? null : "space", { prefix: query.get("prefix"), run });
  const progress = stopped ?? scan.data;
  const running = !stopped && progress && !progress.done;
  const restart = () => {
    setStopped(null);
    setRun(run + 1);
  };

  /** @param {Progress} result */
  const show = ({ usage, done }) => {
    if (done && !usage.keys) return noKeys(query.get("prefix"));
    const root = firstBranch(usage);
    const map = root.children.length ? h(Treemap, { root, measure }) : notice("space", "Evenly spread", "No key or folder under this prefix stands out.");
    return div(
      "split reverse",
      card(`${bytes(usage.bytes)} in ${count(usage.keys, "key")}`, span("muted small", "current keys and values, without history"), breadcrumbs(root.prefix), map),
      card("Largest prefixes", null, ranking(root, measure)),
    );
  };

  return [
    pageHeader(
      "Space",
      h(QueryField, { name: "prefix", query, placeholder: "Prefix to measure" }),
      segments([
        { text: "Bytes", href: linkWith({ by: null }), current: measure === "bytes" },
        { text: "Keys", href: linkWith({ by: "keys" }), current: measure === "keys" },
      ]),
      div("grow"),
      progress && !progress.done && badge("warn", `${stopped ? "Stopped at" : "Scanning:"} ${number(progress.usage.keys)} of ${count(progress.expectedKeys, "key")}`),
      running ? action("Stop", () => setStopped(progress)) : action("Scan again", restart),
    ),
    stopped ? show(stopped) : loaded(scan, show, "Enter a prefix that this user may read."),
  ];
}

/** @param {import("../route.js").ViewProps} props */
export function SpaceView({ query }) {
  return h(Scan, { key: query.get("prefix") ?? "", query });
}
