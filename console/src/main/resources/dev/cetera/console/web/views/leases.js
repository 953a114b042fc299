// The Leases view: leases with their remaining time and their keys.
import { h } from "preact";
import { change, useResource } from "../api.js";
import { a, code, details, div, p, span, summary, td, tr } from "../dom.js";
import { count, duration, number } from "../format.js";
import { link, linkWith } from "../route.js";
import { action, card, dataTable, Dialog, loaded, meter, notice, pageHeader, QueryField, useDialog } from "../widgets.js";

/** @typedef {{id: string, ttl: number, grantedTtl: number, keyCount: number | null, keys: string[], digest: string}} Lease */
/** @typedef {{leases: Lease[], offset: number, pageSize: number, total: number}} Page */

const REFRESH_MILLIS = 3000;
const UNFOLDED_KEYS = 3;

/** @param {Lease} lease */
function keyList({ keys, keyCount }) {
  if (keyCount === null) return span("muted", "No permission to read the keys");
  if (!keyCount) return span("muted", "None");
  const links = keys.map((key) => div("", a({ href: link("keys", { key }) }, code("key", key))));
  if (keyCount <= UNFOLDED_KEYS) return links;
  return details("", summary("", count(keyCount, "key")), links, keyCount > keys.length && div("muted", `and ${number(keyCount - keys.length)} more`));
}

/** @param {{id: string, onClose: () => void, onDone: () => void}} props */
function Revoke({ id, onClose, onDone }) {
  /** @type {import("../api.js").Resource<Lease>} */
  const lease = useResource("lease", { lease: id });
  const { data } = lease;
  /** @param {unknown} thrown */
  const reload = (thrown) => {
    lease.reload();
    throw thrown;
  };
  const submit = data && (() => change("revoke", { lease: id, digest: data.digest }).then(onDone, reload));
  return h(
    Dialog,
    { title: `Revoke lease ${id}?`, verb: "Revoke", danger: true, submit, onClose },
    loaded(lease, ({ keys, keyCount }) => [
      p("", keyCount ? `This deletes ${count(keyCount, "key")}.` : "The lease has no keys.", " A client that holds the lease loses it."),
      div("key-list", keys.map((key) => div("", code("key", key))), (keyCount ?? 0) > keys.length && div("muted", "…")),
    ]),
  );
}

/**
 * @param {Lease} lease
 * @param {import("../dom.js").Children} actions
 */
function leaseRow(lease, actions) {
  const { id, ttl, grantedTtl } = lease;
  const left = ttl / grantedTtl;
  return tr(
    { key: id },
    td("", code("", id)),
    td("backend", div("", duration(ttl), span("muted", ` of ${duration(grantedTtl)}`)), meter(left, left < 0.2 ? "warn" : "")),
    td("fill", keyList(lease)),
    td("right", actions),
  );
}

/**
 * @param {Page} page
 * @param {string | null} search
 * @param {(lease: Lease) => import("../dom.js").Children} actions
 */
function show({ leases, offset, pageSize, total }, search, actions) {
  if (!total && search) return notice("search", "No match", "No lease has a hexadecimal ID that starts like this. It may have expired.");
  if (!total) return notice("empty", "No leases", "Leases appear here when clients grant them.");
  const pager = div(
    "pager",
    span("muted small", `${number(Math.min(offset + 1, total))}–${number(Math.min(offset + pageSize, total))} of ${number(total)}`),
    offset > 0 && a({ class: "button small", href: linkWith({ offset: Math.max(0, offset - pageSize) }) }, "Previous"),
    offset + pageSize < total && a({ class: "button small", href: linkWith({ offset: offset + pageSize }) }, "Next"),
  );
  return card(count(total, "lease"), total > pageSize || offset > 0 ? pager : null, dataTable(["ID", "Remaining", "Keys", ""], leases.map((lease) => leaseRow(lease, actions(lease)))));
}

/** @param {import("../route.js").ViewProps} props */
export function LeasesView({ query, settings }) {
  const page = useResource("leases", { id: query.get("id"), offset: query.get("offset") }, { refreshMillis: REFRESH_MILLIS });
  const [openDialog, showDialog] = useDialog();
  /** @param {Lease} lease */
  const actions = ({ id, keyCount }) =>
    settings.allowWrites && keyCount !== null && action("Revoke", () => showDialog(Revoke, { id, onDone: page.reload }), "small destructive");
  return [
    pageHeader("Leases", h(QueryField, { name: "id", query, placeholder: "Search by lease ID", clears: "offset" })),
    loaded(page, (data) => show(data, query.get("id"), actions), "To list leases, the user must be able to read all their keys. Search by a whole ID to see one."),
    openDialog,
  ];
}
