package rpc

import (
	"net/http"
	"slices"

	"google.golang.org/protobuf/types/known/durationpb"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/requests/access"
)

// InlineTokenHeader saves a workload the request for a token. With the value "true", a request to a method with
// [access.Operation.InlineTokenFor] also asks for a token with a single grant: see [access.InlineToken].
// Each response of a node that offers this has the same header.
const InlineTokenHeader = "Warder-Inline-Token"

// headerTrue is the value of InlineTokenHeader. All responses share it.
var headerTrue = []string{"true"}

// asksForInlineToken reports whether a request has the header, and no token. A caller that sends a token wants to be limited by it.
func asksForInlineToken(header http.Header) bool {
	return slices.Equal(header[InlineTokenHeader], headerTrue) && len(header["Authorization"]) == 0
}

// newInlineToken returns the token with one grant that a request asks for.
func (s *Server) newInlineToken(operation *access.Operation, request namedRequest) *access.InlineToken {
	resource := &warderv1.Resource{
		Type: access.ResourceTypeName(operation.InlineTokenFor), Namespace: request.GetNamespace(), Name: request.GetName(),
	}
	return &access.InlineToken{Issue: s.issueToken, Message: &warderv1.IssueTokenRequest{
		Grants: []*warderv1.Grant{{Actions: []string{string(operation.Action)}, Resource: resource}},
		Ttl:    &durationpb.Duration{Seconds: policy.OwnTokenTTL},
	}}
}
