// Package lease issues and verifies leases.
//
// A lease is a key pair in the form that a broker's clients expect. A bot signs its requests with it, and the gateway sends them to the
// broker with the real credential. Only Warder accepts a lease, and only over a connection with the client certificate of the identity
// that it was issued to. A lease permits nothing by itself: the policies decide about each request.
//
// Nothing is stored for a lease. Its API key contains the encrypted claims, and its secret is derived from the API key:
//
//	API key  "WARDERLEASE" │ base32: id 16 │ AES-256-GCM(claims)
//	secret   HMAC-SHA-512(secret key, field name │ 0 │ API key)
//
// A renewal extends a lease without a new key pair. The bot's client does not know it; the agent beside the bot sends it along.
package lease
