package alerts

import (
	"bytes"
	"context"
	"crypto/rand"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strconv"

	"warder/daemon/alerts/notify"
	"warder/daemon/alerts/notify/channel"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/base/problem"
	"warder/daemon/core/requests/access"
	"warder/daemon/core/requests/listener"
)

// chatMethod is the method of authentication and of sign-in, as audit records and policies see it.
const chatMethod = identity.MethodTelegram

var errChatOperator = problem.Public(problem.Unauthenticated, "the operator who has switched on this chat's commands was revoked or disabled; "+
	"another one must run warder notify add with --commands")

var errChatWithoutProvider = problem.Public(problem.PermissionDenied,
	"you sign in only at the identity provider, so no chat can act as you",
	problem.Hint("leave out --commands, or ask an operator who has a certificate"))

// chatEvidence is a command that this node has fetched from a receiver's chat. No request over the network can have it.
type chatEvidence struct {
	receiver *notify.Receiver
	command  channel.Command
}

func (chatEvidence) Method() string { return chatMethod }
func (chatEvidence) Verified() bool { return true }

func (e chatEvidence) scope() chatScope {
	return chatScope{namespace: e.receiver.Namespace, operators: e.receiver.Commands.As.Principal.Namespace}
}

// newChatAuthenticator lets a listed user act as the operator who has added the receiver, within a chatScope.
func newChatAuthenticator(identities *registry.Registry) access.Authenticator {
	return access.NewAuthenticator(chatMethod, access.Registered, func(_ context.Context, e chatEvidence) (access.Caller, error) {
		if !e.command.IsListed || !e.receiver.TakesCommands() {
			return access.Caller{}, access.ErrUnauthenticated
		}
		as := e.receiver.Commands.As
		known, _ := identities.Lookup(as.Principal)
		caller := access.Caller{
			Identity: known, Method: chatMethod, Scope: e.scope(),
			SignIn: identity.SignIn{Method: chatMethod, Subject: strconv.FormatInt(e.command.User, 10)},
		}
		if known.State != registry.Enabled || known.Epoch != as.Epoch {
			caller.Identity = registry.Identity{Principal: as.Principal}
			return caller, errChatOperator
		}
		return caller, nil
	})
}

// chatScope is what a chat may do at most, whatever the policies permit its operator.
type chatScope struct {
	namespace identity.Name // of the receiver
	operators identity.Name // the operator's namespace, on which a caller needs limit.read to list halts
}

func (chatScope) ID() string                     { return "" }
func (chatScope) CountUse(context.Context) error { return nil }

func (s chatScope) Covers(action policy.Action, resource policy.Resource) bool {
	actions := []policy.Action{alertRead, alertAcknowledge, notifyRead, policy.TradingHalt, policy.LimitRead, policy.CredentialRead}
	listsHalts := action == policy.LimitRead && resource == policy.Resource{Type: policy.Namespace, Namespace: s.operators}
	return action == policy.SystemStatus || listsHalts || slices.Contains(actions, action) && s.Shows(resource.Namespace)
}

// Shows implements [access.NamespaceScope].
func (s chatScope) Shows(namespace identity.Name) bool {
	return s.namespace == policy.SystemNamespace() || s.namespace == namespace
}

// ownRPCs is an HTTP client whose requests go straight to this node's handlers.
type ownRPCs struct{ handler http.Handler }

func (o ownRPCs) Do(request *http.Request) (_ *http.Response, err error) {
	defer func() {
		if recovered := recover(); recovered != nil { // as the listener does for other requests
			err = fmt.Errorf("internal error (%T)", recovered)
		}
	}()
	w := &bufferedResponse{header: http.Header{}, status: http.StatusOK}
	o.handler.ServeHTTP(w, request.WithContext(listener.WithRequestID(request.Context(), rand.Text())))
	return &http.Response{StatusCode: w.status, Header: w.header, Body: io.NopCloser(&w.Buffer), Request: request}, nil
}

type bufferedResponse struct {
	bytes.Buffer
	header http.Header
	status int
}

func (b *bufferedResponse) Header() http.Header    { return b.header }
func (b *bufferedResponse) WriteHeader(status int) { b.status = status }
