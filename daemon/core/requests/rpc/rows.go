package rpc

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"google.golang.org/protobuf/reflect/protoreflect"

	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/requests/access"
)

// UnlistedAsk is the message that a node logs if a request asks about an action that its row lacks. Tests fail when they see it.
const UnlistedAsk = "a request asked the policies about an action that its row does not list"

// RowsOf returns the rows of all RPCs, by their paths. ctx is a handler's context. Callers must not modify them.
func RowsOf(ctx context.Context) map[string]*access.Operation {
	return callFromContext(ctx).server.operations
}

// checkRows compares the rows with the RPCs of the package and of the named services.
func (s *Server) checkRows(services []string) (err error) {
	for procedure, method := range methodsInSchema() {
		needed := method.ParentFile().Package() == s.Package || slices.Contains(services, string(method.Parent().FullName()))
		if needed && s.operations[procedure] == nil {
			err = errors.Join(err, fmt.Errorf("%s has no row", procedure))
		}
	}
	for procedure, row := range s.operations {
		if mistake := s.checkRow(row, methodsInSchema()[procedure]); mistake != nil {
			err = errors.Join(err, fmt.Errorf("%s %w", procedure, mistake))
		}
	}
	return err
}

func (s *Server) checkRow(row *access.Operation, method protoreflect.MethodDescriptor) error {
	switch {
	case method == nil:
		return errors.New("is not an RPC")
	case !row.HasRequiredFields():
		return errors.New("has an incomplete row")
	case row.Judge == nil && (row.Action.MayLoosen() || row.ControlsIdentity || row.JudgedFields > 0):
		return errors.New("has no Judge")
	case row.Judge != nil && !row.Open && row.JudgedFields != countFields(method.Input()): // the steps of a plan have their own rows
		return fmt.Errorf("has %d fields, but its Judge knows %d: consider each new field in the Judge, and then set JudgedFields",
			countFields(method.Input()), row.JudgedFields)
	}
	for _, action := range row.FurtherActions {
		if s.Package != "" && !action.Exists() { // a server with only some services may lack the actions of other products
			return fmt.Errorf("asks about the unknown action %s", action)
		}
	}
	return nil
}

// countFields counts the fields of a message, and of the messages of its own package in it.
func countFields(message protoreflect.MessageDescriptor) int {
	count := message.Fields().Len()
	for i := range message.Fields().Len() {
		if nested := message.Fields().Get(i).Message(); nested != nil && nested.ParentFile().Package() == message.ParentFile().Package() {
			count += countFields(nested)
		}
	}
	return count
}

// checkAsk only logs, because the policies still decide correctly. A review, however, could call a needed permit unused.
func (s *Server) checkAsk(row *access.Operation, asked policy.Action) {
	for _, action := range row.FurtherActions {
		if action == asked {
			return
		}
	}
	s.Logger.Error(UnlistedAsk, "method", row.Name, "action", asked)
}
