/** @import { Halt, Operator, Scope } from "./types.js" */
import { act, done, outdated, readLatest } from "./action.js";
import { Failure, isDenial, isOutage, read } from "./api.js";
import { ask } from "./dialog.js";
import { badge, button, detail, empty, facts, field, h, input, select, show, table, warning, when } from "./dom.js";
import { clock, plural, principalText } from "./format.js";
import { may } from "./rights.js";

/** @param {Scope | undefined} scope */
export function scopeText({ namespace, credential, broker, symbol, identity } = {}) {
  return [
    credential ? `credential ${namespace}/${credential}` : namespace && `namespace ${namespace}`,
    broker && `exchange ${broker}`,
    symbol && `symbol ${symbol}`,
    principalText(identity),
  ].filter(Boolean).join(", ") || "all trading";
}

/** @param {Halt} halt */
export const author = (halt) => principalText(halt.haltedBy) || (halt.byAlert && `the alert ${halt.byAlert}`) ||
  (halt.byDrawdown && "the drawdown limit") || (halt.byLossLimit ? "the daily loss limit" : "a node");

/** Says what a resume does to the loss that has caused a halt. @param {Halt} halt */
export function lossCaution({ scope, byLossLimit, byDrawdown }) {
  const daily = "The loss is counted anew, so the whole limit can be lost again today.";
  if (!byDrawdown) return byLossLimit && daily;
  return `${daily} Entries stay refused while the drawdown is at its limit. To count it anew, run: warder resume --credential ${scope?.namespace}/${scope?.credential} --reset-peak`;
}

/** @param {Halt} halt */
export const kind = (halt) => (halt.reduceOnly ? badge("reduce-only", "warn") : badge("halted", "bad"));

const haltAtNodes = 'on each node that runs, root can halt all trading: warder halt --socket /var/lib/warder/warder.sock --reason "outage"';

/** How long a halt may take before the dialog says so, in milliseconds. */
const patience = 3000;

/** Says first that the halt has failed. @param {unknown} error */
function notHalted(error) {
  if (!(error instanceof Failure)) return error;
  if (!isOutage(error)) return new Failure({ ...error.report, message: `Trading was not halted: ${error.message}` });
  return new Failure({ message: "Trading was not halted, as far as the console can tell: no node has confirmed the halt.", next: haltAtNodes });
}

/** Reads nothing before it halts, so that it works while other requests fail. @param {Scope} scope */
export function halt(scope) {
  const reason = input({ placeholder: "halted in the console", maxlength: 500 });
  const mode = select([["", "Only cancel orders"], ["reduce", "Cancel orders, and reduce positions"]]);
  const namespace = input();
  const narrower = h("div", { hidden: true }, field("You may not halt all trading. Halt only this namespace", namespace));
  const delay = h("div");
  return ask(`Halt ${scopeText(scope)}`, [
    field("Reason, which the bots see", reason),
    field("What bots may still do", mode),
    narrower,
    h("p", { class: "note" }, "Orders that are already at an exchange stay there. A bot that may only cancel cannot close a position or replace its stop."),
    delay,
  ], {
    text: "Halt now",
    isDangerous: true,
    async run() {
      const timer = setTimeout(() => show(delay, warning(`No node has confirmed the halt yet. If that lasts, then ${haltAtNodes}`)), patience);
      try {
        const { halt: stored, warnings } = await act("HaltTrading", {
          scope: { namespace: namespace.value.trim() || undefined, ...scope },
          reduceOnly: mode.value === "reduce", reason: reason.value.trim() || reason.placeholder,
        });
        done(stored.reduceOnly ? `Entries are halted for ${scopeText(stored.scope)}. Exits still pass.` : `Halted ${scopeText(stored.scope)}.`, warnings);
      } catch (error) {
        if (isDenial(error) && !Object.keys(scope).length) narrower.hidden = false;
        throw notHalted(error);
      } finally {
        clearTimeout(timer);
        show(delay);
      }
    },
  });
}

/** Only operators of the namespace system can halt other namespaces than their own. @param {Operator} operator */
export function widestScope({ identity }) {
  const namespace = identity.split(/[:/]/)[1];
  return namespace === "system" ? {} : { namespace };
}

/** @param {Halt} one */
const summary = (one) => `${one.reduceOnly ? "a reduce-only" : "a full"} halt by ${author(one)} since ${clock(one.haltedAt)}, with the reason "${one.reason}"`;

/** @param {Halt} a @param {Halt} b */
const isSame = (a, b) => JSON.stringify(a) === JSON.stringify(b);

/** Ends a halt, unless another one has replaced it since the dialog has shown it. @param {Halt} shown */
export async function endHalt(shown) {
  const checkShown = async () => {
    const { halts } = await readLatest("ListHalts", {});
    const present = halts.find(({ scope }) => scopeText(scope) === scopeText(shown.scope));
    if (!present) throw outdated("this halt has ended or was replaced meanwhile.");
    if (!isSame(present, shown)) throw outdated(`the halt has changed meanwhile. It is now ${summary(present)}.`);
  };
  const reply = await act("ResumeTrading", { scope: shown.scope }, checkShown);
  if (reply.halt && !isSame(reply.halt, shown)) throw await haltAgain(reply.halt);
  return reply;
}

/** A node ends whichever halt has the scope, even one that arrives right after the check. Returns the error that says so. @param {Halt} ended */
async function haltAgain(ended) {
  const what = `Warder has ended a halt that arrived at the last moment: ${summary(ended)}.`;
  try {
    await act("HaltTrading", { scope: ended.scope, reduceOnly: ended.reduceOnly, reason: ended.reason });
    return new Failure({ message: `${what} The console has halted again at once.`, next: "cancel, and decide again" });
  } catch (error) {
    return new Failure({ message: `${what} Bots can trade, because halting again has failed.`, next: String(error) });
  }
}

/** @param {Halt} one */
export function resume(one) {
  return ask(`Resume ${scopeText(one.scope)}?`, [
    facts([["Kind", kind(one)], ["Reason", one.reason], ["Halted by", author(one)], ["Since", when(one.haltedAt)]]),
    h("p", {}, !one.byDrawdown && "Bots can place orders again at once. ", lossCaution(one)),
  ], {
    text: "Resume",
    async run() {
      const { remaining, warnings = [] } = await endHalt(one);
      done(`Resumed ${scopeText(one.scope)}.`, [...remaining.map((other) => `Still halted: ${scopeText(other.scope)}`), ...warnings]);
    },
  });
}

export async function haltList() {
  const { halts } = await read("ListHalts");
  if (!halts.length) return empty("Nothing is halted.");
  return table(["Scope", "Reason", "Since", ""], halts.map((one) => [
    [kind(one), " ", scopeText(one.scope)],
    [one.reason, detail("by ", author(one))],
    when(one.haltedAt),
    may("trading.resume") && button("Resume", () => resume(one), { "aria-label": `Resume ${scopeText(one.scope)}` }),
  ]));
}

/** The line below the top bar of every page. */
export async function haltBanner() {
  const { halts } = await read("ListHalts");
  const widest = halts.find((one) => scopeText(one.scope) === scopeText({})) ?? halts.find((one) => !one.reduceOnly) ?? halts[0];
  return widest && h("p", { class: widest.reduceOnly ? "warn" : "bad" },
    h("strong", {}, widest.reduceOnly ? "Reduce-only: " : "Halted: "), scopeText(widest.scope),
    halts.length > 1 && `, and ${plural(halts.length - 1, "more halt")}`, ". ", h("a", { href: "#overview" }, "See the halts"));
}
