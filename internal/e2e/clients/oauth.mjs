// Uses every OAuth endpoint of Warder with unchanged libraries. It exits with an error if a check fails.
// Usage: node oauth.mjs NODE_URL IDENTITY_FOLDER KUBERNETES_TOKEN
import assert from "node:assert/strict";
import { createHash, X509Certificate } from "node:crypto";
import { readFileSync } from "node:fs";
import * as jose from "jose";
import * as client from "openid-client";
import * as undici from "undici";

const [node, folder, kubernetesToken] = process.argv.slice(2);
const [key, cert] = ["key.pem", "certificate.pem"].map((name) => readFileSync(`${folder}/${name}`, "utf8"));
const id = "workload:shop/web";
const scope = "credential.reveal=credential:shop/database";

function discover(clientID, authentication) {
  return client.discovery(new URL(node), clientID, {}, authentication, { algorithm: "oauth2" });
}

function exchange(config, type, token, options) {
  const parameters = { subject_token: token, subject_token_type: `urn:ietf:params:oauth:token-type:${type}`, scope };
  return client.genericGrantRequest(config, "urn:ietf:params:oauth:grant-type:token-exchange", parameters, options);
}

async function readSecret(config, token, options) {
  const response = await client.fetchProtectedResource(
    config, token, new URL("/warder.v1.CredentialService/RevealCredential", node), "POST",
    JSON.stringify({ namespace: "shop", name: "database" }), new Headers({ "Content-Type": "application/json" }), options,
  );
  if (!response.ok) throw Object.assign(new Error(await response.text()), { status: response.status });
  assert.equal(atob((await response.json()).fields[0].value), "example-password");
}

// checkTokens gets, verifies, exchanges, uses, inspects and revokes a token. binding is the expected claim "cnf".
async function checkTokens(config, type, binding, options) {
  const first = await client.clientCredentialsGrant(config, { scope: `${scope} key.read=namespace:shop` }, options);
  assert.equal(first.token_type, type);
  const keys = jose.createRemoteJWKSet(new URL(config.serverMetadata().jwks_uri), { timeoutDuration: 60_000 });
  const { payload } = await jose.jwtVerify(first.access_token, keys, { subject: id, algorithms: ["EdDSA"] });
  assert.deepEqual(payload.cnf, binding);

  const narrow = (await exchange(config, "access_token", first.access_token, options)).access_token;
  await readSecret(config, narrow, options);
  const state = await client.tokenIntrospection(config, narrow);
  assert.deepEqual([state.active, state.client_id, state.scope, state.cnf], [true, id, scope, binding]);

  await client.tokenRevocation(config, first.access_token);
  assert.deepEqual(await client.tokenIntrospection(config, narrow), { active: false });
  await assert.rejects(readSecret(config, narrow, options), { status: 401 });
}

const mutual = await discover(id, client.TlsClientAuth());
const dispatcher = new undici.Agent({ connect: { key, cert } });
mutual[client.customFetch] = (url, options) => undici.fetch(url, { ...options, dispatcher });
await checkTokens(mutual, "bearer", { "x5t#S256": createHash("sha256").update(new X509Certificate(cert).raw).digest("base64url") });

const signing = await discover(id, client.PrivateKeyJwt(await jose.importPKCS8(key, "ES256")));
await assert.rejects(client.clientCredentialsGrant(signing, { scope }), { error: "invalid_dpop_proof" });
for (const algorithm of ["ES256", "ES384", "PS256", "RS256"]) {
  const pair = await client.randomDPoPKeyPair(algorithm);
  const jkt = await jose.calculateJwkThumbprint(await jose.exportJWK(pair.publicKey));
  await checkTokens(signing, "dpop", { jkt }, { DPoP: client.getDPoPHandle(signing, pair) });
}

// A pod has only its service account's token.
const pod = await discover("shop/pods", client.None());
const DPoP = client.getDPoPHandle(pod, await client.randomDPoPKeyPair());
const token = (await exchange(pod, "jwt", kubernetesToken, { DPoP })).access_token;
await readSecret(pod, token, { DPoP });

const thief = client.getDPoPHandle(pod, await client.randomDPoPKeyPair());
await assert.rejects(readSecret(pod, token, { DPoP: thief }), (error) => error.cause[0].parameters.error === "invalid_token");
