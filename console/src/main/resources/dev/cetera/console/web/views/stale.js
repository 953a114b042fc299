// Offers a member's own copy of the keys while the cluster has no quorum, and marks the view that shows it.
import { useResource } from "../api.js";
import { a, div, span } from "../dom.js";
import { number } from "../format.js";
import { linkWith } from "../route.js";
import { icon } from "../widgets.js";

/** @typedef {{member: string, revision: number}} Copy */

const REFRESH_MILLIS = 2000;

/**
 * Returns the revision of the copy that the user has chosen, or null for linearizable reads.
 * @param {URLSearchParams} query
 */
export function staleRevision(query) {
  return query.get("stale") || null;
}

/**
 * @param {string} text
 * @param {Copy | null} copy null for the current data
 */
function switchTo(text, copy) {
  return a({ class: "button small", href: linkWith({ stale: copy?.revision, member: copy?.member }) }, text);
}

/**
 * The page never switches by itself, in either direction.
 * @param {{query: URLSearchParams}} props
 */
export function CopyBanner({ query }) {
  /** @type {import("../api.js").Resource<{copy: Copy | null}>} */
  const { data } = useResource("copy", {}, { refreshMillis: REFRESH_MILLIS });
  const copy = data?.copy;
  const stale = staleRevision(query);
  if (!stale) {
    if (!copy) return null;
    return div(
      { class: "banner bad copy-offer", role: "alert" },
      icon("warning"),
      span("grow", span("strong", "The cluster has no quorum, or is too slow. "), `Member ${copy.member} still serves its own copy of the keys, which may lack recent writes.`),
      switchTo("Show this copy", copy),
    );
  }
  const member = query.get("member");
  return div(
    { class: "banner warn stale", role: "alert" },
    icon("warning"),
    span(
      "grow",
      span("strong", "Possibly stale. "),
      `This is the copy of ${member ? `member ${member}` : "one member"} as of revision ${number(Number(stale))}. It is read-only.`,
      copy === null && span("strong", " The cluster has a quorum again."),
    ),
    copy && copy.revision > Number(stale) && switchTo("Show a newer copy", copy),
    switchTo("Show current data", null),
  );
}
