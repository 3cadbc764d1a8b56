// The fields in the editor of secrets.
/** @import { EditedSecret } from "./fieldrow.js" */
/** @import { SecretField } from "./types.js" */
import { send } from "./api.js";
import { ask } from "./dialog.js";
import { button, field, h, note, textArea } from "./dom.js";
import { FieldRow } from "./fieldrow.js";
import { fromBase64, toBase64 } from "./value.js";

/** @typedef {{fields: SecretField[], remove: string[]}} Changes The fields to set, and the names to remove. */

/** The rows of an editor, and the buttons that add some. */
export class FieldList {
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

  /** Keeps the operator's changes, and replaces the other rows by the stored fields. @param {EditedSecret} secret @param {string[]} names */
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

  /** Throws if a name is wrong, or if nothing has changed. @returns {Changes} */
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
