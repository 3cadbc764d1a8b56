// Package gateway defines how the agent beside a bot passes the bot's requests to a node, and how the node answers.
//
// The agent sends each request as a POST to [Path], over mutual TLS. The request's body and its other headers are those of the bot's
// request. A response without [OutcomeHeader] does not come from a node.
package gateway

// Path is where every node accepts requests to brokers' REST APIs.
const Path = "/gateway/rest"

// The headers of a request.
const (
	MethodHeader  = "Warder-Method"  // the method of the bot's request
	URLHeader     = "Warder-Url"     // the request's URL with the broker's host, in exactly the bytes that the bot signed
	BaseHeader    = "Warder-Base"    // the agent's URL, if the bot put that URL before the broker's host in place of https://
	LeaseHeader   = "Warder-Lease"   // the lease that the bot signed with: the part of its API key that begins with WARDERLEASE
	RenewalHeader = "Warder-Renewal" // the latest renewal of the lease, if there is one
)

// The headers that a node adds to a response. The agent passes the status, the body and all other headers on to the bot.
const (
	OutcomeHeader = "Warder-Outcome"
	RequestHeader = "Warder-Request" // the request's ID in the node's logs
)

// StatusHeader is in a node's response with [Unsent] and the status 503, if a rate limit of that node alone holds the request back.
// It has the status that the bot gets if no other node takes the request.
const StatusHeader = "Warder-Status"

// The headers of a node's response with [Unsent].
const (
	NodeHeader = "Warder-Node" // the node's name
	// LeaderHeader is the leader's endpoint, as https://HOST:PORT#NODE. A follower sends it if only the leader can send the request.
	LeaderHeader = "Warder-Leader"
)

// Outcome says what happened to a bot's request.
type Outcome string

// The possible outcomes of a bot's request.
const (
	Answered Outcome = "answered" // the response is the broker's
	Refused  Outcome = "refused"  // Warder refuses the request permanently and has not sent it; the response uses the broker's error format
	Unsent   Outcome = "unsent"   // the broker did not get the request; another node may send it, unless the status is 429
	Unknown  Outcome = "unknown"  // the broker may have executed the request, so it must not be sent again
)
