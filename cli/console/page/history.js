// What a secret's history says about its fields, and about the operator's rights.
/** @import { SecretHistory, SecretVersion, Source } from "./types.js" */
import { may } from "./rights.js";

/** An import keeps the secret's path in Vault in this field. */
const vaultField = "warder.vault";

/** @param {SecretHistory} history */
export const activeOf = ({ versions }) => versions.find(({ version }) => version.state === "VERSION_STATE_ACTIVE");

/**
 * Returns for each field the number of the version in which somebody has set its value.
 * A version from before release 0.10.0 has not recorded that, so it counts as having set all its fields.
 * @param {SecretVersion | undefined} one
 * @returns {Map<string, number>}
 */
export function originsOf(one) {
  const origins = new Map(one?.version.fieldNames?.map((name, i) => [name, one.givenIn[i] ?? one.version.number]));
  origins.delete(vaultField);
  return origins;
}

/** Returns the names of the active version's fields. @param {SecretHistory} history */
export const fieldsOf = (history) => [...originsOf(activeOf(history)).keys()];

/**
 * Returns the fields that the step from one version to another sets and removes.
 * @param {SecretVersion | undefined} from
 * @param {SecretVersion | undefined} to
 */
export function differences(from, to) {
  const [before, after] = [originsOf(from), originsOf(to)];
  return {
    set: [...after.keys()].filter((name) => before.get(name) !== after.get(name)),
    removed: [...before.keys()].filter((name) => !after.has(name)),
  };
}

/** Returns what a version has changed, or undefined if that is not known. @param {SecretHistory} history @param {SecretVersion} one */
export function changesOf({ versions }, one) {
  if (!one.givenIn.length) return undefined;
  const previous = versions.find(({ version, deleted }) => version.number === one.version.number - 1 && deleted === one.deleted);
  if (previous) return differences(previous, one);
  const set = [...originsOf(one)].filter(([, number]) => one.restored || number === one.version.number).map(([name]) => name);
  return { set, removed: [] };
}

/** Says what has happened to a secret since a dialog has read it. @param {SecretHistory} present */
export function describeChange(present) {
  const active = activeOf(present);
  if (!present.credential || !active) return "somebody has deleted the secret meanwhile.";
  return `the secret has changed meanwhile. Version ${active.version.number} is active, stored by ${active.storedBy || "somebody"}.`;
}

/** Reports whether the policies may permit an action on this secret. @param {SecretHistory} history @param {string} action */
export const mayOn = ({ callerActions }, action) => (callerActions.length ? callerActions.includes(action) : may(action));

/** Returns the fields that only a rotation can change. SourceSettings in source.proto has these rules. @param {Source | undefined} source */
export function rotatedFields(source) {
  if (!source) return [];
  const named = source.settings.fields.map((mapping) => mapping.split("=")[0]);
  if (source.settings.databaseRole) return [...new Set([...named, "username", "password"])];
  return named.length ? named : ["password"];
}
