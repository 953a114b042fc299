// The location within the console. It is kept in the URL's fragment, so every view can be bookmarked.
import { encode } from "./api.js";

/** @typedef {{query: URLSearchParams, settings: import("./api.js").Settings}} ViewProps */

/** A cancelable event of the window. If it is canceled, the view stays, and `history.back()` leads to the destination. */
export const BEFORE_NAVIGATION = "beforenavigation";

/** @param {() => void} listener is called after each navigation within the console that is not canceled */
export function onNavigation(listener) {
  addEventListener("hashchange", ({ oldURL }) => {
    if (dispatchEvent(new Event(BEFORE_NAVIGATION, { cancelable: true }))) listener();
    else history.pushState(null, "", oldURL);
  });
}

export function currentRoute() {
  const [, view = "", query = ""] = /^#\/(\w*)\??(.*)$/.exec(location.hash) ?? [];
  return { view, query: new URLSearchParams(query) };
}

/**
 * @param {string} view
 * @param {import("./api.js").Params} [params]
 */
export function link(view, params = {}) {
  const query = encode(Object.fromEntries(Object.entries(params).filter(([, value]) => value !== "")));
  return `#/${view}${query && "?"}${query}`;
}

/**
 * Returns the link to the current view with some parameters changed.
 * @param {import("./api.js").Params} changes
 */
export function linkWith(changes) {
  const { view, query } = currentRoute();
  return link(view, { ...Object.fromEntries(query), ...changes });
}

/** @param {import("./api.js").Params} changes */
export function navigate(changes) {
  location.hash = linkWith(changes);
}
