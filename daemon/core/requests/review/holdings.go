package review

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"warder/api/verify"
	"warder/daemon/core/audit"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/requests/access"
)

// Holding is something valid that an identity uses without calling a node, such as a server's certificate.
// The request that issued it counts, however long ago that was.
type Holding struct {
	Holder   identity.Principal
	Action   policy.Action
	Resource policy.Resource
	Issued   time.Time
	Expires  time.Time
	// NeedsToken means that a workload needs a token to renew it.
	NeedsToken bool
	// Kind, Part and Next describe it for people, as in warder.v1.Exposure.
	Kind, Part, Next string
}

// maxTTL is the longest validity of something that only the audit log remembers: that of a delegated token or a lease.
const maxTTL = 30 * 24 * time.Hour

const createLease, renewLease = "warder.v1.LeaseService/CreateLease", "warder.v1.LeaseService/RenewLease"

var errPeriodBegins = errors.New("the reviewed period begins")

func (s *scan) addHolding(h Holding) {
	holder, _ := s.Identities.Lookup(h.Holder)
	if holder.State == registry.Enabled && s.selects(h.Holder, h.Resource) {
		r := s.newRequest(h.Holder, "renewing what it holds", h.Action, h.Resource)
		r.last = h.Issued
		if h.NeedsToken {
			r.row = withToken
		}
		s.add(r)
	}
}

func (n *Node) eachStoredHolding(ctx context.Context, visit func(Holding)) error {
	for _, source := range n.Sources {
		if source.Holdings == nil {
			continue
		}
		all, err := source.Holdings(ctx)
		if err != nil {
			return fmt.Errorf("list what identities hold: %w", err)
		}
		for _, h := range all {
			visit(h)
		}
	}
	return nil
}

// noteHolding notes what a request has issued, if that is still valid.
func (s *scan) noteHolding(record *audit.Record) {
	isLease, expires := record.Method == createLease || record.Method == renewLease, expiryOf(record)
	if isLease && expires.Equal(record.Time) { // releases before 0.7.0 have recorded no ttl
		expires = expires.Add(maxTTL)
	}
	if record.Reason != "" || !expires.After(s.Coverage.GetUntil().AsTime()) {
		return
	}
	h := Holding{Action: policy.Action(record.Action), Resource: parseResource(record.Resource), NeedsToken: s.rowOf(record.Method).NeedsToken}
	h.Holder, _ = identity.ParsePrincipal(record.Principal) // an invalid one is not registered
	if isLease {
		h.Action = policy.CredentialUse
	}
	if record.Method == renewLease { // without the note, the zero resource stands for any
		credential := verify.DecodeFreeText(verify.NoteIssuedFor, func(note string) string { return inputOf(record, note).Text })
		namespace, name, _ := strings.Cut(credential, "/")
		h.Resource = policy.Resource{}
		if name != "" {
			h.Resource = access.ParseResource(string(policy.Credential), namespace, name)
		}
	}
	s.held[h] = Latest(s.held[h], record.Time)
}

// addRecordedHoldings follows [scan.run]. It searches the log before the period for certificates, tokens and leases that are still valid.
func (s *scan) addRecordedHoldings(ctx context.Context) error {
	options := audit.ScanOptions{Since: s.Coverage.GetUntil().AsTime().Add(-maxTTL), Progress: s.Progress}
	err := s.scanRequests(ctx, options, func(record *audit.Record) error {
		if !record.Time.Before(s.Since) {
			return errPeriodBegins
		}
		s.noteHolding(record)
		return nil
	})
	for h, issued := range s.held {
		h.Issued = issued
		s.addHolding(h)
	}
	if errors.Is(err, errPeriodBegins) {
		return nil
	}
	return err
}

func expiryOf(record *audit.Record) time.Time {
	return record.Time.Add(time.Duration(inputOf(record, "ttl").Number) * time.Second)
}
