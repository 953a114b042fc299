// The dialogs that export a prefix to a JSON file and import one.
import { h } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";
import { ApiError, asApiError, stream } from "../api.js";
import { code, div, input, label, li, p, ul } from "../dom.js";
import { count, number } from "../format.js";
import { banner, checkbox, Dialog, loading, meter, textField } from "../widgets.js";

/** @typedef {{text: string, keys: number, omittedSecrets: number, omittedLeased: number, expectedKeys: number, done: boolean}} Part */
/** @typedef {{prefix: string, created: number, differing: number, unchanged: number, differingKeys: string[], revision: number}} Plan */
/** @typedef {{written: number, total: number, done: boolean}} Progress */

const MAX_FILE_BYTES = 16 << 20;
const PLAN_DELAY_MILLIS = 250;
const DOWNLOAD_LIFETIME_MILLIS = 60_000;

/** Holds the signal of the running request. Closing the dialog aborts it. */
function useCancellation() {
  const controller = useRef(new AbortController());
  const cancel = () => controller.current.abort();
  useEffect(() => cancel, []);
  const start = () => {
    controller.current = new AbortController();
    return controller.current.signal;
  };
  return { start, cancel };
}

/**
 * @param {string} prefix
 * @param {string} suffix of the file's name
 * @param {string[]} parts
 */
function download(prefix, suffix, parts) {
  const anchor = document.createElement("a");
  anchor.href = URL.createObjectURL(new Blob(parts, { type: "application/json" }));
  anchor.download = `${prefix.match(/\w+/g)?.join("-").slice(0, 100) ?? "keys"}${suffix}.json`;
  anchor.click();
  setTimeout(() => URL.revokeObjectURL(anchor.href), DOWNLOAD_LIFETIME_MILLIS);
}

/** @param {{prefix: string, revision: string | null, stale: string | null, onClose: () => void}} props */
export function Export({ prefix: initial, revision, stale, onClose }) {
  const [prefix, setPrefix] = useState(initial);
  const [reveal, setReveal] = useState(false);
  const [part, setPart] = useState(/** @type {Part | null} */ (null));
  const { start } = useCancellation();
  const submit = async () => {
    /** @type {string[]} */
    const parts = [];
    try {
      await stream("export", { prefix, revision, stale, reveal }, { signal: start() }, (/** @type {Part} */ next) => {
        parts.push(next.text);
        setPart(next);
        if (next.done) download(prefix, stale ? "-stale" : "", parts);
      });
    } catch (thrown) {
      setPart(null);
      throw new ApiError("REFUSED", `Nothing was exported: ${asApiError(thrown).message}`);
    }
    return false;
  };
  if (part?.done) {
    const omitted = part.omittedSecrets > 0 && ` Omitted ${count(part.omittedSecrets, "secret")}.`;
    const leased = part.omittedLeased > 0 && ` Omitted ${count(part.omittedLeased, "key")} with a lease.`;
    return h(Dialog, { title: "Export keys", onClose }, banner("good", `Exported ${count(part.keys, "key")}.`, omitted, leased));
  }
  return h(
    Dialog,
    { title: "Export keys", verb: "Export", dirty: prefix !== initial, submit, onClose },
    p("", `Saves the keys and values ${revision ? `as of revision ${revision} ` : ""}as a JSON file. Keys with a lease are omitted.`),
    stale && banner("warn", "They come from one member's copy, which may lack recent writes."),
    textField("Prefix; empty for all keys", { name: "prefix", value: prefix }, setPrefix),
    checkbox("Include secrets, unencrypted", "reveal", reveal, setReveal),
    part && div("muted", `${number(part.keys)} of ${count(part.expectedKeys, "key")}`, meter(part.keys / part.expectedKeys)),
  );
}

/**
 * Compares a file with the store whenever an argument changes.
 * @param {File | null} file
 * @param {string | null} prefix
 * @param {number} generation
 * @returns {{plan?: Plan, error?: string}}
 */
function usePlan(file, prefix, generation) {
  const [state, setState] = useState(/** @type {{inputs?: unknown[], plan?: Plan, error?: string}} */ ({}));
  const inputs = [file, prefix, generation];
  useEffect(() => {
    if (!file || file.size > MAX_FILE_BYTES) return undefined;
    const controller = new AbortController();
    /** @param {Plan | Progress} message */
    const receive = (message) => "done" in message || setState({ inputs, plan: message });
    const request = () =>
      stream("import-plan", { prefix }, { method: "POST", body: file, signal: controller.signal }, receive).catch(
        (thrown) => controller.signal.aborted || setState({ inputs, error: asApiError(thrown).message }),
      );
    const timer = setTimeout(request, prefix === null ? 0 : PLAN_DELAY_MILLIS);
    return () => {
      clearTimeout(timer);
      controller.abort();
    };
  }, inputs);
  if (file && file.size > MAX_FILE_BYTES) return { error: "the file is larger than 16 MiB" };
  return state.inputs?.every((value, index) => value === inputs[index]) ? state : {};
}

/**
 * @param {Plan} plan
 * @param {boolean} overwrite
 * @param {(overwrite: boolean) => void} setOverwrite
 */
function preview({ created, differing, unchanged, differingKeys }, overwrite, setOverwrite) {
  const more = differing - differingKeys.length;
  return [
    p("plan", `${number(created)} new, ${number(differing)} different, ${number(unchanged)} unchanged.`),
    differing > 0 && [
      checkbox(`Overwrite ${count(differing, "existing key")}`, "overwrite", overwrite, setOverwrite),
      ul("key-list", differingKeys.map((key) => li("", code("key", key))), more > 0 && li("muted", `and ${number(more)} more`)),
    ],
  ];
}

/**
 * Describes how far a failed or stopped import got.
 * @param {ApiError} error
 * @param {boolean} stopped
 * @param {number} written
 */
function interruption({ reason, message }, stopped, written) {
  const uncertain = stopped || reason === "UNAVAILABLE" || reason === "OFFLINE";
  if (!uncertain && !written) return message;
  const cause = stopped ? "The import was stopped" : message;
  return `${cause}. ${uncertain ? "At least " : ""}${count(written, "key")} had been written. Import again to write the rest.`;
}

/** @param {{onClose: () => void, onDone: () => void}} props */
export function Import({ onClose, onDone }) {
  const [file, setFile] = useState(/** @type {File | null} */ (null));
  const [prefix, setPrefix] = useState(/** @type {string | null} */ (null));
  const [overwrite, setOverwrite] = useState(false);
  const [generation, setGeneration] = useState(0);
  const [progress, setProgress] = useState(/** @type {Progress | null} */ (null));
  const { plan, error } = usePlan(file, prefix, generation);
  const { start, cancel } = useCancellation();
  const writes = plan ? plan.created + (overwrite ? plan.differing : 0) : 0;

  const submit = async () => {
    const signal = start();
    const params = { prefix, revision: plan?.revision, existing: overwrite ? "OVERWRITE" : "KEEP" };
    let written = 0;
    setProgress({ written, total: writes, done: false });
    try {
      await stream("import", params, { method: "POST", body: file, signal }, (/** @type {Progress} */ next) => {
        written = next.written;
        setProgress(next);
      });
    } catch (thrown) {
      setProgress(null);
      setGeneration(generation + 1);
      throw new ApiError("REFUSED", interruption(asApiError(thrown), signal.aborted, written));
    } finally {
      onDone();
    }
    return false;
  };

  /** @param {{currentTarget: HTMLInputElement}} event */
  const onInput = ({ currentTarget }) => {
    setFile(currentTarget.files?.[0] ?? null);
    setPrefix(null);
    setOverwrite(false);
  };

  /**
   * Chromium reports a second choice of the same path as a cancellation, although the file may have been corrected.
   * @param {{currentTarget: HTMLInputElement}} event
   */
  const onCancel = ({ currentTarget }) => currentTarget.files?.[0] !== file && currentTarget.dispatchEvent(new Event("input", { bubbles: true }));

  if (progress?.done) return h(Dialog, { title: "Import keys", onClose }, banner("good", `Imported ${count(progress.written, "key")}.`));
  const disabled = progress !== null;
  return h(
    Dialog,
    {
      title: "Import keys",
      verb: writes ? `Import ${count(writes, "key")}` : "Import",
      danger: overwrite,
      dirty: prefix !== null,
      submit: writes ? submit : undefined,
      onStop: progress ? cancel : undefined,
      onClose,
    },
    label("", "JSON file from an export", input({ type: "file", name: "file", accept: ".json,application/json", disabled, onInput, onCancel })),
    (plan || prefix !== null) && textField("Import under the prefix", { name: "prefix", value: prefix ?? plan?.prefix, disabled }, setPrefix),
    error ? banner("bad", `Cannot import: ${error}`) : plan ? !progress && preview(plan, overwrite, setOverwrite) : file && loading("Checking…"),
    progress && div("muted", progress.written ? `${number(progress.written)} of ${count(writes, "key")}` : "Checking the entries…", meter(progress.written / writes)),
  );
}
