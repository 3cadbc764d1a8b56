package rpc

import (
	"context"
	"encoding/hex"
	"net/http"
	"slices"

	"google.golang.org/protobuf/types/known/durationpb"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/authorization/token"
	"warder/daemon/core/requests/access"
)

// InlineTokenHeader saves a workload the request for a token. With the value "true", a request to a method with
// [access.Operation.InlineTokenFor] stands for two: one for a token with a single grant, and the request itself with that token.
// The node decides about both, and records both. Each response of a node that offers this has the same header.
const InlineTokenHeader = "Warder-Inline-Token"

// headerTrue is the value of InlineTokenHeader. All responses share it.
var headerTrue = []string{"true"}

// asksForInlineToken reports whether a request has the header, and no token. A caller that sends a token wants to be limited by it.
func asksForInlineToken(header http.Header) bool {
	return slices.Equal(header[InlineTokenHeader], headerTrue) && len(header["Authorization"]) == 0
}

// inlineToken implements [access.Scope] for a token that covers one action on one resource.
type inlineToken struct {
	id       string
	action   policy.Action
	resource *warderv1.Resource
}

func (t *inlineToken) ID() string { return t.id }

func (t *inlineToken) Covers(action policy.Action, resource policy.Resource) bool {
	if action != t.action || access.ResourceTypeName(resource.Type) != t.resource.GetType() {
		return false
	}
	return resource.Namespace.String() == t.resource.GetNamespace() && resource.Name.String() == t.resource.GetName()
}

func (t *inlineToken) CountUse(context.Context) error { return nil }

// addInlineToken authorizes the token that a request asks for, and adds it to the request.
func (s *Server) addInlineToken(ctx context.Context, operation *access.Operation, request *access.Request) error {
	named := request.Message.(namedRequest)
	resource := &warderv1.Resource{
		Type: access.ResourceTypeName(operation.InlineTokenFor), Namespace: named.GetNamespace(), Name: named.GetName(),
	}
	message := &warderv1.IssueTokenRequest{
		Grants: []*warderv1.Grant{{Actions: []string{string(operation.Action)}, Resource: resource}},
		Ttl:    &durationpb.Duration{Seconds: policy.OwnTokenTTL},
	}
	forToken := *request
	forToken.Message, forToken.Validate = message, func() error { return s.checker.Check(message) }
	caller, err := s.Access.AuthorizeInlineToken(ctx, s.issueToken, &forToken)
	if err != nil {
		return err
	}
	id := token.NewID(token.Access, caller.Principal)
	request.InlineToken = &inlineToken{hex.EncodeToString(id[:]), operation.Action, resource}
	request.Linearizable = false // the node has just caught up for the token
	return nil
}
