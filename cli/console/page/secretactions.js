// The dialogs that restore, describe and delete a secret. None of them handles a value.
/** @import { Credential, Named, SecretHistory, SecretVersion } from "./types.js" */
import { act, done, outdated, prepare, readLatest } from "./action.js";
import { read, reasonOf, seldom } from "./api.js";
import { ask } from "./dialog.js";
import { code, facts, field, h, input, note, table, warning } from "./dom.js";
import { announceStored } from "./editor.js";
import { dateAndClock, duration, fullName, inBrowserZone } from "./format.js";
import { activeOf, describeChange, differences, originsOf, rotatedFields } from "./history.js";

/** For `catch`: replaces a conflict by an error that says what has changed. @param {Named} secret */
const explainConflict = (secret) => async (/** @type {unknown} */ error) => {
  throw reasonOf(error) === "CONFLICT" ? outdated(describeChange(await readLatest("GetSecretHistory", secret))) : error;
};

/**
 * Lists the fields that a restore changes, and whose work it undoes.
 * @param {SecretHistory} history
 * @param {SecretVersion} earlier
 * @param {string[]} rotated The fields that keep their present values.
 */
function effectsOfRestore(history, earlier, rotated) {
  const active = activeOf(history);
  const { set, removed } = differences(active, earlier);
  const origins = originsOf(active);
  /** @param {string} name */
  const presentValue = (name) => {
    if (!origins.has(name)) return "removed";
    const author = history.versions.find(({ version }) => version.number === origins.get(name))?.storedBy;
    return [`set in version ${origins.get(name)}`, author && ` by ${author}`];
  };
  const rows = [...set, ...removed].filter((name) => !rotated.includes(name))
    .map((name) => [code(name), presentValue(name), removed.includes(name) ? "removed" : "restored"]);
  return rows.length ? table(["Field", "Now", "Afterwards"], rows) : note("No field changes.");
}

/** @param {Named} secret @param {SecretHistory} shown @param {SecretVersion} earlier */
export async function restoreVersion(secret, shown, earlier) {
  const { version, keptId, storedBy } = earlier;
  const active = activeOf(shown)?.version;
  const reply = await read("GetSource", secret, seldom).catch(() => undefined); // without it, the list may name a field that stays
  const rotated = rotatedFields(reply?.source);
  await ask(`Restore version ${version.number} of ${fullName(secret)}?`, [
    facts([["Stored", [dateAndClock(version.createdAt), storedBy && ` by ${storedBy}`]], ["Fields", [...originsOf(earlier).keys()].join(", ")]]),
    h("p", {}, "Its values become a new version", active && `, which replaces version ${active.number}`, "."),
    active && effectsOfRestore(shown, earlier, rotated),
    rotated.length > 0 && note(`A source rotates ${rotated.join(" and ")}, so the restore leaves that as it is.`),
  ], {
    text: "Restore",
    async run() {
      const selector = keptId ? { keptId } : { version: version.number };
      const request = { ...secret, ...selector, ifRevision: shown.credential?.revision ?? "0" };
      announceStored(await act("RestoreSecret", request).catch(explainConflict(secret)));
    },
  });
}

/** Sends only what the operator has changed. @param {Credential} shown */
export function describeSecret(shown) {
  const description = input({ value: shown.description, maxlength: 1024 });
  const owner = input({ value: shown.owner, maxlength: 128, placeholder: "a team or an address" });
  const expiry = input({ type: "date", value: shown.expiresAt && new Date(shown.expiresAt).toLocaleDateString("sv") }); // year first
  /** @param {HTMLInputElement} box */
  const ifChanged = (box) => (box.value === box.defaultValue ? undefined : box.value.trim());
  return ask(`Details of ${fullName(shown)}`, [
    field("Description", description),
    field("Owner", owner),
    field("Expires on", expiry),
    note("The owner gets no rights. Warder reminds you of the expiry, and still serves the secret afterwards."),
  ], {
    text: "Save",
    async run() {
      const date = ifChanged(expiry);
      const metadata = {
        description: ifChanged(description),
        owner: ifChanged(owner),
        expiresAt: date ? inBrowserZone(date) : undefined,
        neverExpires: date === "" ? true : undefined,
      };
      if (Object.values(metadata).every((value) => value === undefined)) throw new Error("There is nothing to save: nothing is changed.");
      await act("AnnotateSecret", { namespace: shown.namespace, name: shown.name, metadata });
      done(`Saved the details of ${fullName(shown)}.`);
    },
  });
}

/** @param {Credential} shown */
export async function deleteSecret(shown) {
  const secret = { namespace: shown.namespace, name: shown.name };
  const recovery = await prepare("GetRecoveryWindow", {});
  if (!recovery) return;
  const seconds = parseFloat(recovery.window ?? "0");
  await ask(`Delete ${fullName(secret)}?`, [
    h("p", {}, "Programs can no longer read it. Warder refuses to delete a secret that a running program is known to need."),
    seconds ? note(`It can be restored for ${duration(seconds)}.`) : warning("This cluster keeps no deleted secrets, so this cannot be undone."),
  ], {
    text: "Delete secret",
    isDangerous: true,
    async run() {
      const { restorableUntil, warnings } = await act("deleteSecret", { ...secret, revision: shown.revision }).catch(explainConflict(secret));
      const undo = restorableUntil ? ` It can be restored until ${dateAndClock(restorableUntil)}.` : "";
      done(`Deleted ${fullName(secret)}.${undo}`, warnings);
    },
  });
}
