// Package book is the state machine behind limits on positions and losses. A [Book] describes one account: the bots' orders and coins, the
// last reading of the exchange, and the loss. It takes facts, and answers questions. It has no clock, network, goroutines or storage:
// package ledger brings the facts, and replicates the book.
//
// # Rules
//
//  1. A stated fill counts at once, at its real price, whoever has asked. Fills are totals for each order, so a repeat changes nothing.
//  2. Time alone proves nothing. An order without an ID counts at its worst until the exchange names it. It also ends when its validity
//     and the exchange's lag have passed, and the history lacks it. If the balance may show its effect, the owner is asked.
//  3. One counter holds the doubt: see [Book.Doubt].
//  4. A coin without a price keeps its last value, and the rest goes on counting.
//
// # Positions
//
// What counts against a position limit is always in one of these places, and moves from one to the next without a gap:
//
//  1. A node's allowance, which it reserves in advance. It also covers the node's orders until it has published them. If the node dies,
//     the allowance counts until the exchange's lists must have its orders.
//  2. An [Order].
//  3. For spot, the bot's own coins. For futures and margin, the reading that shows the order or its fill.
//
// # Sales
//
// A sale of a bot's own coins is in the book before it is sent. Otherwise two nodes could sell the same coins, or a node could forget the
// sale. So the book always shows the worst outcome: all open sales are filled, and no open purchase is. A [Leeway] bounds how far that
// outcome may exceed the bot's coins.
//
// # Balances
//
// Orders say which bot has which coins, and what it has paid. The balances say how many there are. A reading takes missing coins from the
// bots, and gives the surplus of a dedicated account to no bot in particular. Neither is a gain or a loss.
//
// Prices are exact. Quantities and values have eight decimals.
package book
