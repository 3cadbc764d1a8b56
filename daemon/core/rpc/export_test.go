package rpc

import (
	"context"

	"warder/api/codec"
	"warder/daemon/core/access"
)

const ReflectionV1, ReflectionV1Alpha = reflectionV1, reflectionV1Alpha

func (s *Service) Rows() Rows { return s.rows }

func (s *Service) Path() string {
	path, _ := s.handler()
	return path
}

// Operations returns the rows by the paths of their RPCs.
func (s *Server) Operations() map[string]*access.Operation { return s.operations }

// ServeFastPath passes the JSON body of a request to a fast path.
func (s *Server) ServeFastPath(ctx context.Context, path FastPath, procedure string, caller access.Evidence, body []byte) error {
	ctx = context.WithValue(ctx, callContextKey{}, &callState{request: access.Request{ID: "one", Evidence: caller}})
	_, err := path.serve(ctx, s, procedure, nil, codec.JSON(MaxMessage), body)
	return err
}
