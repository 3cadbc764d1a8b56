const button = document.querySelector("button");
const status = document.querySelector("#status");

const fromBase64 = (text) => Uint8Array.from(atob(text), (c) => c.charCodeAt(0));
const toBase64URL = (buffer) =>
  btoa(String.fromCharCode(...new Uint8Array(buffer))).replaceAll("+", "-").replaceAll("/", "_").replaceAll("=", "");

function showStatus(text, style = "") {
  status.textContent = text;
  status.className = style;
}

function showButton() {
  button.hidden = button.disabled = false;
  button.focus();
}

function askKey(request) {
  const challenge = fromBase64(request.challenge);
  if (!request.newAccount) {
    return navigator.credentials.get({ publicKey: { challenge, userVerification: "required" } });
  }
  const name = `${request.newAccount} at ${request.cluster}`;
  return navigator.credentials.create({
    publicKey: {
      challenge,
      rp: { name: "Warder" },
      // With a random ID, the key never overwrites a credential that is still in use.
      user: { id: crypto.getRandomValues(new Uint8Array(32)), name, displayName: name },
      pubKeyCredParams: [-7, -8, -257].map((alg) => ({ type: "public-key", alg })), // ES256, EdDSA, RS256
      authenticatorSelection: { residentKey: "required", requireResidentKey: true, userVerification: "required" },
    },
  });
}

// Older browsers lack PublicKeyCredential.toJSON.
function toJSON(credential) {
  const response = {};
  for (const field of ["clientDataJSON", "attestationObject", "authenticatorData", "signature"]) {
    if (credential.response[field]) response[field] = toBase64URL(credential.response[field]);
  }
  return JSON.stringify({ type: credential.type, id: credential.id, rawId: toBase64URL(credential.rawId), response });
}

async function useKey(request) {
  button.disabled = true;
  showStatus("Follow your browser's instructions.");
  let credential;
  try {
    credential = await askKey(request);
  } catch (error) {
    showStatus(`The key was not used (${error.name}). Check that it is the right key and has a PIN, then try again.`, "failed");
    showButton();
    return;
  }
  const reply = await fetch("response", { method: "POST", body: toJSON(credential) }).catch(() => null);
  button.hidden = true;
  if (reply?.ok) {
    showStatus("Done. Close this page and return to your terminal.", "done");
  } else {
    showStatus("That did not work. Your terminal shows why.", "failed");
  }
}

const request = await (await fetch("request")).json();
document.title = `${request.title} – Warder`;
document.querySelector("h1").textContent = request.title;
document.querySelector("#cluster").textContent = request.cluster;
button.addEventListener("click", () => useKey(request));
showButton();
