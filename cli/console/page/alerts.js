/** @import { Alert } from "./types.js" */
import { act, done, outdated, readLatest } from "./action.js";
import { nextStep } from "./alertsteps.js";
import { operator, read, wherePermitted } from "./api.js";
import { ask } from "./dialog.js";
import { address, badge, button, code, detail, empty, facts, field, h, input, matches, note, table, when } from "./dom.js";
import { dateAndClock, enumText, plural, principalText, sentence } from "./format.js";
import { listPanel } from "./list.js";
import { may } from "./rights.js";

/** @param {Alert} alert */
const stateOf = (alert) => enumText(alert.state, "ALERT_STATE");

/** @param {Alert} alert */
const subjectOf = (alert) => principalText(alert.identity) || alert.credential || alert.symbol || alert.namespace;

/** @param {Alert} alert */
const stateBadge = (alert) => badge(stateOf(alert), stateOf(alert) === "open" ? "warn" : "plain");

/** Returns the newest alerts of all namespaces, and whether there are older ones. @param {string} [state] */
async function newest(state) {
  const { alerts, nextPageToken } = await wherePermitted((namespace) => read("ListAlerts", { namespace, allNamespaces: true, state, pageSize: 500 }));
  return { alerts, hasMore: nextPageToken !== "" };
}

export const openAlerts = () => newest("ALERT_STATE_OPEN");

/** @param {Alert} alert */
const isAcknowledged = (alert) => stateOf(alert) === "acknowledged";

/** @param {Alert} alert */
const mayAcknowledge = (alert) => !isAcknowledged(alert) && may("alert.acknowledge");

/** @param {Alert} alert */
function alertCells(alert) {
  const verb = mayAcknowledge(alert) ? "Acknowledge" : "Show";
  return [
    h("div", { class: "name" }, h("strong", {}, alert.kind), detail(subjectOf(alert))),
    [
      sentence(alert.summary),
      detail(sentence(alert.outcome)),
      !isAcknowledged(alert) && h("div", { class: "step" }, h("strong", {}, "Next: "), nextStep(alert)),
    ],
    stateBadge(alert),
    when(alert.lastSeenAt),
    button(mayAcknowledge(alert) ? `${verb}…` : verb, () => review(alert), { "aria-label": `${verb} ${alert.kind} ${subjectOf(alert)}` }),
  ];
}

/** @param {Alert[]} alerts */
const alertTable = (alerts) => table(["Alert", "What was seen", "State", "Last seen", ""], alerts.map(alertCells));

/** The newest open alerts, for the overview. */
export async function alertSummary() {
  const { alerts } = await openAlerts();
  if (!alerts.length) return empty("No alert is open.");
  return [alertTable(alerts.slice(0, 5)), alerts.length > 5 && note(h("a", { href: "#alerts" }, "See all alerts"))];
}

export const alertsPage = () => [listPanel("Alerts", "Search alerts", async ({ search, page }) => {
  const [open, all] = await Promise.all([openAlerts(), newest()]);
  const found = [...open.alerts, ...all.alerts.filter((alert) => stateOf(alert) !== "open")]
    .filter((alert) => matches(search, `${alert.namespace}/${alert.id}`, alert.kind, subjectOf(alert), alert.credential, alert.summary, stateOf(alert)));
  return [
    found.length ? page(found, alertTable) : empty(search ? "No alert matches." : "There are no alerts."),
    all.hasMore && note("Older alerts are left out. ", code("warder alert list"), " shows them."),
  ];
})];

/** @param {Alert} alert */
function review(alert) {
  const { namespace, id } = alert;
  const text = input({ maxlength: 256 });
  const checkShown = async () => { // not the count, which grows as long as the cause lasts
    const { alert: present } = await readLatest("GetAlert", { namespace, id });
    if (present.response !== alert.response || present.outcome !== alert.outcome) {
      throw outdated(`the response to the alert has changed meanwhile: ${present.outcome}`);
    }
  };
  const acknowledge = {
    text: "Acknowledge",
    async run() {
      const typed = text.value.trim();
      const { alert: stored } = await act("AcknowledgeAlert", { namespace, id, note: typed }, checkShown);
      const by = principalText(stored.acknowledgedBy); // the node keeps the first acknowledgement
      if (by !== (await operator()).identity || stored.note !== typed) {
        const theirs = stored.note ? `with the note "${stored.note}"` : "without a note";
        throw outdated(`${by} has already acknowledged the alert, ${theirs}.${typed && " Your note is not stored."}`);
      }
      done(`Acknowledged the alert about ${subjectOf(alert)}.`);
    },
  };
  const evidence = alert.evidence.map(({ nodeId, requestId, time }) => {
    const since = new Date(Date.parse(time) - 60_000).toISOString(); // spares the nodes a search of their whole logs
    return h("div", {}, h("a", { href: may("audit.read") && address("audit", { request: requestId, since }) }, `${dateAndClock(time)} on node ${nodeId}`));
  });
  return ask(`${alert.kind}: ${subjectOf(alert)}`, [
    h("p", { class: "message warn" }, sentence(alert.summary)),
    facts([
      ["Next step", !isAcknowledged(alert) && nextStep(alert)],
      ["State", stateBadge(alert)],
      ["Credential", alert.credential],
      ["Symbol", alert.symbol],
      ["Raised", [when(alert.raisedAt), `, seen ${plural(alert.count, "time")}`]],
      ["Response", [enumText(alert.response, "ALERT_RESPONSE"), detail(sentence(alert.outcome))]],
      ["Audit records", evidence.length ? evidence : "none"],
      ["Acknowledged by", principalText(alert.acknowledgedBy)],
      ["Note", alert.note],
      ["ID", code(`${namespace}/${id}`)],
    ]),
    mayAcknowledge(alert) && [field("Note", text), note("Acknowledging ends the alert's throttle. It resumes no trading and enables no identity.")],
  ], ...(mayAcknowledge(alert) ? [acknowledge] : []));
}
