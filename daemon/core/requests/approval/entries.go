package approval

import (
	"cmp"
	"crypto/rand"
	"encoding/hex"
	"fmt"
	"slices"
	"strings"
	"time"

	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/base/problem"
	"warder/daemon/core/requests/access"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

// The times of a request for an entry.
const (
	EntryWait = 15 * time.Minute // until a person answers
	EntryUse  = 10 * time.Minute // from the approval until the order
	// EntryQuiet is for how long a bot's requests send no message, after one was rejected or has got no answer.
	EntryQuiet = 6 * time.Hour
)

// ErrNeedsOperator refuses every way to an entry's approval but the vote of an operator.
var ErrNeedsOperator = problem.Public(problem.PermissionDenied, "only an operator with limit.write on the credential can approve an entry",
	problem.Hint("ask the bot's owner"))

// Entry is an order of a bot that a person must approve. Its request has no demands: it needs one operator who may write the limits of
// the credential.
type Entry struct {
	Symbol string `json:"symbol"` // as the bot has written it
	// Label names the symbol in messages. It has no words of the bot.
	Label        string `json:"label"`
	Market       string `json:"market,omitempty"`
	Side         string `json:"side,omitempty"` // buy, sell or ""
	Value        string `json:"value"`
	HighestValue string `json:"highest_value"` // that the approval admits
	Currency     string `json:"currency,omitempty"`

	// AddEntry sets these fields.
	Number     uint64    `json:"number"` // counts the bot's requests
	Asked      time.Time `json:"asked"`
	QuietUntil time.Time `json:"quiet_until,omitzero"`
}

// String returns a text such as "buy BTC/USDT (spot) for 900 USDT".
func (e *Entry) String() string {
	market := ""
	if e.Market != "" {
		market = " (" + e.Market + ")"
	}
	return strings.TrimSpace(fmt.Sprintf("%s %s%s for %s %s", cmp.Or(e.Side, "trade"), e.Label, market, e.Value, e.Currency))
}

// IsQuiet reports whether receivers get no message about the request. It is false for a nil entry.
func (e *Entry) IsQuiet() bool { return e != nil && e.Asked.Before(e.QuietUntil) }

// Credential returns the resource of a request for an entry.
func (r Request) Credential() policy.Resource {
	namespace, _ := identity.ParseName(r.Resource.Namespace) // the zero name matches no policy
	name, _ := identity.ParseName(r.Resource.Name)
	return policy.Resource{Type: policy.Credential, Namespace: namespace, Name: name}
}

// LatestEntry returns a bot's latest request for an entry. If there is none, the result has no Entry.
func LatestEntry(tx *kv.Tx, bot identity.Principal) (latest Request, err error) {
	own, err := kvjson.List[Request](tx, kv.K(requestPrefix, bot.String()))
	for _, r := range own {
		if r.Entry != nil && (latest.Entry == nil || r.Entry.Number > latest.Entry.Number) {
			latest = r
		}
	}
	return latest, err
}

// AddEntry stores a request for an entry, unless the bot has an open one. It returns the one that is open afterwards.
func (s *Store) AddEntry(tx *kv.Tx, bot identity.Principal, credential policy.Resource, entry Entry) (Request, error) {
	now := s.cfg.Clock().UTC()
	latest, err := LatestEntry(tx, bot)
	if err != nil || latest.isOpen(now) {
		return latest, err
	}
	entry.Asked = now
	if latest.Entry != nil {
		entry.Number, entry.QuietUntil = latest.Entry.Number+1, latest.quietUntil()
	}
	var hash [16]byte
	_, _ = rand.Read(hash[:]) // never fails
	request := Request{
		Hash: hex.EncodeToString(hash[:]), Requester: bot, Method: "order", Action: policy.CredentialUse, Expires: now.Add(EntryWait), Entry: &entry,
		Resource: Resource{Type: access.ResourceTypeName(credential.Type), Namespace: credential.Namespace.String(), Name: credential.Name.String()},
	}
	own, err := kvjson.List[Request](tx, kv.K(requestPrefix, bot.String()))
	if err != nil {
		return Request{}, err
	}
	text := fmt.Sprintf("entry: %s\nsymbol: %+q\nadmits: one such order with a value of at most %s, within %.0f minutes; all limits still apply\n",
		&entry, entry.Symbol, strings.TrimSpace(entry.HighestValue+" "+entry.Currency), EntryUse.Minutes())
	return request, s.add(tx, own, request, text)
}

// quietUntil returns when the requests that follow a closed one send messages again. A request that nobody has heard of does not extend
// that time by its expiry. Otherwise a bot that asks every hour would never be heard again.
func (r Request) quietUntil() time.Time {
	switch {
	case r.Rejection != nil:
		return r.Rejection.Time.Add(EntryQuiet)
	case len(r.Votes) == 0 && !r.Entry.IsQuiet():
		return r.Expires.Add(EntryQuiet)
	}
	return r.Entry.QuietUntil
}

// keptUntil returns when a request may be deleted. The next request for an entry needs its predecessor.
func (r Request) keptUntil() time.Time {
	if r.Entry != nil {
		return r.Expires.Add(EntryQuiet)
	}
	return r.Expires
}

// SetUsed stores whether the approval of an entry has admitted its order.
func (r Request) SetUsed(tx *kv.Tx, isUsed bool) error {
	r.Used = isUsed
	return kvjson.Put(tx, r.key(), r)
}

// EntryApprovers returns the operators whose approvals of an entry still count. The factors and approvals that policies demand for the vote
// were checked when it was cast.
func (s *Store) EntryApprovers(r Request) (approvers []identity.Principal) {
	for _, vote := range r.Votes {
		known, ok := s.cfg.Registry.Lookup(vote.By)
		asked := policy.Request{
			Principal: vote.By, Groups: known.Groups, SignIn: policy.SignInAt(vote.SignIn, vote.Time), Action: policy.LimitWrite, Resource: r.Credential(),
			Approves: true,
		}
		if ok && known.State == registry.Enabled && known.Epoch == vote.Epoch && !s.cfg.Policies.Current().Decide(asked).Denied() {
			approvers = append(approvers, vote.By)
		}
	}
	return approvers
}

// mayApproveEntry reports whether the caller is an operator who may write the limits of the request's credential.
func (s *Store) mayApproveEntry(caller access.Caller, r Request) bool {
	on := r.Credential()
	asked := caller.PolicyRequest(policy.LimitWrite, on, nil)
	asked.Approves = true
	isNear := slices.Contains([]identity.Name{on.Namespace, policy.SystemNamespace()}, caller.Principal.Namespace)
	if caller.Principal.Kind != identity.Operator || !isNear {
		return false
	}
	return caller.InScope(policy.LimitWrite, on) && !s.cfg.Policies.Current().Decide(asked).Denied()
}
