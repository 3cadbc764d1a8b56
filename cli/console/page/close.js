// Closes a bot's positions, like "warder close".
/** @import { ClosedPosition, Closing, Scope } from "./types.js" */
/** @import { Bot } from "./botlist.js" */
import { act, readLatest } from "./action.js";
import { awaitLatestChanges, Failure, isDenial } from "./api.js";
import { assignCoins, describeUnconfirmed, unconfirmedCoins } from "./assign.js";
import { botName } from "./botlist.js";
import { ask, whileWaiting } from "./dialog.js";
import { badge, detail, empty, h, note, problem, table, warning } from "./dom.js";
import { enumText, exact, fullName, parsePrincipal, plural, sentence } from "./format.js";
import { scopeText } from "./halts.js";
import { refreshAll } from "./panel.js";
import { may } from "./rights.js";

/** @type {Record<string, Parameters<typeof badge>>} */
const outcomes = {
  planned: ["to close"], closed: ["closed", "good"], dust: ["dust remains", "good"], "in-doubt": ["unknown", "bad"], failed: ["failed", "bad"],
  "outside-limit": ["stays", "warn"],
};

/** @param {ClosedPosition} position @param {boolean} isPlan */
function row({ symbol, market, side, quantity, remaining, inDoubt, orders, outcome }, isPlan) {
  const name = enumText(outcome, "CLOSE_OUTCOME");
  return [
    [symbol, detail(market)],
    quantity === "0" ? "none" : [exact(quantity), detail(side === "sell" ? "short" : "long")],
    orders,
    ...(isPlan ? [] : [[exact(remaining), inDoubt && detail(`${exact(inDoubt)} in doubt`)]]),
    badge(...(outcomes[name] ?? [name])),
  ];
}

/** @param {Closing} closing @param {boolean} isPlan */
const describe = ({ results }, isPlan) => results.map(({ positions, problems, notCovered }) => [
  positions.length > 0 && table(isPlan ? ["Symbol", "Position", "#Orders to cancel", "Plan"] : ["Symbol", "Position", "#Orders cancelled", "#Remains", "Result"],
    positions.map((one) => row(one, isPlan))),
  positions.length + problems.length === 0 && empty("There are no positions and no orders."),
  positions.flatMap(({ symbol, notes }) => notes.map((text) => h("p", {}, `${symbol}: ${text}`))),
  problems.map((text) => h("p", { class: "message bad" }, sentence(text))),
  positions.some(({ market }) => market !== "spot") &&
    note("A position in futures or margin is the account's, whoever has opened it. So are the orders for its symbol."),
  notCovered.length > 0 && note(`Not covered: ${notCovered.join("; ")}.`),
]);

/** @param {Closing} closing */
const isComplete = ({ results }) => results.every(({ complete }) => complete);

/** Returns the coins that keep a closing from being complete, however often it is repeated. @param {Bot} bot */
async function readUnconfirmed(bot) {
  const { namespace, name } = bot.credential;
  const account = await readLatest("GetAccount", { namespace, name }).catch(() => undefined); // the result's notes name the command
  return account ? unconfirmedCoins(bot, account) : [];
}

/** @param {Closing} closing */
function nextStep({ results }) {
  const isInDoubt = results.some(({ positions }) => positions.some(({ outcome }) => outcome === "CLOSE_OUTCOME_IN_DOUBT"));
  if (isInDoubt) return "The outcome of some orders is unknown. Follow the notes below, or close again in three minutes.";
  return "Something remains. Close again, or close the rest at the exchange.";
}

/** @param {Bot} bot @param {Closing} closing */
async function showResult(bot, closing) {
  const staying = closing.results.flatMap(({ positions }) => positions).filter(({ outcome }) => outcome === "CLOSE_OUTCOME_OUTSIDE_LIMIT").length;
  const unconfirmed = isComplete(closing) ? [] : await readUnconfirmed(bot);
  const steps = unconfirmed.length ? unconfirmed.map((coins) => describeUnconfirmed(bot, coins)) : [nextStep(closing)];
  const assignAndClose = async () => (await assignCoins(bot, unconfirmed)) && closePositions(bot);
  const choices = unconfirmed.length && may("limit.write") ? [{ text: "Assign coins…", run: async () => void assignAndClose() }] : [];
  void ask(isComplete(closing) ? `Closed the positions of ${botName(bot)}` : `Could not close everything for ${botName(bot)}`, [
    !isComplete(closing) && steps.map((text) => h("p", { class: "message bad", role: "alert" }, text)),
    describe(closing, false),
    staying > 0 && warning(`the account keeps ${plural(staying, "position")} that the limit does not cover.`),
    h("p", {}, "Entries stay halted until you resume.", detail("The halt applies to ", scopeText(closing.halt?.scope), ".")),
  ], ...choices);
}

/** Shows the plan, asks, and shows the result. @param {Bot} bot @returns {Promise<void>} */
export async function closePositions(bot) {
  const { namespace, name } = bot.credential;
  /** @type {Scope} */
  const scope = { namespace, credential: name, identity: bot.identity ? parsePrincipal(bot.identity) : undefined };
  const title = `Close the positions of ${botName(bot)}?`;
  const plan = await whileWaiting(title, `Reading the account ${fullName(bot.credential)}…`, act("ClosePositions", { scope, dryRun: true }));
  if (!plan) return;
  if (plan.status === "rejected" && isDenial(plan.reason)) return void ask(`You may not close the positions of ${botName(bot)}`, problem(plan.reason));
  await ask(title, [
    plan.status === "fulfilled" ? describe(plan.value, true) : problem(plan.reason),
    plan.status === "fulfilled" && !isComplete(plan.value) && warning("Warder cannot close everything."),
    h("p", {}, "Warder halts entries, cancels the orders, and closes the positions at the market's price. This cannot be undone."),
  ], {
    text: plan.status === "fulfilled" ? "Close positions" : "Close without a plan",
    isDangerous: true,
    async run() {
      try {
        await showResult(bot, await act("ClosePositions", { scope, reason: "asked in the console" })); // also if this dialog was closed meanwhile
      } catch (error) {
        if (!(error instanceof Failure) || isDenial(error) || error.report.approval) throw error;
        throw new Failure({ ...error.report, next: `positions may still be open, and closing is safe to repeat${error.report.next ? `; ${error.report.next}` : ""}` });
      } finally {
        awaitLatestChanges();
        refreshAll();
      }
    },
  });
}
