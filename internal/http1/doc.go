// Package http1 is an HTTP/1.1 client transport for orders. It differs from [net/http.Transport] in two ways:
//
//   - This transport never repeats a request. net/http repeats requests that look idempotent, but some brokers accept orders with GET.
//   - The caller's goroutine writes the request and reads the response. net/http passes both through two more goroutines, which
//     delays each order. docs/performance.md has the measurements.
//
// net/http still encodes the requests and parses the responses. This package only manages connections.
package http1
