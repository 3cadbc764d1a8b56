// Tells Warder how many coins a bot has after orders whose end it cannot find out, like "warder limit assign".
/** @import { Bot } from "./botlist.js" */
/** @import { Account, Coins } from "./types.js" */
import { act, done } from "./action.js";
import { ask } from "./dialog.js";
import { field, h, input, note } from "./dom.js";
import { amount, exact, fullName, principalText } from "./format.js";

/** The decimals of the nodes' amounts. */
const decimals = 8;

/** Adds two amounts without rounding. @param {string} a @param {string} b */
function add(a, b) {
  const units = (/** @type {string} */ text) => {
    const [whole, fraction = ""] = text.split(".");
    return BigInt(whole + fraction.padEnd(decimals, "0"));
  };
  const digits = String(units(a) + units(b)).padStart(decimals + 1, "0");
  return `${digits.slice(0, -decimals)}.${digits.slice(-decimals)}`.replace(/\.?0*$/, "");
}

/** Returns the coins that Warder does not sell until an operator assigns them. @param {Bot} bot @param {Account} account */
export function unconfirmedCoins(bot, { coins }) {
  const ofBots = coins.filter(({ identity, unconfirmedValue }) => identity && unconfirmedValue);
  return bot.identity ? ofBots.filter(({ identity }) => principalText(identity) === bot.identity) : ofBots;
}

/** @param {Bot} bot @param {Coins} coins */
export function describeUnconfirmed({ currency }, { symbol, unconfirmedValue, unconfirmedQuantity }) {
  const quantity = unconfirmedQuantity && `about ${exact(unconfirmedQuantity)} of `;
  return `Warder cannot confirm the bot's orders for ${quantity}${symbol}, worth ${amount(unconfirmedValue, currency)}. ` +
    "It sells none of these coins until you assign them.";
}

/** Reports whether the operator has assigned the coins. @param {Bot} bot @param {Coins[]} unconfirmed */
export function assignCoins(bot, unconfirmed) {
  const { namespace, name } = bot.credential;
  const rows = unconfirmed.map((coins) => {
    const value = coins.unconfirmedQuantity && add(coins.quantity, coins.unconfirmedQuantity);
    return { coins, box: input({ value, required: true, inputmode: "decimal" }) };
  });
  return ask(`Assign coins of ${namespace}/${name}`, [
    rows.map(({ coins, box }) => [
      h("p", {}, describeUnconfirmed(bot, coins), ` Without them, it counts ${exact(coins.quantity)}.`),
      field(`Coins of ${coins.symbol} that ${coins.identity && fullName(coins.identity)} has in all`, box),
    ]),
    note("Check the orders at the exchange first, and subtract the fees that it took in the coin. If you assign too many coins, the bot and closing can sell your own."),
  ], {
    text: "Assign coins",
    async run() {
      const [assigned, warnings] = /** @type {string[][]} */ ([[], []]);
      for (const { coins: { identity, symbol }, box } of rows) {
        const reply = await act("AssignCoins", { namespace, name, identity, symbol, quantity: box.value.trim() });
        assigned.push(`${exact(reply.coins.quantity)} of ${symbol}`);
        warnings.push(...reply.warnings);
      }
      done(`Assigned ${assigned.join(" and ")}.`, warnings);
    },
  });
}
