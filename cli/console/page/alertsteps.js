// What to do about each kind of alert. A test checks that no kind is missing.
/** @import { Alert } from "./types.js" */

const ifNotYou = "If that was not you, delete the API key at the exchange at once, and halt its bots.";
const checkBot = "If you have not changed the bot, halt it, and check its orders under Bots.";
const checkReader = "Ask its owner whether that was intended. If not, disable the identity, and change the secrets that it has read.";
const checkCoins = "Compare the bot's coins under Bots with the account, and correct them with warder limit assign.";

/** @type {Record<string, string>} */
const steps = {
  "foreign-order": `Look the order up at the exchange. ${ifNotYou}`,
  "foreign-transfer": `Look the transfer up at the exchange. ${ifNotYou}`,
  "outflow": `Check the transfer's amount and destination at the exchange. ${ifNotYou}`,
  "missing-coins": `Look in the exchange's history for what has taken them. ${ifNotYou}`,
  "key-change": `Check the account's API keys at the exchange. ${ifNotYou}`,
  "blind": "Check the account's orders and withdrawals of that time at the exchange yourself.",
  "dead-key": "Check the key's rights and allowed addresses at the exchange, or store a new key with warder credential rotate.",
  "liquidation": "Halt the bot until its own records match the account's positions.",
  "bypass": "Give the bot the settings that warder bot connect prints, and replace the real key that it knows.",
  "two-places": "If you have not moved or copied the program, revoke its identity, and issue a new certificate.",
  "order-rate": checkBot,
  "order-size": checkBot,
  "new-symbol": checkBot,
  "unusual-hour": checkBot,
  "cancel-burst": checkBot,
  "spoofing": checkBot,
  "errors": "Read the exchange's answers in the bot's log.",
  "refusals": "Search Audit for this identity's denied requests.",
  "silence": "Check that the bot and its agent run. Its positions and stops stay open meanwhile.",
  "self-trade": "Halt one of the two bots, or give them different symbols.",
  "bad-price": "Compare the price at the exchange. Entries that need it pass again once it is no longer suspect.",
  "many-secrets": checkReader,
  "first-use": checkReader,
  "decoy": "Treat the identity as stolen, unless its owner explains this: disable it, and list what it has read with warder identity exposure.",
  "refused-exit": "Remove the cause that Bots names, or close the position there.",
  "blocked-entries": "Change the bot's settings, or its limit under Bots.",
  "sale-in-doubt": checkCoins,
  "oversold": checkCoins,
  "lost-stop": "Close the position under Bots, or place its stop again at the exchange.",
  "lost-budget": "Halt the bots, or give their limit a drawdown under Bots.",
  "high-equity": "Move the excess out of the account, or raise the limit's equity under Bots.",
  "no-stream": "Point the bot's WebSocket library to the agent: see warder help websockets.",
};

/** A node of a later release can have further kinds. @param {Alert} alert */
export const nextStep = ({ kind }) => steps[kind] ?? "Check the alert's audit records.";
