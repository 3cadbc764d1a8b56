/** @import { Coverage, ReviewedObject, SecretUser } from "./types.js" */
import { forgetReads, read, wherePermitted, withLabels } from "./api.js";
import { address, badge, detail, empty, field, h, input, note, problem, show, table, warning, when } from "./dom.js";
import { dateAndClock, inBrowserZone, plural, sentence } from "./format.js";
import { Panel } from "./panel.js";
import { remember } from "./place.js";

const maxRows = 500;

/** @param {URLSearchParams} parameters The form's first values. */
export function reviewPage(parameters) {
  /** @param {string} name @param {string} placeholder */
  const box = (name, placeholder) => input({ placeholder, value: parameters.get(name) ?? "" });
  const controls = { namespace: box("namespace", "that of the console"), resource: box("resource", "secret:shop/db"), since: box("since", "90d") };
  const typed = () => Object.fromEntries(Object.entries(controls).map(([name, { value }]) => [name, value.trim()]));
  const results = new Panel("Review", async () => {
    const query = typed();
    const ask = (/** @type {string} */ namespace) => read("review", { ...query, namespace, since: inBrowserZone(query.since) })
      .catch(withLabels([["--since", "Since"]]));
    const { resource, unused = [], kept = [], users, coverage } = await (query.namespace || query.resource ? ask(query.namespace) : wherePermitted(ask));
    /** @param {ReviewedObject} object */
    const nameOf = ({ kind, name }) => (["permit", "operator", "workload", "device"].includes(kind)
      ? name : h("a", { href: address("review", { ...query, resource: `${kind}:${name}` }) }, name));
    return [
      coverageOf(coverage),
      users ? [h("h3", {}, `Who may use ${resource}, and who did`), list(["Identity", "Action", "May", "#Did", "Last"], users, userCells, "Nobody.")] : [
        h("h3", {}, `Unused in ${resource.replace(":", " ")}`),
        list(["Name", "Kind", "Stored"], unused, (one) => [nameOf(one), one.kind, when(one.storedAt)], "Nothing counts as unused."),
        h("h3", {}, "Not used, but keep"),
        list(["Name", "Kind", "Why"], kept, (one) => [nameOf(one), one.kind, sentence(one.keepBecause ?? "")], "Nothing."),
      ],
    ];
  }, { once: true });
  const form = h("form", { class: "card", "aria-label": "Choose what to review" },
    h("div", { class: "fields" },
      field("Namespace", controls.namespace), field("Only this secret or key", controls.resource), field("Since (30d, 2026-01-31)", controls.since)),
    h("footer", {}, h("button", { class: "primary" }, "Review")));
  form.onsubmit = (event) => {
    event.preventDefault();
    remember(typed());
    forgetReads();
    void results.refresh();
  };
  return [form, results.element];
}

/**
 * @template Item
 * @param {string[]} headings
 * @param {Item[]} items
 * @param {(item: Item) => import("./dom.js").Content[]} cells
 * @param {string} ifEmpty
 */
const list = (headings, items, cells, ifEmpty) => (!items.length ? empty(ifEmpty) : [
  table(headings, items.slice(0, maxRows).map(cells)),
  items.length > maxRows && note(`And ${items.length - maxRows} more, which warder policy review lists.`),
]);

/** @param {SecretUser} user */
const userCells = ({ identity, action, may, permits, requests, lastAt }) => [
  identity, action, [badge(may.replace("-", " "), may === "no" ? "plain" : may === "yes" ? "good" : "warn"), detail(permits.join(", "))],
  requests.toLocaleString("en"), when(lastAt),
];

/** @param {Coverage} coverage */
const coverageOf = ({ since, until, requests, nodes, gaps }) => [
  note(`Covers ${plural(requests, "request")} from ${dateAndClock(since)} to ${dateAndClock(until)} on ${nodes.join(", ")}, with today's groups.`),
  gaps.map((gap) => warning(`not covered: ${gap}`)),
];

/** Returns an element that fills itself with the replay of a request for approval. Nobody has to wait for it. @param {string} hash */
export function replayOf(hash) {
  const element = h("div", { class: "replay" }, note("Replaying the recorded requests…"));
  /** @param {{ text: string, isWarning: boolean }} line */
  const draw = ({ text, isWarning }) => (isWarning ? warning : note)(sentence(text));
  read("replay", { hash }).then(
    ({ lines }) => show(element, lines && [h("h3", {}, "Replay of the recorded requests"), lines.map(draw)]),
    (/** @type {unknown} */ error) => show(element, problem(error)));
  return element;
}
