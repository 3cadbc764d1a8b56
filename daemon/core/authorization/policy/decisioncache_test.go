package policy_test

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/base/identity"
)

// cachedRequest returns one of a few random requests whose decisions are cached, so that most are made more than once.
func cachedRequest(t *testing.T, rng *rand.Rand) policy.Request {
	r := policy.Request{
		Principal: identity.Principal{Kind: pick(rng, identity.Workload, identity.Device), Namespace: name(t, pick(rng, "a", "b")), Name: name(t, pick(rng, "x", "y"))},
		Resource:  policy.Resource{Namespace: name(t, pick(rng, "a", "b")), Name: name(t, pick(rng, "c", "d"))},
	}
	for range rng.IntN(3) {
		r.Groups = append(r.Groups, name(t, pick(rng, "g", "h")))
	}
	switch rng.IntN(3) {
	case 0:
		r.Action, r.Resource.Type = policy.CredentialReveal, policy.Credential
	case 1:
		r.Action, r.Resource.Type = policy.KeySign, policy.Key
		r.Context = map[string]any{"purpose": pick(rng, "order", "telemetry"), "custody": pick(rng, "hsm", "sealed"), "algorithm": "ed25519"}
	case 2:
		r.Action, r.Resource.Type = policy.TokenIssue, policy.Token
		r.Context = map[string]any{"bound": rng.IntN(2) == 0, "ttl": pick(rng, int64(60), 3600)}
	}
	return r
}

// A cached decision must be the same as a new one, also for invalid requests and after a policy was added.
func TestCachedDecisionsAreCorrect(t *testing.T) {
	rng := rand.New(rand.NewPCG(5, 6))
	texts := []string{
		`permit (principal == Workload::"a/x", action, resource);`,
		`permit (principal in Group::"b/g", action == Action::"credential.reveal", resource);`,
		`permit (principal is Device, action == Action::"key.sign", resource) when { context.custody == "hsm" };`,
		`permit (principal, action == Action::"token.issue", resource) when { context.ttl <= 60 && context.bound };`,
		`forbid (principal, action == Action::"key.sign", resource) when { context.purpose == "order" && context.algorithm like "ed*" };`,
		`forbid (principal, action == Action::"credential.reveal", resource) when { resource has name && resource.name == "d" };`,
	}
	var docs []policy.Document
	allowed, asked := 0, 0
	for round := range 12 {
		text, where := texts[round%len(texts)], pick(rng, "a", "b", "system")
		if of := strings.Index(text, `::"`); strings.HasPrefix(text, "permit (principal ==") || strings.HasPrefix(text, "permit (principal in") {
			where = pick(rng, text[of+3:of+4], "system") // other namespaces refuse a policy that names this principal
		}
		docs = append(docs, doc(t, fmt.Sprintf("%s/p%d", where, round), text))
		set := compile(t, docs...)
		for range 500 {
			r := cachedRequest(t, rng)
			if rng.IntN(20) == 0 {
				r.Context = map[string]any{pick(rng, "ttl", "odd", "custody"): pick[any](rng, "x", int64(1), true, 1.5)}
			}
			asked++
			if allows(t, set, r) {
				allowed++
			}
		}
	}
	if allowed < asked/20 || allowed > asked*19/20 {
		t.Errorf("%d of %d requests were allowed, so the test proves little", allowed, asked)
	}
}

// Different requests must have different cache keys.
func TestCacheKeysDiffer(t *testing.T) {
	base := func() policy.Request {
		return policy.Request{
			Principal: identity.Principal{Kind: identity.Workload, Namespace: name(t, "a"), Name: name(t, "bc")}, Action: policy.KeySign,
			Resource: policy.Resource{Type: policy.Key, Namespace: name(t, "a"), Name: name(t, "k")},
			Context:  map[string]any{"purpose": "order", "custody": "hsm", "algorithm": "x"},
		}
	}
	seen := map[string]string{string(policy.CacheKey(base())): "the first request"}
	for what, change := range map[string]func(r *policy.Request){
		"kind":                        func(r *policy.Request) { r.Principal.Kind = identity.Device },
		"namespace":                   func(r *policy.Request) { r.Principal.Namespace = name(t, "ab") },
		"split of namespace and name": func(r *policy.Request) { r.Principal.Namespace, r.Principal.Name = name(t, "ab"), name(t, "c") },
		"action":                      func(r *policy.Request) { r.Action = policy.KeyCreate },
		"type":                        func(r *policy.Request) { r.Resource.Type = policy.Namespace },
		"resource":                    func(r *policy.Request) { r.Resource.Name = name(t, "kk") },
		"resource's namespace":        func(r *policy.Request) { r.Resource.Namespace = name(t, "b") },
		"group":                       func(r *policy.Request) { r.Groups = []identity.Name{name(t, "g")} },
		"number of groups":            func(r *policy.Request) { r.Groups = []identity.Name{name(t, "g"), name(t, "h")} },
		"group with a longer name":    func(r *policy.Request) { r.Groups = []identity.Name{name(t, "gh")} },
		"attribute":                   func(r *policy.Request) { r.Context["custody"] = "sealed" },
		"type of an attribute":        func(r *policy.Request) { r.Context["custody"] = int64(1) },
		"boolean attribute":           func(r *policy.Request) { r.Context["custody"] = true },
		"number of attributes":        func(r *policy.Request) { delete(r.Context, "custody") },
		"split of two attributes":     func(r *policy.Request) { r.Context["purpose"], r.Context["custody"] = "orderhsm", "" },
	} {
		r := base()
		change(&r)
		key := policy.CacheKey(r)
		if other, twice := seen[string(key)]; twice || key == nil {
			t.Errorf("the cache key of a request with another %s is the one for another %s", what, other)
		}
		seen[string(key)] = what
	}
	for what, change := range map[string]func(r *policy.Request){
		"an action that is rare for each name": func(r *policy.Request) { *r = policy.Request{Action: policy.CredentialWrite} },
		"an unknown action":                    func(r *policy.Request) { r.Action = "key.steal" },
		"an unknown attribute":                 func(r *policy.Request) { r.Context["odd"] = "x" },
		"an attribute of a wrong type":         func(r *policy.Request) { r.Context["custody"] = 1.5 },
		"a long attribute":                     func(r *policy.Request) { r.Context["custody"] = strings.Repeat("x", 600) },
		"very many groups":                     func(r *policy.Request) { r.Groups = make([]identity.Name, 1<<16) },
		"many attributes":                      func(r *policy.Request) { *r = sign(t, "a/x", "a/c", map[string]any{"qty": int64(1)}) },
	} {
		r := base()
		change(&r)
		if policy.CacheKey(r) != nil {
			t.Errorf("a request with %s has a cache key, want none", what)
		}
	}
}
