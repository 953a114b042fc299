// The Access view: users, roles and permissions.
import { h } from "preact";
import { useResource } from "../api.js";
import { div, p, span, td, tr } from "../dom.js";
import { number } from "../format.js";
import { badge, card, dataTable, loaded, pageHeader, QueryField } from "../widgets.js";
import { grantKeys } from "./scope.js";

/** @typedef {import("./scope.js").Grant} Grant */
/** @typedef {{name: string, roles: string[]}} User */
/** @typedef {{name: string, grants: Grant[]}} Role */
/** @typedef {{enabled: boolean | null, users: User[], userCount: number, roles: Role[], roleCount: number}} Listing */

/** @type {Record<string, string | undefined>} */
const ACCESS = { READ: "Read", WRITE: "Write" };

/** @param {Grant} grant */
function grantLine(grant) {
  const { access } = grant;
  return div("grant", badge(access === "READ" ? "" : "warn", ACCESS[access] ?? "Read and write"), span("", grantKeys(grant, "keys")));
}

/** @param {Role} role */
function roleRow({ name, grants }) {
  const permissions = name === "root" ? badge("bad", "Everything") : grants.length ? grants.map(grantLine) : span("muted", "None");
  return tr({ key: name }, td("strong name", name), td("fill", permissions));
}

/** @param {User} user */
function userRow({ name, roles }) {
  return tr({ key: name }, td("strong name", name), td("fill", roles.length ? roles.map((role) => badge("accent", role)) : span("muted", "None")));
}

/**
 * @param {string} title
 * @param {string[]} columns
 * @param {import("../dom.js").Children[]} rows
 * @param {number} total
 * @param {string | null} search
 */
function listing(title, columns, rows, total, search) {
  const note = total > rows.length ? `The first ${rows.length} of ${number(total)}; search for others` : number(total);
  return card(title, span("muted small", note), total ? dataTable(columns, rows) : p("card-note", search ? "No match." : `No ${title.toLowerCase()}.`));
}

/** @param {import("../route.js").ViewProps} props */
export function AccessView({ query }) {
  const name = query.get("name");
  /** @type {import("../api.js").Resource<Listing>} */
  const access = useResource("access", { name });
  const enabled = access.data?.enabled ?? null;
  /** @param {Listing} data */
  const show = ({ users, userCount, roles, roleCount }) =>
    div("columns", listing("Users", ["User", "Roles"], users.map(userRow), userCount, name), listing("Roles", ["Role", "Permissions"], roles.map(roleRow), roleCount, name));
  return [
    pageHeader(
      "Access",
      h(QueryField, { name: "name", query, placeholder: "Search by name" }),
      div("grow"),
      enabled !== null && (enabled ? badge("good", "Authentication is enabled") : badge("warn", "Authentication is disabled")),
    ),
    loaded(access, show, "Listing users and roles needs the root role."),
  ];
}
