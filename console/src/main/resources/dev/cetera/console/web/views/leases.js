// The Leases view: leases with their remaining time and their keys.
import { h } from "preact";
import { useResource } from "../api.js";
import { a, code, details, div, span, summary, td, tr } from "../dom.js";
import { count, duration, number } from "../format.js";
import { link, linkWith } from "../route.js";
import { card, dataTable, loaded, meter, notice, pageHeader, QueryField } from "../widgets.js";

/** @typedef {{id: string, ttl: number, grantedTtl: number, keyCount: number, keys: string[]}} Lease */
/** @typedef {{leases: Lease[], offset: number, pageSize: number, total: number}} Page */

const REFRESH_MILLIS = 3000;
const UNFOLDED_KEYS = 3;

/** @param {Lease} lease */
function keyList({ keys, keyCount }) {
  if (!keyCount) return span("muted", "None");
  const links = keys.map((key) => div("", a({ href: link("keys", { key }) }, code("key", key))));
  if (keyCount <= UNFOLDED_KEYS) return links;
  return details("", summary("", count(keyCount, "key")), links, keyCount > keys.length && div("muted", `and ${number(keyCount - keys.length)} more`));
}

/** @param {Lease} lease */
function leaseRow(lease) {
  const { id, ttl, grantedTtl } = lease;
  const left = ttl / grantedTtl;
  return tr(
    { key: id },
    td("", code("", id)),
    td("backend", div("", duration(ttl), span("muted", ` of ${duration(grantedTtl)}`)), meter(left, left < 0.2 ? "warn" : "")),
    td("fill", keyList(lease)),
  );
}

/** @param {Page} page */
function show({ leases, offset, pageSize, total }) {
  if (!total) return notice("empty", "No leases", "Leases appear here when clients grant them.");
  const pager = div(
    "pager",
    span("muted small", `${number(Math.min(offset + 1, total))}–${number(Math.min(offset + pageSize, total))} of ${number(total)}`),
    offset > 0 && a({ class: "button small", href: linkWith({ offset: Math.max(0, offset - pageSize) }) }, "Previous"),
    offset + pageSize < total && a({ class: "button small", href: linkWith({ offset: offset + pageSize }) }, "Next"),
  );
  return card(count(total, "lease"), total > pageSize || offset > 0 ? pager : null, dataTable(["ID", "Remaining", "Keys"], leases.map(leaseRow)));
}

/** @param {import("../route.js").ViewProps} props */
export function LeasesView({ query }) {
  const page = useResource("leases", { id: query.get("id"), offset: query.get("offset") }, { refreshMillis: REFRESH_MILLIS });
  return [
    pageHeader("Leases", h(QueryField, { name: "id", query, placeholder: "Search by lease ID", clears: "offset" })),
    loaded(page, show, "The user must be able to read the keys of the leases."),
  ];
}
