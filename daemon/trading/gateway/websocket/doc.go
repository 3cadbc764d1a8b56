// Package websocket relays the private WebSockets of bots. Package api/gateway describes the protocol between an agent and a node.
//
// The opening request and each message take the order path of package gateway. A connection handles the bot's messages in [turns.Queue],
// and does not wait for an answer before it sends the next one. A message that changes something gets a random ID, and the bot gets its own ID
// back in the answer. So a bot cannot make one message's rejection look like that of another order.
//
// The broker's frames have no queue. A connection reads the broker's next frame only when the agent has taken the last one, and ends if that takes too long.
package websocket
