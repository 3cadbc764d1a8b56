// The page of one secret. No call of the console returns its value.
/** @import { Consumer, Consumers, Content, ListedSecret, Named, SecretHistory, SecretVersion, Version } from "./types.js" */
/** @import { View } from "./list.js" */
import { ignoreDenial, read, readPages, reasonOf, seldom } from "./api.js";
import { commandList } from "./commands.js";
import { address, badge, code, detail, empty, facts, h, matches, note, table, warning, when } from "./dom.js";
import { dueCell, dutiesOfSource, expiryBadge } from "./due.js";
import { amount, dateAndClock, enumText, fullName, plural, principalText, sentence, withLocalTimes } from "./format.js";
import { listPanel } from "./list.js";
import { panel } from "./panel.js";
import { may } from "./rights.js";

const maxFields = 8;

/** @param {ListedSecret} secret */
export const hasPage = ({ credential, mayRead }) => mayRead && credential.profile === "static";

/** Returns the name, as a link if the operator may open its page. @param {ListedSecret} secret */
export function secretLink(secret) {
  const name = fullName(secret.credential);
  return h("a", { href: hasPage(secret) && address("secrets", { secret: name }) }, name);
}

/** @param {Version | undefined} version */
export function fieldList(version) {
  const names = version?.fieldNames ?? [];
  return names.slice(0, maxFields).join(", ") + (names.length > maxFields ? `, and ${names.length - maxFields} more` : "");
}

/** @param {Named} secret */
export function secretPage(secret) {
  const history = () => read("GetSecretHistory", secret);
  return [
    h("h2", { class: "subject" }, h("a", { href: "#secrets" }, "Secrets"), " › ", fullName(secret)),
    panel("About", async () => about(secret, await history())),
    panel("Commands", async () => commands(await history())),
    listPanel("Consumers", "Search consumers", (view) => consumerList(secret, view)),
    listPanel("History", "Search versions", async (view) => versionList(secret, await history(), view)),
    may("policy.test") ? listPanel("Who may read it", "Search readers", (view) => readerList(secret, view)) : askForReaders(secret),
  ];
}

/** @param {SecretVersion[]} versions */
const activeOf = (versions) => versions.find(({ version }) => version.state === "VERSION_STATE_ACTIVE")?.version;

/** @param {Named} secret @param {SecretHistory} history */
function about(secret, { credential, versions }) {
  if (!credential) return h("p", { class: "message warn" }, "This secret is deleted. To bring it back: ", code(`warder secret restore ${fullName(secret)}`));
  const { description, owner, expiresAt } = credential;
  const active = activeOf(versions);
  return facts([
    ["Description", description],
    ["Owner", owner || "not set"],
    ["Expires", expiresAt ? [expiryBadge(expiresAt), " ", when(expiresAt), `, on ${dateAndClock(expiresAt)}`] : "no date is set"],
    ["Active version", active ? [`${active.number}, stored `, when(active.createdAt)] : badge("none", "warn")],
    ["Fields", active?.fieldNames?.join(", ")],
  ]);
}

/** @param {SecretHistory} history */
function commands({ credential, versions }) {
  return credential ? commandList(credential, activeOf(versions)?.fieldNames ?? []) : empty("Restore the secret first.");
}

/** Only the node gives the all-clear: a list without old versions can be incomplete. @param {Consumers} reply */
function verdict({ allClear, activeVersion, blocking, total, failure, remedy }) {
  if (failure) return warning(`${sentence(withLocalTimes(failure))} Next step: ${remedy}`);
  if (allClear) return h("p", { class: "message good all-clear" }, `No program uses an old version. Version ${activeVersion} is active.`);
  return warning(blocking ? `${amount(blocking)} of ${plural(total, "consumer")} may still use an old version.`
    : "No all-clear: a program may still use an old version.");
}

/** @param {Consumer} consumer */
const stateOf = (consumer) => enumText(consumer.state, "CONSUMER_STATE");

/** @param {Named} secret @param {View} view */
async function consumerList(secret, { search, page }) {
  const reply = await read("ListConsumers", secret).catch((error) => (reasonOf(error) === "NOT_FOUND" ? undefined : Promise.reject(error)));
  if (!reply) return empty("Warder lists only the consumers of stored secrets. A program may still have this one's value.");
  const { consumers, doubts, total } = reply;
  const found = consumers.filter((one) => matches(search, one.program, one.host, one.id, principalText(one.identity), stateOf(one)));
  return [
    verdict(reply),
    reply.source && dueCell(dutiesOfSource(reply.source)),
    [...doubts, ...reply.warnings ?? []].map((doubt) => warning(withLocalTimes(doubt))),
    found.length ? page(found, (shown) => table(["Program", "Identity", "#Version", "State", "Since"], shown.map(consumerCells)))
      : (search || !total) && empty(search ? "No consumer matches." : "No program has reported that it uses this secret."),
    total > consumers.length && note(`Not shown: ${plural(total - consumers.length, "consumer")} of other namespaces, or after the first 1,000.`),
  ];
}

/** @param {Consumer} one @returns {Content[]} */
const consumerCells = (one) => [
  one.id ? [h("strong", { class: "clamped" }, one.program || "a program"), h("small", { class: "clamped" }, "on ", one.host || "an unknown host")]
    : "a read without a report",
  [h("div", { class: "name" }, principalText(one.identity)), one.id && detail("ID ", code(one.id))],
  one.version || "–",
  [badge(stateOf(one), stateOf(one) === "failed" ? "bad" : one.blocks ? "warn" : stateOf(one) === "current" ? "good" : "plain"),
    detail(sentence(withLocalTimes(one.detail)))],
  when(one.since),
];

/** @param {SecretVersion} one */
const versionState = ({ version, deleted, keptId }) => (deleted ? "deleted" : keptId ? "kept" : enumText(version.state, "VERSION_STATE"));

/** @param {Named} secret @param {SecretHistory} history @param {View} view */
function versionList(secret, { versions }, { search, page }) {
  const found = versions.filter((one) => matches(search, String(one.version.number), versionState(one), one.storedBy, ...(one.version.fieldNames ?? [])));
  if (!found.length) return empty("No version matches.");
  return [
    page(found, (shown) => table(["Version", "Stored", "Fields", "Expires", "Can be restored until"], shown.map(versionCells))),
    may("credential.restore") && versions.some((one) => one.restorableUntil) &&
      note("To bring a version back, give its number or ID: ", code(`warder secret restore ${fullName(secret)} --version VERSION`)),
  ];
}

/** @param {SecretVersion} one @returns {Content[]} */
function versionCells(one) {
  const { version, storedBy, restored, restorableUntil, keptId } = one;
  const state = versionState(one);
  return [
    [h("strong", {}, version.number), " ", badge(state, state === "active" ? "good" : "plain"),
      state === "retired" && version.destroyAt && detail("reads end ", when(version.destroyAt))],
    [dateAndClock(version.createdAt), detail(restored && "restored ", storedBy && `by ${storedBy}`)],
    fieldList(version) || "–",
    when(version.expiresAt),
    restorableUntil ? [dateAndClock(restorableUntil), keptId && detail("ID ", code(keptId))] : "–",
  ];
}

/** @param {Named} secret */
const askForReaders = (secret) =>
  note(`An administrator of ${secret.namespace} can tell you who may read this secret: `, code(`warder secret readers ${fullName(secret)}`));

/** @type {Record<string, string>} */
const conditions = { SECRET_ACCESS_SOMETIMES: "under conditions", SECRET_ACCESS_WITH_STEPS: "with a second factor or approvals" };

/** @param {Named} secret @param {View} view */
async function readerList(secret, { search, page }) {
  const pages = await readPages("ListSecretReaders", secret, seldom).catch(ignoreDenial);
  if (!pages) return askForReaders(secret);
  const found = pages.flatMap(({ readers }) => readers).filter(({ identity, permits }) => matches(search, identity, ...permits));
  if (!found.length) return empty(search ? "No reader matches." : "No policy lets an operator or a workload read it.");
  return page(found, (shown) => table(["Identity", "May read", "Permits"], shown.map((reader) => [
    reader.identity === "others" ? "identities of other namespaces" : reader.identity,
    conditions[reader.may] ?? enumText(reader.may, "SECRET_ACCESS"),
    reader.permits.join(", ") || "–",
  ])));
}
