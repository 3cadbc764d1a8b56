package trading

import (
	"context"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/base/problem"
	"warder/daemon/core/requests/access"
	"warder/daemon/core/requests/rpc"
	"warder/daemon/exchange"
	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/trade"
	"warder/daemon/exchange/wire"
	"warder/daemon/secrets"
	"warder/daemon/secrets/credential"
)

var errTooBroad = problem.Public(problem.SignatureTooBroad, "the signed request could be used for more than policy permits")

// SignWithCredential signs the same parsed request that the policies have authorized.
func (s Exchanges) SignWithCredential(
	ctx context.Context, _ *warderv1.SignWithCredentialRequest,
) (*warderv1.SignWithCredentialResponse, error) {
	call := rpc.AuthorizedObject[*broker.Call](ctx)
	signed, err := s.Sign(ctx, secrets.AuthorizedCredential(ctx), call, s.Clock())
	if err != nil {
		return nil, err
	}
	return &warderv1.SignWithCredentialResponse{
		Request: fromBrokerRequest(signed.Request), EndpointClass: exchange.EndpointClasses.Wire(call.Class()), Version: signed.Version,
	}, nil
}

// SigningTarget parses the unsigned broker request with the credential's profile, so that policies can check what it would do.
func (s Exchanges) SigningTarget(ctx context.Context, _ access.Caller, message any) (access.Target, error) {
	request := message.(*warderv1.SignWithCredentialRequest)
	wanted, err := rpc.NamedResource(policy.Credential, request)
	if err != nil {
		return access.Target{}, err
	}
	found := access.Target{Resource: wanted}
	found.Upstream.Method = strings.TrimPrefix(request.GetRequest().GetMethod().String(), "HTTP_METHOD_")
	found.Upstream.Path = access.PathForAudit(request.GetRequest().GetUrl())
	var call *broker.Call
	var name string
	profile, err := s.Profile(ctx, credential.Handle{Namespace: wanted.Namespace, Name: wanted.Name})
	if err == nil {
		name = profile.Name
		call, err = parseBrokerRequest(profile, request.GetRequest())
	}
	if err != nil {
		found.MayKnowError = func(caller access.Caller) bool {
			return rpc.ReasonOf(err) != problem.NotFound && s.maySign(caller, wanted, name)
		}
		return found, err
	}
	found.Object, found.Context = call, call.PolicyContext()
	found.Check = func(caller access.Caller) error {
		if err := s.checkSignatureReuse(caller, found, call); err != nil {
			return err
		}
		return s.Risk.Admission.CheckCall(ctx, caller.Principal, credential.Handle{Namespace: wanted.Namespace, Name: wanted.Name}, profile, call)
	}
	return found, nil
}

func parseBrokerRequest(profile *broker.Profile, request *warderv1.HttpRequest) (*broker.Call, error) {
	method, err := httpMethods.Parse(request.GetMethod())
	if err != nil {
		return nil, err
	}
	unsigned := wire.Request{Method: method, URL: request.GetUrl(), Header: http.Header{}, Body: request.GetBody()}
	for _, header := range request.GetHeaders() {
		unsigned.Header.Add(header.GetName(), header.GetValue())
	}
	call, err := profile.Parse(unsigned)
	if err == nil && call.LacksSymbols() { // policies would not see the symbol
		return nil, fmt.Errorf("%w: it names a symbol by its ID; send it through the agent with a lease", wire.ErrMalformed)
	}
	return call, err
}

// checkSignatureReuse refuses to sign a request that could be used for more than policy permits. Depending on the broker, the caller
// can change the parts of the signed request that the signature does not cover, send it to another host, or read the secret in
// it. So the caller needs permission for all of that.
func (s Exchanges) checkSignatureReuse(caller access.Caller, target access.Target, signed *broker.Call) error {
	policies, credential, profile := s.Policies.Current(), target.Resource, target.Context["broker"]
	if signed.ContainsSecret() {
		if !caller.InScope(policy.CredentialReveal, credential) ||
			!policies.Decide(caller.PolicyRequest(policy.CredentialReveal, credential, nil)).Allow {
			return fmt.Errorf("%w: a signed %s request contains the secret itself, so the caller and its token need the action %s on %s, "+
				"by a permit that names that credential",
				errTooBroad, profile, policy.CredentialReveal, credential)
		}
		return nil
	}
	anyRequest := caller.PolicyRequest(policy.CredentialSign, credential, map[string]any{"broker": profile})
	if policies.PermitsEveryClass(anyRequest, classNames()) {
		return nil
	}
	// If the signature covers method and path, the caller cannot turn a read or cancel request into another kind. Only
	// parameters, such as the symbol, can
	// change.
	harmless := func(open broker.RequestParts) bool {
		class := signed.Class()
		return open&(broker.PartMethod|broker.PartPath) == 0 && (class == broker.ClassRead || class == broker.ClassCancel) &&
			policies.PermitsEveryClass(anyRequest, []string{string(class)})
	}
	if open := signed.UnsignedParts(); open != 0 && !harmless(open) {
		return fmt.Errorf("%w: %s would accept the same signature with another %s, and policies permit the caller only some requests with %s",
			errTooBroad, profile, strings.Join(open.Names(), " or "), credential)
	}
	for _, context := range signed.CrossHostPolicyContexts() {
		if context["class"] == string(signed.Class()) && !policies.HasHostCondition() {
			continue // the decision does not depend on the host
		}
		if !policies.Decide(caller.PolicyRequest(policy.CredentialSign, credential, context)).Allow {
			return fmt.Errorf("%w: %s would also accept the signed request at %s, where no policy permits it", errTooBroad, profile, context["host"])
		}
	}
	return nil
}

// maySign reports whether the caller may sign requests of at least one endpoint class with a credential.
func (s Exchanges) maySign(caller access.Caller, credential policy.Resource, profile string) bool {
	for _, class := range classNames() {
		context := map[string]any{
			"broker": profile, "class": class, "host": "", "method": "", "symbol": "", "side": "", "qty": int64(0), "price": int64(0),
			"quote_qty": int64(0), "notional": int64(0),
		}
		for _, facts := range effectFacts(broker.Class(class)) {
			maps.Copy(facts, context)
			if s.Policies.Current().Decide(caller.PolicyRequest(policy.CredentialSign, credential, facts)).Allow {
				return true
			}
		}
	}
	return false
}

// effectFacts returns the combinations of effect and market that a request of a class can have. None of them borrows.
func effectFacts(class broker.Class) (all []map[string]any) {
	if class == broker.ClassCancel {
		return []map[string]any{{"effect": string(trade.Stops)}}
	}
	if class != broker.ClassTrade {
		return []map[string]any{{}}
	}
	for _, effect := range []trade.Effect{trade.Increases, trade.Reduces, trade.Setting, trade.Stops} {
		for _, market := range trade.MarketKinds() {
			all = append(all, map[string]any{
				"effect": string(effect), "market": string(market), "borrows": false, "leverage": int64(0), "account": "demo",
			})
		}
	}
	return all
}

// classNames returns the names of all endpoint classes as they are written in policies.
func classNames() []string {
	return rpc.ConvertAll(slices.Collect(maps.Values(exchange.EndpointClasses)), func(class broker.Class) string { return string(class) })
}

var httpMethods = rpc.Enum[warderv1.HttpMethod, string]{
	warderv1.HttpMethod_HTTP_METHOD_GET: http.MethodGet, warderv1.HttpMethod_HTTP_METHOD_POST: http.MethodPost,
	warderv1.HttpMethod_HTTP_METHOD_PUT: http.MethodPut, warderv1.HttpMethod_HTTP_METHOD_PATCH: http.MethodPatch,
	warderv1.HttpMethod_HTTP_METHOD_DELETE: http.MethodDelete,
}

func fromBrokerRequest(signed wire.Request) *warderv1.HttpRequest {
	message := &warderv1.HttpRequest{Method: httpMethods.Wire(signed.Method), Url: signed.URL, Body: signed.Body}
	for _, name := range slices.Sorted(maps.Keys(signed.Header)) {
		for _, value := range signed.Header[name] {
			message.Headers = append(message.Headers, &warderv1.HttpHeader{Name: name, Value: value})
		}
	}
	return message
}
