// Package ledger keeps, for each credential, what limits on positions and losses need to know: the last reading of the broker's account,
// the orders that this reading does not include yet, and each bot's own coins. All nodes share one replicated record.
//
// # Positions
//
// What counts against a position limit is always in one of these places, and moves from one to the next without a gap:
//
//  1. A node's allowance. An order should not wait for the cluster, so a node reserves a part of the limit in advance. The allowance also
//     covers the node's orders until it has published them, at most a second after the broker's answer.
//  2. An order in the record.
//  3. The reading, for futures and margin. An order leaves the record when a reading lists it, or began well after the broker confirmed it
//     and shows its fill.
//     For spot, the bot's own coins take this place. A spot order stays in the record until the broker reports its end.
//
// If a node dies, its allowances become orders of unknown outcome.
//
// # Orders of unknown outcome
//
// An order without an ID counts until the broker would refuse its timestamp, and a later reading has not found it. A reading recognizes
// a spot order by its symbol, side, time, quantity and client ID. So a bot can sell what it has bought although the answer was lost.
// The owner's order can have the same facts. So if the bot could have provoked the search, it finds only orders whose IDs an answer has named.
// Nobody knows these facts about the orders of a dead node, so they could be the owner's. They count as a position, but not as the bot's coins.
//
// # Sales
//
// A sale of a bot's own coins is stored before it is sent. Otherwise two nodes could sell the same coins, or a node could forget the sale.
// So the record always shows the worst outcome: all open sales are filled, and no open purchase is. A [Leeway] bounds how far that
// outcome may exceed the bot's coins. What sales have really taken beyond them stays in the record until an operator assigns coins.
//
// # Balances
//
// Orders say which bot has which coins, and what it has paid. The balances say how many there are. A reading takes missing coins from the bots,
// and gives the surplus of a dedicated account to no bot in particular. Both change the coins and their cash by the same value.
//
// Prices are exact. Quantities and values have eight decimals, as in package broker.
package ledger
