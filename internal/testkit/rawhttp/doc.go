// Package rawhttp sends HTTP/1.1 requests with very little CPU time. Load tests and measurements run on the same machine as the
// nodes, and an ordinary HTTP client would take much of its CPU time from them.
package rawhttp
