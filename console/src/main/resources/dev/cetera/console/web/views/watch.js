// The Watch view: a live stream of changes, and the prefixes that change most.
import { h } from "preact";
import { useState } from "preact/hooks";
import { useResource } from "../api.js";
import { a, button, code, div, li, p, span, td, tr, ul } from "../dom.js";
import { bytes, clock, count, number } from "../format.js";
import { link } from "../route.js";
import { badge, banner, card, dataTable, icon, loaded, meter, notice, pageHeader, QueryField } from "../widgets.js";
import { ReadFailure } from "./scope.js";

/** @typedef {{number: number, type: "CREATE" | "UPDATE" | "DELETE", key: string, revision: number, size: number, preview: string | null}} Change */
/** @typedef {{changes: Change[], total: number, busiest: {prefix: string, changes: number}[], connected: boolean, hasQuorum: boolean}} Update */
/** @typedef {Change & {millis: number}} Row */

const MAX_ROWS = 200;
const REOPEN_MILLIS = 500;
const TYPES = { CREATE: ["good", "Create"], UPDATE: ["accent", "Update"], DELETE: ["bad", "Delete"] };

/** @param {Row} row */
function changeRow({ number: position, millis, type, key, revision, size, preview }) {
  const [tone, text] = TYPES[type];
  const deleted = type === "DELETE";
  const href = link("keys", { key, revision: deleted ? revision - 1 : null });
  return tr(
    { key: `${revision} ${position}` },
    td("muted nowrap", clock(millis)),
    td("right muted", number(revision)),
    td("", badge(tone, text)),
    td("clip wide", a({ href, title: key }, code("", key))),
    td("clip muted", deleted ? "" : preview === null ? [icon("lock"), " Secret"] : code("", preview)),
    td("right muted nowrap", !deleted && bytes(size)),
  );
}

/** @param {Update["busiest"]} busiest */
function ranking(busiest) {
  if (!busiest.length) return p("card-note", "No changes yet.");
  return ul(
    "ranking",
    busiest.map(({ prefix, changes }) =>
      li({ key: prefix }, a({ href: link("watch", { prefix }), title: prefix }, code("", prefix)), span("", number(changes)), meter(changes / busiest[0].changes)),
    ),
  );
}

/** @param {{query: URLSearchParams}} props */
function Stream({ query }) {
  const [rows, setRows] = useState(/** @type {Row[]} */ ([]));
  const [paused, setPaused] = useState(/** @type {{rows: Row[], total: number} | null} */ (null));
  /** @param {Update} update */
  const receive = ({ changes }) => {
    const millis = Date.now();
    const arrived = changes.map((change) => ({ ...change, millis })).reverse();
    setRows((earlier) => [...arrived, ...earlier].slice(0, MAX_ROWS));
  };
  /** @type {import("../api.js").Resource<Update>} */
  const feed = useResource("watch", { prefix: query.get("prefix") }, { receive, refreshMillis: REOPEN_MILLIS });
  const shown = paused?.rows ?? rows;
  const toggle = () => setPaused(paused ? null : { rows, total: feed.data?.total ?? 0 });

  /** @param {Update} update */
  const state = ({ total, connected, hasQuorum }) => {
    if (feed.overdue) return badge("bad", "No response");
    if (!connected) return badge("bad", "Disconnected; reconnecting");
    if (!hasQuorum) return badge("bad", "No quorum");
    return paused ? badge("warn", `Paused; ${count(Math.max(0, total - paused.total), "new change")}`) : badge("good", span("dot good"), "Live");
  };

  /** @param {Update} update */
  const show = ({ total, busiest }) =>
    div(
      "split reverse",
      card(
        "Changes",
        span("muted small", total > shown.length ? `${number(shown.length)} shown of ${number(total)}` : count(total, "change")),
        shown.length
          ? dataTable(["Time", ">Revision", "Event", "Key", "Value", ">Size"], shown.map(changeRow))
          : notice("watch", "Waiting for changes", "Puts and deletes under this prefix appear here."),
      ),
      card("Busiest prefixes", span("muted small", "changes"), ranking(busiest)),
    );

  return [
    pageHeader(
      "Watch",
      h(QueryField, { name: "prefix", query, placeholder: "Prefix to watch" }),
      div("grow"),
      feed.data && state(feed.data),
      button({ class: "button", onClick: toggle, "aria-keyshortcuts": "p" }, paused ? "Resume" : "Pause"),
    ),
    feed.data?.connected === false && h(ReadFailure, { expected: true }),
    feed.data?.connected && !feed.data.hasQuorum && banner("warn", "The cluster has no quorum, or is too slow. The watch continues when it recovers."),
    loaded(feed, show, "Enter a prefix that this user may read."),
  ];
}

/** @param {import("../route.js").ViewProps} props */
export function WatchView({ query }) {
  return h(Stream, { key: query.get("prefix") ?? "", query });
}
