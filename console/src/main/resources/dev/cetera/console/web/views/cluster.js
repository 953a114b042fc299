// The Cluster view: members, alarms, charts and the doctor's findings.
import { h } from "preact";
import { useState } from "preact/hooks";
import { useResource } from "../api.js";
import { div, li, p, pre, span, ul } from "../dom.js";
import { compact, latency, number } from "../format.js";
import { action, badge, card, icon, loaded, pageHeader, useDialog } from "../widgets.js";
import { Chart } from "./chart.js";
import { Compact, Defragment, Disarm, MoveLeader } from "./maintenance.js";
import { healthOf, isDenied, membersCard } from "./members.js";
import { ReadFailure } from "./scope.js";

/** @typedef {{version: string, program: string, hasLeader: boolean, revision: number, raftTerm: number, lag: number, dbSize: number, dbSizeInUse: number, quota: number}} Status */
/** @typedef {{id: string, name: string, endpoint: string, role: "LEADER" | "FOLLOWER" | "LEARNER", status: Status | null, problem: {reason: string, message: string} | null}} Member */
/** @typedef {{member: string, kind: string}} Alarm */
/** @typedef {Record<"requests" | "latency" | "fsync" | "leaderChanges" | "roundTrip", number | null>} Reading */
/** @typedef {{members: Member[], alarms: Alarm[] | null, points: {millis: number, readings: Record<string, Reading | undefined>}[], hasLatency: boolean}} Overview */
/** @typedef {{severity: string, member: string, message: string, remedy: string}} Finding */
/** @typedef {import("./members.js").Assessment} Assessment */

const REFRESH_MILLIS = 2000;
/** @type {Record<string, string>} */
const SEVERITY_TONES = { UNSAFE: "bad", WARNING: "warn" };

/**
 * @param {Overview} overview
 * @param {Assessment | null} assessment
 * @returns {[string, string]} tone and text
 */
function health({ members, alarms }, assessment) {
  if (members.every(({ problem }) => isDenied(problem))) return ["", "Unknown"];
  if (alarms?.length) return ["bad", "Alarm"];
  // Reading the alarms needs a leader, which may be unreachable from here.
  if (alarms === null && !members.some(({ role }) => role === "LEADER")) return ["bad", "No leader"];
  if (assessment && !assessment.hasQuorum) return ["bad", "No quorum"];
  return members.some((member) => healthOf(member, assessment).tone) ? ["warn", "Degraded"] : ["good", "Healthy"];
}

/**
 * @param {Overview} overview
 * @param {Assessment | null} assessment
 */
function figures(overview, assessment) {
  const { members } = overview;
  const statuses = members.flatMap(({ status }) => status ?? []);
  /** @param {"revision" | "raftTerm"} field */
  const highest = (field) => (statuses.length ? number(Math.max(...statuses.map((status) => status[field]))) : "–");
  /** @type {(name: string, ...value: import("../dom.js").Children[]) => import("../dom.js").Children} */
  const figure = (name, ...value) => div("card figure", div("muted", name), div("figure-value", ...value));
  const [tone, text] = health(overview, assessment);
  return div(
    "figures",
    figure("Health", span(`dot ${tone}`), text),
    figure("Members reachable", `${statuses.length} of ${members.length}`),
    figure("Leader", members.find(({ role }) => role === "LEADER")?.name ?? "–"),
    figure("Revision", highest("revision")),
    figure("Raft term", highest("raftTerm")),
  );
}

/** @param {Overview} overview */
function charts({ members, points, hasLatency }) {
  if (points.every(({ readings }) => Object.keys(readings).length === 0)) {
    return card("Metrics", null, p("card-note", "No member serves /metrics at its endpoint."));
  }
  const times = points.map(({ millis }) => millis / 1000);
  /** @type {(title: string, note: string, field: keyof Reading, format: (value: number) => string) => import("../dom.js").Children} */
  const chart = (title, note, field, format) => {
    const series = members.map(({ id, name }) => ({ name, values: points.map(({ readings }) => readings[id]?.[field] ?? null) }));
    return card(title, span("muted small", note), h(Chart, { times, series, format, steps: field === "leaderChanges" }));
  };
  return div(
    "charts",
    chart("Requests", "per second", "requests", compact),
    hasLatency
      ? chart("Latency", "99th percentile of unary calls", "latency", latency)
      : chart("Latency", "of the console's probes; members lack --metrics=extensive", "roundTrip", latency),
    chart("WAL fsync", "99th percentile", "fsync", latency),
    chart("Leader changes", "since the member started", "leaderChanges", number),
  );
}

/** @param {Finding} finding */
function findingRow({ severity, member, message, remedy }) {
  return li(
    "",
    badge(SEVERITY_TONES[severity] ?? "", severity[0] + severity.slice(1).toLowerCase()),
    div("", member && span("strong", `${member}: `), message, remedy && pre("remedy", remedy)),
  );
}

/** The checks make every member hash its history, so they run only on request. */
function Doctor() {
  const [run, setRun] = useState(0);
  /** @type {import("../api.js").Resource<Finding[]>} */
  const findings = useResource(run ? "findings" : null, { run });
  /** @param {Finding[]} all */
  const show = (all) => (all.length ? ul("findings", all.map(findingRow)) : p("card-note", icon("check"), "No problems found."));
  return card(
    "Doctor",
    action("Run checks", () => setRun(run + 1), "small"),
    run ? loaded(findings, show) : p("card-note", "Checks quorum, consistency, storage, releases and certificates. Each member hashes its key history."),
  );
}

/** @param {import("../route.js").ViewProps} props */
export function ClusterView({ settings: { allowWrites } }) {
  /** @type {import("../api.js").Resource<Overview>} */
  const overview = useResource("cluster", {}, { refreshMillis: REFRESH_MILLIS });
  /** @type {import("../api.js").Resource<{status: Assessment | null}>} */
  const clusterStatus = useResource("status", {}, { refreshMillis: REFRESH_MILLIS });
  const assessment = clusterStatus.data?.status ?? null;
  const [openDialog, showDialog] = useDialog();
  const onDone = overview.reload;

  /** @param {Member} member */
  const memberActions = (member) =>
    allowWrites && [
      member.role === "FOLLOWER" && action("Make leader", () => showDialog(MoveLeader, { member, onDone }), "small"),
      action("Defragment", () => showDialog(Defragment, { member, onDone }), "small"),
    ];

  /** @type {(alarm: Alarm, members: Member[]) => import("../dom.js").Children} */
  const alarmBanner = (alarm, members) => {
    const description = `${alarm.kind.replace("_", "")} on ${members.find(({ id }) => id === alarm.member)?.name ?? alarm.member}`;
    const effect = alarm.kind === "CORRUPT" ? "The members' data differ, and requests are refused." : "The backend reached its quota, and puts are refused.";
    return div(
      { class: "banner bad", role: "alert" },
      icon("warning"),
      span("grow", span("strong", `Alarm ${description}. `), effect),
      allowWrites && action("Disarm", () => showDialog(Disarm, { alarm, description, onDone }), "small"),
    );
  };

  /** @param {Overview} data */
  const show = (data) =>
    div(
      "stack",
      h(ReadFailure, { key: health(data, assessment)[1], expected: health(data, assessment)[0] === "bad" }),
      data.alarms?.map((alarm) => alarmBanner(alarm, data.members)),
      figures(data, assessment),
      membersCard(data, assessment, memberActions),
      charts(data),
      h(Doctor, null),
    );

  return [
    pageHeader("Cluster", div("grow"), allowWrites && action("Compact history", () => showDialog(Compact, { onDone }))),
    loaded(overview, show),
    openDialog,
  ];
}
