/** @import { Account, Bound, Limit, Named, Principal } from "./types.js" */
import { act, done, prepare, readLatest } from "./action.js";
import { Failure, ignoreMissing, reasonOf, withLabels } from "./api.js";
import { ask } from "./dialog.js";
import { badge, facts, field, h, input, note } from "./dom.js";
import { amount, enumText, fullName, principalText } from "./format.js";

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

/** @param {string} label @param {string} text */
function checkNumber(label, text) {
  if (text && !/^\d+(\.\d+)?$/.test(text)) throw new Error(`${label}: write a number such as 1000.5, without separators.`);
  if (text && Number(text) === 0) throw new Error(`${label} cannot be 0. To remove the bound, empty the field. To stop entries, halt the bot.`);
  return text;
}

/** Returns the name that a control has in the nodes' messages, such as "max-leverage". @param {typeof controls[number]} control */
const flagOf = ({ bound, rate = "" }) => (bound ? bound.replace(/[A-Z]/g, (c) => `-${c.toLowerCase()}`) : enumText(rate, "TRADING_RATE_KIND"));

const withFormLabels = withLabels(controls.flatMap((control) => [
  [`--${flagOf(control)}`, `"${control.label}"`], [`the limit ${flagOf(control)}`, `"${control.label}"`],
]));

const labels = ["Symbols", ...controls.map(({ label }) => label)];

/** Returns the text of each field of the form, in the order of `labels`. @param {Limit} limit */
const textsOf = (limit) => [limit.symbols.join(", "), ...controls.map((control) => valueOf(limit, control))];

/** @param {Limit} limit @param {string[]} texts As from `textsOf`. */
function withTexts(limit, [symbols, ...bounds]) {
  // Without the counts of use, a request that waits for approval stays the same.
  const rates = limit.rates.filter(({ kind }) => !controls.some(({ rate }) => rate === kind)).map(({ kind, limit }) => ({ kind, limit }));
  const changed = { ...limit, symbols: symbols.split(/[\s,]+/).filter(Boolean), rates, ordersSent: "0", cancelsSent: "0" };
  controls.forEach(({ label, bound, rate }, i) => {
    const value = checkNumber(label, bounds[i].trim());
    if (bound) changed[bound] = value;
    else if (rate && value) rates.push({ kind: rate, limit: value });
  });
  return changed;
}

/**
 * Puts somebody else's changes into the form, even over the operator's own entries, and returns the error that lists them.
 * @param {HTMLInputElement[]} inputs @param {Limit} shown @param {Limit} present
 */
function showChanges(inputs, shown, present) {
  const [before, now] = [textsOf(shown), textsOf(present)];
  const changed = [...labels.keys()].filter((i) => before[i] !== now[i]);
  for (const i of changed) inputs[i].value = now[i];
  const list = changed.map((i) => `${labels[i]} from ${before[i] || "no limit"} to ${now[i] || "no limit"}`).join("; ");
  return new Failure({
    message: `Nothing was saved: somebody has changed the limit meanwhile. ${list || "The change is in a setting that this form lacks"}.`,
    next: "the form now has these values, and your other entries; check them, and save again",
  });
}

/** @param {Named & {identity?: Principal}} owner @param {boolean} exists */
export async function changeLimit(owner, exists) {
  /** @type {Limit} */
  const none = { ...owner, revision: "0", symbols: [], rates: [] };
  const first = exists ? (await prepare("GetLimit", owner))?.limit : none;
  if (!first) return;
  let limit = first;
  const inputs = textsOf(limit).map((value, i) => input(i === 0 ? { value, placeholder: "all" } : { value, placeholder: "no limit", inputmode: "decimal" }));
  const units = ["", ...controls.map((control) => unitOf(limit, control))];
  const name = principalText(owner.identity) || `all bots of ${fullName(owner)}`;
  await ask(`Limit for ${name}`, [
    h("div", { class: "fields" }, labels.map((label, i) => field(label + (units[i] && ` (${units[i]})`), inputs[i]))),
    note("An empty field removes its bound. What was used still counts. The limit's other settings stay as they are."),
  ], {
    text: "Save limit",
    async run() {
      const request = { limit: withTexts(limit, inputs.map(({ value }) => value)), expectedRevision: limit.revision };
      try {
        const { warnings } = await act("SetLimit", request).catch(withFormLabels);
        done(`Saved the limit for ${name}.`, warnings);
      } catch (error) {
        if (reasonOf(error) !== "CONFLICT") throw error;
        const shown = limit;
        limit = (await readLatest("GetLimit", owner).catch(ignoreMissing))?.limit ?? none;
        throw showChanges(inputs, shown, limit);
      }
    },
  });
}
