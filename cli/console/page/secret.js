// The page of one secret.
/** @import { Consumer, Consumers, Content, ListedSecret, Named, SecretHistory, SecretVersion } from "./types.js" */
/** @import { View } from "./list.js" */
import { ignoreDenial, ignoreMissing, read, readPages, seldom } from "./api.js";
import { commandList } from "./commands.js";
import { address, badge, button, code, detail, empty, facts, h, matches, note, show, table, warning, when } from "./dom.js";
import { dueCell, dutiesOfSource, expiryBadge } from "./due.js";
import { editSecret } from "./editor.js";
import { amount, dateAndClock, enumText, fullName, plural, principalText, sentence } from "./format.js";
import { activeOf, changesOf, fieldsOf, mayOn, rotatedFields } from "./history.js";
import { listPanel } from "./list.js";
import { panel } from "./panel.js";
import { may } from "./rights.js";
import { deleteSecret, describeSecret, restoreVersion } from "./secretactions.js";
import { showValue } from "./value.js";

const maxFields = 8;

/** @param {ListedSecret} secret */
export const hasPage = ({ credential, mayRead }) => mayRead && credential.profile === "static";

/** Returns the name, as a link if the operator may open its page. @param {ListedSecret} secret */
export function secretLink(secret) {
  const name = fullName(secret.credential);
  return h("a", { href: hasPage(secret) && address("secrets", { secret: name }) }, name);
}

/** @param {string[]} names */
export const fieldList = (names = []) =>
  names.slice(0, maxFields).join(", ") + (names.length > maxFields ? `, and ${names.length - maxFields} more` : "");

/** @param {Named} secret */
export function secretPage(secret) {
  const history = () => read("GetSecretHistory", secret);
  const details = h("div", { class: "stack" });
  const actions = h("div", { class: "buttons" });
  const showDetails = () => details.append(
    listPanel("Fields", "Search fields", async (view) => fieldTable(secret, await history(), view)),
    panel("Commands", async () => commands(secret, await history())),
    listPanel("Consumers", "Search consumers", (view) => consumerList(secret, view)),
    listPanel("History", "Search versions", async (view) => versionList(secret, await history(), view)),
    may("policy.test") ? listPanel("Who may read it", "Search readers", (view) => readerList(secret, view)) : askForReaders(secret));
  const summary = panel("About", async () => {
    const found = await history().catch(ignoreMissing);
    if (found?.credential && found.credential.profile !== "static") return empty(`${fullName(secret)} is the key of an exchange. Bots has its page.`);
    show(actions, found && actionButtons(secret, found));
    if (!found) details.replaceChildren();
    else if (!details.hasChildNodes()) showDetails();
    return found ? about(found) : empty(`Not found: there is no secret ${fullName(secret)}.`);
  }, { tools: actions });
  return [h("h2", { class: "subject" }, h("a", { href: "#secrets" }, "Secrets"), " › ", fullName(secret)), summary, details];
}

/** @param {Named} secret @param {SecretHistory} history */
function actionButtons(secret, history) {
  const { credential } = history;
  return credential && [
    mayOn(history, "credential.delete") && button("Delete", () => deleteSecret(credential)),
    mayOn(history, "credential.rotate") && [
      button("Change details", () => describeSecret(credential)),
      button("Edit values", () => editSecret(secret), { class: "primary" }),
    ],
  ];
}

/** Replacing an active version also needs the right to change the secret. @param {SecretHistory} history */
const mayRestore = (history) => mayOn(history, "credential.restore") && (!history.credential || mayOn(history, "credential.rotate"));

/** @param {SecretHistory} history */
function about(history) {
  if (!history.credential) {
    const step = mayRestore(history) ? "To bring it back, restore a version below." : "An editor of this secret can restore it.";
    return warning(`This secret is deleted. ${step}`);
  }
  const { description, owner, expiresAt } = history.credential;
  const active = activeOf(history)?.version;
  return facts([
    ["Description", description],
    ["Owner", owner || "not set"],
    ["Expires", expiresAt ? [expiryBadge(expiresAt), " ", when(expiresAt), `, on ${dateAndClock(expiresAt)}`] : "no date is set"],
    ["Active version", active ? [`${active.number}, stored `, when(active.createdAt)] : badge("none", "warn")],
  ]);
}

/** @param {Named} secret @param {SecretHistory} history @param {View} view */
function fieldTable(secret, history, { search, page }) {
  const found = fieldsOf(history).filter((name) => matches(search, name));
  if (!found.length) return empty(search ? "No field matches." : "No version is active.");
  return page(found, (shown) => table(["Name", ""], shown.map((name) => [
    code(name),
    mayOn(history, "credential.reveal") && button("Show", () => showValue(secret, name), { "aria-label": `Show the value of ${name}` }),
  ])));
}

/** @param {Named} secret @param {SecretHistory} history */
async function commands(secret, history) {
  if (!history.credential) return empty("Restore the secret first.");
  const reply = await read("GetSource", secret, seldom).catch(ignoreMissing);
  return commandList(secret, fieldsOf(history), rotatedFields(reply?.source));
}

/** Only the node gives the all-clear: a list without old versions can be incomplete. @param {Consumers} reply */
function verdict({ allClear, activeVersion, blocking, total, failure, remedy }) {
  if (failure) return warning(`${sentence(failure)} Next step: ${remedy}`);
  if (allClear) return h("p", { class: "message good all-clear" }, `No program uses an old version. Version ${activeVersion} is active.`);
  return warning(blocking ? `${amount(blocking)} of ${plural(total, "consumer")} may still use an old version.`
    : "No all-clear: a program may still use an old version.");
}

/** @param {Consumer} consumer */
const stateOf = (consumer) => enumText(consumer.state, "CONSUMER_STATE");

/** @param {Named} secret @param {View} view */
async function consumerList(secret, { search, page }) {
  const reply = await read("ListConsumers", secret).catch(ignoreMissing);
  if (!reply) return empty("Warder lists only the consumers of stored secrets. A program may still have this one's value.");
  const { consumers, doubts, total } = reply;
  const found = consumers.filter((one) => matches(search, one.program, one.host, one.id, principalText(one.identity), stateOf(one)));
  return [
    verdict(reply),
    reply.source && dueCell(dutiesOfSource(reply.source)),
    [...doubts, ...reply.warnings ?? []].map(warning),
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
    detail(sentence(one.detail))],
  when(one.since),
];

/** @param {SecretVersion} one */
const versionState = ({ version, deleted, keptId }) => (deleted ? "deleted" : keptId ? "kept" : enumText(version.state, "VERSION_STATE"));

/** @param {Named} secret @param {SecretHistory} history @param {View} view */
function versionList(secret, history, { search, page }) {
  const found = history.versions.filter((one) => matches(search, String(one.version.number), versionState(one), one.storedBy, ...(one.version.fieldNames ?? [])));
  if (!found.length) return empty("No version matches.");
  /** @param {SecretVersion} one */
  const restore = (one) => one.restorableUntil && mayRestore(history) &&
    button("Restore", () => restoreVersion(secret, history, one), { "aria-label": `Restore version ${one.version.number}` });
  const headings = ["Version", "Stored", "Changes", "Expires", "Can be restored until", ""];
  return page(found, (shown) => table(headings, shown.map((one) => [...versionCells(history, one), restore(one)])));
}

/** @param {SecretHistory} history @param {SecretVersion} one @returns {Content} */
function changeCell(history, one) {
  const changes = changesOf(history, one);
  if (!changes) return ["not recorded", detail("has ", fieldList(one.version.fieldNames))];
  const { set, removed } = changes;
  if (!set.length && !removed.length) return "no field";
  return [set.length > 0 && h("div", {}, "set ", fieldList(set)), removed.length > 0 && h("div", {}, "removed ", fieldList(removed))];
}

/** @param {SecretHistory} history @param {SecretVersion} one @returns {Content[]} */
function versionCells(history, one) {
  const { version, storedBy, restored, restorableUntil, keptId } = one;
  const state = versionState(one);
  return [
    [h("strong", {}, version.number), " ", badge(state, state === "active" ? "good" : "plain"),
      state === "retired" && version.destroyAt && detail("reads end ", when(version.destroyAt))],
    [dateAndClock(version.createdAt), detail(restored && "restored ", storedBy && `by ${storedBy}`)],
    changeCell(history, one),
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
