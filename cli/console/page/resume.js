// Ends the halts that cover one bot.
/** @import { Halt } from "./types.js" */
/** @import { Bot } from "./botlist.js" */
import { done, prepare } from "./action.js";
import { awaitLatestChanges } from "./api.js";
import { botName, haltsOf } from "./botlist.js";
import { ask } from "./dialog.js";
import { detail, h, input, when } from "./dom.js";
import { author, endHalt, kind, lossCaution, scopeText } from "./halts.js";

/** Reports whether a halt stops no other known bot. @param {Halt} one @param {Bot} bot @param {Bot[]} all */
const isOwn = (one, bot, all) =>
  Boolean(one.scope?.identity || one.scope?.credential && all.every((other) => other === bot || !haltsOf(other, [one]).length));

/** Only the bot's own halts are chosen at first. @param {Bot} bot @param {Bot[]} all */
export async function resumeBot(bot, all) {
  awaitLatestChanges();
  const listed = await prepare("ListHalts", {});
  if (!listed) return;
  const choices = haltsOf(bot, listed.halts).map((one) => ({ one, box: input({ type: "checkbox", checked: isOwn(one, bot, all) }) }));
  const disabled = bot.isDisabled ? ["Its identity is disabled, so it still cannot trade."] : [];
  if (!choices.length) return void ask(`${botName(bot)} is not halted`, h("p", {}, "No halt covers this bot. ", disabled));
  await ask(`Resume ${botName(bot)}?`, [
    h("p", {}, choices.length > 1 ? "These halts cover the bot. It can trade freely once all have ended." : "This halt covers the bot."),
    choices.map(({ one, box }) => h("label", { class: "choice" }, box, h("span", {},
      kind(one), " ", scopeText(one.scope),
      detail(one.reason), detail("By ", author(one), ", ", when(one.haltedAt)),
      !isOwn(one, bot, all) && h("small", { class: "caution" }, "It also ends for the other bots that it covers."),
      one.byLossLimit && h("small", { class: "caution" }, lossCaution(one))))),
  ], {
    text: "Resume",
    async run() {
      const chosen = choices.filter(({ box }) => box.checked && !box.disabled);
      if (!chosen.length) throw new Error("Tick a halt that you want to end.");
      /** @type {string[]} */
      const ended = [];
      /** @type {string[]} */
      const cautions = [];
      let left = choices.filter(({ box }) => !box.disabled).map(({ one }) => one);
      try {
        for (const { one, box } of chosen) {
          const { remaining, warnings = [] } = await endHalt(one);
          cautions.push(...warnings);
          box.disabled = true; // a later halt can need an approval, and a repetition must skip this one
          ended.push(scopeText(one.scope));
          left = [...left, ...haltsOf(bot, remaining)].filter(({ scope }) => !ended.includes(scopeText(scope)));
        }
      } finally {
        const still = [...new Set(left.map(({ scope }) => `The halt of ${scopeText(scope)} still covers ${botName(bot)}.`))];
        awaitLatestChanges();
        if (ended.length) done(still.length ? `Ended the halt of ${ended.join(", and of ")}.` : `Resumed ${botName(bot)}.`, [...still, ...new Set(cautions), ...disabled]);
      }
    },
  });
}
