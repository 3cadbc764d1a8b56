// Package feed signs and verifies streams of readings offline, with delegated tokens.
//
// A device gets a [Token] for a key of its own from the cluster (warder feed token), and signs each reading with a [Signer]. A consumer
// fetches the namespace's [Trust] now and then (warder feed trust), and passes each line to a [Verifier].
//
// A feed is JSON Lines. A token precedes the readings that name it, and is repeated for those who join late:
//
//	{"token":"JWT, or CWT in base64url"}
//	{"jti":"the token's ID","stream":"…","seq":1,"time":1767225600000,"data":"42.7 kWh","sig":"base64"}
//
// The time is in Unix milliseconds. A stream is a sequence of readings that can span many tokens. The signature is ECDSA with SHA-256 in
// ASN.1 DER, or Ed25519, of these lines. The last has no line end:
//
//	warder-feed-v1
//	jti
//	stream
//	seq
//	time
//	data
package feed
