// The dialogs that confirm maintenance of the cluster.
import { h } from "preact";
import { useState } from "preact/hooks";
import { change, useResource } from "../api.js";
import { input, label, p } from "../dom.js";
import { bytes, count, number } from "../format.js";
import { Dialog, loaded } from "../widgets.js";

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

/** @param {Callbacks} props */
export function Compact({ onClose, onDone }) {
  /** @type {import("../api.js").Resource<{keys: number, revision: number}>} */
  const store = useResource("count", {});
  const [typed, setTyped] = useState(/** @type {string | null} */ (null));
  const revision = typed ?? store.data?.revision;
  const submit = store.data && (() => change("compact", { revision }).then(onDone));
  return h(
    Dialog,
    { title: "Compact the history?", verb: "Compact", danger: true, submit, onClose },
    loaded(store, (data) => [
      p("", `This permanently discards the earlier versions of ${count(data.keys, "key")} and of all deleted keys.`),
      p("", "Current values stay. Watches and reads of an earlier revision will fail."),
      label(
        "",
        `Keep the history from revision (now ${number(data.revision)})`,
        input({ name: "revision", value: revision, required: true, pattern: "[0-9]+", onInput: (event) => setTyped(event.currentTarget.value) }),
      ),
    ]),
  );
}
