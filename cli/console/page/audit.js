/** @import { AuditRecord, Content, Explanation } from "./types.js" */
import { act, announce, showFailure } from "./action.js";
import { forgetReads, read, withLabels } from "./api.js";
import { ask } from "./dialog.js";
import { address, badge, button, code, detail, empty, facts, field, h, input, lines, note, pager, problem, select, show, table, warning } from "./dom.js";
import { dateAndClock, inBrowserZone, plural, sentence } from "./format.js";
import { Panel } from "./panel.js";
import { remember } from "./place.js";
import { may } from "./rights.js";

const withFormLabels = withLabels([["--since", "Since"], ["--until", "Until"]]);

/** @param {URLSearchParams} parameters The filter's first values. */
export function auditPage(parameters) {
  /** @param {string} name @param {string} placeholder */
  const box = (name, placeholder, fallback = "") => input({ placeholder, value: parameters.get(name) ?? fallback });
  const controls = {
    since: box("since", "the beginning", "1h"),
    until: box("until", "now"),
    identity: box("identity", "workload:trading/grid"),
    action: box("action", "credential.use"),
    resource: box("resource", "secret:shop/db"),
    request: box("request", ""),
    decision: select([["", "Any"], ["deny", "Denied"], ["allow", "Allowed"]], parameters.get("decision") ?? ""),
  };
  const ownReads = input({ type: "checkbox", checked: parameters.has("own-reads") });
  const typed = () => Object.fromEntries(Object.entries(controls).map(([name, { value }]) => [name, value.trim()]));
  const readForm = () => ({ ...typed(), since: inBrowserZone(typed().since), until: inBrowserZone(typed().until, 1), ownReads: ownReads.checked });
  let filter = readForm();
  /** @type {string[]} The time before which each page after the first ends. */
  let ends = parameters.get("before")?.split(" ") ?? [];
  /** @param {string[]} next */
  const go = (next) => {
    ends = next;
    remember({ before: ends.join(" ") || undefined });
    void results.refresh();
  };
  const results = new Panel("Records", async () => {
    const { records, older, missing } = await read("searchAudit", ends.length ? { ...filter, until: ends.at(-1) } : filter)
      .catch(withFormLabels);
    return [
      missing && warning(missing),
      !records.length ? empty("No records match.") : table(["Time", "Identity", "Action", "Decision", ""], records.map((record) => [
        h("span", { class: "time" }, dateAndClock(record.time)),
        unbroken(record.identity || "–"),
        unbroken(record.action || record.method.split("/").at(-1), record.method.endsWith("/outcome") && " (outcome)", detail(record.resource)),
        [decision(record), record.why && detail(sentence(record.why))],
        button("Details", () => showRecord(record), { "aria-label": `Details of ${record.request}` }),
      ])),
      pager(`Page ${ends.length + 1}`, ends.length > 0 && (() => go(ends.slice(0, -1))), older ? () => go([...ends, older]) : false, ["Newer", "Older"]),
    ];
  }, { once: true });
  /** @type {HTMLFormElement} */
  const form = h("form", { class: "card", "aria-label": "Search the audit log" },
    h("div", { class: "fields" },
      field("Since (7d, 2026-01-31)", controls.since), field("Until", controls.until), field("Identity", controls.identity), field("Action", controls.action),
      field("Resource", controls.resource), field("Request or incident ID", controls.request), field("Decision", controls.decision)),
    h("footer", {},
      h("label", { class: "check" }, ownReads, "Include my own reads"),
      button("Export as CSV", () => exportRecords(form, readForm())), h("button", { class: "primary" }, "Search")));
  form.onsubmit = (event) => {
    event.preventDefault();
    filter = readForm();
    remember({ ...typed(), "own-reads": ownReads.checked ? "yes" : undefined });
    forgetReads();
    go([]);
  };
  return [form, results.element];
}

/** Keeps a long reason in another column from breaking a name. @param {Content[]} content */
const unbroken = (...content) => h("div", { class: "unbroken" }, ...content);

/** @param {AuditRecord} record */
const decision = (record) => (record.decision === "deny" ? badge(record.reason.replaceAll("-", " "), "bad") : badge("allowed")); // not green: the exchange can still reject an order

/** @param {Explanation["findings"][number]} finding */
function bearing({ applies, requires, forbids }) {
  if (!applies) return "would permit it if";
  if (requires) return "requires further steps";
  return forbids ? "forbids it" : "permits it";
}

/** @param {Explanation} explanation */
function explanationView({ decision, errors, lacksToken, findings }) {
  const isPermitted = decision === "DECISION_ALLOW";
  return [
    h("h3", {}, "Under the present policies"),
    decision !== "DECISION_UNSPECIFIED" && h("p", {}, isPermitted ? "The action is permitted now." : "It is still denied."),
    lacksToken && h("p", {}, "The request also needs a token, and no permit for token.issue covers it."),
    errors.map(warning),
    findings.map((finding) => h("p", {}, code(finding.policy), ` ${bearing(finding)}`, finding.parts.map((part) => detail(code(part))))),
    decision === "DECISION_DENY" && !findings.length && note("No permit comes close. It needs a new permit, or a role."),
  ];
}

/** Returns an element that fills itself with what the policies say about a denied request. @param {AuditRecord} record */
function explanationOf({ request, time }) {
  const element = h("div", { class: "replay" }, note("Testing the request against the present policies…"));
  read("explainDenial", { request, time }).then(
    (explanation) => show(element, explanationView(explanation)),
    (/** @type {unknown} */ error) => show(element, problem(error)));
  return element;
}

/** @param {AuditRecord} record */
function whyDenied(record) {
  const cause = (/** @type {string} */ next) => h("p", { class: "message bad" }, sentence(record.why), detail(sentence(next)));
  if (record.reason !== "permission-denied") return cause(record.advice);
  if (!record.action || !record.identity) return cause("");
  return may("policy.test") ? [cause(""), explanationOf(record)] : cause("An operator with policy.test sees here which permit is missing.");
}

/** @param {AuditRecord} record */
const showRecord = (record) => ask(record.decision === "deny" ? "Why this was denied" : "Audit record", [
  record.why && whyDenied(record),
  record.reason === "trading-halted" && record.why.endsWith("...") &&
    note("This record has only the start of the reason. ", h("a", { href: address("audit", { action: "trading.halt", since: "", until: record.time }) },
      "See the halt's own record")),
  facts([
    ["Time", `${dateAndClock(record.time)} on node ${record.node}`], ["Identity", record.identity], ["From", record.address], ["Action", record.action],
    ["Resource", record.resource], ["Decision", decision(record)], ["Policies", record.policies.join(", ")], ["Call", record.method], ["Request", code(record.request)],
  ]),
  lines(record.facts),
]);

/** @param {HTMLElement} form @param {object} filter */
async function exportRecords(form, filter) {
  form.setAttribute("aria-busy", "true");
  const result = await act("exportAudit", filter).catch(withFormLabels).catch(showFailure);
  form.removeAttribute("aria-busy");
  if (!result) return;
  const href = URL.createObjectURL(new Blob([result.csv], { type: "text/csv" }));
  h("a", { href, download: `warder-audit-${new Date().toLocaleDateString("sv")}.csv` }).click(); // Swedish has the year first
  setTimeout(() => URL.revokeObjectURL(href), 60_000);
  announce(`Exported ${plural(result.count, "record")}.`, result.missing ? [result.missing] : []);
}
