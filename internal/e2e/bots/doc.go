// Package bots tests Warder's trading limits with whole bots, at every exchange that has a file in testdata.
//
// A hostile bot sends random requests to every trading endpoint, and the books of a simulated exchange show whether the limits have held.
// An honest bot makes the calls of freqtrade with ccxt, and must never be refused. The twin test runs a bot with and without Warder,
// and compares their exits.
//
// Tests without the tag e2e run complete nodes in virtual time. With -short, most of them take one market, which the seed chooses.
// testdata/README.md says how to add an exchange.
//
// # The twin test
//
// A bot runs twice in virtual time: directly at an exchange, and through Warder with the defaults of "bot add". Both get the same prices,
// account events and faults. Whenever both hold a position and the direct bot's stop or exit is accepted, the other's must be accepted
// within two seconds. A session has four trades, in a shared or a dedicated account. It also fails if it has compared fewer than eight
// stops and exits, or if an entry is refused after a fault has ended. The bots behave like these programs, but go on after a failed read:
//
//   - freqtrade has a stop at the exchange. After an error, it tries again, or sells at the market if the stop was called invalid.
//   - hummingbot has a take-profit, and a market order that does not wait for its cancellation. It tries again ten times.
//   - passivbot trades futures, mostly in hedge mode. It sends two closing orders in a batch with its next entry. It creates orders only
//     after its cancellations, and restarts after ten errors.
//
// Each incident must give one message within two minutes, and a quiet day none. This runs one event of twinevents_test.go at one exchange:
//
//	go test -tags e2e ./internal/e2e/bots -run TestTwinEvents/calm/okx
//
// # Closing
//
// "warder close" runs through the real profiles while the exchange refuses, loses or delays requests. Each position must end closed,
// protected as before, or reported within ten seconds. None of the owner's coins may be sold, and no report may be false.
//
// # Remedies
//
// TestRemedies causes each trouble of a bot in a shared account, and types the commands that an alert, a state or a refusal suggests. The
// trouble must end, and the bot must get none of the owner's coins. A new command in internal/remedy, daemon/trading or daemon/alerts
// needs a case there.
package bots
