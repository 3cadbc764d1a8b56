// Package http1 carries orders over HTTP/1.1, with less delay than net/http. One goroutine receives a request, passes it on and answers it.
// net/http involves three more goroutines, and each of them can wake a thread. docs/performance.md has the measurements.
//
//   - [Transport] is the client. It never repeats a request. net/http repeats requests that look idempotent, but some brokers accept orders with GET.
//   - [Server] adds a fast path to net/http's server.
//
// This package parses only simple messages. A simple message uses HTTP/1.1, has short and well-formed headers, and states the length of its body.
// net/http parses all other messages, including every invalid one. Fuzz tests check that both parsers agree.
package http1
