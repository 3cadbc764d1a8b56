package rpc

import (
	"cmp"
	"fmt"
	"log/slog"
	"net/http"
	"strings"
	"sync"
	"time"

	"connectrpc.com/connect/v2"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"

	"warder/api/codec"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/requests/access"
)

// MaxMessage is the largest request, in bytes. A broker request has a body of up to 256 KiB.
const MaxMessage = 512 << 10

// Config configures a Server. Services, Access, Approvals, Observe and Logger are required.
type Config struct {
	Services      []*Service
	Package       protoreflect.FullName // the services must include all of this protobuf package
	Access        *access.Pipeline
	Approvals     access.Approvals
	Confirmations access.Confirmations
	Announce      Announcer
	// Judges adds to the Judge of some RPCs, by their paths, what only other products know.
	Judges []map[string]access.Judge
	// Observe is called once for every RPC, with its method, the reason if it was refused, and its duration.
	Observe func(procedure, reason string, took time.Duration)
	Logger  *slog.Logger
}

// Server serves RPCs on a node that belongs to a cluster.
type Server struct {
	Config
	operations map[string]*access.Operation   // by the path of the RPC
	steps      map[protoreflect.FullName]Step // by the name of the request
	mux        *http.ServeMux                 // requests must pass through Handler first
	checker    *codec.Checker
	issueToken *access.Operation // nil in a server without the token service
}

// New returns a server. It returns an error unless each RPC of the services and of the package has exactly one complete row.
func New(cfg Config) (*Server, error) {
	checker, err := codec.NewChecker()
	if err != nil {
		return nil, err
	}
	s := &Server{Config: cfg, operations: map[string]*access.Operation{}, steps: map[protoreflect.FullName]Step{}, mux: http.NewServeMux(), checker: checker}
	var names []string
	for _, service := range cfg.Services {
		name, err := s.register(service)
		if err != nil {
			return nil, err
		}
		names = append(names, name)
	}
	if err := s.checkRows(names); err != nil {
		return nil, fmt.Errorf("invalid table of RPCs: %w", err)
	}
	s.registerReflection(names)
	return s, nil
}

// register adds a service's handlers and rows, and returns its name.
func (s *Server) register(service *Service) (string, error) {
	rpcs := connect.NewServer(s.intercept)
	service.register(rpcs)
	path := pathOf(rpcs)
	for method, row := range service.rows {
		if s.operations[path+method] != nil {
			return "", fmt.Errorf("%s is registered twice", path+method)
		}
		s.addRow(path+method, row)
	}
	s.registerSteps(service.steps)
	handlers := HandlersOf(rpcs, MaxMessage)
	for method, size := range service.sizeLimits {
		handlers[path+method] = HandlersOf(rpcs, size)[path+method]
	}
	for _, fast := range service.fastPaths {
		procedure := path + fast.method
		handlers[procedure] = fast.handler(s, procedure, handlers[procedure])
	}
	handlers.AddTo(s.mux)
	for pattern, route := range service.routes {
		s.mux.Handle(pattern, route) // panics if the pattern is registered twice
	}
	return strings.Trim(path, "/"), nil
}

// addRow completes the row of an RPC, and adds it to the operations.
func (s *Server) addRow(procedure string, row access.Operation) {
	row.Name, row.Approvals = procedure[1:], cmp.Or(row.Approvals, s.Approvals)
	row.Confirmations = s.Confirmations
	for _, judges := range s.Judges {
		if more := judges[procedure]; more != nil {
			row.Judge = access.Both(row.Judge, more)
		}
	}
	row.OnAsk = func(action policy.Action) { s.checkAsk(&row, action) }
	s.operations[procedure] = &row
	if row.IssuesTokens {
		s.issueToken = &row
	}
}

// methodsInSchema returns the RPCs of all .proto files in the program, by their paths.
var methodsInSchema = sync.OnceValue(func() map[string]protoreflect.MethodDescriptor {
	methods := map[string]protoreflect.MethodDescriptor{}
	for file := range protoregistry.GlobalFiles.RangeFiles {
		for i := range file.Services().Len() {
			service := file.Services().Get(i)
			for j := range service.Methods().Len() {
				methods[fmt.Sprintf("/%s/%s", service.FullName(), service.Methods().Get(j).Name())] = service.Methods().Get(j)
			}
		}
	}
	return methods
})

// IsStream reports whether a path belongs to a streaming RPC.
func IsStream(path string) bool {
	method := methodsInSchema()[path]
	return path == reflectionV1 || path == reflectionV1Alpha || method != nil && (method.IsStreamingServer() || method.IsStreamingClient())
}

// IsLongPoll reports whether a path belongs to an RPC with [access.Operation.IsLongPoll].
func (s *Server) IsLongPoll(path string) bool {
	return s.operations[path] != nil && s.operations[path].IsLongPoll
}
