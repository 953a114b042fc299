// The dialogs that confirm maintenance of the cluster.
import { h } from "preact";
import { useState } from "preact/hooks";
import { change, useResource } from "../api.js";
import { p } from "../dom.js";
import { bytes, count, number } from "../format.js";
import { banner, Dialog, loaded, textField } from "../widgets.js";

/** @typedef {{onClose: () => void, onDone: () => void}} Callbacks */
/** @typedef {import("./cluster.js").Member} Member */

/** @param {Callbacks & {member: Member}} props */
export function MoveLeader({ member, onClose, onDone }) {
  const submit = () => change("move-leader", { member: member.id }).then(onDone);
  return h(
    Dialog,
    { title: `Make ${member.name} the leader?`, verb: "Move leader", submit, onClose },
    p("", "Writes pause until the election ends. No key changes."),
  );
}

/** @param {Callbacks & {member: Member}} props */
export function Defragment({ member, onClose, onDone }) {
  const submit = () => change("defragment", { member: member.id }).then(onDone);
  const { dbSize = 0, dbSizeInUse = 0 } = member.status ?? {};
  return h(
    Dialog,
    { title: `Defragment ${member.name}?`, verb: "Defragment", danger: true, submit, onClose },
    p("", `This rewrites its backend of ${bytes(dbSize)}`, dbSizeInUse > 0 && ` and frees about ${bytes(dbSize - dbSizeInUse)}`, "."),
    p("", "No key changes. A Go etcd member serves no requests until it is done."),
  );
}

/** @param {Callbacks & {alarm: import("./cluster.js").Alarm, description: string}} props */
export function Disarm({ alarm, description, onClose, onDone }) {
  const submit = () => change("disarm", alarm).then(onDone);
  const advice =
    alarm.kind === "CORRUPT"
      ? "Replace the corrupt member first. Otherwise clients may read wrong data from it."
      : "Compact and defragment first. Otherwise the next write raises the alarm again.";
  return h(
    Dialog,
    { title: `Disarm ${description}?`, verb: "Disarm", danger: true, submit, onClose },
    p("", advice, " No key changes."),
  );
}

/**
 * The revision has no default, because a compaction cannot be undone.
 * @param {Callbacks} props
 */
export function Compact({ onClose, onDone }) {
  /** @type {import("../api.js").Resource<{oldest: number, current: number}>} */
  const history = useResource("revisions", {});
  const [typed, setTyped] = useState("");
  const revision = /^\d{1,15}$/.test(typed) ? Number(typed) : 0;
  const valid = history.data && revision > history.data.oldest && revision <= history.data.current;
  const submit = valid ? () => change("compact", { revision }).then(onDone) : undefined;
  /** @param {{oldest: number, current: number}} span */
  const effect = ({ oldest, current }) => {
    if (!valid) return typed && p("muted", `Enter a revision from ${oldest + 1} to ${current}.`);
    if (revision === current) return banner("warn", "This discards all history.");
    return p("strong", `This discards ${count(revision - oldest, "revision")} and keeps the last ${number(current - revision + 1)}.`);
  };
  return h(
    Dialog,
    { title: "Compact the history?", verb: "Compact", danger: true, dirty: typed !== "", submit, onClose },
    loaded(history, (span) =>
      span.oldest === span.current
        ? p("", "There is no history to discard.")
        : [
            p("", `The history reaches from revision ${number(span.oldest)} to ${number(span.current)}. Discarded versions and deleted keys cannot be restored.`),
            p("", "Current values stay. Watches and reads of an earlier revision will fail."),
            textField("Keep the history from revision", { name: "revision", value: typed, required: true }, setTyped),
            effect(span),
          ],
    ),
  );
}
