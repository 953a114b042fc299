// The Autopilot card of the Cluster view: the members' health as a member sees it, and the repairs in progress.
import { useResource } from "../api.js";
import { code, div, p, span, td, tr } from "../dom.js";
import { number } from "../format.js";
import { badge, card, dataTable } from "../widgets.js";

/** @typedef {{id: string, name: string, role: string, health: string, lag: number, autopilot: boolean, cas: string[]}} Member */
/** @typedef {{hasQuorum: boolean, failureTolerance: number, members: Member[], activities: string[]}} Status */

const REFRESH_MILLIS = 2000;
/** @type {Record<string, string>} */
const HEALTH_TONES = { STARTING: "warn", LAGGING: "warn", UNREACHABLE: "bad", DIVERGED: "bad" };

/** @param {string} text */
const capitalized = (text) => text[0].toUpperCase() + text.slice(1);

/**
 * @param {Member} member
 * @param {boolean} showsCas
 */
function memberRow({ id, name, role, health, lag, autopilot, cas }, showsCas) {
  return tr(
    { key: id },
    td("", div("strong", name || "(not started)"), code("muted small", id)),
    td("", capitalized(role.toLowerCase())),
    td("", badge(HEALTH_TONES[health] ?? "", capitalized(health.toLowerCase()))),
    td("", health === "UNREACHABLE" ? "–" : autopilot ? "On" : "Off"),
    showsCas && [td("", code("", cas[0] ?? "–")), td("", code("", cas.join(", ") || "–"))],
    td("right", lag < 0 ? "–" : number(lag)),
  );
}

/** Shows nothing for a cluster of etcd members. */
export function Autopilot() {
  /** @type {import("../api.js").Resource<{status: Status | null}>} */
  const { data } = useResource("status", {}, { refreshMillis: REFRESH_MILLIS });
  if (!data?.status) return null;
  const { hasQuorum, failureTolerance, members, activities } = data.status;
  const tolerance = `Tolerates ${failureTolerance} ${failureTolerance === 1 ? "failure" : "failures"}`;
  const showsCas = members.some((member) => member.cas.length > 0);
  const columns = ["Member", "Role", "Health", "Autopilot", ...(showsCas ? ["Uses CA", "Trusts CAs"] : []), ">Lag"];
  const rows = members.map((member) => memberRow(member, showsCas));
  return card(
    "Quorum and autopilot",
    hasQuorum ? span("muted small", tolerance) : badge("bad", "No quorum"),
    activities.map((activity) => p("card-note", capitalized(activity))),
    dataTable(columns, rows),
  );
}
