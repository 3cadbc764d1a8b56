/** @import { Content, NodeStatus } from "./types.js" */
import { alertSummary, openAlerts } from "./alerts.js";
import { ignoreDenial, namespaces, operator, read, seldom } from "./api.js";
import { pendingApprovals } from "./approvals.js";
import { total } from "./botstate.js";
import { badge, code, detail, empty, facts, h, note, table, warning, when } from "./dom.js";
import { rotationStatus } from "./due.js";
import { duration, enumText, fullName, plural, principalText, secondsUntil } from "./format.js";
import { haltList } from "./halts.js";
import { panel } from "./panel.js";
import { showsTrading } from "./trading.js";

const day = 86400;

export function overviewPage() {
  return [
    h("div", { class: "tiles" },
      tile("Nodes ready", nodesTile),
      showsTrading() && [tile("Trading", tradingTile), tile("Orders in an hour", ordersTile, "#bots")],
      tile("Alerts", alertsTile, "#alerts"),
      tile("Approvals", approvalsTile, "#approvals")),
    ...(showsTrading() ? [panel("Halts", haltList)] : []),
    panel("Open alerts", alertSummary),
    panel("Nodes and HSMs", nodeList),
    h("div", { class: "pair" }, panel("Backups", backups), panel("Expires soon", expiring)),
  ];
}

/** @param {string} title @param {() => Promise<Content>} load @param {string} [href] */
const tile = (title, load, href) => panel(title, load, { class: "card tile", href });

/** @param {string} value @param {string} tone @param {string} text */
const figure = (value, tone, text) => [h("p", { class: `figure ${tone}` }, value), note(text)];

/** @param {NodeStatus} node */
const isReady = ({ status }) => status && !status.sealed && !status.problems.length;

async function nodesTile() {
  const { nodes } = await read("nodes");
  const ready = nodes.filter(isReady).length;
  const leader = nodes.find((node) => node.status?.role === "NODE_ROLE_LEADER");
  return figure(`${ready} of ${nodes.length}`, ready === nodes.length ? "" : "bad", leader ? `${leader.id} leads` : "no node leads");
}

async function tradingTile() {
  const { halts } = await read("ListHalts");
  return halts.length ? figure(plural(halts.length, "halt"), "bad", "in force") : figure("Allowed", "", "nothing is halted");
}

async function ordersTile() {
  const { bots, warnings } = await read("orders");
  const [allowed, refused, failed] = [total(bots, "allowed"), total(bots, "refused"), total(bots, "failed") + total(bots, "unclear")];
  const text = `${refused.toLocaleString("en")} refused, ${failed.toLocaleString("en")} failed at the exchange${warnings.length ? "; some are missing" : ""}`;
  return figure((allowed + refused).toLocaleString("en"), "", text);
}

async function alertsTile() {
  const { alerts, hasMore } = await openAlerts();
  return figure(`${alerts.length}${hasMore ? "+" : ""}`, alerts.length ? "warn" : "", "open");
}

async function approvalsTile() {
  const { length } = await pendingApprovals();
  return figure(String(length), length ? "warn" : "", "waiting");
}

async function nodeList() {
  const { nodes } = await read("nodes");
  const ofBackups = (await read("GetBackupStatus").catch(() => undefined))?.warnings ?? []; // its own panel shows the error
  const isShownElsewhere = (/** @type {string} */ text) => ofBackups.includes(text) || text.startsWith("alerts are open");
  const warnings = new Set(nodes.flatMap((node) => node.status?.warnings ?? []).filter((text) => !isShownElsewhere(text)));
  return [
    table(["Node", "State", "HSM", "Version", "Started"], nodes.map(({ id, address, status, error }) => [
      [h("strong", {}, id), detail(address)],
      status ? [
        status.sealed ? badge("sealed", "bad") : status.problems.length ? badge("not ready", "bad") : badge("ready", "good"),
        " ", enumText(status.role, "NODE_ROLE"), ...status.problems.map((text) => detail(text)),
      ] : [badge("no answer", "bad"), detail(error)],
      status?.hsm ? [
        !status.hsm.healthy ? badge("failing", "bad") : status.hsm.software ? badge("files, no HSM", "warn") : badge("healthy", "good"),
        " ", !status.hsm.software && status.hsm.tokenLabel, !status.hsm.healthy && detail(status.hsm.detail),
      ] : "–",
      status?.version ?? "–",
      when(status?.startedAt),
    ])),
    [...warnings].map((text) => {
      const concerned = nodes.filter((node) => node.status?.warnings.includes(text));
      return warning(concerned.length < nodes.length ? `${concerned.map((node) => node.id).join(", ")}: ${text}` : text);
    }),
  ];
}

async function backups() {
  const { schedule, destination, verifiedTime, warnings } = await read("GetBackupStatus");
  return [
    facts([
      ["Schedule", schedule ? `every ${duration(parseFloat(schedule.every))}, kept for ${duration(parseFloat(schedule.keep))}` : badge("none", "warn")],
      ["Destination", destination ? code(destination) : badge("none", "warn")],
      ["Last verified backup", verifiedTime ? when(verifiedTime) : badge("none", "warn")],
    ]),
    warnings.map(warning),
  ];
}

async function expiring() {
  const [own, { nodes }, all, rotation] = await Promise.all([operator(), read("nodes"), namespaces(), rotationStatus("", seldom)]);
  const status = nodes.find(isReady)?.status;
  if (!status) throw new Error("no node is ready");
  const lists = await Promise.all(all.map((namespace) => read("ListDeviceCAs", { namespace }, seldom).catch(ignoreDenial)));
  const items = [
    ...status.endingCertificates.map(({ principal, notAfter }) => ({ what: "certificate", name: principalText(principal), notAfter }))
      .filter(({ name }) => name !== own.identity),
    ...(secondsUntil(own.notAfter) < 14 * day ? [{ what: "your certificate", name: own.identity, notAfter: own.notAfter }] : []),
    ...lists.flatMap((list) => list?.cas ?? [])
      .flatMap((ca) => (ca.notAfter && secondsUntil(ca.notAfter) < 90 * day ? { what: "device CA", name: fullName(ca), notAfter: ca.notAfter } : [])),
    ...rotation.exchangeKeys.flatMap((key) => (key.due && key.expiresAt ? { what: "API key of an exchange", name: fullName(key), notAfter: key.expiresAt } : [])),
  ].sort((a, b) => Date.parse(a.notAfter) - Date.parse(b.notAfter));
  const missing = rotation.warning && warning(rotation.warning);
  if (!items.length) return missing || empty("No certificate and no API key expires soon.");
  return [
    missing,
    table(["What", "Expires"], items.map(({ what, name, notAfter }) => [
      [name, detail(what)], [secondsUntil(notAfter) < 0 && badge("expired", "bad"), " ", when(notAfter)],
    ])),
    status.moreEndingCertificates > 0 && note(`And ${plural(status.moreEndingCertificates, "more certificate")}.`),
  ];
}
