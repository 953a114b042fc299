// A live line chart with one series for each member.
import { useLayoutEffect, useRef } from "preact/hooks";
import uPlot from "uplot";
import { div, span } from "../dom.js";
import { clock, seriesColor } from "../format.js";

const HEIGHT = 140;
const MIN_SPAN_SECONDS = 30;
const FONT = "11px Inter, system-ui, sans-serif";

/**
 * @typedef {object} ChartProps
 * @property {number[]} times in seconds
 * @property {{name: string, values: (number | null)[]}[]} series
 * @property {(value: number) => string} format
 * @property {boolean} [steps] whether the values are whole numbers that change in steps
 */

/**
 * @param {ChartProps} props
 * @returns {uPlot.Options}
 */
function options({ series, format, steps }) {
  const axis = { stroke: "#858c9c", font: FONT, ticks: { show: false } };
  return {
    width: 0,
    height: HEIGHT,
    padding: [10, 26, 0, 0],
    legend: { show: false },
    cursor: { show: false },
    scales: {
      x: { range: (_, min, max) => [Math.min(min, max - MIN_SPAN_SECONDS), max] },
      y: { range: (_, _min, max) => [0, steps ? (max ?? 0) + 1 : (max || 1) * 1.15] },
    },
    axes: [
      { ...axis, size: 26, space: 80, grid: { show: false }, values: (_, ticks) => ticks.map((time) => clock(1000 * time)) },
      {
        ...axis,
        size: 60,
        grid: { stroke: "#858c9c26", width: 1 },
        ...(steps && { incrs: [1, 2, 5, 10, 50, 100, 1000, 10000] }),
        values: (_, ticks) => ticks.map(format),
      },
    ],
    series: [
      {},
      ...series.map((_, index) => ({
        stroke: seriesColor(index),
        width: 1.75,
        ...(steps && { paths: uPlot.paths.stepped?.({ align: 1 }) }),
        points: { show: false },
      })),
    ],
  };
}

/** @param {ChartProps} props */
export function Chart(props) {
  const { times, series, format } = props;
  const host = useRef(/** @type {HTMLDivElement | null} */ (null));
  const plot = useRef(/** @type {uPlot | null} */ (null));
  useLayoutEffect(() => {
    const element = /** @type {HTMLDivElement} */ (host.current);
    const created = new uPlot({ ...options(props), width: element.clientWidth }, undefined, element);
    const resize = new ResizeObserver(() => created.setSize({ width: element.clientWidth, height: HEIGHT }));
    resize.observe(element);
    plot.current = created;
    return () => {
      resize.disconnect();
      created.destroy();
    };
  }, [series.length]);
  useLayoutEffect(() => plot.current?.setData([times, ...series.map(({ values }) => values)]));
  const legend = series.map(({ name, values }, index) => {
    const latest = values.at(-1) ?? null;
    const swatch = span({ class: "swatch", style: { background: seriesColor(index) } });
    return span("", swatch, name, span("reading", latest === null ? "–" : format(latest)));
  });
  return div("chart", div({ ref: host, class: "plot" }), div("legend", legend));
}
