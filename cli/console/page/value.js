// One value of a secret. Values travel in base64, so any bytes survive. They exist only in an open dialog, and never pass through `read`,
// which keeps its results.
/** @import { Named } from "./types.js" */
import { act, announce, showFailure } from "./action.js";
import { ask } from "./dialog.js";
import { h, note } from "./dom.js";
import { fullName, plural } from "./format.js";

/** @param {Uint8Array} bytes */
export const toBase64 = (bytes) => btoa(Array.from(bytes, (byte) => String.fromCharCode(byte)).join(""));

/** @param {string} base64 */
export const fromBase64 = (base64) => Uint8Array.from(atob(base64), (c) => c.charCodeAt(0));

/** Returns undefined for binary data. @param {Uint8Array} bytes */
export function toText(bytes) {
  try {
    return bytes.includes(0) ? undefined : new TextDecoder("utf-8", { fatal: true, ignoreBOM: true }).decode(bytes);
  } catch {
    return undefined;
  }
}

/** Reads one value, which the audit log records. @param {Named} secret @param {string} field */
export async function reveal({ namespace, name }, field) {
  const reply = await act("revealField", { namespace, name, field });
  return { bytes: fromBase64(reply.field.value), version: reply.version };
}

/** @param {Named} secret @param {string} field */
export async function showValue(secret, field) {
  const value = await reveal(secret, field).catch(showFailure);
  if (!value) return;
  const text = toText(value.bytes);
  const shown = text ?? toBase64(value.bytes);
  await ask(`${field} of ${fullName(secret)}`, [
    h("pre", {}, shown),
    note(`Version ${value.version}, ${plural(value.bytes.length, "byte")}${text === undefined ? " of binary data, shown in base64" : ""}. `,
      "The audit log has recorded this read."),
  ], {
    text: "Copy",
    run: () => navigator.clipboard.writeText(shown).then(() => announce("Copied the value.")),
  });
}
