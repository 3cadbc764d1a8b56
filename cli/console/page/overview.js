/** @import { Content } from "./types.js" */
import { alertSummary, openAlerts } from "./alerts.js";
import { read, seldom, wherePermitted } from "./api.js";
import { pendingApprovals } from "./approvals.js";
import { total } from "./botstate.js";
import { badge, code, detail, facts, h, note, table, warning, when } from "./dom.js";
import { expiring } from "./expiring.js";
import { amount, duration, enumText, plural } from "./format.js";
import { haltList } from "./halts.js";
import { isReady } from "./nodes.js";
import { panel } from "./panel.js";
import { may, showsBots, showsNodes, showsSecrets, showsTrading } from "./rights.js";
import { rotationList } from "./rotations.js";

// A permit can have conditions, so the nodes may refuse what `may` reports as possible.
const optional = true;

export function overviewPage() {
  return [
    h("div", { class: "tiles" },
      showsNodes() ? tile("Nodes ready", nodesTile) : showsSecrets() && tile("Secrets", secretsTile, "#secrets"),
      showsTrading() && [tile("Trading", tradingTile, showsBots() ? "#bots" : undefined), may("audit.read") && tile("Orders in an hour", ordersTile, "#bots")],
      may("alert.read") && tile("Alerts", alertsTile, "#alerts"),
      tile("Approvals", approvalsTile, "#approvals")),
    showsTrading() && panel("Halts", haltList, { optional }),
    may("alert.read") && panel("Open alerts", alertSummary, { optional }),
    showsSecrets() && may("system.status") && panel("Rotations", rotationList, { optional }),
    showsNodes() && panel("Nodes and HSMs", nodeList, { optional }),
    h("div", { class: "pair" }, may("backup.read") && panel("Backups", backups, { optional }), panel("Expires soon", expiring)),
  ].filter((part) => part !== false);
}

/** @param {string} title @param {() => Promise<Content>} load @param {string} [href] */
const tile = (title, load, href) => panel(title, load, { class: "card tile", href, optional });

/** @param {string} value @param {string} tone @param {string} text */
const figure = (value, tone, text) => [h("p", { class: `figure ${tone}` }, value), note(text)];

async function nodesTile() {
  const { nodes } = await read("nodes");
  const ready = nodes.filter(isReady).length;
  const leader = nodes.find((node) => node.status?.role === "NODE_ROLE_LEADER");
  return figure(`${ready} of ${nodes.length}`, ready === nodes.length ? "" : "bad", leader ? `${leader.id} leads` : "no node leads");
}

async function secretsTile() {
  const { total, needsFurtherSteps } = await read("secrets", { pageSize: 1 }, seldom);
  return figure(`${amount(total)}${needsFurtherSteps ? "+" : ""}`, "", "that you may see");
}

async function tradingTile() {
  const [{ halts }, listed] = await Promise.all([
    read("ListHalts"),
    wherePermitted((namespace) => read("ListBotStatuses", { namespace, allNamespaces: true })).catch(() => undefined), // halts must show
  ]);
  /** @param {string} state @param {string} words */
  const count = (state, words) => {
    const bots = listed?.bots.filter((bot) => bot.state === state) ?? [];
    return bots.length ? [`${plural(bots.length, "bot")} ${words}`] : [];
  };
  const troubles = [...count("blocked", "blocked"), ...count("failing", "failing")];
  if (halts.length) return figure(plural(halts.length, "halt"), "bad", ["in force", ...troubles].join(", "));
  if (troubles.length) return figure(troubles[0], "bad", [...troubles.slice(1), "nothing is halted"].join(", "));
  return listed ? figure("Allowed", "", "nothing is halted or blocked") : figure("No halt", "", "the states of the bots are unknown");
}

async function ordersTile() {
  const { bots, warnings } = await read("orders");
  const [allowed, refused, failed, unclear] = [total(bots, "allowed"), total(bots, "refused"), total(bots, "failed"), total(bots, "unclear")];
  const unanswered = bots.reduce((sum, { waiting }) => sum + waiting, unclear);
  const counts = [`${amount(refused)} refused`];
  if (failed) counts.push(`${amount(failed)} failed at the exchange`);
  if (unanswered) counts.push(`${amount(unanswered)} without a clear answer`);
  return figure(amount(allowed + refused), unanswered ? "warn" : "", counts.join(", ") + (warnings.length ? "; some are missing" : ""));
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
  const ofBackups = (may("backup.read") && (await read("GetBackupStatus").catch(() => undefined))?.warnings) || []; // its own panel shows the error
  const shownElsewhere = [...ofBackups, ...nodes.flatMap((node) => node.status?.listedWarnings ?? [])];
  const warnings = new Set(nodes.flatMap((node) => node.status?.warnings ?? []).filter((text) => !shownElsewhere.includes(text)));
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
