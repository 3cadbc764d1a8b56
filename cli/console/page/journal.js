// What the cluster has recorded of an account: its equity, its daily results, and its fills.
/** @import { DailyResult, Fills, Journal } from "./types.js" */
/** @import { Bot } from "./botlist.js" */
/** @import { View } from "./list.js" */
import { read, seldom } from "./api.js";
import { chart } from "./chart.js";
import { detail, empty, h, input, matches, note, select, table, warning } from "./dom.js";
import { amount, clock, dayText, exact, fullName, parsePrincipal, plural, signed } from "./format.js";
import { listPanel } from "./list.js";
import { Panel } from "./panel.js";

const oneDay = 86_400_000; // milliseconds
const keptDays = 90;

/** @param {Bot} bot */
const readJournal = ({ credential: { namespace, name } }) => read("GetResults", { namespace, name }, seldom);

/** @param {Journal} journal */
const nothingYet = ({ notRecorded }) => empty(notRecorded ? `${notRecorded}.` : "The account was not read yet.");

/** @param {Bot} bot */
export function equityPanel(bot) {
  const range = select([["1", "24 hours"], ["7", "7 days"], ["30", "30 days"], [String(keptDays), `${keptDays} days`]], String(keptDays));
  range.setAttribute("aria-label", "Period of the equity");
  const view = new Panel("Equity of the account", async (body) => {
    const journal = await readJournal(bot);
    const points = journal.equity.filter(({ readAt }) => Date.now() - Date.parse(readAt) <= Number(range.value) * oneDay);
    if (!points.length) return journal.equity.length ? [empty("No readings in this period."), journal.notRecorded && warning(journal.notRecorded)] : nothingYet(journal);
    const starts = points.flatMap(({ afterGap }, i) => (i === 0 || afterGap ? i : []));
    const lines = starts.map((start, i) => points.slice(start, starts[i + 1])).map((line) => (line.length > 1 ? line : [line[0], line[0]]))
      .map((line) => ({ class: "line", x: line.map(({ readAt }) => Date.parse(readAt) / 60_000), y: line.map(({ equity }) => Number(equity)) }));
    const last = points[points.length - 1];
    const text = `${amount(last.equity, bot.currency)} on ${dayText(last.readAt)}, ${clock(last.readAt)}`;
    return [
      await chart(body, `Equity: ${text}`, lines, { withoutZero: true }),
      note(h("strong", {}, `${text}.`), " It moves with deposits and withdrawals. On spot, it has only the bots' coins and the result of their trades."),
      journal.notRecorded && warning(journal.notRecorded),
    ];
  }, { tools: range });
  range.onchange = () => void view.refresh();
  return view.element;
}

/** @typedef {{start: number, day?: DailyResult}} Slot A day in UTC. Without readings, it has no result. */

/** Returns each day from the first one with readings until today, the oldest first. @param {DailyResult[]} days @returns {Slot[]} */
function allDays(days, atLeast = 1) {
  const byStart = new Map(days.map((day) => [Date.parse(day.date), day]));
  const last = Math.max(Math.floor(Date.now() / oneDay) * oneDay, ...byStart.keys());
  const count = Math.min(Math.max((last - Math.min(...byStart.keys())) / oneDay + 1, atLeast), keptDays + 1);
  return Array.from({ length: count }, (_, i) => last - (count - 1 - i) * oneDay).map((start) => ({ start, day: byStart.get(start) }));
}

/** @param {Bot} bot */
export const resultsPanel = (bot) => new Panel("Result of each day", async (body) => {
  const journal = await readJournal(bot);
  if (!journal.days.length) return nothingYet(journal);
  const slots = allDays(journal.days, 14);
  const x = slots.map(({ start }) => (start + oneDay / 2) / 60_000);
  const results = slots.map(({ day }) => Number(day?.result ?? 0));
  const gaps = slots.map(({ start, day }) => Number(!day && start > Date.parse(journal.days[0].date)));
  const text = `${signed(results.reduce((sum, one) => sum + one, 0), bot.currency)} in ${plural(journal.days.length, "day")} with readings`;
  return [
    await chart(body, `Result of each day: ${text}`, [
      { class: "gap", isBars: true, isBand: true, x, y: gaps },
      { class: "gain", isBars: true, x, y: results.map((one) => Math.max(one, 0)) },
      { class: "loss", isBars: true, x, y: results.map((one) => Math.min(one, 0)) },
    ], { inDays: true }),
    note(h("strong", {}, `${text}.`), " This is the account's result, without deposits and withdrawals. ",
      gaps.includes(1) && h("span", { class: "legend gap" }, "no readings")),
  ];
}).element;

/** Says which part of a day the readings cover, unless that is about all of it. @param {number} start @param {DailyResult} day */
function coverage(start, { since, until }) {
  const margin = 15 * 60_000;
  /** @param {string} time */
  const utc = (time) => `${Date.parse(time) < start ? `${dayText(time, "UTC")}, ` : ""}${new Date(time).toISOString().slice(11, 16)}`;
  return [
    Math.abs(Date.parse(since) - start) > margin && `from ${utc(since)}`,
    Math.min(start + oneDay, Date.now()) - Date.parse(until) > margin && `until ${utc(until)}`,
  ].filter(Boolean).join(" ");
}

/** @param {Bot} bot */
export const daysPanel = (bot) => listPanel("Days, in UTC", "Search days", async ({ search, page }) => {
  const journal = await readJournal(bot);
  if (!journal.days.length) return nothingYet(journal);
  const found = allDays(journal.days).reverse().filter(({ start, day }) => matches(search, dayText(start, "UTC"), day ? day.date : "no readings"));
  return !found.length ? empty("No day matches.") : page(found, (shown) => table(["Day", "#Result", "#Equity"], shown.map(({ start, day }) => [
    [dayText(start, "UTC"), day && detail(coverage(start, day))],
    day ? signed(Number(day.result), bot.currency) : h("span", { class: "note" }, "no readings"),
    day ? amount(day.equity, bot.currency) : "–",
  ])));
});

/** @param {Bot} bot */
export function fillsPanel(bot) {
  const { namespace, name } = bot.credential;
  const ofAll = input({ type: "checkbox" });
  return listPanel("Fills", "Search fills", async (view) => {
    ofAll.onchange = view.refresh;
    return fillList(await read("ListFills", { namespace, name, identity: bot.identity && !ofAll.checked ? parsePrincipal(bot.identity) : undefined }), view);
  }, 10, bot.identity && h("label", { class: "check" }, ofAll, "Of all bots"));
}

/** @param {Fills} listed @param {View} view */
function fillList({ fills, notCovered }, { search, page }) {
  const found = fills.filter((fill) => matches(search, fill.identity ? fullName(fill.identity) : "", fill.symbol, fill.market, fill.side, fill.orderId));
  return [
    notCovered.map(warning),
    !found.length ? empty(fills.length ? "No fill matches." : "Warder knows no fills.") : page(found, (shown) =>
      table(["Seen", "Bot", "Symbol", "Side", "#Amount", "#Price"], shown.map(({ seenAt, identity, symbol, market, side, quantity, price }) => [
        [h("time", { datetime: seenAt }, clock(seenAt)), detail(dayText(seenAt))], identity ? fullName(identity) : "–",
        [symbol, detail(market)], side, exact(quantity), price ? exact(price) : "not stated",
      ]))),
    note("Warder sees a fill when it next reads the order. It knows none of the orders that were placed without it."),
  ];
}
