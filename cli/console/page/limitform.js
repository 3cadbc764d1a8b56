// The dialogs that change and remove a limit.
/** @import { Control } from "./limits.js" */
/** @import { Limit, Named, Principal } from "./types.js" */
import { act, done, prepare, readLatest } from "./action.js";
import { Failure, ignoreMissing, isUnanswered, reasonOf, withLabels } from "./api.js";
import { ask } from "./dialog.js";
import { field, h, input, note, warning } from "./dom.js";
import { enumText, exact, fullName, principalText } from "./format.js";
import { controls, unitOf, valueOf } from "./limits.js";

/** @typedef {Named & {identity?: Principal}} Owner The credential, and the bot if the limit is for one. */

/** Returns the name that a control has in the nodes' messages, such as "max-leverage". @param {Control} control */
const flagOf = ({ bound, rate = "" }) => (bound ? bound.replace(/[A-Z]/g, (c) => `-${c.toLowerCase()}`) : enumText(rate, "TRADING_RATE_KIND"));

const withFormLabels = withLabels(controls.flatMap((control) => [
  [`--${flagOf(control)}`, `"${control.label}"`], [`the limit ${flagOf(control)}`, `"${control.label}"`],
]));

/** @param {Control} control @param {string} text */
function checkNumber({ label, unit }, text) {
  if (!text) return;
  if (!/^\d+(\.\d+)?$/.test(text)) throw new Error(`${label}: write a number such as 1000.5, without separators.`);
  if (Number(text) === 0) throw new Error(`${label} cannot be 0. To remove the bound, empty the field. To stop entries, halt the bot.`);
  if (unit === "%" && Number(text) > 100) throw new Error(`${label} can be at most 100 %. To remove the bound, empty the field.`);
}

/** Only the exchange knows its symbols, so this catches only what none has. The node warns of the others. @param {string} symbol */
function checkSymbol(symbol) {
  if (!/^[\p{L}\p{N}/:._@#$^=+*-]+$/u.test(symbol)) throw new Error(`${symbol} is not a symbol. Write it like BTC/USDT.`);
}

/** The fields of a limit's dialog. */
class LimitForm {
  #symbols;
  #numbers;
  element;

  /** @param {Limit} limit */
  constructor(limit) {
    this.#symbols = input({ value: limit.symbols.join(", "), placeholder: "all" });
    this.#numbers = controls.filter(({ isForAccount }) => !isForAccount || !limit.identity)
      .map((control) => ({ control, box: input({ value: valueOf(limit, control), placeholder: "no limit", inputmode: "decimal" }) }));
    this.element = h("div", { class: "fields" }, field("Symbols", this.#symbols), this.#numbers.map(({ control, box }) => {
      const unit = unitOf(limit, control);
      return field(unit ? `${control.label} (${unit})` : control.label, box);
    }));
  }

  /** Returns a limit with the form's values. It checks only what the operator has changed. @param {Limit} limit @returns {Limit} */
  applyTo(limit) {
    const symbols = this.#symbols.value.split(/[\s,]+/).filter(Boolean);
    symbols.filter((symbol) => !limit.symbols.includes(symbol)).forEach(checkSymbol);
    // Without the counts of use, a request that waits for approval stays the same.
    const rates = limit.rates.filter(({ kind }) => !controls.some(({ rate }) => rate === kind)).map(({ kind, limit }) => ({ kind, limit }));
    const changed = { ...limit, symbols, rates, ordersSent: "0", cancelsSent: "0" };
    for (const { control, box } of this.#numbers) {
      const value = box.value.trim();
      if (value !== valueOf(limit, control)) checkNumber(control, value);
      if (control.bound) changed[control.bound] = value;
      else if (control.rate && value) rates.push({ kind: control.rate, limit: value });
    }
    return changed;
  }

  /** Puts somebody else's changes into the form, even over the operator's own entries, and lists them. @param {Limit} shown @param {Limit} present */
  takeChanges(shown, present) {
    const changes = [];
    if (!haveSameSymbols(shown, present)) {
      this.#symbols.value = present.symbols.join(", ");
      changes.push(`Symbols from ${shown.symbols.join(", ") || "all"} to ${this.#symbols.value || "all"}`);
    }
    for (const { control, box } of this.#numbers.filter(({ control }) => !haveSameValue(shown, present, control))) {
      box.value = valueOf(present, control);
      changes.push(`${control.label} from ${valueText(shown, control)} to ${valueText(present, control)}`);
    }
    return changes;
  }
}

/** @param {Limit} limit @param {Control} control */
function valueText(limit, control) {
  const value = valueOf(limit, control);
  return value ? `${exact(value)} ${unitOf(limit, control)}`.trim() : "no limit";
}

/** The node stores 1.50 as 1.5. @param {Limit} a @param {Limit} b @param {Control} control */
const haveSameValue = (a, b, control) => Number(valueOf(a, control)) === Number(valueOf(b, control));

/** @param {Limit} a @param {Limit} b */
const haveSameSymbols = (a, b) => String([...a.symbols].sort()) === String([...b.symbols].sort());

/** Compares what the form shows of two limits. @param {Limit} a @param {Limit} b */
const lookAlike = (a, b) => haveSameSymbols(a, b) && controls.every((control) => haveSameValue(a, b, control));

/** The settings that let a bot get out, and that a node can choose for a new limit. */
const exitSettings = ["without_quorum", "sell_in_doubt", "allow_slippage", "bound_market_entries"];

/**
 * Returns a limit without bounds. A bot's orders must pass the account's limit and its own, so its own begins with the account's symbols
 * and settings. Otherwise it would refuse exits that the account's limit allows.
 * @param {Owner} owner
 * @param {Limit | undefined} ofAccount
 * @returns {Limit}
 */
function newLimit(owner, ofAccount) {
  const blank = { ...owner, revision: "0", symbols: [], rates: [] };
  if (!owner.identity || !ofAccount) return blank;
  const { symbols, markets, currency, withoutQuorum, sellInDoubt, allowSlippage, boundMarketEntries } = ofAccount;
  return { ...blank, symbols, markets, currency, withoutQuorum, sellInDoubt, allowSlippage, boundMarketEntries };
}

/** @param {Owner} owner @param {boolean} exists @param {Limit | undefined} ofAccount The limit for all bots of the credential. */
export async function changeLimit(owner, exists, ofAccount) {
  const first = exists ? (await prepare("GetLimit", owner))?.limit : newLimit(owner, ofAccount);
  if (!first) return;
  const form = new LimitForm(first);
  const name = principalText(owner.identity) || `all bots of ${fullName(owner)}`;
  const inherits = Boolean(owner.identity && ofAccount);
  let shown = first;
  /** @type {Limit | undefined} What the last save without an answer has sent. */
  let unanswered;

  /** @returns {Promise<void>} */
  const save = async () => {
    const limit = form.applyTo(shown);
    const defaults = shown.revision === "0" && !inherits ? exitSettings : [];
    try {
      const request = { limit, expectedRevision: shown.revision, defaults, keepExits: !haveSameSymbols(shown, limit) };
      const { warnings } = await act("SetLimit", request).catch(withFormLabels);
      done(`Saved the limit for ${name}.`, warnings);
    } catch (error) {
      if (isUnanswered(error)) unanswered = limit;
      if (reasonOf(error) !== "CONFLICT") throw error;
      await catchUp(limit);
    }
  };

  /** Moves on to the present limit after a conflict. It throws if somebody else has changed it. @param {Limit} wanted */
  const catchUp = async (wanted) => {
    const present = (await readLatest("GetLimit", owner).catch(ignoreMissing))?.limit ?? newLimit(owner, ofAccount);
    const isOwn = unanswered && lookAlike(unanswered, present);
    const changes = isOwn ? [] : form.takeChanges(shown, present);
    shown = present;
    unanswered = undefined;
    if (isOwn) return lookAlike(wanted, present) ? done(`Your earlier save has stored the limit for ${name}.`) : save();
    const list = changes.join("; ") || "The change is in a setting that this form lacks";
    throw new Failure({
      message: `Nothing was saved: somebody has changed the limit meanwhile. ${list}.`,
      next: "the form now has these values, and your other entries; check them, and save again",
    });
  };

  await ask(`Limit for ${name}`, [
    form.element,
    inherits && note(`The limit for all bots of ${fullName(owner)} applies too.`),
    note("An empty field removes its bound. What was used still counts. The limit's other settings stay as they are."),
  ], { text: "Save limit", run: save });
}

/** @param {Owner} owner @param {Limit | undefined} ofAccount */
export function removeOwnLimit(owner, ofAccount) {
  const bot = principalText(owner.identity);
  const effect = ofAccount
    ? h("p", {}, `Only the limit for all bots of ${fullName(owner)} then applies to this bot.`)
    : warning(`${fullName(owner)} has no limit for all its bots, so nothing then limits this bot.`);
  return ask(`Remove the limit for ${bot}?`, effect, {
    text: "Remove limit",
    isDangerous: true,
    async run() {
      await act("DeleteLimit", owner);
      done(`Removed the limit for ${bot}.`);
    },
  });
}
