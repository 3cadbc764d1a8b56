/** @import { Halt, Operator, Scope } from "./types.js" */
import { act, done, outdated, readLatest } from "./action.js";
import { Failure, isDenial, isUnanswered, read, reasonOf } from "./api.js";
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
  if (!isUnanswered(error)) return new Failure({ ...error.report, message: `Trading was not halted: ${error.message}` });
  return new Failure({ message: "Trading was not halted, as far as the console can tell: no node has confirmed the halt.", next: haltAtNodes });
}

/** Reports whether one order can be in both scopes, as far as they show. @param {Scope} a @param {Scope} b */
function mayOverlap(a = {}, b = {}) {
  const namespaceOf = (/** @type {Scope} */ scope) => scope.namespace || scope.identity?.namespace;
  const parts = [
    [namespaceOf(a), namespaceOf(b)],
    [a.credential, b.credential],
    [a.broker, b.broker],
    [principalText(a.identity), principalText(b.identity)],
  ];
  return parts.every(([one, other]) => !one || !other || one === other);
}

/** Returns the halts with another scope that can stop the same orders. @param {Halt[]} halts @param {Scope | undefined} scope */
const othersOver = (halts, scope) => halts.filter((one) => scopeText(one.scope) !== scopeText(scope) && mayOverlap(one.scope, scope));

/** Says what a halt still refuses. @param {Halt} one */
const stillApplies = (one) => `The halt of ${scopeText(one.scope)} still refuses ${one.reduceOnly ? "entries" : "entries and exits"}.`;

/**
 * Announces a reduce-only halt. It promises exits only if no full halt refuses them.
 * @param {Scope | undefined} scope
 * @param {Halt[] | undefined} others The halts that can stop the same orders, or undefined if they are unknown.
 * @param {string[]} warnings
 */
function announceReduceOnly(scope, others, warnings) {
  const obstacles = others?.filter((one) => !one.reduceOnly).map(stillApplies) ?? ["Exits pass unless another halt refuses them."];
  done(`Entries are halted for ${scopeText(scope)}.${obstacles.length ? "" : " Exits still pass."}`, [...obstacles, ...warnings]);
}

/**
 * Reads nothing before it halts, so that it works while other requests fail.
 * @param {Scope} scope
 * @param {(halts: Halt[]) => Halt[]} relevant Returns the halts that matter, for a caller who knows more than the scope says.
 */
export function halt(scope, relevant = (halts) => halts) {
  const reason = input({ placeholder: "halted in the console", maxlength: 500 });
  const mode = select([["", "Only cancel orders"], ["reduce", "Cancel orders, and reduce positions"]]);
  const namespace = input();
  const narrower = h("div", { hidden: true }, field("You may not halt all trading. Halt only this namespace", namespace));
  const delay = h("div");
  const readHalts = () => readLatest("ListHalts", {}).then(({ halts }) => relevant(halts), () => undefined);
  /** @param {Scope} chosen */
  const send = async (chosen) => {
    const timer = setTimeout(() => show(delay, warning(`No node has confirmed the halt yet. If that lasts, then ${haltAtNodes}`)), patience);
    try {
      return await act("HaltTrading", { scope: chosen, reduceOnly: mode.value === "reduce", reason: reason.value.trim() || reason.placeholder });
    } finally {
      clearTimeout(timer);
      show(delay);
    }
  };
  /** A new halt never weakens a full one with the same scope. That needs the right to resume. @param {Scope} chosen */
  const offerToEase = async (chosen) => {
    const halts = (await readHalts()) ?? [];
    const full = halts.find((one) => scopeText(one.scope) === scopeText(chosen));
    if (!full || !may("trading.resume")) {
      throw new Error(`A full halt of ${scopeText(chosen)} is in force, and stays. To allow exits, you need trading.resume.`);
    }
    void allowExits(full, halts);
  };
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
      const chosen = { namespace: namespace.value.trim() || undefined, ...scope };
      try {
        const { halt: stored, warnings } = await send(chosen);
        if (!stored.reduceOnly) return done(`Halted ${scopeText(stored.scope)}.`, warnings);
        const halts = await readHalts();
        announceReduceOnly(stored.scope, halts && othersOver(halts, stored.scope), warnings);
      } catch (error) {
        if (reasonOf(error) === "ALREADY_EXISTS") return offerToEase(chosen);
        if (isDenial(error) && !Object.keys(scope).length) narrower.hidden = false;
        throw notHalted(error);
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

/** Throws if another halt has replaced one since a dialog has shown it. @param {Halt} shown */
async function checkUnchanged(shown) {
  const { halts } = await readLatest("ListHalts", {});
  const present = halts.find(({ scope }) => scopeText(scope) === scopeText(shown.scope));
  if (!present) throw outdated("this halt has ended or was replaced meanwhile.");
  if (!isSame(present, shown)) throw outdated(`the halt has changed meanwhile. It is now ${summary(present)}.`);
}

/** Ends a halt, unless it has changed. @param {Halt} shown */
export async function endHalt(shown) {
  const reply = await act("ResumeTrading", { scope: shown.scope }, () => checkUnchanged(shown));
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
const haltFacts = (one) => facts([["Kind", kind(one)], ["Reason", one.reason], ["Halted by", author(one)], ["Since", when(one.haltedAt)]]);

/** Makes a full halt reduce-only. @param {Halt} one @param {Halt[]} all */
function allowExits(one, all) {
  return ask(`Allow exits for ${scopeText(one.scope)}?`, [
    haltFacts(one),
    h("p", {}, "This full halt becomes reduce-only: it then refuses only the orders that can increase a position."),
    othersOver(all, one.scope).filter((other) => !other.reduceOnly).map(stillApplies).map(warning),
  ], {
    text: "Allow exits",
    async run() {
      const { remaining, warnings = [] } = await act("ResumeTrading", { scope: one.scope, exitsOnly: true }, () => checkUnchanged(one));
      announceReduceOnly(one.scope, remaining, warnings);
    },
  });
}

/** @param {Halt} one @param {Halt[]} all */
function resume(one, all) {
  const others = othersOver(all, one.scope);
  const freesBots = !others.length && !one.byDrawdown;
  return ask(`Resume ${scopeText(one.scope)}?`, [
    haltFacts(one),
    h("p", {}, freesBots ? "Bots can place orders again at once. " : "This halt ends. ", lossCaution(one)),
    others.map(stillApplies).map(warning),
  ], {
    text: "Resume",
    async run() {
      const { remaining, warnings = [] } = await endHalt(one);
      done(`${remaining.length ? "Ended the halt of" : "Resumed"} ${scopeText(one.scope)}.`, [...remaining.map(stillApplies), ...warnings]);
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
    may("trading.resume") && h("div", { class: "buttons" },
      !one.reduceOnly && button("Allow exits", () => allowExits(one, halts), { "aria-label": `Allow exits for ${scopeText(one.scope)}` }),
      button("Resume", () => resume(one, halts), { "aria-label": `Resume ${scopeText(one.scope)}` })),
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
