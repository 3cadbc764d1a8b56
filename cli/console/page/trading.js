// The console shows trading, and reads its data, only if the cluster uses it.
import { read } from "./api.js";

// In milliseconds.
const askInterval = 5000;
const longestWait = 1000;

let isShown = false;

export const showsTrading = () => isShown;

/**
 * Calls `onChange` whenever `showsTrading` has changed, and returns after the first answer or a second.
 * Without an answer, trading is shown, so that the operator can always halt.
 * @param {() => void} onChange
 */
export async function followTrading(onChange) {
  const set = (/** @type {boolean} */ next) => {
    if (next === isShown) return;
    isShown = next;
    onChange();
  };
  let isAnswered = false;
  const ask = async () => {
    const answer = await read("trading").catch(() => undefined);
    isAnswered = true;
    set(!answer?.isUnused);
    if (answer && !answer.isUnused) clearInterval(timer);
  };
  const timer = setInterval(() => document.hidden || void ask(), askInterval);
  await Promise.race([ask(), new Promise((resolve) => setTimeout(resolve, longestWait))]);
  if (!isAnswered) set(true);
}
