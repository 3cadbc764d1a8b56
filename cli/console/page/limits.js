/** @import { Account, Bound, Limit, Named, Principal } from "./types.js" */
import { act, done, prepare } from "./action.js";
import { ask } from "./dialog.js";
import { badge, facts, field, h, input, note } from "./dom.js";
import { amount, fullName, principalText } from "./format.js";

const money = "money";

/** @type {{label: string, unit: string, bound?: Bound, rate?: string}[]} */
const controls = [
  { label: "Position", unit: money, bound: "maxPosition" },
  { label: "Loss in a day", unit: money, bound: "maxDailyLoss" },
  { label: "Drawdown", unit: money, bound: "maxDrawdown" },
  { label: "Equity", unit: "USD", bound: "maxEquity" },
  { label: "One order", unit: money, bound: "maxOrderValue" },
  { label: "Entries in an hour without approval", unit: money, bound: "approveAbove" },
  { label: "Open orders", unit: money, rate: "TRADING_RATE_KIND_OPEN_EXPOSURE" },
  { label: "Turnover in a day", unit: money, rate: "TRADING_RATE_KIND_VALUE_PER_DAY" },
  { label: "Turnover in an hour", unit: money, rate: "TRADING_RATE_KIND_VALUE_PER_HOUR" },
  { label: "Turnover in a minute", unit: money, rate: "TRADING_RATE_KIND_VALUE_PER_MINUTE" },
  { label: "Entries in a day", unit: "", rate: "TRADING_RATE_KIND_ORDERS_PER_DAY" },
  { label: "Orders in a minute", unit: "", rate: "TRADING_RATE_KIND_ORDERS_PER_MINUTE" },
  { label: "Orders in a second", unit: "", rate: "TRADING_RATE_KIND_ORDERS_PER_SECOND" },
  { label: "Same order in a minute", unit: "", rate: "TRADING_RATE_KIND_SAME_ORDER_PER_MINUTE" },
  { label: "Cancelled orders", unit: "%", bound: "maxCancelRatio" },
  { label: "Price deviation", unit: "%", bound: "maxPriceDeviation" },
  { label: "Leverage", unit: "", bound: "maxLeverage" },
];

/** @param {Limit} limit @param {typeof controls[number]} control */
const valueOf = (limit, { bound, rate }) => (bound ? limit[bound] : limit.rates.find(({ kind }) => kind === rate)?.limit) ?? "";

/** @param {Limit} limit @param {typeof controls[number]} control */
const unitOf = (limit, { unit }) => (unit === money ? (limit.currency ?? "") : unit);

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
 * @param {Limit} limit @param {typeof controls[number]} control @param {Account} account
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
function gauge(label, used, most, unit) {
  const share = used / Number(most);
  const text = Number.isNaN(used) ? `not read yet; at most ${amount(most, unit)}` : `${amount(used)} of ${amount(most, unit)}`;
  return h("div", { class: "gauge" }, h("span", {}, label), h("span", { class: "value" }, text),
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
    else if (most && used !== undefined) gauges.push(gauge(control.label, used, most, unit));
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

/** @param {string} label @param {string} text */
function checkNumber(label, text) {
  if (text && !/^\d+(\.\d+)?$/.test(text)) throw new Error(`${label}: write a number such as 1000.5, without separators.`);
  if (text && Number(text) === 0) throw new Error(`${label} cannot be 0. To remove the bound, empty the field. To stop entries, halt the bot.`);
  return text;
}

/** @param {Named & {identity?: Principal}} owner @param {boolean} exists */
export async function changeLimit(owner, exists) {
  /** @type {Limit | undefined} */
  const limit = exists ? (await prepare("GetLimit", owner))?.limit : { ...owner, revision: "0", symbols: [], rates: [] };
  if (!limit) return;
  const symbols = input({ value: limit.symbols.join(", "), placeholder: "all" });
  const inputs = controls.map((control) => input({ value: valueOf(limit, control), placeholder: "no limit", inputmode: "decimal" }));
  const name = principalText(owner.identity) || `all bots of ${fullName(owner)}`;
  await ask(`Limit for ${name}`, [
    h("div", { class: "fields" }, field("Symbols", symbols),
      controls.map((control, i) => field(control.label + (unitOf(limit, control) && ` (${unitOf(limit, control)})`), inputs[i]))),
    note("An empty field removes its bound. What was used still counts. The limit's other settings stay as they are."),
  ], {
    text: "Save limit",
    async run() {
      // Without the counts of use, a request that waits for approval stays the same.
      const rates = limit.rates.filter(({ kind }) => !controls.some(({ rate }) => rate === kind)).map(({ kind, limit }) => ({ kind, limit }));
      const changed = { ...limit, symbols: symbols.value.split(/[\s,]+/).filter(Boolean), rates, ordersSent: "0", cancelsSent: "0" };
      controls.forEach(({ label, bound, rate }, i) => {
        const value = checkNumber(label, inputs[i].value.trim());
        if (bound) changed[bound] = value;
        else if (rate && value) rates.push({ kind: rate, limit: value });
      });
      const { warnings } = await act("SetLimit", { limit: changed, expectedRevision: limit.revision });
      done(`Saved the limit for ${name}.`, warnings);
    },
  });
}
