// Package rpc serves the API of warder.v1 over Connect, gRPC and gRPC-Web.
//
//	listener → Handler → access.Pipeline.Authorize → method → response
//
// A [Service] is a handler with one row for each RPC, which says who may call it. It can live in any package: service.go, request.go,
// resolve.go and convert.go contain what it needs. Most other files implement one service each.
package rpc
