// Package fix relays the FIX sessions of bots. Package api/gateway describes the protocol between an agent and a node.
//
// A [session] has two [side]s, one towards the bot and one towards the exchange. Each has its own sequence numbers, heartbeats and gaps.
// Only application messages and rejects cross. The Logon and each message of the bot take the order path of package gateway. Package broker
// knows what the messages mean.
//
// The node keeps no message that it has sent to the exchange, so it cannot send an order twice. It keeps nothing after a connection has ended.
// The agent keeps the numbers of both sides and the messages for the bot, and numbers.go decides from them how a new connection goes on.
//
// The exchange's messages have no queue. The node reads the next one only when the agent has taken the last one, and ends the session if that
// takes too long. docs/develop/decisions.md says why the session layer is not that of a FIX engine.
package fix
