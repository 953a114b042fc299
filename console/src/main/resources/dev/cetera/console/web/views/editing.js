// The dialogs that change keys. Every change is a compare-and-swap against the revision that the user saw.
import { h } from "preact";
import { useState } from "preact/hooks";
import { asApiError, change, read, useResource } from "../api.js";
import { code, div, label, p, textarea } from "../dom.js";
import { count, number } from "../format.js";
import { navigate } from "../route.js";
import { banner, checkbox, Dialog, icon, loaded, textField } from "../widgets.js";
import { codeBlock } from "./code.js";

/** @typedef {{onClose: () => void, onDone: () => void}} Callbacks */
/** @typedef {import("./detail.js").Detail} Detail */
/** @typedef {{modRevision: number, format: string, text: string, indented: string | null, syntax: string | null}} Source */
/** @typedef {{modRevision: number, rendering: import("./code.js").Rendering | null}} Conflict */

/**
 * Runs changes of one key, and holds the other client's value after one has failed its comparison.
 * @param {string} key
 * @param {import("../api.js").Params} display how to read that value
 * @returns {[Conflict | null, (name: string, params: import("../api.js").Params) => Promise<boolean>]}
 */
function useCompareAndSwap(key, display) {
  const [conflict, setConflict] = useState(/** @type {Conflict | null} */ (null));
  /** @returns {Promise<Conflict>} */
  const current = () =>
    read("value", { key, ...display }).then(
      (/** @type {Detail} */ { metadata, rendering }) => ({ modRevision: metadata.modRevision, rendering }),
      (thrown) => (asApiError(thrown).reason === "NOT_FOUND" ? { modRevision: 0, rendering: null } : Promise.reject(thrown)),
    );
  return [
    conflict,
    async (name, params) => {
      try {
        await change(name, { key, ...params, ...(conflict && { modRevision: conflict.modRevision }) });
        return true;
      } catch (thrown) {
        if (asApiError(thrown).reason !== "CONFLICT") throw thrown;
        setConflict(await current());
        return false;
      }
    },
  ];
}

/** @param {import("./code.js").Rendering | null} rendering */
function valueOrSecret(rendering) {
  return rendering ? codeBlock(rendering) : p("code muted", "(hidden secret)");
}

/**
 * Shows the user's side, and after a conflict the cluster's value beside it.
 * @param {Conflict | null} conflict
 * @param {import("../dom.js").Children} own
 */
function sides(conflict, own) {
  const exists = conflict !== null && conflict.modRevision > 0;
  return [
    conflict && div({ class: "banner warn", role: "alert" }, icon("warning"), `Conflict: another client has ${exists ? "written" : "deleted"} this key. Nothing was changed.`),
    div(
      "sides",
      own,
      exists && div("theirs", div("caption", `Current value, revision ${number(conflict.modRevision)}`), valueOrSecret(conflict.rendering)),
    ),
  ];
}

/**
 * @param {string} caption
 * @param {string} value
 * @param {(value: string) => void} setValue
 */
function valueField(caption, value, setValue) {
  return label("", caption, textarea({ name: "value", class: "code", value, spellcheck: false, onInput: (event) => setValue(event.currentTarget.value) }));
}

/**
 * Lets the server check the syntax of `text`. After a warning, the same text is saved without the check.
 * @param {string} text
 * @returns {[import("../dom.js").Children, (save: (check: boolean) => Promise<boolean>) => Promise<boolean>]}
 */
function useSyntaxCheck(text) {
  const [warning, setWarning] = useState(/** @type {{text: string, message: string} | null} */ (null));
  const warned = warning?.text === text;
  return [
    warned && banner("warn", `Not saved: ${warning.message}`),
    async (save) => {
      try {
        return await save(!warned);
      } catch (thrown) {
        const { reason, message } = asApiError(thrown);
        if (reason !== "INVALID_SYNTAX") throw thrown;
        setWarning({ text, message });
        return false;
      }
    },
  ];
}

/** @param {Callbacks & {name: string, reveal: boolean}} props */
export function EditKey({ name, reveal, onClose, onDone }) {
  /** @type {import("../api.js").Resource<Source>} */
  const source = useResource("source", { key: name, reveal });
  const [typed, setTyped] = useState(/** @type {string | null} */ (null));
  const [oneLine, setOneLine] = useState(true);
  const { data } = source;
  const initial = data?.indented ?? data?.text ?? "";
  const text = typed ?? initial;
  const dirty = text !== initial;
  const [conflict, attempt] = useCompareAndSwap(name, { reveal, format: data?.format });
  const [warning, checked] = useSyntaxCheck(text);
  /** @param {Source} stored */
  const save = async ({ modRevision, format, syntax, indented, text: original }) => {
    const compact = indented !== null && oneLine;
    const value = compact && !dirty ? { value: original } : { value: text, compact };
    return (await checked((check) => attempt("put", { ...value, format, syntax, check, modRevision }))) && onDone();
  };
  const verb = conflict ? "Overwrite" : warning ? "Save anyway" : "Save";
  return h(
    Dialog,
    { title: "Edit value", verb, danger: verb !== "Save", wide: true, dirty, submit: data && (() => save(data)), onClose },
    p("", code("key", name)),
    loaded(source, ({ format, indented }) => [
      sides(conflict, valueField(format === "HEX" ? "Your value, as hexadecimal bytes" : "Your value", text, setTyped)),
      indented !== null && checkbox("Save the JSON on one line, as it is stored", "oneLine", oneLine, setOneLine),
    ]),
    warning,
  );
}

/** @param {Callbacks & {prefix: string}} props */
export function NewKey({ prefix, onClose, onDone }) {
  const [key, setKey] = useState(prefix);
  const [value, setValue] = useState("");
  const [ttl, setTtl] = useState("");
  const [warning, checked] = useSyntaxCheck(value);
  /** @param {boolean} check */
  const create = async (check) => {
    try {
      await (ttl ? change("put-with-ttl", { key, value, check, ttl }) : change("put", { key, value, check, modRevision: 0 }));
    } catch (thrown) {
      const error = asApiError(thrown);
      if (error.reason === "CONFLICT") error.message = "This key already exists. Nothing was changed.";
      throw error;
    }
    navigate({ key, tab: null, from: null, to: null });
    onDone();
    return true;
  };
  const dirty = key !== prefix || value !== "" || ttl !== "";
  return h(
    Dialog,
    { title: "New key", verb: warning ? "Create anyway" : "Create", danger: Boolean(warning), wide: true, dirty, submit: () => checked(create), onClose },
    textField("Key", { name: "key", value: key, required: true }, setKey),
    valueField("Value", value, setValue),
    textField("TTL in seconds; empty for a key that does not expire", { name: "ttl", value: ttl, pattern: "[0-9]{1,10}" }, setTtl),
    warning,
  );
}

/** @param {Callbacks & {name: string, seen: Detail, reveal: boolean}} props */
export function DeleteKey({ name, seen, reveal, onClose, onDone }) {
  const [conflict, attempt] = useCompareAndSwap(name, { reveal, format: seen.rendering?.format });
  const { modRevision } = seen.metadata;
  const submit = async () => (await attempt("delete", { modRevision })) && onDone();
  return h(
    Dialog,
    { title: "Delete 1 key?", verb: conflict ? "Delete anyway" : "Delete", danger: true, wide: conflict !== null, submit, onClose },
    p("", code("key", name)),
    conflict && sides(conflict, div("", div("caption", `Value that you saw, revision ${number(modRevision)}`), valueOrSecret(seen.rendering))),
  );
}

/** @param {Callbacks & {prefix: string}} props */
export function DeletePrefix({ prefix, onClose, onDone }) {
  /** @type {import("../api.js").Resource<{keys: number, revision: number}>} */
  const counted = useResource("count", { prefix });
  const { data } = counted;
  /** @param {unknown} thrown */
  const recount = (thrown) => {
    counted.reload();
    throw thrown;
  };
  const submit = data?.keys ? () => change("delete-prefix", { prefix, revision: data.revision }).then(onDone, recount) : undefined;
  return h(
    Dialog,
    { title: data ? `Delete ${count(data.keys, "key")}?` : "Delete keys?", verb: "Delete", danger: true, submit, onClose },
    loaded(counted, () => p("", "This deletes every key that starts with ", code("key", prefix))),
  );
}
