// Verifies a delegated JWT with jose. Arguments: the trust file, and the file of "warder feed token".
import { createPublicKey } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { createLocalJWKSet, jwtVerify } from 'jose';

const [trust, file] = process.argv.slice(2).map((path) => JSON.parse(readFileSync(path, 'utf8')));
const { payload } = await jwtVerify(file.token, createLocalJWKSet(trust), { issuer: trust.issuer, typ: 'delegation+jwt' });
if (!createPublicKey(file.key).equals(createPublicKey({ key: payload.cnf.jwk, format: 'jwk' }))) {
  throw new Error('the token is for another key');
}
console.log('JWT', payload.sub, payload.purpose, payload.uses);
