// The Keys view: the tree beside the selected key, now or as of an earlier revision.
import { h } from "preact";
import { useState } from "preact/hooks";
import { a, button, div, section, span } from "../dom.js";
import { folderOf } from "../format.js";
import { linkWith, navigate } from "../route.js";
import { action, checkbox, icon, notice, pageHeader, QueryField, useDialog } from "../widgets.js";
import { KeyDetail } from "./detail.js";
import { DeletePrefix, NewKey } from "./editing.js";
import { SearchResults } from "./search.js";
import { CopyBanner, staleRevision } from "./stale.js";
import { Export, Import } from "./transfer.js";
import { Tree } from "./tree.js";

/** @param {import("../route.js").ViewProps} props */
export function KeysView({ query, settings }) {
  const [generation, setGeneration] = useState(0);
  const [openDialog, showDialog] = useDialog();
  const onDone = () => setGeneration((previous) => previous + 1);
  const prefix = query.get("prefix") ?? "";
  const selected = query.get("key");
  const revision = query.get("revision");
  const text = query.get("find");
  const values = query.has("values");
  const stale = staleRevision(query);
  const allowWrites = settings.allowWrites && !stale;
  const writable = allowWrites && !revision;
  return [
    pageHeader(
      "Keys",
      h(QueryField, { name: "prefix", query, placeholder: "Search by prefix" }),
      h(QueryField, { name: "revision", query, placeholder: "As of revision", numeric: true, clears: "to" }),
      button({ class: "button", title: "Refresh", "aria-label": "Refresh", onClick: onDone }, icon("refresh")),
      div("grow"),
      action("Export", () => showDialog(Export, { prefix, revision, stale })),
      writable && action("Import", () => showDialog(Import, { onDone })),
      writable && prefix && action("Delete prefix", () => showDialog(DeletePrefix, { prefix, onDone }), "destructive"),
      writable && action("New key", () => showDialog(NewKey, { prefix: selected ? folderOf(selected) : prefix, onDone }), "primary"),
    ),
    h(CopyBanner, { query }),
    revision && div("banner accent", icon("leases"), span("grow", `The store as of revision ${revision}.`), a({ href: linkWith({ revision: null }) }, stale ? "Back to the end of the copy" : "Back to now")),
    div(
      "split",
      section(
        "card browse",
        div(
          "find",
          h(QueryField, { name: "find", query, placeholder: prefix ? "Find text under the prefix" : "Find text in keys", shortcut: "f" }),
          checkbox("In values", "values", values, (checked) => navigate({ values: checked })),
        ),
        text
          ? h(SearchResults, { query: { prefix, text, values, revision, stale }, selected, generation })
          : h(Tree, { prefix, context: { revision, stale, selected, generation } }),
      ),
      section(
        "card detail",
        selected
          ? h(KeyDetail, { key: selected, name: selected, query, allowWrites, generation, onDone })
          : notice("keys", "No key selected", "Choose a key in the tree, press / to search by prefix, or press f to find text."),
      ),
    ),
    openDialog,
  ];
}
