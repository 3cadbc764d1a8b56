// Package stubexchange imitates exchanges, for tests and the demonstration.
//
// Clients reach it through an HTTP proxy, under the exchanges' real names. For each exchange it verifies signatures as the exchange
// documents them, with code of its own, and answers in the exchange's format. Exchanges that list instruments keep their books in
// package engine; the others execute every valid order at once. So a test can count what was bought and sold.
//
// Binance, Bybit and OKX also publish books, candles, tickers, leverage tiers and funding rates, which is enough for freqtrade. Prices stand
// still unless a test sets them, or [Server.MovePrices] runs.
//
// [Server.SetRules] gives a symbol a status, a band and bounds on sizes. [PublishedErrors] lists the errors that a fault can answer with.
// [Server.AddFault] makes endpoints slow or lets them fail. [Server.Weights] charges the published weights. In virtual time, clients use
// [Server.RoundTrip] instead of the proxy.
package stubexchange
