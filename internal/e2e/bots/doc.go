// Package bots tests Warder's trading limits with whole bots, at every exchange that has a file in testdata.
//
// A hostile bot sends random requests to every trading endpoint, and the books of a simulated exchange show whether the limits have held.
// An honest bot makes the calls of freqtrade with ccxt, and must never be refused. The twin test runs a bot with and without Warder,
// and compares their exits. testdata/README.md says how to add an exchange.
package bots
