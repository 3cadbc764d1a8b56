// Package rpc is the framework that serves RPCs over Connect, gRPC and gRPC-Web. It has no service of its own.
//
//	listener → Handler → access.Pipeline.Authorize → method → response
//
// A [Service] is a handler with one row for each RPC, which says who may call it. Each product creates its own with [NewService]. Their
// rows use resolve.go, and their handlers use request.go, convert.go and pages.go.
package rpc
