// Finds the bots. A bot has no record of its own: it is an identity together with a credential of an exchange.
/** @import { BotStatus, Credential, Halt } from "./types.js" */
import { ignoreDenial, namespaces, read, readPages, seldom } from "./api.js";
import { fullName, principalText } from "./format.js";
import { may } from "./rights.js";

/**
 * @typedef {object} Bot
 * @property {string} identity Empty for a credential with a limit that no known bot uses.
 * @property {Credential} credential
 * @property {BotStatus} [status] Only a workload has one.
 * @property {string} currency That of its limits, or empty.
 * @property {boolean} isDisabled
 * @property {boolean} isObserved One of its limits is not enforced.
 */

/** @param {Bot} bot */
export const botName = ({ identity, credential }) => identity.replace(/^workload:/, "") || fullName(credential);

/** @param {Bot} bot */
export const botKey = ({ identity, credential }) => ({ identity, credential: fullName(credential) });

/** Returns those that "warder bot add" has created, those with a limit, and those that have sent a request in the last hour. */
export async function findBots() {
  const [all, orders] = await Promise.all([namespaces(), may("audit.read") ? read("orders").catch(() => undefined) : undefined]); // the panel of orders shows the error
  const lists = await Promise.all(all.map(async (namespace) => {
    const pages = await readPages("ListCredentials", { namespace, withoutSecrets: true }, seldom).catch(ignoreDenial);
    const credentials = (pages ?? []).flatMap((page) => page.credentials);
    if (!credentials.length) return [];
    const [limited, identityPages, added, listed] = await Promise.all([
      read("ListLimits", { namespace }).catch(ignoreDenial),
      readPages("ListIdentities", { namespace, kind: "PRINCIPAL_KIND_WORKLOAD" }, seldom).catch(ignoreDenial),
      read("ListBots", { namespace }, seldom).catch(() => undefined),
      read("ListBotStatuses", { namespace }).catch(() => undefined), // Halt must work without these two
    ]);
    const identities = (identityPages ?? []).flatMap((page) => page.identities);
    const disabled = new Set(identities.filter(({ state }) => state === "IDENTITY_STATE_DISABLED").map(({ principal }) => principalText(principal)));
    return credentials.flatMap((credential) => {
      const limits = limited?.limits.filter(({ name }) => name === credential.name) ?? [];
      const statuses = listed?.bots.filter((bot) => bot.credential === fullName(credential)) ?? [];
      const users = new Set([
        ...statuses.map(({ identity }) => principalText(identity)),
        ...limits.map(({ identity }) => principalText(identity)),
        ...(added?.bots ?? []).filter((bot) => bot.credential === credential.name).map(({ name }) => `workload:${namespace}/${name}`),
        ...(orders?.bots ?? []).filter((bot) => bot.credential === fullName(credential)).map((bot) => bot.identity),
      ]);
      if (users.size > 1) users.delete("");
      /** @param {string} identity */
      const limitsOf = (identity) => limits.filter((limit) => ["", identity].includes(principalText(limit.identity)));
      return [...users].map((identity) => ({
        identity, credential, isDisabled: disabled.has(identity), status: statuses.find((bot) => principalText(bot.identity) === identity),
        isObserved: limitsOf(identity).some(({ observe }) => observe),
        currency: limitsOf(identity).find(({ currency }) => currency)?.currency ?? "",
      }));
    });
  }));
  return { bots: lists.flat().sort((a, b) => botName(a).localeCompare(botName(b))), orders };
}

/** Returns the halts that stop some or all orders of a bot. @param {Bot} bot @param {Halt[]} halts */
export const haltsOf = ({ identity, credential }, halts) => halts.filter(({ scope = {} }) => [
  [scope.namespace, credential.namespace], [scope.credential, credential.name], [scope.broker, credential.profile], [principalText(scope.identity), identity],
].every(([halted, own]) => !halted || halted === own));
