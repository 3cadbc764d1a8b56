/** @import { Halt, Operator, Scope } from "./types.js" */
import { act, done } from "./action.js";
import { isDenial, read } from "./api.js";
import { ask } from "./dialog.js";
import { badge, button, detail, empty, facts, field, h, input, select, table, when } from "./dom.js";
import { plural, principalText } from "./format.js";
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

/** Reads nothing before it halts, so that it works while other requests fail. @param {Scope} scope */
export function halt(scope) {
  const reason = input({ placeholder: "halted in the console", maxlength: 500 });
  const mode = select([["", "Only cancel orders"], ["reduce", "Cancel orders, and reduce positions"]]);
  const namespace = input();
  const narrower = h("div", { hidden: true }, field("You may not halt all trading. Halt only this namespace", namespace));
  /** @param {unknown} error */
  const offerNarrower = (error) => {
    if (isDenial(error) && !Object.keys(scope).length) narrower.hidden = false;
    throw error;
  };
  return ask(`Halt ${scopeText(scope)}`, [
    field("Reason, which the bots see", reason),
    field("What bots may still do", mode),
    narrower,
    h("p", { class: "note" }, "Orders that are already at an exchange stay there. A bot that may only cancel cannot close a position or replace its stop."),
  ], {
    text: "Halt now",
    isDangerous: true,
    async run() {
      const reply = await act("HaltTrading", {
        scope: { namespace: namespace.value.trim() || undefined, ...scope },
        reduceOnly: mode.value === "reduce", reason: reason.value.trim() || reason.placeholder,
      }).catch(offerNarrower);
      done(`Halted ${scopeText(reply.halt.scope)}.`, reply.warnings);
    },
  });
}

/** Only operators of the namespace system can halt other namespaces than their own. @param {Operator} operator */
export function widestScope({ identity }) {
  const namespace = identity.split(/[:/]/)[1];
  return namespace === "system" ? {} : { namespace };
}

/** @param {Halt} one */
export function resume(one) {
  return ask(`Resume ${scopeText(one.scope)}?`, [
    facts([["Reason", one.reason], ["Halted by", author(one)], ["Since", when(one.haltedAt)]]),
    h("p", {}, !one.byDrawdown && "Bots can place orders again at once. ", lossCaution(one)),
  ], {
    text: "Resume",
    async run() {
      const { remaining, warnings = [] } = await act("ResumeTrading", { scope: one.scope });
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
