// Package gateway is the path of every request from a bot to a broker, whatever its transport:
//
//	parse → authorize → reserve → audit → sign → send → settle
//
// A bot signs its request with a lease. The path verifies it, asks the access pipeline for permission, reserves the request's part of the
// trading limits, and signs the request with the credential. The bot gets only the response. It never sees the credential, or a signature
// that was made with it.
//
// A protocol calls [Path.Entry] with a [Transport], which sends a signed request, and passes each bot's request to [Entry.Send]. Package rest
// does that for HTTP. Packages websocket and fix open a [Session], keep it among their [Links], and pass each [Message].
// All entries share the brokers' rate limits and nonces.
//
// The limits decide about each order of a batch by itself, where the exchange does so too. The path sends those that pass, and the protocol
// adds the [RefusedParts] to the exchange's answer.
//
// The path sends a request at most once. If it cannot tell whether the broker has received it, the [Result] says so.
package gateway
