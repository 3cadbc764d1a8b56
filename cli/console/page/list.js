/** @import { Content } from "./dom.js" */
import { pager, searchBox } from "./dom.js";
import { Panel } from "./panel.js";
import { recall, remember } from "./place.js";

/**
 * @typedef {object} View
 * @property {string} search
 * @property {<Item>(items: Item[], draw: (shown: Item[]) => Content) => Content} page Draws the chosen page of the items, with its buttons.
 * @property {() => Promise<void>} refresh
 */

/**
 * Returns a panel for a list that the page reads as a whole, with pages and a search box.
 * @param {string} title
 * @param {string} searchLabel
 * @param {(view: View) => Promise<Content>} load
 * @param {Content} filters
 */
export function listPanel(title, searchLabel, load, perPage = 10, filters = undefined) {
  const key = searchLabel.toLowerCase().replaceAll(" ", "-"); // a page can have several lists
  let first = Math.max(0, parseInt(recall(`${key}-from`)) || 0);
  /** @param {number} start */
  const go = (start) => {
    first = start;
    remember({ [key]: view.search || undefined, [`${key}-from`]: first ? String(first) : undefined });
    void view.refresh();
  };
  /** @type {View} */
  const view = {
    search: recall(key),
    refresh: () => list.refresh(),
    page(items, draw) {
      if (first >= items.length) first = 0;
      const end = Math.min(first + perPage, items.length);
      return [
        draw(items.slice(first, end)),
        pager(`${first + 1} to ${end} of ${items.length}`, first > 0 && (() => go(first - perPage)), end < items.length && (() => go(end))),
      ];
    },
  };
  const box = searchBox(searchLabel, view.search, (text) => {
    view.search = text;
    go(0);
  });
  const list = new Panel(title, () => load(view), { tools: [filters, box] });
  return list.element;
}
