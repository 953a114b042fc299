// The Members card of the Cluster view: what each member reports, and how the cluster assesses it.
import { code, div, p, span, td, tr } from "../dom.js";
import { bytes, number } from "../format.js";
import { badge, card, dataTable, meter } from "../widgets.js";

/** @typedef {import("./cluster.js").Member} Member */
/** @typedef {import("./cluster.js").Status} Status */
/** @typedef {{id: string, name: string, health: string, autopilot: boolean, program: string, commit: string, leaderPriority: number, priorityObstacle: string, faults: string[], cas: string[]}} AssessedMember */
/** @typedef {{hasQuorum: boolean, failureTolerance: number, members: AssessedMember[], activities: string[]}} Assessment */

const ROLES = { LEADER: "Leader", FOLLOWER: "Follower", LEARNER: "Learner" };
/** @type {Record<string, string>} */
const HEALTH_TONES = { STARTING: "warn", LAGGING: "warn", DIVERGED: "bad" };

/** @param {string} text */
const capitalized = (text) => text[0].toUpperCase() + text.slice(1);

/** @param {Member["problem"]} problem */
export function isDenied(problem) {
  return problem?.reason === "NO_PERMISSION" || problem?.reason === "NO_USER";
}

/**
 * @param {Member} member
 * @param {Assessment | null} assessment null for a cluster of etcd members
 * @returns {{tone: string, label: string, faults: string[]}} the tone is empty for a member without a fault
 */
export function healthOf({ id, status, problem }, assessment) {
  const { health = "HEALTHY", faults = [] } = assessment?.members.find((member) => member.id === id) ?? {};
  if (!status) return { tone: "bad", label: isDenied(problem) ? "No permission" : "Unreachable", faults };
  if (!status.hasLeader) return { tone: "bad", label: "No leader", faults };
  // The member responds to the console, which alone decides what counts as reachable.
  if (health === "UNREACHABLE") return { tone: "bad", label: "No peer contact", faults };
  if (health === "HEALTHY" && faults.length) return { tone: "warn", label: "Impaired", faults };
  return { tone: HEALTH_TONES[health] ?? "", label: capitalized(health.toLowerCase()), faults };
}

/**
 * @param {Status} status
 * @param {AssessedMember | undefined} assessed
 */
function programOf(status, assessed) {
  const { program, commit } = assessed && assessed.program !== "unknown" ? assessed : { program: status.program, commit: "unknown" };
  if (program === "cetera") return commit === "unknown" ? "Cetera, commit unknown" : `Cetera ${commit}`;
  return program === "etcd" ? "etcd" : "Program unknown";
}

/** @param {Status} status */
function backend({ dbSize, dbSizeInUse, quota }) {
  const used = quota ? dbSize / quota : 0;
  return td(
    "backend",
    div("", bytes(dbSize), quota > 0 && span("muted", ` of ${bytes(quota)}`)),
    dbSizeInUse > 0 && div("muted small", `${bytes(dbSizeInUse)} in use`),
    quota > 0 && meter(used, used > 0.9 ? "bad" : used > 0.75 ? "warn" : ""),
  );
}

/**
 * @param {import("./cluster.js").Overview} overview
 * @param {Assessment | null} assessment
 * @param {(member: Member) => import("../dom.js").Children} actionsOf
 */
export function membersCard({ members, alarms }, assessment, actionsOf) {
  const rows = members.map((member) => {
    const { id, name, endpoint, role, status, problem } = member;
    const assessed = assessment?.members.find((other) => other.id === id);
    const { autopilot = false, leaderPriority = 0, cas = [] } = assessed ?? {};
    const { tone, label, faults } = healthOf(member, assessment);
    return tr(
      { key: id },
      td("member", div("strong", name || "(not started)"), code("muted small nowrap", id)),
      td("endpoint", code("", endpoint), cas.map((ca, position) => div("muted small", `${position ? "Also trusts" : "Uses"} CA ${ca}`))),
      td("health", badge(tone || "good", label), faults.map((fault) => div("muted small", capitalized(fault)))),
      status
        ? [
            td(
              "",
              badge(role === "LEADER" ? "accent" : "", ROLES[role]),
              autopilot && div("muted small", "Autopilot"),
              leaderPriority !== 0 && div("muted small nowrap", `Priority ${leaderPriority}`),
            ),
            td("", status.version, div("muted small", programOf(status, assessed))),
            td("right", number(status.lag)),
            backend(status),
            td("", div("member-actions", actionsOf(member))),
          ]
        : td({ class: "muted problem", colSpan: 5 }, problem?.message),
    );
  });
  const notes = [
    assessment?.hasQuorum && `Tolerates ${assessment.failureTolerance} ${assessment.failureTolerance === 1 ? "failure" : "failures"}`,
    alarms === null ? "Alarms cannot be read" : !alarms.length && "No alarms",
  ];
  const shownFaults = assessment?.members.filter(({ faults }) => faults.length).map(({ faults }) => ` is ${faults.join(", and ")}`) ?? [];
  return card(
    "Members",
    span("muted small", notes.filter(Boolean).join(" · ")),
    assessment?.activities.filter((text) => !shownFaults.some((faults) => text.endsWith(faults))).map((text) => p("card-note", capitalized(text))),
    assessment?.members.map(({ name, priorityObstacle }) => priorityObstacle !== "" && p("card-note", `Member ${name} is preferred, but does not lead: ${priorityObstacle}`)),
    dataTable(["Member", "Endpoint", "Health", "Role", "Release", ">Raft lag", "Backend", ""], rows),
  );
}
