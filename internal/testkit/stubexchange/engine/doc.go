// Package engine keeps the books of a simulated exchange: balances, positions, orders and fills.
//
// A front end in package stubexchange parses a request as its exchange documents it, calls an [Account], and formats the answer. The
// engine shares no code with Warder's profiles, so tests can compare what Warder has counted with what an exchange would execute.
//
// Tests can add what happens in real accounts: dust ([Account.SetBalance]), [Account.Deposit], [Account.Save], [Account.Reward],
// [Account.Delist], [Market.Split], [Account.TradeByHand], [Account.SetFeeAsset] and [Account.SetPositionLag].
//
// Prices move without gaps: an order fires at its trigger price, and a resting order fills at its limit price. Futures need no margin, and
// nothing is liquidated. Numbers are floats; quantities and fees are rounded to eight decimals.
package engine
