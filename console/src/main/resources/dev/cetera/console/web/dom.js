// Typed constructors of elements. Their children are text nodes or other elements, never markup.
import { h } from "preact";

/** @typedef {import("preact").ComponentChildren} Children */

/**
 * Returns the constructor of an element. Its first argument is the class, or all attributes.
 * @template {keyof import("preact").JSX.IntrinsicElements} K
 * @param {K} name
 * @returns {(attributes: string | import("preact").JSX.IntrinsicElements[K], ...children: Children[]) => import("preact").VNode<any>}
 */
function tag(name) {
  return (attributes, ...children) =>
    h(
      /** @type {string} */ (name),
      typeof attributes === "string" ? { class: attributes || undefined } : /** @type {{}} */ (attributes),
      ...children,
    );
}

export const a = tag("a");
export const button = tag("button");
export const code = tag("code");
export const dd = tag("dd");
export const details = tag("details");
export const dialog = tag("dialog");
export const div = tag("div");
export const dl = tag("dl");
export const dt = tag("dt");
export const form = tag("form");
export const h1 = tag("h1");
export const h2 = tag("h2");
export const header = tag("header");
export const img = tag("img");
export const input = tag("input");
export const kbd = tag("kbd");
export const label = tag("label");
export const li = tag("li");
export const main = tag("main");
export const mark = tag("mark");
export const nav = tag("nav");
export const p = tag("p");
export const path = tag("path");
export const pre = tag("pre");
export const section = tag("section");
export const span = tag("span");
export const summary = tag("summary");
export const svg = tag("svg");
export const table = tag("table");
export const tbody = tag("tbody");
export const td = tag("td");
export const textarea = tag("textarea");
export const th = tag("th");
export const thead = tag("thead");
export const tr = tag("tr");
export const ul = tag("ul");
