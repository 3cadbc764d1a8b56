// Builds elements. A string always becomes a text node or an attribute's value, never markup.
import { Failure } from "./api.js";
import { principalText, relative, sentence } from "./format.js";

/** @typedef {import("./types.js").Content} Content */
/** @typedef {Record<string, string | number | boolean | undefined | (() => unknown)>} Attributes */

/** Shows control characters, and those that reorder text, by their numbers. @param {string} text */
const visible = (text) =>
  text.replace(/(?![\n\t])[\p{Cc}\p{Bidi_Control}]/gu, (c) => `\\u${c.charCodeAt(0).toString(16).padStart(4, "0")}`);

/**
 * @template {keyof HTMLElementTagNameMap} Tag
 * @param {Tag} tag
 * @param {Attributes} attributes A function is the handler of clicks.
 * @param {Content[]} content
 */
export function h(tag, attributes = {}, ...content) {
  const element = document.createElement(tag);
  for (const [name, value] of Object.entries(attributes)) {
    if (typeof value === "function") element.onclick = () => void value();
    else if (value !== undefined && value !== false) element.setAttribute(name, value === true ? "" : String(value));
  }
  /** @param {Content} child */
  const add = (child) => {
    if (Array.isArray(child)) child.forEach(add);
    else if (child instanceof Node) element.append(child);
    else if (child || child === 0) element.append(visible(String(child)));
  };
  add(content);
  return element;
}

/**
 * Gives an element new content. It keeps the nodes that have not changed, and with them the focus and the selected text.
 * @param {Element} element
 * @param {Content[]} content
 */
export const show = (element, ...content) => updateChildren(element, h("div", {}, ...content));

/** @param {Element} shown @param {Element} wanted */
function updateChildren(shown, wanted) {
  const children = [...wanted.childNodes];
  while (shown.childNodes.length > children.length) shown.lastChild?.remove();
  children.forEach((next, i) => {
    const old = shown.childNodes[i];
    if (!old) {
      shown.append(next);
    } else if (old instanceof HTMLElement && next instanceof HTMLElement && old.tagName === next.tagName) {
      for (const { name } of [...old.attributes]) if (!next.hasAttribute(name)) old.removeAttribute(name);
      for (const { name, value } of next.attributes) if (old.getAttribute(name) !== value) old.setAttribute(name, value);
      old.onclick = next.onclick;
      updateChildren(old, next);
    } else if (!old.isEqualNode(next)) {
      old.replaceWith(next);
    }
  });
}

/** @param {string} text @param {() => unknown} onclick @param {Attributes} attributes */
export const button = (text, onclick, attributes = {}) => h("button", { type: "button", onclick, ...attributes }, text);

/** @param {string} text @param {"good" | "warn" | "bad" | "plain"} tone */
export const badge = (text, tone = "plain") => h("span", { class: `badge ${tone}` }, text);

/** @param {Content[]} content */
export const note = (...content) => h("p", { class: "note" }, ...content);

/** @param {Content[]} content */
export const empty = (...content) => h("p", { class: "empty" }, ...content);

/** @param {string} text */
export const warning = (text) => h("p", { class: "message warn" }, sentence(text));

/** A second line in a cell. @param {Content[]} content */
export const detail = (...content) => h("small", {}, ...content);

/** @param {string} text */
export const code = (text) => h("code", {}, text);

/** Indents the rest of a long line, so that it cannot pass for a line of its own. @param {Content[]} texts */
export const lines = (texts) => h("pre", {}, texts.map((text) => h("div", {}, text)));

/** Shows a time as "5 min ago". @param {string | undefined} time */
export const when = (time) => (time ? h("time", { datetime: time, title: new Date(time).toLocaleString() }, relative(time)) : "–");

/**
 * In a narrow window, each row becomes a block, and each cell shows its heading.
 * @param {string[]} headings One that begins with "#" is a column of numbers. An empty one is a column of buttons.
 * @param {Content[][]} rows
 */
export function table(headings, rows) {
  const columns = headings.map((text) => ({ label: text.replace("#", ""), class: text ? (text[0] === "#" ? "number" : undefined) : "actions" }));
  return h("table", {},
    h("thead", {}, h("tr", {}, columns.map((c) => h("th", { scope: "col", class: c.class }, c.label || h("span", { class: "unseen" }, "Actions"))))),
    h("tbody", {}, rows.map((cells) =>
      h("tr", {}, cells.map((cell, i) => h("td", { class: columns[i].class, "data-label": columns[i].label }, h("div", {}, cell)))))));
}

/** Leaves out the facts without a value. @param {[string, Content][]} pairs */
export const facts = (pairs) => h("dl", {}, pairs.filter(([, value]) => value).map(([name, value]) => [h("dt", {}, name), h("dd", {}, value)]));

/** @param {string} label @param {HTMLElement} control */
export const field = (label, control) => h("label", { class: "field" }, h("span", {}, label), control);

/** @param {Attributes} attributes */
export const input = (attributes = {}) => h("input", { autocomplete: "off", spellcheck: "false", autocapitalize: "off", ...attributes });

/** The browser neither remembers its text nor sends it to a spelling service. @param {Attributes} attributes */
export const textArea = (attributes) => h("textarea", { autocomplete: "off", spellcheck: "false", autocapitalize: "off", ...attributes });

/** @param {[string, string][]} options Values with their texts. */
export const select = (options, selected = "") =>
  h("select", {}, options.map(([value, text]) => h("option", { value, selected: value === selected }, text)));

/** @param {string} label @param {string} value @param {(text: string) => void} onchange */
export function searchBox(label, value, onchange) {
  const box = input({ type: "search", value, placeholder: label, "aria-label": label });
  let timer = 0;
  box.oninput = () => {
    clearTimeout(timer);
    timer = window.setTimeout(() => box.isConnected && onchange(box.value.trim()), 200);
  };
  return box;
}

/** Returns "equipe" for "Équipe". @param {string} text */
const folded = (text) => text.normalize("NFKD").replace(/\p{Mn}/gu, "").toLowerCase();

/** Reports whether each word of a search is in one of the texts. @param {string} search @param {string[]} texts */
export function matches(search, ...texts) {
  const all = folded(texts.join("\n"));
  return folded(search).split(/\s+/).every((word) => all.includes(word));
}

/**
 * A button without a handler stays focusable, so that the keyboard's place is not lost on the last page.
 * @param {string} position
 * @param {false | (() => unknown)} previous
 * @param {false | (() => unknown)} next
 */
export const pager = (position, previous, next, texts = ["Previous", "Next"]) =>
  (previous || next) && h("div", { class: "pager" }, h("span", {}, position),
    [previous, next].map((onclick, i) => h("button", { type: "button", onclick, "aria-disabled": !onclick && "true" }, texts[i])));

/** @param {import("./types.js").EarlierRejection | undefined} rejection */
export const rejectedBefore = (rejection) => rejection && h("p", { class: "message bad" },
  `${principalText(rejection.rejectedBy)} rejected the same request `, when(rejection.rejectedAt), ".",
  detail(rejection.reason ? `Reason: ${rejection.reason}` : "No reason was given."));

/** Shows an error's cause and the next step. @param {unknown} error */
export function problem(error) {
  const report = error instanceof Failure ? error.report : { message: error instanceof Error ? error.message : String(error) };
  if (report.approval) {
    return h("div", { class: "stack" },
      rejectedBefore(report.earlierRejection),
      h("p", { class: "message warn", role: "alert" },
        "Nothing was done yet: others must approve this first. They see the request on their page Approvals. Then repeat it unchanged.",
        detail("Request ", code(report.approval))));
  }
  return h("p", { class: "message bad", role: "alert" }, sentence(report.message),
    report.policies && detail("Policies: ", report.policies.join(", ")),
    report.next && detail(sentence(report.next)));
}

/** Returns the address of a page. @param {string} page @param {Record<string, string>} parameters */
export const address = (page, parameters) => `#${page}?${new URLSearchParams(parameters)}`;
