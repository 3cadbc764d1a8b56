// The dialogs that create, change and restore a secret. They send only the fields that the operator has changed.
/** @import { Content, Named, SecretHistory, SecretVersion, Source, StoredSecret } from "./types.js" */
import { act, done, outdated, readLatest, showFailure } from "./action.js";
import { Failure, ignoreMissing, reasonOf, send } from "./api.js";
import { ask } from "./dialog.js";
import { address, button, code, facts, field, h, input, note, textArea, warning } from "./dom.js";
import { FieldRow } from "./fieldrow.js";
import { dateAndClock, fullName } from "./format.js";
import { may } from "./rights.js";
import { fromBase64, toBase64 } from "./value.js";

/** @param {SecretHistory} history */
export const activeOf = ({ versions }) => versions.find(({ version }) => version.state === "VERSION_STATE_ACTIVE");

/** Leaves out the field in which an import keeps the secret's path in Vault. @param {SecretHistory} history */
export const fieldsOf = (history) => (activeOf(history)?.version.fieldNames ?? []).filter((name) => name !== "warder.vault");

/** Returns the fields that only a rotation can change. SourceSettings in source.proto has these rules. @param {Source | undefined} source */
export function rotatedFields(source) {
  if (!source) return [];
  const named = source.settings.fields.map((mapping) => mapping.split("=")[0]);
  if (source.settings.databaseRole) return [...new Set([...named, "username", "password"])];
  return named.length ? named : ["password"];
}

/** The rows of an editor, and the buttons that add some. */
class FieldList {
  /** @type {FieldRow[]} */
  #all = [];
  #list = h("div", { class: "field-rows" });
  element = h("div", { class: "stack" }, this.#list, h("div", { class: "buttons" },
    button("Add a field", () => this.add("").element.querySelector("input")?.focus()), button("Paste .env", () => this.#pasteEnv())));

  get rows() {
    return this.#all.filter(({ element }) => element.parentNode); // a new row removes itself
  }

  /** @param {ConstructorParameters<typeof FieldRow>} parameters */
  add(...parameters) {
    const row = new FieldRow(...parameters);
    this.#all.push(row);
    this.#list.append(row.element);
    return row;
  }

  /** Keeps the operator's changes, and replaces the other rows by the stored fields. @param {Named} secret @param {string[]} names */
  showStored(secret, names) {
    for (const row of this.rows) if (!row.isChanged) row.element.remove();
    for (const name of names) if (!this.#find(name)) this.add(name, secret);
  }

  /** @param {string} name */
  #find(name) {
    return this.rows.find((row) => row.name === name);
  }

  #pasteEnv() {
    const text = textArea({ rows: 8, required: true, placeholder: "NAME=value" });
    const asked = ask("Paste a .env text", [field("Text", text), note("It fills in the editor. Nothing is stored until you save.")], {
      text: "Fill in",
      run: async () => {
        const { fields } = await send("parseEnv", { text: text.value });
        for (const row of this.rows) if (row.isBlank) row.element.remove();
        for (const { name, value } of fields) (this.#find(name) ?? this.add(name)).setValue(fromBase64(value));
      },
    });
    text.focus();
    return asked;
  }

  /** Returns the fields to set, and the names to remove. It throws if a name is wrong, or if nothing has changed. */
  changes() {
    const rows = this.rows.filter((row) => !row.isBlank);
    for (const row of rows) {
      // The message lacks the name, because it may be a value in the wrong box.
      if (!/^[A-Za-z0-9][\w.-]{0,62}$/.test(row.name)) throw new Error("Each field needs a name of letters, digits, dots, _ and -, which begins with a letter or digit.");
      if (this.#find(row.name) !== row) throw new Error(`Two fields have the name ${row.name}.`);
    }
    if (!rows.some((row) => row.isChanged)) throw new Error("There is nothing to save: no field is new, changed or removed.");
    return {
      fields: rows.flatMap(({ name, newValue }) => (newValue ? { name, value: toBase64(newValue) } : [])),
      remove: rows.filter((row) => row.isRemoved).map((row) => row.name),
    };
  }
}

/** @param {string} text @returns {Named} */
function parseName(text) {
  const [, namespace, name] = /^([a-z0-9-]+)\/([a-z0-9-]+)$/.exec(text.trim()) ?? [];
  if (!name) throw new Error("Write the secret's name as namespace/name, with lower-case letters, digits and hyphens.");
  return { namespace, name };
}

/** @param {StoredSecret} reply */
const announceStored = ({ credential, warnings }) => done(`Stored version ${credential.activeVersion} of ${fullName(credential)}.`, warnings);

/**
 * Opens an editor that knows no stored fields.
 * @param {string} title
 * @param {Content} explanation
 * @param {(secret: Named, changes: object) => Promise<void>} save
 */
function askForFields(title, explanation, save) {
  const [name, list] = [input({ required: true, placeholder: "shop/db" }), new FieldList()];
  list.add("");
  return ask(title, [field("Namespace and name", name), list.element, explanation], { text: "Save", run: () => save(parseName(name.value), list.changes()) });
}

export const createSecret = () => askForFields("New secret", false, async (secret, changes) => {
  announceStored(await act("createSecret", { ...secret, ...changes }));
  if (may("credential.read")) location.hash = address("secrets", { secret: fullName(secret) });
});

/** For an operator who may change a secret, but not open its page. */
export const setValues = () => askForFields("Set values of a secret", note("This replaces or adds these fields. The secret's other fields stay as they are."),
  async (secret, changes) => announceStored(await act("updateSecret", { ...secret, ...changes })));

/** Says what has happened to a secret since a dialog has read it. @param {SecretHistory} present */
function describeChange(present) {
  const active = activeOf(present);
  if (!present.credential || !active) return "somebody has deleted the secret meanwhile.";
  return `the secret has changed meanwhile. Version ${active.version.number} is active, stored by ${active.storedBy || "somebody"}.`;
}

/** @param {Named} secret */
async function readForEditing(secret) {
  const history = await readLatest("GetSecretHistory", secret);
  const reply = await readLatest("GetSource", secret).catch(ignoreMissing);
  return { history, rotated: rotatedFields(reply?.source) };
}

/** @param {Named} secret */
export async function editSecret(secret) {
  const first = await readForEditing(secret).catch(showFailure);
  if (!first) return;
  const { rotated } = first;
  let shown = first.history;
  const list = new FieldList();
  const showStored = () => list.showStored(secret, fieldsOf(shown).filter((name) => !rotated.includes(name)));
  showStored();
  const consent = h("div");
  const save = async () => {
    const { fields, remove } = list.changes();
    const stored = fieldsOf(shown); // somebody else may have removed the same field
    try {
      announceStored(await act("updateSecret", { ...secret, fields, remove: remove.filter((name) => stored.includes(name)), revision: shown.credential?.revision ?? "0" }));
    } catch (error) {
      if (reasonOf(error) !== "CONFLICT") throw error;
      shown = await readLatest("GetSecretHistory", secret);
      showStored();
      const contested = [...fields.map(({ name }) => name), ...remove].filter((name) => fieldsOf(shown).includes(name));
      consent.replaceChildren(contested.length ? askToOverwrite(contested) : "");
      throw new Failure({ message: `Nothing was saved: ${describeChange(shown)}`, next: "your changes are still here; save again to add them to that version" });
    }
  };
  await ask(`Edit ${fullName(secret)}`, [
    list.element,
    rotated.length > 0 && note(`Only a rotation changes ${rotated.join(" and ")}: `, code(`warder rotation start ${fullName(secret)}`)),
    consent,
  ], { text: "Save", run: save });
}

/** The console reads no value unasked, so it cannot tell which fields the other version has changed. @param {string[]} names */
const askToOverwrite = (names) => h("label", { class: "choice" }, input({ type: "checkbox", required: true }),
  h("span", {}, `Apply my changes to ${names.join(", ")}, even if the new version has changed them too. Its other fields stay.`));

/** @param {Named} secret @param {SecretHistory} shown @param {SecretVersion} earlier */
export function restoreVersion(secret, shown, { version, keptId, storedBy }) {
  const active = activeOf(shown)?.version;
  const lost = fieldsOf(shown).filter((name) => !version.fieldNames?.includes(name));
  return ask(`Restore version ${version.number} of ${fullName(secret)}?`, [
    facts([["Stored", [dateAndClock(version.createdAt), storedBy && ` by ${storedBy}`]], ["Fields", version.fieldNames?.join(", ")]]),
    h("p", {}, "Its values become a new version", active && `, which replaces version ${active.number}`, ". Fields that a source rotates keep their present values."),
    lost.length > 0 && warning(`This version lacks ${lost.join(", ")}.`),
  ], {
    text: "Restore",
    async run() {
      try {
        announceStored(await act("RestoreSecret", { ...secret, ...(keptId ? { keptId } : { version: version.number }), ifRevision: shown.credential?.revision ?? "0" }));
      } catch (error) {
        throw reasonOf(error) === "CONFLICT" ? outdated(describeChange(await readLatest("GetSecretHistory", secret))) : error;
      }
    },
  });
}
