// Shows a limit, and how much of it is used.
/** @import { Account, Bound, Limit } from "./types.js" */
import { badge, facts, h } from "./dom.js";
import { amount, principalText } from "./format.js";

/**
 * @typedef {object} Control A number in a limit. It is either a `bound` or a `rate`.
 * @property {string} label
 * @property {string} unit
 * @property {Bound} [bound]
 * @property {string} [rate]
 * @property {boolean} [isForAccount] A limit for one bot cannot have it.
 */

const money = "money";

/** @type {Control[]} */
export const controls = [
  { label: "Position", unit: money, bound: "maxPosition" },
  { label: "Loss in a day", unit: money, bound: "maxDailyLoss", isForAccount: true },
  { label: "Drawdown", unit: money, bound: "maxDrawdown", isForAccount: true },
  { label: "Equity", unit: "USD", bound: "maxEquity" },
  { label: "One order", unit: money, bound: "maxOrderValue" },
  { label: "Entries in an hour without approval", unit: money, bound: "approveAbove" },
  { label: "Open orders", unit: money, rate: "TRADING_RATE_KIND_OPEN_EXPOSURE", isForAccount: true },
  { label: "Turnover of entries in a day", unit: money, rate: "TRADING_RATE_KIND_VALUE_PER_DAY" },
  { label: "Turnover of entries in an hour", unit: money, rate: "TRADING_RATE_KIND_VALUE_PER_HOUR" },
  { label: "Turnover of entries in a minute", unit: money, rate: "TRADING_RATE_KIND_VALUE_PER_MINUTE" },
  { label: "Entries in a day", unit: "", rate: "TRADING_RATE_KIND_ORDERS_PER_DAY" },
  { label: "Orders in a minute", unit: "", rate: "TRADING_RATE_KIND_ORDERS_PER_MINUTE" },
  { label: "Orders in a second", unit: "", rate: "TRADING_RATE_KIND_ORDERS_PER_SECOND" },
  { label: "Same order in a minute", unit: "", rate: "TRADING_RATE_KIND_SAME_ORDER_PER_MINUTE" },
  { label: "Cancelled orders", unit: "%", bound: "maxCancelRatio" },
  { label: "Price deviation", unit: "%", bound: "maxPriceDeviation" },
  { label: "Leverage", unit: "", bound: "maxLeverage" },
];

/** @param {Limit} limit @param {Control} control */
export const valueOf = (limit, { bound, rate }) => (bound ? limit[bound] : limit.rates.find(({ kind }) => kind === rate)?.limit) ?? "";

/** @param {Limit} limit @param {Control} control */
export const unitOf = (limit, { unit }) => (unit === money ? (limit.currency ?? "") : unit);

/** Returns the larger of the long and the short side. @param {Account["positions"]} positions */
const exposure = (positions) =>
  Math.max(...["buy", "sell"].map((side) => positions.filter((one) => one.side === side).reduce((sum, one) => sum + Number(one.value), 0)));

/**
 * Returns the positions that count against a limit. A bot's limit counts only its own coins on spot, but all futures of the account.
 * @param {Limit} limit @param {Account} account
 */
function countedPositions({ identity }, { positions, spotPositionsOfBots }) {
  if (!identity) return positions;
  return [...positions.filter(({ market }) => market !== "spot"), ...spotPositionsOfBots.filter((one) => principalText(one.identity) === principalText(identity))];
}

/**
 * Returns how much of a bound is used: NaN if that is not known, and undefined if the bound applies to single orders.
 * @param {Limit} limit @param {Control} control @param {Account} account
 */
function usage(limit, { bound, rate }, account) {
  if (bound === "maxPosition") return account.readAt ? exposure(countedPositions(limit, account)) : NaN;
  if (bound === "maxDailyLoss") return account.lossSince ? Math.max(0, Number(account.loss)) : NaN;
  if (bound === "maxDrawdown") return account.drawdown ? Number(account.drawdown) : NaN;
  if (bound === "maxEquity") return account.equity?.value ? Number(account.equity.value) : NaN;
  if (bound === "maxCancelRatio") return (100 * Number(limit.cancelsSent)) / Math.max(1, Number(limit.ordersSent));
  const used = limit.rates.find(({ kind }) => kind === rate)?.used;
  return used ? Number(used) : undefined;
}

/** @param {string} label @param {number} used @param {string} most @param {string} unit */
function gauge(label, used, most, unit, hasReservations = false) {
  const share = used / Number(most);
  const text = Number.isNaN(used) ? `not read yet; at most ${amount(most, unit)}` : `${amount(used)} of ${amount(most, unit)}`;
  return h("div", { class: "gauge" }, h("span", {}, label), h("span", { class: "value" }, text, hasReservations && " used or reserved"),
    h("meter", { min: 0, max: 1, low: 0.75, high: 0.95, optimum: 0, value: share || 0, "aria-label": label, "aria-valuetext": text }));
}

/** Returns BTCUSDT for BTC/USDT:USDT. @param {string} symbol */
const letters = (symbol) => symbol.toUpperCase().replace(/:.*|[-_/]/g, "");

/** @param {Limit} limit @param {Account} account */
export function limitView(limit, account) {
  const gauges = [];
  const unrestricted = limit.identity ? "" : "all"; // the credential's limit applies to a bot too
  /** @type {[string, string][]} */
  const bounds = [["Symbols", limit.symbols.join(", ") || unrestricted], ["Markets", limit.markets?.join(", ") || unrestricted]];
  for (const control of controls) {
    const [most, used, unit] = [valueOf(limit, control), usage(limit, control, account), unitOf(limit, control)];
    if (most && used === undefined) bounds.push([control.label, `at most ${amount(most, unit)}`]);
    else if (most && used !== undefined) gauges.push(gauge(control.label, used, most, unit, Boolean(control.rate)));
  }
  for (const { symbol, maxQuantity, minPrice, maxPrice, maxPosition, lowestPrice } of limit.symbolLimits ?? []) {
    // An exchange can have its own name for a symbol. So no match proves that nothing is held only if the account has no position.
    const held = countedPositions(limit, account).filter((one) => letters(one.symbol) === letters(symbol));
    const isGauge = maxPosition && (held.length || !account.positions.length);
    if (isGauge) gauges.push(gauge(`Position in ${symbol}`, account.readAt ? exposure(held) : NaN, maxPosition, limit.currency ?? ""));
    bounds.push([symbol, [
      maxPosition && !isGauge && `position at most ${amount(maxPosition, limit.currency)}`, maxQuantity && `quantity at most ${amount(maxQuantity)}`,
      lowestPrice && `assumed lowest price ${amount(lowestPrice)}`,
      minPrice && `price at least ${amount(minPrice)}`, maxPrice && `price at most ${amount(maxPrice)}`,
    ].filter(Boolean).join(", ")]);
  }
  return [limit.observe && h("p", {}, badge("not enforced", "warn"), " This limit refuses nothing. It only records what it would refuse."), gauges, facts([
    ...bounds, ["Hours", limit.tradingHours], ["Margin modes", limit.marginModes?.join(", ")], ["Dead-man switch", limit.deadMan],
    ["Not allowed", [limit.noMarketOrders && "market orders", limit.noBorrowing && "borrowing", limit.noRepeats && "repeated entries",
      limit.noAccountModes && "modes for all symbols"].filter(Boolean).join(", ")],
  ])];
}
