// The frame of the page: navigation, theme and keyboard shortcuts.
import { h, render } from "preact";
import { useLayoutEffect, useState } from "preact/hooks";
import { adoptToken, useResource } from "./api.js";
import { ignoreRepeats } from "./clicks.js";
import { a, button, dd, div, dl, dt, img, kbd, main, nav, span } from "./dom.js";
import { currentRoute, link, onNavigation } from "./route.js";
import { AccessView } from "./views/access.js";
import { ClusterView } from "./views/cluster.js";
import { KeysView } from "./views/keys.js";
import { LeasesView } from "./views/leases.js";
import { ReadableRanges } from "./views/scope.js";
import { SpaceView } from "./views/space.js";
import { staleRevision } from "./views/stale.js";
import { TopView } from "./views/top.js";
import { WatchView } from "./views/watch.js";
import { badge, Dialog, icon, loaded, useDialog } from "./widgets.js";

const THEME = "cetera.theme";

/** @type {{name: import("./widgets.js").IconName, title: string, view: import("preact").FunctionComponent<import("./route.js").ViewProps>}[]} */
const VIEWS = [
  { name: "cluster", title: "Cluster", view: ClusterView },
  { name: "keys", title: "Keys", view: KeysView },
  { name: "watch", title: "Watch", view: WatchView },
  { name: "space", title: "Space", view: SpaceView },
  { name: "leases", title: "Leases", view: LeasesView },
  { name: "access", title: "Access", view: AccessView },
  { name: "top", title: "Top", view: TopView },
];

const SHORTCUTS = [
  ["1 – 7", "Switch view"],
  ["/", "Focus the search field"],
  ["f", "Focus the field that finds text in keys"],
  ["↑ ↓ ← →", "Move in the key tree"],
  ["p", "Pause or resume the watch"],
  ["t", "Switch theme"],
  ["Esc", "Close a dialog or leave a field"],
  ["?", "Show this list"],
];

function toggleTheme() {
  const { dataset } = document.documentElement;
  dataset.theme = dataset.theme === "dark" ? "light" : "dark";
  localStorage.setItem(THEME, dataset.theme);
}

/** @param {{onClose: () => void}} props */
function Shortcuts({ onClose }) {
  const rows = SHORTCUTS.flatMap(([keys, effect]) => [dt("", kbd("", keys)), dd("", effect)]);
  return h(Dialog, { title: "Keyboard shortcuts", onClose }, dl("shortcuts", rows));
}

/**
 * Follows the view's number, `/`, or the `aria-keyshortcuts` of a button.
 * @param {KeyboardEvent} event
 */
function onKeyDown(event) {
  if (event.ctrlKey || event.metaKey || event.altKey || document.querySelector("dialog[open]")) return;
  if (event.target instanceof HTMLInputElement) {
    if (event.key === "Escape") event.target.blur();
    return;
  }
  const selector = event.key === "/" ? ".search input" : `[aria-keyshortcuts="${CSS.escape(event.key)}"]`;
  const target = document.querySelector(selector);
  if (target instanceof HTMLElement) {
    event.preventDefault();
    if (target instanceof HTMLInputElement) {
      target.focus();
      target.select();
    } else {
      target.click();
    }
  }
}

/** @param {import("./api.js").Settings} settings */
function connection({ endpoints, user, allowWrites }) {
  return div(
    "connection",
    allowWrites ? badge("warn", "Changes allowed") : badge("", icon("lock"), "Read-only"),
    div({ title: endpoints.join("\n") }, endpoints[0], endpoints.length > 1 && ` +${endpoints.length - 1}`),
    user && div("", `User ${user}`),
  );
}

function App() {
  const [route, setRoute] = useState(currentRoute);
  const [openDialog, showDialog] = useDialog();
  /** @type {import("./api.js").Resource<import("./api.js").Settings>} */
  const settings = useResource("settings", {});
  useLayoutEffect(() => {
    onNavigation(() => (adoptToken() ? location.reload() : setRoute(currentRoute())));
    addEventListener("keydown", onKeyDown);
  }, []);
  const current = VIEWS.find(({ name }) => name === route.view) ?? VIEWS[0];
  const subject = route.query.get("key") ?? route.query.get("prefix");
  document.title = [subject, current.title, "Cetera console"].filter(Boolean).join(" · ");
  return [
    nav(
      "sidebar",
      div("brand", img({ src: "/icon.svg", alt: "" }), span("", "Cetera")),
      VIEWS.map(({ name, title }, index) =>
        a(
          { href: link(name), title, "aria-current": name === current.name, "aria-keyshortcuts": `${index + 1}` },
          icon(name),
          span("", title),
          kbd("", index + 1),
        ),
      ),
      div("grow"),
      settings.data && connection(settings.data),
      button({ title: "Theme", onClick: toggleTheme, "aria-keyshortcuts": "t" }, icon("theme"), span("", "Theme"), kbd("", "t")),
      button(
        { title: "Shortcuts", onClick: () => showDialog(Shortcuts, {}), "aria-keyshortcuts": "?" },
        icon("keyboard"),
        span("", "Shortcuts"),
        kbd("", "?"),
      ),
    ),
    main(
      `view-${current.name}`,
      ["keys", "watch", "space"].includes(current.name) && h(ReadableRanges, { view: current.name, stale: staleRevision(route.query) }),
      loaded(settings, (data) => h(current.view, { query: route.query, settings: data })),
    ),
    openDialog,
  ];
}

adoptToken();
ignoreRepeats();
document.documentElement.dataset.theme =
  localStorage.getItem(THEME) ?? (matchMedia("(prefers-color-scheme: dark)").matches ? "dark" : "light");
render(h(App, null), /** @type {HTMLElement} */ (document.getElementById("app")));
