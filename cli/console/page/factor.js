// Presents a second factor: a security key, or the password and a code of an authenticator app.
/** @import { Factors, Report } from "./types.js" */
import { awaitLatestChanges, send } from "./api.js";
import { ask } from "./dialog.js";
import { field, h, input, problem } from "./dom.js";
import { sentence } from "./format.js";

const title = "Confirm that it is you";

/** Shows what a refused request would do, and reports whether the cluster has accepted a factor for it. @param {Partial<Report>} refusal */
export async function proveFactor({ effects = [], change } = {}) {
  const changes = change ? [change] : [];
  let factors;
  try {
    factors = await send("factors", {});
  } catch (error) {
    return ask(title, problem(error));
  }
  const password = input({ type: "password", autocomplete: "current-password" });
  const code = input({ inputmode: "numeric", autocomplete: "one-time-code" });
  /** @param {object} proof */
  const prove = (proof) => send("ProveFactor", { proof, changes }).then(awaitLatestChanges);
  const useApp = { text: "Confirm", run: () => prove({ password: password.value.trim(), code: code.value.replace(/\s/g, "") }) };
  const useKey = { text: "Use security key", run: async () => prove(await askKey(await send("factors", { changes }))) }; // a nonce works once
  return ask(title, [
    h("p", {}, change ? "A policy demands a second factor for this change." : "A policy demands a recent second factor for this."),
    effects.length > 0 && h("ul", {}, effects.map((text) => h("li", {}, sentence(text)))),
    factors.hasApp && [field("Password", password), field("Code from your app", code)],
  ], ...(factors.hasApp ? [useApp] : []), ...(factors.hasKey ? [useKey] : []));
}

/** @param {ArrayBuffer | Uint8Array} bytes */
const toBase64URL = (bytes) => btoa(String.fromCharCode(...new Uint8Array(bytes))).replaceAll("+", "-").replaceAll("/", "_").replaceAll("=", "");

/** @param {Factors} factors */
async function askKey({ nonce, challenge }) {
  const publicKey = { challenge: Uint8Array.from(atob(challenge), (c) => c.charCodeAt(0)), userVerification: /** @type {const} */ ("required") };
  const credential = await navigator.credentials.get({ publicKey }).catch(() => null);
  if (!(credential instanceof PublicKeyCredential && credential.response instanceof AuthenticatorAssertionResponse)) {
    throw new Error("The key was not used. Check that it is the right key and has a PIN, then try again.");
  }
  const { clientDataJSON, authenticatorData, signature } = credential.response;
  const response = { clientDataJSON: toBase64URL(clientDataJSON), authenticatorData: toBase64URL(authenticatorData), signature: toBase64URL(signature) };
  return { nonce, assertion: btoa(JSON.stringify({ type: credential.type, id: credential.id, rawId: toBase64URL(credential.rawId), response })) };
}
