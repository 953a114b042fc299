// Elements that several views use.
import { h } from "preact";
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { asApiError } from "./api.js";
import { useSettled } from "./clicks.js";
import { a, button, dialog, div, form, h1, h2, header, input, label, p, path, section, span, svg } from "./dom.js";
import { table, tbody, th, thead, tr } from "./dom.js";
import { BEFORE_NAVIGATION, navigate } from "./route.js";

/** @typedef {import("./dom.js").Children} Children */
/** @typedef {"escape" | "navigation"} Attempt */

const ICONS = {
  cluster: "M4 4h16v6H4zM4 14h16v6H4zM8 7h.01M8 17h.01",
  keys: "M11 12a4 4 0 1 1-8 0 4 4 0 0 1 8 0zM11 12h10v4M17 12v3",
  watch: "M3 12h4l3-7 4 14 3-7h4",
  space: "M4 4h16v16H4zM13 4v16M13 12h7M4 15h9",
  leases: "M21 12a9 9 0 1 1-18 0 9 9 0 0 1 18 0zM12 7v5l3 2",
  access: "M16 8a4 4 0 1 1-8 0 4 4 0 0 1 8 0zM4 20c1-6 15-6 16 0",
  top: "M4 6h16M4 12h11M4 18h6",
  folder: "M3 6h6l2 2h10v11H3z",
  file: "M6 3h8l4 4v14H6zM14 3v4h4",
  chevron: "M9 6l6 6-6 6",
  search: "M17 10.5a6.5 6.5 0 1 1-13 0 6.5 6.5 0 0 1 13 0zM15.5 15.5L20 20",
  lock: "M5 11h14v9H5zM8 11V8a4 4 0 0 1 8 0v3",
  warning: "M12 4l9 16H3zM12 10v4M12 17h.01",
  check: "M5 13l4 4L19 7",
  empty: "M4 13l3-8h10l3 8v6H4zM4 13h5l1 2h4l1-2h5",
  theme: "M20 14A8 8 0 1 1 10 4a7 7 0 0 0 10 10z",
  keyboard: "M3 6h18v12H3zM7 10h.01M12 10h.01M17 10h.01M8 14h8",
  refresh: "M20 12a8 8 0 1 1-2.5-5.8M20 4v4h-4",
};

/** @typedef {keyof typeof ICONS} IconName */

/** @type {Record<string, [IconName, string]>} */
const FAILURES = {
  BAD_TOKEN: ["lock", "This page needs the console's token"],
  NO_USER: ["lock", "The cluster requires a user"],
  NO_PERMISSION: ["lock", "No permission"],
  NOT_FOUND: ["empty", "Not found"],
  COMPACTED: ["leases", "This revision has been compacted"],
  UNAVAILABLE: ["warning", "The cluster is unavailable"],
  OFFLINE: ["warning", "The console does not respond"],
  BUSY: ["leases", "The console is busy"],
};

export const OVERDUE = "The console or the cluster is slow to respond.";

/** @param {IconName} name */
export function icon(name) {
  return svg({ class: `icon icon-${name}`, viewBox: "0 0 24 24", "aria-hidden": true }, path({ d: ICONS[name] }));
}

/**
 * A message in place of content.
 * @param {IconName} name
 * @param {string} title
 * @param {Children[]} explanation
 */
export function notice(name, title, ...explanation) {
  return div({ class: "notice", role: "status" }, icon(name), h2("", title), ...explanation.map((part) => part && p("", part)));
}

/**
 * Stands in for the keys of an empty prefix or store.
 * @param {string | null} prefix
 * @param {Children} [advice] shown for a prefix
 */
export function noKeys(prefix, advice) {
  return prefix ? notice("search", "No match", "No key starts with this prefix.", advice) : notice("empty", "No keys", "The store is empty.");
}

/**
 * A warning, or with the tone `good` a confirmation.
 * @param {string} tone
 * @param {Children[]} content
 */
export function banner(tone, ...content) {
  return div({ class: `banner ${tone}`, role: "alert" }, icon(tone === "good" ? "check" : "warning"), span("grow", ...content));
}

/**
 * Returns the message of a failed change.
 * @param {import("./api.js").ApiError} error
 */
export function changeFailure({ reason, message }) {
  return reason === "UNAVAILABLE" || reason === "OFFLINE" ? `The change may or may not have been applied: ${message}` : message;
}

/** @param {string} [text] */
export function loading(text = "Loading…") {
  return div({ class: "notice loading", role: "status" }, span("spinner"), text);
}

/**
 * @param {import("./api.js").ApiError} error
 * @param {Children} [permissionHint]
 */
export function failure(error, permissionHint) {
  const [name, title] = FAILURES[error.reason] ?? ["warning", "The request failed"];
  const hint = error.reason === "UNAVAILABLE" ? "Retrying…" : error.reason === "NO_PERMISSION" && permissionHint;
  return notice(name, title, error.message, hint);
}

/**
 * Shows a resource, or that it is loading, overdue or has failed.
 * @template T
 * @param {import("./api.js").Resource<T>} resource
 * @param {(data: T) => Children} show
 * @param {Children} [permissionHint]
 */
export function loaded(resource, show, permissionHint) {
  if (resource.error) return failure(resource.error, permissionHint);
  if (resource.data === undefined) return loading();
  return [resource.overdue && banner("warn", `This view may be out of date. ${OVERDUE}`), show(resource.data)];
}

/**
 * @param {string} title
 * @param {Children[]} controls
 */
export function pageHeader(title, ...controls) {
  return header("page-header", h1("", title), ...controls);
}

/**
 * @param {string} title
 * @param {Children} controls
 * @param {Children[]} content
 */
export function card(title, controls, ...content) {
  return section({ class: "card", "aria-label": title }, header("", h2("", title), controls), ...content);
}

/**
 * @param {string} tone
 * @param {Children[]} content
 */
export function badge(tone, ...content) {
  return span(`badge ${tone}`, ...content);
}

/**
 * @param {string} text
 * @param {() => void} onClick
 * @param {string} [style]
 */
export function action(text, onClick, style = "") {
  return button({ type: "button", class: `button ${style}`, onClick }, text);
}

/**
 * @param {number} fraction
 * @param {string} [tone]
 */
export function meter(fraction, tone = "") {
  return div(`meter ${tone}`, div({ style: { width: `${Math.min(100, 100 * fraction)}%` } }));
}

/**
 * @param {string[]} columns a leading `>` aligns one to the right
 * @param {Children} rows
 */
export function dataTable(columns, rows) {
  const headings = columns.map((name) => (name.startsWith(">") ? th("right", name.slice(1)) : th("", name)));
  return div("table", table("", thead("", tr("", headings)), tbody("", rows)));
}

/**
 * Links of which one is current.
 * @param {{text: string, href: string, current: boolean}[]} choices
 */
export function segments(choices) {
  return div("segments", choices.map(({ text, href, current }) => a({ href, "aria-current": current }, text)));
}

/**
 * @param {string} caption
 * @param {{name: string, value?: string, required?: boolean, disabled?: boolean, pattern?: string}} attributes
 * @param {(value: string) => void} setValue
 */
export function textField(caption, attributes, setValue) {
  return label("", caption, input({ ...attributes, autocomplete: "off", spellcheck: false, onInput: (event) => setValue(event.currentTarget.value) }));
}

/**
 * @param {string} caption
 * @param {string} name
 * @param {boolean} checked
 * @param {(checked: boolean) => void} setChecked
 */
export function checkbox(caption, name, checked, setChecked) {
  return label("checkbox", input({ type: "checkbox", name, checked, onChange: (event) => setChecked(event.currentTarget.checked) }), caption);
}

/**
 * A field that edits a parameter of the URL when Enter is pressed.
 * @param {{name: string, query: URLSearchParams, placeholder: string, numeric?: boolean, clears?: string, shortcut?: string}} props
 */
export function QueryField({ name, query, placeholder, numeric, clears, shortcut }) {
  const current = query.get(name) ?? "";
  const [text, setText] = useState(current);
  useLayoutEffect(() => setText(current), [current]);
  /** @param {Event} event */
  const onSubmit = (event) => {
    event.preventDefault();
    navigate({ [name]: text, ...(clears && { [clears]: null }) });
  };
  return form(
    { class: numeric ? "field" : "field search", onSubmit },
    icon(numeric ? "leases" : "search"),
    input({
      name,
      value: text,
      placeholder,
      "aria-label": placeholder,
      "aria-keyshortcuts": shortcut,
      pattern: numeric ? "[0-9]{1,15}" : undefined,
      autocomplete: "off",
      spellcheck: false,
      onInput: (event) => setText(event.currentTarget.value),
    }),
  );
}

/**
 * While `active`, calls `onAttempt` instead of letting Escape or a navigation close the dialog, and asks before the page
 * unloads.
 * @param {import("preact").RefObject<HTMLDialogElement | null>} element
 * @param {boolean} active
 * @param {(attempt: Attempt) => void} onAttempt
 */
function useCloseGuard(element, active, onAttempt) {
  const latest = useRef(onAttempt);
  latest.current = onAttempt;
  useLayoutEffect(() => {
    if (!active) return undefined;
    const controller = new AbortController();
    const { signal } = controller;
    /** @type {(event: Event, attempt: Attempt) => void} */
    const intercept = (event, attempt) => {
      event.preventDefault();
      latest.current(attempt);
    };
    // Browsers do not let a page refuse the dialog's cancel event twice in a row, so the key is intercepted too.
    addEventListener("keydown", (event) => event.key === "Escape" && !event.isComposing && intercept(event, "escape"), { signal });
    element.current?.addEventListener("cancel", (event) => event.target === element.current && intercept(event, "escape"), { signal });
    addEventListener(BEFORE_NAVIGATION, (event) => element.current?.open && intercept(event, "navigation"), { signal });
    addEventListener("beforeunload", (event) => event.preventDefault(), { signal });
    return () => controller.abort();
  }, [active]);
}

/**
 * A modal dialog. With `submit` it confirms a change, stays open while that runs, and shows its failure until a field
 * changes. `submit` resolves to false to keep the dialog open. While the dialog is `dirty`, Escape and a navigation ask
 * first. With `onStop`, they and the Stop button call that and leave the dialog open.
 * @param {{title: string, onClose: () => void, verb?: string, danger?: boolean, wide?: boolean, dirty?: boolean,
 *   onStop?: () => void, submit?: () => Promise<unknown>, children?: Children}} props
 */
export function Dialog({ title, onClose, verb, danger, wide, dirty = false, onStop, submit, children }) {
  const element = useRef(/** @type {HTMLDialogElement | null} */ (null));
  const [busy, setBusy] = useState(false);
  const [error, setError] = useState("");
  const [asking, setAsking] = useState(/** @type {Attempt | null} */ (null));
  useCloseGuard(element, dirty || onStop !== undefined, onStop ?? ((attempt) => setAsking(asking && attempt === "escape" ? null : attempt)));
  const ready = useSettled(`${title} ${busy}`) && !busy;
  useLayoutEffect(() => element.current?.showModal(), []);
  const close = () => element.current?.close();
  const discard = () => {
    close();
    if (asking === "navigation") history.back();
  };
  /** @param {Event} event */
  const onSubmit = async (event) => {
    event.preventDefault();
    if (!submit || !ready) return;
    setBusy(true);
    setError("");
    try {
      if ((await submit()) !== false) close();
    } catch (thrown) {
      setError(changeFailure(asApiError(thrown)));
    }
    setBusy(false);
  };
  return dialog(
    { ref: element, class: wide ? "wide" : undefined, "aria-label": title, onClose },
    form(
      { onSubmit, onInput: () => setError("") },
      h2("", title),
      children,
      error && banner("bad", error),
      asking && dirty
        ? div(
            { key: "discard", class: "banner warn discard", role: "alert" },
            span("grow strong", "Discard your changes?"),
            action("Keep editing", () => setAsking(null)),
            action("Discard", discard, "danger"),
          )
        : div(
            "actions",
            onStop ? action("Stop", onStop) : action(verb ? "Cancel" : "Close", close),
            verb && button({ class: `button ${danger ? "danger" : "primary"}`, disabled: !submit || !ready }, busy ? "Working…" : verb),
          ),
    ),
  );
}

/**
 * Holds at most one open dialog.
 * @returns {[Children, <P>(type: import("preact").FunctionComponent<P & {onClose: () => void}>, props: P) => void]}
 */
export function useDialog() {
  const [open, setOpen] = useState(/** @type {Children} */ (null));
  return [open, (type, props) => setOpen(h(type, { ...props, key: performance.now(), onClose: () => setOpen(null) }))];
}
