package rpc

import (
	"net/http"
	"path"

	"connectrpc.com/connect/v2"

	"warder/daemon/core/requests/access"
)

// Rows contains the rules for each RPC of a service, by the name of its method. The server sets their field Name, and Approvals if that is nil.
type Rows map[string]access.Operation

// Service is the handler of a Connect service with its rows.
type Service struct {
	register   func(*connect.Server)
	rows       Rows
	fastPaths  []FastPath
	steps      []Step
	sizeLimits map[string]int // in bytes, for methods that accept more than MaxMessage
	routes     map[string]http.HandlerFunc
}

// NewService returns a service. register is the generated function, and Methods its interface, which the call must name.
// The server authorizes and audits each request by its row, before a method runs. If a method returns an error, the server discards its response.
func NewService[Methods any](register func(*connect.Server, Methods), methods Methods, rows Rows) *Service {
	return &Service{
		register:   func(rpcs *connect.Server) { register(rpcs, methods) },
		rows:       rows,
		sizeLimits: map[string]int{},
		routes:     map[string]http.HandlerFunc{},
	}
}

// WithRoute adds a public document, under a pattern of [http.ServeMux]. Its requests are neither authorized nor audited.
func (s *Service) WithRoute(pattern string, handler http.HandlerFunc) *Service {
	s.routes[pattern] = handler
	return s
}

// WithLargeRequests lets methods accept requests of up to size bytes. The node's limits.body_bytes applies too.
func (s *Service) WithLargeRequests(size int, methods ...string) *Service {
	for _, method := range methods {
		s.sizeLimits[method] = size
	}
	return s
}

// ForWorkloads sets [access.Operation.ForWorkloads] in the rows of some methods.
func (s *Service) ForWorkloads(methods ...string) *Service {
	for _, method := range methods {
		row := s.rows[method]
		row.ForWorkloads = true
		s.rows[method] = row
	}
	return s
}

// WithFastPaths serves some methods without Connect's handler, where the request allows it.
func (s *Service) WithFastPaths(paths ...FastPath) *Service {
	s.fastPaths = paths
	return s
}

// Rows returns the service's rows themselves, by the names of their methods.
func (s *Service) Rows() Rows { return s.rows }

// Path returns the prefix of the paths of the service's RPCs.
func (s *Service) Path() string {
	rpcs := connect.NewServer()
	s.register(rpcs)
	return pathOf(rpcs)
}

// pathOf returns the prefix of the paths in a server with one service.
func pathOf(rpcs *connect.Server) string {
	for spec := range rpcs.Specs() {
		return path.Dir(spec.Procedure) + "/"
	}
	panic("rpc: a service has no methods")
}

// Operations returns the rows by the paths of their RPCs. The caller must not change them.
func (s *Server) Operations() map[string]*access.Operation { return s.operations }

// SetProduct sets [access.Operation.Product] in all rows.
func (s *Service) SetProduct(name string) {
	for method, row := range s.rows {
		row.Product = name
		s.rows[method] = row
	}
}
