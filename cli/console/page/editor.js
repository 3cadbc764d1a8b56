// The dialogs that create and change a secret's values. They send only the fields that the operator has changed.
/** @import { Changes } from "./fieldlist.js" */
/** @import { Content, Named, SecretHistory, StoredSecret } from "./types.js" */
import { act, done, readLatest, showFailure } from "./action.js";
import { Failure, ignoreMissing, isUnanswered, operator, reasonOf } from "./api.js";
import { ask, confirm } from "./dialog.js";
import { address, code, field, h, input, note } from "./dom.js";
import { FieldList } from "./fieldlist.js";
import { fullName } from "./format.js";
import { activeOf, describeChange, differences, fieldsOf, mayOn, rotatedFields } from "./history.js";
import { may } from "./rights.js";

/** @param {string} text @returns {Named} */
function parseName(text) {
  const [, namespace, name] = /^([a-z0-9-]+)\/([a-z0-9-]+)$/.exec(text.trim()) ?? [];
  if (!name) throw new Error("Write the secret's name as namespace/name, with lower-case letters, digits and hyphens.");
  return { namespace, name };
}

/** @param {StoredSecret} reply */
export const announceStored = ({ credential, warnings }) =>
  done(`Stored version ${credential.activeVersion} of ${fullName(credential)}.`, warnings);

/**
 * Opens an editor that knows no stored fields.
 * @param {string} title
 * @param {Content} explanation
 * @param {(secret: Named, changes: Changes) => Promise<void>} save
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

/** Throws unless the operator agrees to store the empty values among some fields. @param {Changes["fields"]} fields */
async function confirmEmptyValues(fields) {
  const names = fields.filter(({ value }) => !value).map(({ name }) => name).join(", ");
  if (!names) return;
  const effect = h("p", {}, "Programs that read the secret get an empty text in place of the present value.");
  if (!(await confirm(`Store an empty value in ${names}?`, effect, "Store empty value"))) {
    throw new Error(`Nothing was saved. Enter a value for ${names}.`);
  }
}

/** For an operator who may change a secret, but not open its page. */
export function setValues() {
  const explanation = note("This replaces or adds these fields. The secret's other fields stay as they are.");
  return askForFields("Set values of a secret", explanation, async (secret, changes) => {
    await confirmEmptyValues(changes.fields);
    announceStored(await act("updateSecret", { ...secret, ...changes }));
  });
}

/** @param {Named} secret */
export async function editSecret(secret) {
  try {
    const history = await readLatest("GetSecretHistory", secret);
    const reply = await readLatest("GetSource", secret).catch(ignoreMissing);
    await new Editor(secret, history, rotatedFields(reply?.source)).open();
  } catch (error) {
    showFailure(error);
  }
}

/** @param {string[]} a @param {string[]} b */
const areSameNames = (a, b) => a.length === b.length && a.every((name) => b.includes(name));

/** The editor of a stored secret. */
class Editor {
  #secret;
  #rotated;
  /** The history whose active version the changes are based on. */
  #shown;
  #list = new FieldList();
  #consent = h("div");
  /** @type {Changes | undefined} What the last save without an answer has sent. */
  #unanswered;

  /** @param {Named} secret @param {SecretHistory} history @param {string[]} rotated The fields that only a rotation changes. */
  constructor(secret, history, rotated) {
    this.#secret = secret;
    this.#shown = history;
    this.#rotated = rotated;
  }

  open() {
    const name = fullName(this.#secret);
    this.#showStored();
    return ask(`Edit ${name}`, [
      this.#list.element,
      this.#rotated.length > 0 && note(`Only a rotation changes ${this.#rotated.join(" and ")}: `, code(`warder rotation start ${name}`)),
      this.#consent,
    ], { text: "Save", run: () => this.#save() });
  }

  #showStored() {
    const editable = fieldsOf(this.#shown).filter((name) => !this.#rotated.includes(name));
    this.#list.showStored({ ...this.#secret, mayReveal: mayOn(this.#shown, "credential.reveal") }, editable);
  }

  async #save() {
    const stored = fieldsOf(this.#shown);
    const changes = this.#list.changes();
    changes.remove = changes.remove.filter((name) => stored.includes(name)); // somebody else may have removed the same field
    await confirmEmptyValues(changes.fields.filter(({ name }) => stored.includes(name)));
    try {
      announceStored(await act("updateSecret", { ...this.#secret, ...changes, revision: this.#shown.credential?.revision ?? "0" }));
    } catch (error) {
      if (isUnanswered(error)) this.#unanswered = changes;
      if (reasonOf(error) !== "CONFLICT") throw error;
      await this.#catchUp(changes);
    }
  }

  /** Moves on to the present version after a conflict. It throws unless that version already has the changes. @param {Changes} changes */
  async #catchUp(changes) {
    const present = await readLatest("GetSecretHistory", this.#secret);
    const number = activeOf(present)?.version.number;
    const isOwn = await this.#isFromUnansweredSave(present);
    if (isOwn && JSON.stringify(changes) === JSON.stringify(this.#unanswered)) {
      done(`Your earlier save has stored version ${number} of ${fullName(this.#secret)}.`);
      return;
    }
    const theirs = differences(activeOf(this.#shown), activeOf(present));
    this.#shown = present;
    this.#unanswered = undefined;
    this.#showStored();
    if (isOwn) throw new Error(`Your earlier save has stored version ${number}. Save again to add what you have changed since.`);

    const setNames = changes.fields.map(({ name }) => name);
    const overwritten = [...setNames, ...changes.remove].filter((name) => theirs.set.includes(name));
    const revived = setNames.filter((name) => theirs.removed.includes(name));
    this.#consent.replaceChildren(askForConsent(overwritten, revived));
    const next = "your changes are still here; save again to add them to that version";
    throw new Failure({ message: `Nothing was saved: ${describeChange(present)}`, next });
  }

  /** Reports whether the only new version is the operator's, with the fields that the unanswered save has sent. @param {SecretHistory} present */
  async #isFromUnansweredSave(present) {
    const [sent, before, active] = [this.#unanswered, activeOf(this.#shown), activeOf(present)];
    if (!sent || !before || !active) return false;
    if (active.version.number !== before.version.number + 1) return false;
    if (active.storedBy !== (await operator()).identity) return false;
    const { set, removed } = differences(before, active);
    return areSameNames(set, sent.fields.map(({ name }) => name)) && areSameNames(removed, sent.remove);
  }
}

/**
 * Returns a box that must be ticked before the operator's changes undo somebody else's.
 * @param {string[]} overwritten The fields that the new version has set.
 * @param {string[]} revived The fields that it has removed.
 */
function askForConsent(overwritten, revived) {
  if (!overwritten.length && !revived.length) return "";
  return h("label", { class: "choice" }, input({ type: "checkbox", required: true }), h("span", {},
    overwritten.length > 0 && `Apply my changes to ${overwritten.join(", ")}, which the new version has changed too. `,
    revived.length > 0 && `Bring back ${revived.join(", ")}, which the new version has removed. `,
    "Its other fields stay."));
}
