// One field in the editor of secrets.
/** @import { Named } from "./types.js" */
import { showFailure } from "./action.js";
import { badge, button, code, h, input, note, show, textArea } from "./dom.js";
import { plural } from "./format.js";
import { reveal, toText } from "./value.js";

const maxBytes = 1 << 20;

/** A text area turns each CR into LF, so it can hold only a text without one. @param {Uint8Array} bytes */
const editableText = (bytes) => (bytes.includes(13) ? undefined : toText(bytes));

/** As on the command line, a single line of text loses the line end that an editor or Enter has added. @param {Uint8Array} bytes */
function trimSingleLine(bytes) {
  const line = toText(bytes)?.replace(/\r?\n?$/, "");
  const isSingleLine = line !== undefined && !/(?!\t)\p{Cc}/u.test(line);
  return isSingleLine ? new TextEncoder().encode(line) : bytes;
}

/** @typedef {Named & {mayReveal: boolean}} EditedSecret */

export class FieldRow {
  /** @type {"kept" | "set" | "removed"} What saving does with the field. */
  #state;
  /** @type {Uint8Array | undefined} The value from a file, a .env text or the cluster, until the operator types. */
  #given;
  /** @type {Uint8Array | undefined} The stored value, if the operator has loaded it. */
  #loaded;
  #storedIn;
  #nameBox = input({ placeholder: "NAME", "aria-label": "Name of the new field", maxlength: 63 });
  #area = textArea({ rows: 1, "aria-label": "Value" });
  #file = input({ type: "file", hidden: true });
  #buttons = h("div", { class: "buttons" });
  #status = h("div");
  element;

  /**
   * @param {string} name
   * @param {EditedSecret} [storedIn] The secret, if it has this field. The row then keeps its value until the operator changes it.
   */
  constructor(name, storedIn) {
    this.#storedIn = storedIn;
    this.#state = storedIn ? "kept" : "set";
    this.#nameBox.value = name;
    this.#nameBox.onkeydown = (event) => {
      if (event.key !== "Enter") return;
      event.preventDefault(); // it would save the field without a value
      this.#area.focus();
    };
    this.#area.oninput = () => this.#takeTyped();
    this.#file.onchange = () => void this.#readFile().catch(showFailure);
    this.element = h("div", { class: "field-row", role: "group", "aria-label": name || "New field" },
      h("header", {}, storedIn ? code(name) : this.#nameBox, this.#buttons), this.#area, this.#status, this.#file);
    this.#draw();
  }

  get name() {
    return this.#nameBox.value.trim();
  }

  get isRemoved() {
    return this.#state === "removed";
  }

  /** Returns the value to store, or undefined if there is none. */
  get newValue() {
    if (this.#state !== "set" || this.isBlank) return undefined;
    const entered = this.#given ?? new TextEncoder().encode(this.#area.value);
    const value = this.#given ?? trimSingleLine(entered);
    const isAsStored = [entered, value].some((bytes) => bytes.join() === this.#loaded?.join());
    return isAsStored ? undefined : value;
  }

  /** Reports whether this is a new row in which the operator has entered nothing. */
  get isBlank() {
    return !this.name && !this.#area.value && !this.#given;
  }

  get isChanged() {
    return this.isRemoved || this.newValue !== undefined;
  }

  /** @param {Uint8Array} bytes */
  setValue(bytes) {
    this.#area.value = editableText(bytes) ?? "";
    this.#set(bytes);
  }

  /** @param {Uint8Array | undefined} given */
  #set(given) {
    [this.#state, this.#given] = ["set", given];
    this.#draw();
  }

  /** An emptied box looks like an untouched one, so it keeps a stored value that it has not shown. */
  #takeTyped() {
    const hidesStoredValue = this.#storedIn && !this.#loaded;
    if (hidesStoredValue && !this.#area.value) this.#reset("kept");
    else this.#set(undefined);
  }

  async #readFile() {
    const [file] = this.#file.files ?? [];
    if (file?.size > maxBytes) throw new Error(`${file.name} is larger than 1 MiB, which is the most that a secret holds.`);
    if (file) this.setValue(trimSingleLine(new Uint8Array(await file.arrayBuffer())));
    this.#file.value = ""; // so that the same file can be chosen again
  }

  /** @param {Named} secret */
  async #load(secret) {
    this.#loaded = (await reveal(secret, this.name)).bytes;
    this.setValue(this.#loaded);
  }

  /** @param {"kept" | "removed"} state */
  #reset(state) {
    [this.#state, this.#given, this.#loaded, this.#area.value] = [state, undefined, undefined, ""];
    this.#draw();
  }

  #draw() {
    const secret = this.#storedIn;
    const isOpaque = this.#given !== undefined && editableText(this.#given) === undefined;
    this.#area.hidden = this.isRemoved;
    this.#area.placeholder = isOpaque ? "type to replace it" : this.#state === "kept" ? "unchanged; type to replace it" : "empty";
    show(this.#status, isOpaque && note(`${plural(this.#given?.length ?? 0, "byte")}, kept exactly. This box cannot show binary data or CR line ends.`));
    const remove = () => (secret ? this.#reset("removed") : this.element.remove());
    show(this.#buttons,
      secret && this.isChanged && badge(this.isRemoved ? "removed" : "changed", "warn"),
      secret?.mayReveal && this.#state === "kept" && button("Show", () => this.#load(secret).catch(showFailure)),
      secret && this.#state !== "kept" && button(this.isChanged ? "Undo" : "Hide", () => this.#reset("kept")),
      !this.isRemoved && [button("From a file", () => this.#file.click()), button("Remove", remove)]);
  }
}
