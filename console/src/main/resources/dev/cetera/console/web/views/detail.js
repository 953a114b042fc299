// One key: its metadata, its value and its history.
import { h } from "preact";
import { useEffect, useState } from "preact/hooks";
import { useResource } from "../api.js";
import { a, code, dd, div, dl, dt, header, li, span, ul } from "../dom.js";
import { bytes, folderOf, number } from "../format.js";
import { link, linkWith } from "../route.js";
import { action, badge, banner, loaded, notice, OVERDUE, segments, useDialog } from "../widgets.js";
import { codeBlock, diffBlock } from "./code.js";
import { DeleteKey, EditKey } from "./editing.js";
import { MissingKey, useRestore } from "./restore.js";
import { staleRevision } from "./stale.js";

/** @typedef {{createRevision: number, modRevision: number, version: number, lease: string | null, size: number, secret: boolean}} Metadata */
/** @typedef {{metadata: Metadata, kind: string | null, formats: string[], rendering: import("./code.js").Rendering | null}} Detail */
/** @typedef {{versions: {revision: number, version: number, readableAt: number}[], end: "CREATED" | "COMPACTED" | "MORE"}} HistoryPage */

/** @typedef {import("./code.js").Diff & {from: number, to: number}} Comparison */
/** @typedef {(revision: number, readableAt: number) => import("../dom.js").Children} RestoreButton */

const FOLLOW_MILLIS = 1000;

/** @type {Record<string, string>} */
const FORMAT_NAMES = { TEXT: "Text", JSON: "JSON", YAML: "YAML", HEX: "Hex" };

/** @param {Metadata} metadata */
function facts({ createRevision, modRevision, version, lease, size }) {
  /** @type {(name: string, value: import("../dom.js").Children) => import("../dom.js").Children} */
  const fact = (name, value) => div("", dt("", name), dd("", value));
  return dl(
    "facts",
    fact("Size", bytes(size)),
    fact("Version", number(version)),
    fact("Created at", `revision ${number(createRevision)}`),
    fact("Modified at", `revision ${number(modRevision)}`),
    fact("Lease", lease ? a({ href: link("leases", { id: lease }) }, code("", lease)) : "None"),
  );
}

/**
 * A page of versions, and a button for the next one.
 * @param {{name: string, upTo: number, stale: string | null, from: number | undefined, to: number, restoreButton: RestoreButton}} props
 * @returns {import("../dom.js").Children}
 */
function Versions(props) {
  const { name, upTo, stale, from, to, restoreButton } = props;
  /** @type {import("../api.js").Resource<HistoryPage>} */
  const page = useResource("history", { key: name, revision: upTo, stale });
  const [more, setMore] = useState(false);
  return loaded(page, ({ versions, end }) => [
    versions.map(({ revision, version, readableAt }) =>
      li(
        { key: revision, "aria-current": revision === to },
        a({ href: linkWith({ to: revision, from: null }) }, span("strong", `Revision ${number(revision)}`), span("muted small", `version ${number(version)}`)),
        revision < to && a({ class: "base", href: linkWith({ to, from: readableAt }), "aria-current": revision === from }, "Compare"),
        restoreButton(revision, readableAt),
      ),
    ),
    end === "MORE" && more
      ? h(Versions, { ...props, upTo: versions[versions.length - 1].revision - 1 })
      : li("end", end === "MORE" ? action("Earlier versions", () => setMore(true), "small") : end === "CREATED" ? "The key was created here." : "Earlier versions were compacted."),
  ]);
}

/**
 * Names the revisions that wrote the two versions.
 * @param {Comparison} comparison
 */
function diffHeading({ from, to }) {
  if (!to) return from ? `Changes from revision ${number(from)} to the deleted key` : "The key existed at neither revision";
  return from ? `Changes from revision ${number(from)} to revision ${number(to)}` : `Created at revision ${number(to)}`;
}

/**
 * @param {{name: string, query: URLSearchParams, metadata: Metadata, reveal: boolean, veil: import("../dom.js").Children,
 *   restoreButton: RestoreButton}} props
 */
function History({ name, query, metadata, reveal, veil, restoreButton }) {
  const to = Number(query.get("to")) || metadata.modRevision;
  const from = Number(query.get("from")) || to - 1;
  const stale = staleRevision(query);
  /** @type {import("../api.js").Resource<Comparison>} */
  const diff = useResource(veil ? null : "diff", { key: name, from, to, reveal, stale });
  // A read at the revision of the last change fails after a later compaction, though that version is still there.
  const upTo = Number(query.get("revision"));
  return div(
    "history",
    ul("versions", h(Versions, { key: metadata.modRevision, name, upTo, stale, from: diff.data?.from, to, restoreButton })),
    div(
      "changes",
      div(
        "caption",
        span("", diff.data ? diffHeading(diff.data) : `Revision ${number(to)}`),
        a({ href: linkWith({ revision: to, tab: null, from: null, to: null }) }, "View the store at this revision"),
      ),
      veil || (diff.error?.reason === "COMPACTED" ? notice("leases", "The earlier version has been compacted") : loaded(diff, diffBlock)),
    ),
  );
}

/**
 * The caller keys this by the key's name, so that a revealed secret is hidden again when another key is selected.
 * @param {{name: string, query: URLSearchParams, allowWrites: boolean, generation: number, onDone: () => void}} props
 */
export function KeyDetail({ name, query, allowWrites, generation, onDone }) {
  const [reveal, setReveal] = useState(false);
  const [whole, setWhole] = useState(false);
  const [openDialog, showDialog] = useDialog();
  const revision = query.get("revision");
  const stale = staleRevision(query);
  const showHistory = query.get("tab") === "history";
  /** @type {import("../api.js").Resource<Detail>} */
  const detail = useResource("value", { key: name, revision, stale, format: query.get("format")?.toUpperCase(), whole, reveal }, { generation });
  const { data, error } = detail;
  const writable = allowWrites && !revision;
  const [restoreFailure, restore] = useRestore(name, onDone, [query, openDialog]);

  // Polling needs none of the few streams, and transfers the value only after it has changed. A copy never changes.
  /** @type {import("../api.js").Resource<{modRevision: number}>} */
  const head = useResource(stale ? null : "head", { key: name }, { refreshMillis: FOLLOW_MILLIS, generation });
  const latest = head.data?.modRevision;
  const displayed = error?.reason === "NOT_FOUND" ? 0 : data?.metadata.modRevision;
  useEffect(() => {
    if (revision || latest === undefined || displayed === undefined || latest === displayed) return;
    // A creation or deletion also changes the tree.
    if (latest && displayed) detail.reload();
    else onDone();
  }, [latest, displayed]);

  const current = revision ? latest : displayed;
  /** @type {RestoreButton} */
  const restoreButton = (modRevision, readableAt) =>
    allowWrites && current !== undefined && modRevision !== current && restore(readableAt, current, "small");

  /** @param {Detail} shown */
  const body = ({ metadata, formats, rendering }) => {
    const veil = !rendering && notice("lock", "This value is a secret", "It is not sent to the browser until you reveal it.", action("Reveal", () => setReveal(true)));
    const formatLinks = formats.map((format) => ({ text: FORMAT_NAMES[format], href: linkWith({ format: format.toLowerCase() }), current: format === rendering?.format }));
    return [
      facts(metadata),
      div(
        "tabs",
        a({ href: linkWith({ tab: null, from: null, to: null }), "aria-current": !showHistory }, "Value"),
        a({ href: linkWith({ tab: "history" }), "aria-current": showHistory }, "History"),
        div("grow"),
        rendering && metadata.secret && action("Hide", () => setReveal(false), "small"),
        rendering && !showHistory && segments(formatLinks),
      ),
      showHistory ? h(History, { name, query, metadata, reveal, veil, restoreButton }) : rendering ? codeBlock(rendering) : veil,
      !showHistory && rendering?.truncated && div("truncated", "Only the start of this value is shown.", !whole && action("Show all", () => setWhole(true), "small")),
    ];
  };

  const missing = () =>
    revision
      ? notice("empty", "This key does not exist", `It did not exist at revision ${revision}.`)
      : h(MissingKey, { name, stale, generation, restore: allowWrites ? restore : null });

  const folder = folderOf(name);
  return [
    header(
      "",
      code("key grow", a({ class: "muted", href: linkWith({ prefix: folder }) }, folder), span("strong", name.slice(folder.length))),
      data?.kind && badge("accent", data.kind),
      writable && data?.rendering && action("Edit", () => showDialog(EditKey, { name, reveal, onDone }), "small"),
      writable && data && action("Delete", () => showDialog(DeleteKey, { name, seen: data, reveal, onDone }), "small destructive"),
    ),
    (head.error || head.overdue) && !error && banner("warn", `This value may be out of date.\n${head.error?.message ?? OVERDUE}`),
    restoreFailure,
    revision && data && latest !== undefined && latest !== displayed &&
      div(
        "banner accent",
        span("grow", latest ? `The key has changed since; its current version is from revision ${number(latest)}.` : "The key no longer exists."),
        restoreButton(data.metadata.modRevision, Number(revision)),
      ),
    displayed === 0 ? missing() : loaded(detail, body),
    openDialog,
  ];
}
