/** @import { Account, Halt, Order, Orders } from "./types.js" */
/** @import { Bot } from "./botlist.js" */
/** @import { View } from "./list.js" */
import { act, done } from "./action.js";
import { ignoreDenial, read, seldom } from "./api.js";
import { assignCoins, describeUnconfirmed, unconfirmedCoins } from "./assign.js";
import { botKey, botName, findBots, haltsOf } from "./botlist.js";
import { failedView, resultBadge, resultText, stateView } from "./botstate.js";
import { chart } from "./chart.js";
import { closePositions } from "./close.js";
import { ask } from "./dialog.js";
import { address, badge, button, code, detail, empty, field, h, input, matches, note, table, warning, when } from "./dom.js";
import { amount, clock, exact, fullName, parsePrincipal, principalText, sentence, withSeparators } from "./format.js";
import { halt } from "./halts.js";
import { daysPanel, equityPanel, fillsPanel, resultsPanel } from "./journal.js";
import { changeLimit, removeOwnLimit } from "./limitform.js";
import { limitView } from "./limits.js";
import { listPanel } from "./list.js";
import { panel } from "./panel.js";
import { recall, remember } from "./place.js";
import { resumeBot } from "./resume.js";
import { may, showsHalt } from "./rights.js";

/** @param {Bot} bot */
const idOf = (bot) => `${bot.identity} ${fullName(bot.credential)}`.trim();

export function botsPage() {
  const details = h("div", { class: "stack" });
  let selected = "";
  /** @param {Bot} bot */
  const choose = (bot) => {
    selected = idOf(bot);
    details.replaceChildren(...botDetails(bot));
  };
  const list = listPanel("Bots", "Search bots", async ({ search, page, refresh }) => {
    const [{ bots, orders }, halted] = await Promise.all([findBots(), read("ListHalts").catch(ignoreDenial)]);
    if (!bots.length) return empty("There are no bots that you may see. Add one with ", code("warder bot add"), ".");
    if (!selected) choose(bots.find((bot) => idOf(bot) === recall("bot")) ?? bots[0]);
    const found = bots.filter((bot) => matches(search, bot.identity, fullName(bot.credential), bot.credential.profile));
    if (!found.length) return empty("No bot matches.");
    return page(found, (shown) => table(["Bot and account", "State", "#Orders in an hour", "#Refused", "#Failed", "Last order", ""], shown.map((bot) => {
      const counts = orders?.bots.filter(({ identity, credential }) => identity === bot.identity && ["", fullName(bot.credential)].includes(credential)) ?? [];
      const { namespace, name, profile, environment } = bot.credential;
      const scope = bot.identity ? { identity: parsePrincipal(bot.identity) } : { namespace, credential: name };
      const select = () => {
        remember({ bot: idOf(bot) });
        choose(bot);
        return refresh();
      };
      return [
        h("div", { class: "name" }, button(botName(bot), select, { class: "link", "aria-current": selected === idOf(bot) && "true" }),
          detail(bot.identity ? fullName(bot.credential) : "no bot has used it lately"), detail(profile, environment && `, ${environment}`)),
        [bot.status ? stateView(bot.status, selected === idOf(bot)) : halted ? state(bot, haltsOf(bot, halted.halts)) : "–", bot.isObserved && detail("limit not enforced")],
        orders ? amount(counts.reduce((sum, { allowed, refused }) => sum + allowed + refused, 0)) : "–",
        orders ? amount(counts.reduce((sum, { refused }) => sum + refused, 0)) : "–",
        orders ? failedView(counts) : "–",
        when(counts.flatMap(({ last }) => last ?? []).sort().at(-1)),
        h("div", { class: "buttons" },
          showsHalt() && button("Halt", () => halt(scope, (halts) => haltsOf(bot, halts)), { "aria-label": `Halt ${botName(bot)}` }),
          may("trading.close") && button("Close", () => closePositions(bot), { "aria-label": `Close the positions of ${botName(bot)}` }),
          may("trading.resume") && button("Resume", () => resumeBot(bot, bots), { "aria-label": `Resume ${botName(bot)}`, class: halted && !haltsOf(bot, halted.halts).length && "quiet" })),
      ];
    })));
  }, 8);
  return [list, details];
}

/** For a row to which the nodes give no state. @param {Bot} bot @param {Halt[]} halts */
function state(bot, halts) {
  const whole = halts.filter(({ scope }) => !scope?.symbol);
  if (bot.isDisabled) return badge("disabled", "bad");
  if (whole.some(({ reduceOnly }) => !reduceOnly)) return badge("halted", "bad");
  if (whole.length) return badge("reduce-only", "warn");
  return [badge("not halted"), halts.length > 0 && detail("a symbol is halted")];
}

/** @param {Bot} bot */
function botDetails(bot) {
  const { namespace, name } = bot.credential;
  const account = () => read("GetAccount", { namespace, name });
  const orders = () => read("orders", botKey(bot));
  const seesAccount = may("limit.read");
  return [
    h("h2", { class: "subject" }, botName(bot)),
    ...(seesAccount && bot.identity ? [panel("What it can lose if it is stolen", () => worstCase(bot))] : []),
    h("div", { class: "pair" }, seesAccount && [resultsPanel(bot), equityPanel(bot)]),
    h("div", { class: "pair" },
      may("audit.read") && panel("Orders in each minute", async (body) => {
        const { firstMinute, minutes } = await orders();
        const totals = minutes.map(({ allowed, refused }) => allowed + refused);
        if (!totals.some(Boolean)) return empty("No orders in the last hour.");
        const x = minutes.map((_, i) => firstMinute + i + 0.5);
        return [
          await chart(body, `Orders in each minute of the last hour, at most ${Math.max(...totals)}`, [
            { class: "refused", isBars: true, x, y: totals }, { class: "allowed", isBars: true, x, y: minutes.map(({ allowed, failed, unclear }) => allowed - failed - unclear) },
          ]),
          note(h("span", { class: "legend allowed" }, "accepted"), h("span", { class: "legend refused" }, "refused or failed")),
        ];
      }),
      seesAccount && panel("Change of equity today", async (body) => equity(body, bot, await read("GetAccount", { namespace, name, withLossHistory: true })))),
    h("div", { class: "pair" },
      h("div", { class: "stack" },
        seesAccount && panel("Limits", async () => limits(bot, await account())),
        may("audit.read", "token.revoke") && panel("Leases in use",
          async () => (may("audit.read") ? leases((await orders()).leases) : note("The list of leases needs audit.read.")),
          { tools: may("token.revoke") && button("Revoke by ID", () => revokeLease("")) })),
      h("div", { class: "stack" },
        seesAccount && panel("Positions of the account", async () => positions(bot, await account())),
        may("audit.read") && listPanel("Latest orders", "Search orders", async (view) => latestOrders(await orders(), view)))),
    h("div", { class: "pair uneven" }, seesAccount && [daysPanel(bot), fillsPanel(bot)]),
  ];
}

/** The node may ask the exchange for this, so the page keeps it for longer. @param {Bot} bot */
async function worstCase({ identity, credential: { namespace, name } }) {
  const { worstCase: worst } = await read("GetAccount", { namespace, name, equityFor: parsePrincipal(identity) }, seldom);
  if (!worst) return empty("The node does not say.");
  return [
    h("p", {}, h("strong", {}, sentence(withSeparators(worst.summary)))),
    worst.otherCoins && h("p", {}, sentence(withSeparators(worst.otherCoins))),
    worst.nextStep && note(`To lower that: ${worst.nextStep}`),
  ];
}

/** @param {Orders} report @param {View} view */
function latestOrders({ orders, warnings }, { search, page }) {
  const found = orders.filter((order) => matches(search, order.what, resultText(order), order.why, order.outcome));
  return [warnings.map(warning), found.length ? page(found, orderTable) : empty(orders.length ? "None of the latest orders matches." : "No orders in the last hour.")];
}

/** @param {Order[]} orders */
const orderTable = (orders) => table(["Time", "Order", "Result"], orders.map((order) => [
  h("a", { href: address("audit", { request: order.request, since: "1d" }), class: "time" }, clock(order.time)),
  [order.what, detail(order.refusal ? sentence(order.why) : order.outcome || "Warder has allowed it")],
  resultBadge(order),
]));

/** @param {Bot} bot @param {Account} account */
async function limits(bot, account) {
  const { namespace, name } = bot.credential;
  const all = (await read("ListLimits", { namespace })).limits.filter((limit) => limit.name === name);
  const ofAccount = all.find(({ identity }) => !identity);
  return [...new Set(["", bot.identity])].map((identity) => {
    const limit = all.find((one) => principalText(one.identity) === identity);
    const whose = identity ? "this bot alone" : `all bots of ${namespace}/${name}`;
    const owner = { namespace, name, identity: identity ? parsePrincipal(identity) : undefined };
    const verb = limit ? "Change" : "Set";
    const buttons = h("div", { class: "buttons" },
      limit?.identity && button("Remove", () => removeOwnLimit(owner, ofAccount), { "aria-label": `Remove the limit for ${whose}` }),
      button(verb, () => changeLimit(owner, Boolean(limit), ofAccount), { "aria-label": `${verb} the limit for ${whose}` }));
    return h("div", { class: "limit" },
      h("header", {}, h("h3", {}, `For ${whose}`, !limit && ": no limit"), may("limit.write") && buttons),
      limit && limitView(limit, account),
      limit?.identity && limit.maxPosition && note("On spot, the position is the bot's own. In other markets, it is the account's."));
  }).concat(all.length ? [h("div", { class: "note" }, "Nodes reserve large parts of a limit for their next orders. Fills has what was traded.")] : []);
}

const maxGap = 10; // minutes; the cluster stores a reading every 5, and the line has a gap where there is none

/** @param {HTMLElement} body @param {Bot} bot @param {Account} account */
async function equity(body, { currency }, { readAt, loss, lossSince, lossHistory }) {
  if (!readAt || !lossSince) return empty("Warder follows the equity of accounts that have a daily loss limit or a maximum drawdown.");
  const readings = [...lossHistory.filter((one) => one.readAt !== readAt), { readAt, loss }];
  const [times, gains] = [readings.map((one) => Date.parse(one.readAt) / 60_000), readings.map((one) => -Number(one.loss) || 0)];
  const starts = times.flatMap((time, i) => (i === 0 || time - times[i - 1] > maxGap ? i : []));
  const lines = starts.map((start, i) => ({ class: "line", x: times.slice(start, starts[i + 1]), y: gains.slice(start, starts[i + 1]) }))
    .filter(({ x }) => x.length > 1);
  const text = `${Number(loss) > 0 ? "A loss" : "A gain"} of ${amount(Math.abs(Number(loss)), currency)} since ${clock(lossSince)}`;
  return [lines.length ? await chart(body, text, lines) : empty("The chart begins with the next reading of the account."), note(h("strong", {}, text))];
}

/** @param {Bot} bot @param {Account} account */
function positions(bot, account) {
  const { readAt, positions: held, coins } = account;
  const unconfirmed = unconfirmedCoins(bot, account);
  const own = coins.filter(({ identity }) => principalText(identity) === bot.identity);
  if (!readAt) return empty("The account was not read yet. Warder reads it while bots trade under a limit on position or loss.");
  return [
    !held.length ? empty("No positions.") : table(["Symbol", "Side", "#Value, with open orders"],
      held.map(({ symbol, market, side, value, unknownOutcomeValue: unknown }) => [
        [symbol, detail(market)],
        side === "buy" ? "long" : "short",
        [amount(value, bot.currency), unknown && detail(`${amount(unknown, bot.currency)} of it has an unknown outcome`)],
      ])),
    unconfirmed.map((one) => warning(describeUnconfirmed(bot, one))),
    unconfirmed.length > 0 && may("limit.write") && h("div", {}, button("Assign coins…", () => assignCoins(bot, unconfirmed))),
    note(own.length > 0 && `The bot's own coins: ${own.map(({ quantity, symbol }) => `${exact(quantity)} of ${symbol}`).join(", ")}. `, "Read ", when(readAt), "."),
  ];
}

/** @param {Record<string, string>} used The last use, by ID. */
function leases(used) {
  const rows = Object.entries(used).map(([id, time]) => [
    code(id), when(time), may("token.revoke") && button("Revoke", () => revokeLease(id), { "aria-label": `Revoke lease ${id}` }),
  ]);
  return rows.length ? table(["ID", "Last use", ""], rows) : empty("No lease was used in the last hour.");
}

/** @param {string} known The lease's ID. If it is empty, the dialog asks for one. */
function revokeLease(known) {
  const id = input({ required: true, value: known });
  return ask("Revoke the lease?", [
    known ? h("p", {}, code(known)) : field("ID of the lease", id),
    h("p", {}, "Every node refuses all requests with it, also exits and cancellations. This cannot be undone."),
    note("The bot's certificate stays valid, so the bot can get a new lease. To stop the bot, halt it."),
  ], {
    text: "Revoke lease",
    isDangerous: true,
    async run() {
      const { owner, onlyWithin } = await act("RevokeLease", { id: id.value.trim() });
      if (owner) done(`Revoked the lease of ${owner}.`);
      else done("Stored the revocation.", [`The ID names no owner, so check that it is right.${onlyWithin && ` It counts only within ${onlyWithin}.`}`]);
    },
  });
}
