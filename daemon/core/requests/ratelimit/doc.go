// Package ratelimit protects a node from too many requests.
//
// A [Limiter] bounds how often each caller may send requests. Each class of request has its own rate, so that reads cannot use up
// what administration and revocation need.
//
// [Lanes] bound how many requests a node processes at the same time for all callers together. Each lane has a number of slots and a
// short queue. Requests that find the queue full are refused at once.
//
// A [Pool] bounds what requests use before their caller is known: connections and memory.
package ratelimit
