// One key: its metadata, its value and its history.
import { h } from "preact";
import { useState } from "preact/hooks";
import { useResource } from "../api.js";
import { a, code, dd, div, dl, dt, header, li, span, ul } from "../dom.js";
import { bytes, folderOf, number } from "../format.js";
import { link, linkWith } from "../route.js";
import { action, badge, failure, loaded, notice, segments, useDialog } from "../widgets.js";
import { codeBlock, diffBlock } from "./code.js";
import { DeleteKey, EditKey } from "./editing.js";

/** @typedef {{createRevision: number, modRevision: number, version: number, lease: string | null, size: number, secret: boolean}} Metadata */
/** @typedef {{metadata: Metadata, kind: string | null, formats: string[], rendering: import("./code.js").Rendering | null}} Detail */
/** @typedef {{versions: {revision: number, version: number}[], end: "CREATED" | "COMPACTED" | "MORE"}} HistoryPage */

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
 * @param {{name: string, upTo: number, from: number, to: number}} props
 * @returns {import("../dom.js").Children}
 */
function Versions(props) {
  const { name, upTo, from, to } = props;
  /** @type {import("../api.js").Resource<HistoryPage>} */
  const page = useResource("history", { key: name, revision: upTo });
  const [more, setMore] = useState(false);
  return loaded(page, ({ versions, end }) => [
    versions.map(({ revision, version }) =>
      li(
        { key: revision, "aria-current": revision === to },
        a({ href: linkWith({ to: revision, from: null }) }, span("strong", `Revision ${number(revision)}`), span("muted small", `version ${number(version)}`)),
        revision < to && a({ class: "base", href: linkWith({ to, from: revision }), "aria-current": revision === from }, "Compare"),
      ),
    ),
    end === "MORE" && more
      ? h(Versions, { ...props, upTo: versions[versions.length - 1].revision - 1 })
      : li("end", end === "MORE" ? action("Earlier versions", () => setMore(true), "small") : end === "CREATED" ? "The key was created here." : "Earlier versions were compacted."),
  ]);
}

/** @param {{name: string, query: URLSearchParams, metadata: Metadata, reveal: boolean, veil: import("../dom.js").Children}} props */
function History({ name, query, metadata, reveal, veil }) {
  const to = Number(query.get("to")) || metadata.modRevision;
  const from = Number(query.get("from")) || to - 1;
  /** @type {import("../api.js").Resource<import("./code.js").Diff>} */
  const diff = useResource(veil ? null : "diff", { key: name, from, to, reveal });
  // A read at the revision of the last change fails after a later compaction, though that version is still there.
  const upTo = Number(query.get("revision"));
  return div(
    "history",
    ul("versions", h(Versions, { key: metadata.modRevision, name, upTo, from, to })),
    div(
      "changes",
      div("caption", `Changes from revision ${number(from)} to ${number(to)}`, a({ href: linkWith({ revision: to, tab: null, from: null, to: null }) }, "View the store at this revision")),
      veil || loaded(diff, diffBlock),
    ),
  );
}

/**
 * The caller keys this by the key's name, so that a revealed secret is hidden again when another key is selected.
 * @param {{name: string, query: URLSearchParams, writable: boolean, generation: number, onDone: () => void}} props
 */
export function KeyDetail({ name, query, writable, generation, onDone }) {
  const [reveal, setReveal] = useState(false);
  const [whole, setWhole] = useState(false);
  const [openDialog, showDialog] = useDialog();
  const revision = query.get("revision");
  const showHistory = query.get("tab") === "history";
  /** @type {import("../api.js").Resource<Detail>} */
  const detail = useResource("value", { key: name, revision, format: query.get("format")?.toUpperCase(), whole, reveal }, { generation });
  const { data, error } = detail;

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
      showHistory ? h(History, { name, query, metadata, reveal, veil }) : rendering ? codeBlock(rendering) : veil,
      !showHistory && rendering?.truncated && div("truncated", "Only the start of this value is shown.", !whole && action("Show all", () => setWhole(true), "small")),
    ];
  };

  const folder = folderOf(name);
  return [
    header(
      "",
      code("key grow", a({ class: "muted", href: linkWith({ prefix: folder }) }, folder), span("strong", name.slice(folder.length))),
      data?.kind && badge("accent", data.kind),
      writable && data?.rendering && action("Edit", () => showDialog(EditKey, { name, reveal, onDone }), "small"),
      writable && data && action("Delete", () => showDialog(DeleteKey, { name, seen: data, reveal, onDone }), "small destructive"),
    ),
    error?.reason === "NOT_FOUND" ? notice("empty", "This key does not exist", revision ? `It did not exist at revision ${revision}.` : "To see a deleted key, enter an earlier revision.") : error ? failure(error) : loaded(detail, body),
    openDialog,
  ];
}
