// Package risk decides whether an order may be sent to a broker now. Policies say who may trade; this package adds what depends on
// amounts and time:
//
//   - A [Halt] stops trading in a [Scope] until an operator resumes it.
//   - A [Limit] bounds the orders that are sent with a credential: each order, and all orders of a second, minute, hour or day together.
//
// Every node checks orders with its own copy of the halts and limits. The copy includes every change that the node has applied, and a node
// that may have missed changes refuses orders.
//
// # Parts
//
// [Controls] has one part for each job:
//
//   - [Rulebook] is the node's copy of the halts and limits.
//   - [HaltStore] and [LimitStore] change them.
//   - [Accounts] knows the prices, positions, coins and orders at the exchanges.
//   - [Quotas] counts orders against the limits over time.
//   - [Admitter] decides about each request, and [Reports] answers people's questions.
//
// # Reserve and settle
//
// [Admitter.Reserve] first proves the effect of each order. Only an order that can increase a position counts against amounts and rates, so
// a bot can always close what it has opened. [Reservation.Settle] then says what became of the request. Package ledger keeps what
// limits on positions and losses need.
//
// # Limits over time
//
// All nodes together must not exceed a limit, but an order should not wait for the cluster. So a node reserves a part of a window's limit in
// advance, and spends it without asking. A replicated record holds the sum that all nodes have reserved. Each reservation is a transaction
// that changes this record only if nobody else has changed it meanwhile, so the sum never exceeds the limit.
//
// A counter with a limit ([kv.Tx.Add]) would be simpler. But after a lost answer, a node could not find out whether its reservation was made.
// So every lost answer would use up a part of the limit.
//
// If a node dies, what it had reserved counts as spent until the window ends. If turnover counts fills, the node's next process gives back
// what its audit log does not show as spent. If a node does not learn whether a reservation was made, it
// finds out before the next one: the record names the last transaction of each node. A node returns what it has not used for a few seconds.
//
// Windows begin at full seconds, minutes, hours and days in UTC. A node whose clock differs from the others' by more than a quarter of a
// window does not use that window.
//
// # Open exposure
//
// Only the broker knows which orders are still open. So the record also has a listing: the total value of the orders that the broker listed
// when a node last asked. The open exposure is at most the listing's value plus all reservations, and nodes keep this sum within the limit.
//
// A reservation ends when a newer listing would show its order: seconds after the broker has confirmed the order, or otherwise minutes after
// its window. The second rule also frees the reservations of a node that has died.
package risk
