// Package rest is the gateway's HTTP endpoint for the agents beside bots.
//
// It reads the bot's request that an agent has forwarded, passes it to the order path of package gateway, and writes the result in a form that
// the bot's library understands. Package api/gateway describes the protocol.
package rest
