// What is due for credentials and keys: the entries of "warder rotation status", and the versions that will be destroyed.
/** @import { Content, Credential, Named, RotationFailure, RotationStatus, Source, Versioned } from "./types.js" */
import { ignoreDenial, read } from "./api.js";
import { badge, detail, h, note, warning, when } from "./dom.js";
import { duration, plural, principalText, secondsUntil, sentence, withLocalTimes } from "./format.js";
import { may } from "./rights.js";

const day = 86400;
const maxReaders = 3;

/** @typedef {{state: string, tone: "warn" | "bad" | "plain", text: Content}} Duty */

/** @param {string} state @param {Duty["tone"]} tone @param {Content[]} text @returns {Duty} */
const duty = (state, tone, ...text) => ({ state, tone, text });

/** @param {string} what @param {RotationFailure | undefined} failure */
const failed = (what, failure) => (failure ? [duty("failed", "bad", `${what}, `, when(failure.time), detail(sentence(failure.message)))] : []);

/** @param {Named} object */
const about = (object) => (/** @type {Named} */ entry) => entry.namespace === object.namespace && entry.name === object.name;

/** @param {Versioned} object */
export const activeVersion = (object) => object.versions.find(({ number }) => number === object.activeVersion);

/** @param {string} time */
export const expiresSoon = (time) => secondsUntil(time) < 14 * day;

/** @param {string} time */
export const expiryBadge = (time) => expiresSoon(time) && (secondsUntil(time) < 0 ? badge("expired", "bad") : badge("due", "warn"));

/**
 * Returns the status of one namespace or of all. `missing` says what it lacks.
 * @returns {Promise<RotationStatus & {missing: Content}>}
 */
export async function rotationStatus(namespace = "", keep = 1000) {
  const none = { exchangeKeys: [], schedules: [], oldVersionReaders: [], omitted: 0, doubts: [] };
  try {
    const status = may("system.status") && await read("GetRotationStatus", { namespace }, keep).catch(ignoreDenial);
    if (!status) return { ...none, missing: note("This list leaves out the state of rotations, such as old versions in use. That needs system.status.") };
    return { ...status, missing: status.omitted > 0 && warning(`What is due is incomplete: ${status.omitted} entries are left out.`) };
  } catch (error) {
    return { ...none, missing: warning(`The state of rotations is missing: ${error instanceof Error ? error.message : String(error)}`) };
  }
}

/** @param {Versioned} object */
function dutiesOfVersions(object, ending = "is destroyed") {
  const active = activeVersion(object);
  const duties = active && secondsUntil(active.createdAt) < -365 * day ? [duty("older than a year", "warn")] : [];
  const [next, ...later] = object.versions.filter(({ state, destroyAt }) => state === "VERSION_STATE_RETIRED" && destroyAt)
    .sort((a, b) => Date.parse(a.destroyAt ?? "") - Date.parse(b.destroyAt ?? ""));
  if (next) {
    const others = later.length > 0 && detail(`and ${plural(later.length, "more version")} later`);
    duties.push(duty("", "plain", `version ${next.number} ${ending} `, when(next.destroyAt), others));
  }
  return duties;
}

/** @param {Source | undefined} source */
export function dutiesOfSource(source) {
  if (!source) return [];
  const { step, summary, waitsFor, remedy, formerLoginStatement, formerLoginHolders } = source;
  const lastStep = formerLoginHolders.length > 0 ? `before you end it, replace or remove it in ${formerLoginHolders.join("; ")}`
    : formerLoginStatement && `to end it, run ${formerLoginStatement}`;
  const unfinished = lastStep && step === "ROTATION_STEP_UNSPECIFIED" ? "unfinished" : "";
  const state = step === "ROTATION_STEP_WAITING" && !source.failure ? "waiting" : remedy ? "failed" : unfinished;
  return [duty(state, remedy ? "bad" : "warn", `rotation: ${withLocalTimes(summary)}`,
    waitsFor.map((reason) => detail(`waits for ${withLocalTimes(reason)}`)), remedy && detail(remedy),
    unfinished && detail(lastStep))];
}

/** @param {Credential} credential @param {RotationStatus} status */
export function dutiesOfCredential(credential, status) {
  const key = status.exchangeKeys.find(about(credential));
  const consumers = status.consumers?.filter(about(credential)) ?? [];
  const blocking = new Set(consumers.filter(({ blocks }) => blocks).map(({ identity }) => principalText(identity)));
  // A person who has only looked at a value does not use it.
  const readers = status.oldVersionReaders.filter(about(credential))
    .filter(({ reader }) => reader.kind !== "PRINCIPAL_KIND_OPERATOR" || blocking.has(principalText(reader)));
  const duties = [...failed("check", key?.failure), ...failed("rotation", key?.refusedRotation)];
  duties.push(...dutiesOfSource(status.sources?.find(about(credential))));
  const { expiresAt } = credential;
  if (expiresAt && secondsUntil(expiresAt) < 0) duties.push(duty("expired", "bad", when(expiresAt)));
  else if (expiresAt) duties.push(duty(expiresSoon(expiresAt) ? "due" : "", "warn", "expires ", when(expiresAt)));
  if (key?.expiresAt) duties.push(duty(key.due ? "due" : "", "warn", `the key ${secondsUntil(key.expiresAt) < 0 ? "ended" : "ends"} `, when(key.expiresAt)));
  if (key?.mayWithdraw) duties.push(duty("unsafe", "bad", "the key may withdraw"));
  if (key && !key.acceptedAt && !key.failure) duties.push(duty("new", "plain", "not checked at the exchange yet"));
  const broken = consumers.find(({ state }) => state === "CONSUMER_STATE_FAILED");
  if (broken) duties.push(duty("failed", "bad", `${broken.program || "a program"} has failed with version ${broken.version}`));
  else if (readers.length) {
    duties.push(duty("old", "warn", "a retired version is in use",
      readers.slice(0, maxReaders).map(({ reader, version }) => detail(`${principalText(reader)} has version ${version}`)),
      readers.length > maxReaders && detail(`and ${readers.length - maxReaders} more`)));
  }
  return [...duties, ...dutiesOfVersions(credential, credential.profile === "static" ? "ends" : undefined)]; // the recovery window may keep it
}

/** @param {Versioned} key @param {RotationStatus} status */
export function dutiesOfKey(key, status) {
  const { every, nextAt, due, failure } = status.schedules.find(about(key)) ?? {};
  const duties = failed("rotation", failure);
  if (every) {
    duties.push(duty(due || !nextAt ? "due" : "", "warn",
      nextAt ? ["next rotation ", when(nextAt)] : "no version is active", detail(`every ${duration(parseFloat(every))}`)));
  }
  return [...duties, ...dutiesOfVersions(key)];
}

/** @param {Duty[]} duties */
export const dueCell = (duties) => (duties.length ? duties.map(({ state, tone, text }) => h("div", { class: "duty" }, state && [badge(state, tone), " "], text)) : "–");
