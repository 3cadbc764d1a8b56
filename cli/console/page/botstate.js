// Shows the state that the nodes give a bot, and what became of an order.
/** @import { BotStatus, Count, Order } from "./types.js" */
import { badge, detail, h } from "./dom.js";
import { amount, plural, withLocalTimes } from "./format.js";

/** @type {Record<string, "good" | "warn" | "bad">} */
const tones = {
  trading: "good", offline: "warn", failing: "bad", blocked: "bad", halted: "bad",
  accepted: "good", rejected: "bad", "partly-rejected": "warn", unclear: "warn", unsent: "bad", refused: "bad",
};

/** Only the chosen bot has its whole reason and its notes, so that the list stays short. @param {BotStatus} status @param {boolean} isChosen */
export const stateView = ({ state, title, reason, nextStep, notes }, isChosen) => [
  badge(title, tones[state]),
  h("small", { class: !isChosen && "clamped" }, withLocalTimes(reason)),
  nextStep && h("small", { class: "next" }, nextStep),
  isChosen ? notes.map((text) => detail(withLocalTimes(text))) : notes.length > 0 && detail(`Choose the bot to see ${plural(notes.length, "more note")}.`),
];

/** Returns Warder's refusal, or else the outcome at the exchange. @param {Order} order */
export const resultText = ({ refusal, result }) => (refusal || result || "no answer recorded").replace("unclear", "unknown").replaceAll("-", " ");

/** @param {Order} order */
export const resultBadge = (order) => badge(resultText(order), order.refusal ? "bad" : tones[order.result]);

/** @param {Count[]} counts @param {keyof Count} name */
export const total = (counts, name) => counts.reduce((sum, count) => sum + count[name], 0);

/** Counts the orders that Warder has allowed, and that the exchange has not accepted. @param {Count[]} counts */
export function failedView(counts) {
  const [failed, unclear] = [total(counts, "failed"), total(counts, "unclear")];
  return [amount(failed + unclear), unclear > 0 && detail(`${amount(unclear)}\u00a0unknown`)];
}
