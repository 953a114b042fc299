// Restores an earlier version of a key, or a deleted key, with one click.
import { h } from "preact";
import { useEffect, useState } from "preact/hooks";
import { asApiError, change, useResource } from "../api.js";
import { useSettled } from "../clicks.js";
import { a, button } from "../dom.js";
import { number } from "../format.js";
import { linkWith, navigate } from "../route.js";
import { banner, changeFailure, loaded, notice } from "../widgets.js";

/** @typedef {(revision: number, modRevision: number, style: string) => import("../dom.js").Children} Restore */

/** @param {{busy: boolean, style: string, onClick: () => void}} props */
function RestoreButton({ busy, style, onClick }) {
  const ready = useSettled(busy) && !busy;
  return button({ type: "button", class: `button ${style}`, disabled: !ready, onClick }, "Restore");
}

/**
 * Returns the banner of a failed restore, and a function that creates a button. That writes the value as of `revision`
 * if the key is still at `modRevision`.
 * @param {string} key
 * @param {() => void} onDone
 * @param {unknown[]} context a change of any element removes the banner
 * @returns {[import("../dom.js").Children, Restore]}
 */
export function useRestore(key, onDone, context) {
  const [busy, setBusy] = useState(false);
  const [error, setError] = useState("");
  useEffect(() => setError(""), context);
  /** @type {(revision: number, modRevision: number) => Promise<void>} */
  const restore = async (revision, modRevision) => {
    setBusy(true);
    setError("");
    try {
      await change("restore", { key, revision, modRevision });
      navigate({ revision: null, from: null, to: null });
    } catch (thrown) {
      setError(changeFailure(asApiError(thrown)));
    }
    setBusy(false);
    onDone();
  };
  return [
    error && banner("bad", `Restore failed: ${error}`),
    (revision, modRevision, style) => h(RestoreButton, { key: `${revision} ${modRevision}`, busy, style, onClick: () => restore(revision, modRevision) }),
  ];
}

/**
 * Stands in for a key that does not exist, and offers its last version if the history has one.
 * @param {{name: string, stale: string | null, generation: number, restore: Restore | null}} props
 */
export function MissingKey({ name, stale, generation, restore }) {
  /** @type {import("../api.js").Resource<{revision: number | null}>} */
  const deletion = useResource("deletion", { key: name, stale }, { generation });
  return loaded(deletion, ({ revision }) =>
    revision === null
      ? notice("empty", "This key does not exist", "No deleted version was found. If you know when it existed, enter that revision.")
      : notice(
          "empty",
          "This key does not exist",
          `It was deleted at revision ${number(revision)}.`,
          a({ href: linkWith({ revision: revision - 1 }) }, "View its last version"),
          restore?.(revision - 1, 0, "primary"),
        ),
  );
}
