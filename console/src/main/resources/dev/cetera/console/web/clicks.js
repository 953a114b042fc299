// Keeps a repeated click or key press from activating a control that the user has not yet seen.
import { useLayoutEffect, useState } from "preact/hooks";

/** The default interval of a double click on Windows and macOS. */
const REPEAT_MILLIS = 500;
const REPEAT_PIXELS = 4;

/** Ignores a held Enter key, and the second click of a double click if the label under the pointer has changed. */
export function ignoreRepeats() {
  /** @type {{event: MouseEvent, text: string | undefined} | undefined} */
  let first;
  /** @param {MouseEvent} event */
  const onClick = (event) => {
    // A click from the keyboard has no position.
    if (!event.detail || !(event.target instanceof Element)) return;
    const text = event.target.closest("a, button")?.textContent;
    const misdirected =
      first &&
      event.timeStamp - first.event.timeStamp < REPEAT_MILLIS &&
      Math.hypot(event.clientX - first.event.clientX, event.clientY - first.event.clientY) <= REPEAT_PIXELS &&
      text !== first.text;
    if (misdirected) {
      event.preventDefault();
      event.stopPropagation();
    } else {
      first = { event, text };
    }
  };
  /** @param {KeyboardEvent} event */
  const onKeyDown = (event) => {
    if (event.repeat && event.key === "Enter" && !(event.target instanceof HTMLTextAreaElement)) event.preventDefault();
  };
  addEventListener("click", onClick, { capture: true });
  addEventListener("keydown", onKeyDown, { capture: true });
}

/**
 * Returns whether the component has shown `state` for longer than a double click takes. A button that writes is
 * disabled until then, because it may just have appeared, moved or changed its meaning.
 * @param {string | boolean} state
 */
export function useSettled(state) {
  const [settled, setSettled] = useState(/** @type {string | boolean | null} */ (null));
  useLayoutEffect(() => {
    setSettled(null);
    const timer = setTimeout(() => setSettled(state), REPEAT_MILLIS);
    return () => clearTimeout(timer);
  }, [state]);
  return settled === state;
}
