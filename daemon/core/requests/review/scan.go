// Package review compares policies with the requests in one node's audit log. [Node.Replay] finds what a change would decide differently,
// [Node.Objects] what is unused, [Node.Users] who may use a secret and who did, and [Node.Exposure] what an identity knows.
// The client adds up the answers of all nodes.
//
// It decides each request again, with today's groups. Where a record lacks a fact that matters, it makes no claim.
package review

import (
	"context"
	"fmt"
	"iter"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/audit"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/requests/access"
)

// Source is what a feature tells a review about its secrets. Each field may be nil.
type Source struct {
	// List returns the secrets of a namespace. It may also return those of another feature, to give a reason for keeping them.
	List func(ctx context.Context, namespace identity.Name) ([]Secret, error)
	// Facts returns nil for the secrets of other features.
	Facts func(ctx context.Context, secret policy.Resource) (Facts, error)
	// Reads returns which of some identities may still hold a secret, however long ago it was read.
	Reads func(ctx context.Context, selects func(identity.Principal) bool) ([]Read, error)
	// Holdings returns what the feature has issued, and is still valid.
	Holdings func(ctx context.Context) ([]Holding, error)
	// Exposure returns what else an identity knows or holds, beside its Holdings.
	Exposure func(ctx context.Context, trail Trail) ([]Exposure, error)
	// Routes are the feature's operations that are not RPCs. Only those with further actions are needed.
	Routes []*access.Operation
}

// Secret is a resource that exists to be used, such as a credential or a key.
type Secret struct {
	Resource    policy.Resource
	Created     time.Time       // zero if unknown
	KeepBecause string          // why it is needed even if nobody asks for it
	Cannot      []policy.Action // the uses of its type that fail whatever the policies say
}

// Facts returns the attributes that all of a caller's requests for one secret have: one set for each way in which its readable
// versions differ, and at least one.
type Facts func(caller identity.Principal) []map[string]any

// Read says when an identity has begun to read a credential's version.
type Read struct {
	Credential policy.Resource
	Reader     identity.Principal
	Time       time.Time
}

// Identities is the part of the registry that a review needs.
type Identities interface {
	Lookup(identity.Principal) (registry.Identity, bool)
	All() iter.Seq[registry.Identity]
}

// Node is one node's part in one replay or review.
type Node struct {
	Log        *audit.Log
	Identities Identities
	Policies   *policy.Set
	Sources    []Source
	Rows       map[string]*access.Operation // of the RPCs, by their paths
	// Namespace selects the requests by its identities or for its resources. System selects all, because its policies decide about all.
	Namespace identity.Name
	Since     time.Time
	// Sees reports whether the answer may name the identities of a namespace.
	Sees func(namespace identity.Name) bool
	// Coverage gets the number of requests, and what the node could not see.
	Coverage *warderv1.ReviewCoverage
	// Progress is that of [audit.ScanOptions].
	Progress func(done, total uint64) error
}

// maxDistinct is how many distinct requests a scan holds before it evaluates and forgets them.
const maxDistinct = 20_000

// scan reduces a log to distinct requests.
type scan struct {
	*Node
	isRead map[string]bool // see [policy.ReadAttributes]
	// needsFacts gets a request without its context and sign-in, and reports whether they can matter.
	needsFacts func(*request) bool
	// add gets the requests with their counts. It can get equal ones several times.
	add func(*request)
	// matters is false for an identity whose requests need only be counted, unless they control another. If it is nil, all matter.
	matters func(identity.Principal) bool
	// rewrite returns the record to count in place of a recorded one. It may be nil.
	rewrite func(*audit.Record) *audit.Record

	onlyCounted map[[2]string]bool // by identity and method

	distinct map[string]*entry
	key      []byte
	held     map[Holding]time.Time // when each was last issued, by the log
}

type entry struct {
	*request        // nil if the records are ignored
	needsFacts bool // other entries count the records
}

func (s *scan) run(ctx context.Context) error {
	s.distinct, s.held, s.onlyCounted = map[string]*entry{}, map[Holding]time.Time{}, map[[2]string]bool{}
	options := audit.ScanOptions{Since: s.Since, Progress: s.Progress}
	err := s.scanRequests(ctx, options, func(record *audit.Record) error { return s.count(ctx, record) })
	if err != nil {
		return err
	}
	if err := s.flush(ctx); err != nil {
		return err
	}
	for _, source := range s.Sources {
		if source.Reads == nil {
			continue
		}
		reads, err := source.Reads(ctx, func(who identity.Principal) bool { return s.matters == nil || s.matters(who) })
		for i := 0; i < len(reads) && err == nil; i++ {
			if err = ctx.Err(); err == nil {
				err = s.addRead(ctx, reads[i])
			}
		}
		if err != nil {
			return fmt.Errorf("list the readers of secrets: %w", err)
		}
	}
	return s.eachStoredHolding(ctx, func(h Holding) {
		if h.Issued.Before(s.Coverage.GetSince().AsTime()) {
			s.addHolding(h)
		}
	})
}

func (s *scan) count(ctx context.Context, record *audit.Record) error {
	if s.rewrite != nil {
		record = s.rewrite(record)
	}
	if record.Method == renewLease { // it asks no policy, so it counts only as a holding
		s.noteHolding(record)
	}
	on := record.Resource
	if s.isOnlyCounted(record) {
		on.Name = "" // so that one entry counts them all
	}
	s.key = appendTexts(s.key[:0], record.Principal, record.Method, record.Action, on.Type, on.Namespace, on.Name, record.Reason)
	s.key = appendTexts(appendTexts(s.key, inputOf(record, access.NoteAlso).Text), record.Policies...)
	found := s.distinct[string(s.key)]
	if found == nil {
		found = &entry{request: s.parse(record)}
		found.needsFacts = found.request != nil && s.needsFacts(found.request)
		s.distinct[string(s.key)] = found
	}
	if general := found; general.needsFacts {
		s.key = appendFacts(append(s.key, 0), record, s.isRead)
		found = s.distinct[string(s.key)]
		if found == nil {
			found = &entry{request: new(*general.request)}
			found.readFacts(record)
			if err := s.addPath(ctx, found.request); err != nil {
				return err
			}
			s.distinct[string(s.key)] = found
		}
	}
	if found.request != nil {
		s.Coverage.Requests++
		found.count++
		if record.Time.After(found.last) {
			found.last = record.Time
		}
	}
	if len(s.distinct) >= maxDistinct {
		return s.flush(ctx)
	}
	return nil
}

func (s *scan) isOnlyCounted(record *audit.Record) bool {
	if s.matters == nil {
		return false
	}
	key := [2]string{record.Principal, record.Method}
	isOnlyCounted, isKnown := s.onlyCounted[key]
	if !isKnown {
		who, _ := identity.ParsePrincipal(record.Principal) // parse ignores the record of an invalid one
		isOnlyCounted = !s.matters(who) && !controlsIdentity(s.rowOf(record.Method))
		s.onlyCounted[key] = isOnlyCounted
	}
	return isOnlyCounted
}

func (s *scan) flush(ctx context.Context) error {
	for _, e := range s.distinct {
		if e.request != nil && e.count > 0 && ctx.Err() == nil {
			s.add(e.request)
		}
	}
	clear(s.distinct)
	return ctx.Err()
}

// parse returns nil for a record that continues another, that is outside the namespace, or whose caller is subject to no policy.
func (n *Node) parse(record *audit.Record) *request {
	who, err := identity.ParsePrincipal(record.Principal)
	method, on := record.Method[strings.LastIndexByte(record.Method, '/')+1:], parseResource(record.Resource)
	switch {
	case err != nil, who == registry.LocalSocketPrincipal(), who.Kind == identity.Node && record.Authn == "none":
		return nil
	case method == "outcome", method == "step", method == "change", !n.selects(who, on):
		return nil
	case on == (policy.Resource{}) && record.Reason != "": // it was refused before the node asked the policies
		return n.newRequest(who, "", "", on)
	}
	r := n.newRequest(who, method, policy.Action(record.Action), on)
	r.row = n.rowOf(record.Method)
	r.also, r.reason, r.statements = inputOf(record, access.NoteAlso).Text, record.Reason, slices.Clone(record.Policies)
	r.MayGrantMore = !n.Policies.AreOnlyForSecrets(record.Policies)
	if r.Action != "" && !r.Action.Exists() {
		n.addGap("this release does not know the recorded action " + record.Action)
	}
	return r
}

func (s *scan) addRead(ctx context.Context, read Read) error {
	reader, _ := s.Identities.Lookup(read.Reader)
	isInLog := !read.Time.Before(s.Coverage.GetSince().AsTime())
	if isInLog || reader.State != registry.Enabled || !s.selects(read.Reader, read.Credential) {
		return nil
	}
	r := s.newRequest(read.Reader, "", policy.CredentialReveal, read.Credential)
	r.row = earlierRead
	r.Context, r.Unknown, r.last = map[string]any{}, []string{policy.SignInAttribute}, read.Time
	err := s.addPath(ctx, r)
	s.add(r)
	return err
}

// addPath gives a request the path that its credential has today, if the record has none.
func (s *scan) addPath(ctx context.Context, r *request) error {
	const path = policy.VaultPathAttribute
	if !s.isRead[path] || r.Context[path] != nil || !r.row.OmitsUnreadFacts {
		return nil
	}
	facts, err := s.factsOf(ctx, r.Resource)
	if err != nil {
		return err
	}
	if versions := facts(r.Principal); len(versions) > 1 {
		r.Unknown = append(r.Unknown, path)
	} else if versions[0][path] != nil {
		r.Context[path] = versions[0][path]
	}
	return nil
}

func (n *Node) factsOf(ctx context.Context, secret policy.Resource) (Facts, error) {
	for _, source := range n.Sources {
		if source.Facts == nil {
			continue
		}
		if facts, err := source.Facts(ctx, secret); facts != nil || err != nil {
			return facts, err
		}
	}
	return func(identity.Principal) []map[string]any { return []map[string]any{nil} }, nil
}

func (n *Node) selects(who identity.Principal, on policy.Resource) bool {
	return n.Namespace == policy.SystemNamespace() || n.Namespace == who.Namespace || n.Namespace == on.Namespace
}

// nameOf returns an identity as the answer may show it.
func (n *Node) nameOf(who identity.Principal) string {
	if !n.seesIdentity(who) {
		return "others"
	}
	return who.String()
}

// seesIdentity reports whether the caller sees an identity's namespace, or that of a group that a provider has last given to it.
func (n *Node) seesIdentity(who identity.Principal) bool {
	if n.Sees(who.Namespace) {
		return true
	}
	known, _ := n.Identities.Lookup(who)
	return slices.ContainsFunc(known.SeenGroups, func(group identity.Group) bool { return n.Sees(group.Namespace) })
}

func (n *Node) addGap(text string) {
	if !slices.Contains(n.Coverage.GetGaps(), text) {
		n.Coverage.Gaps = append(n.Coverage.Gaps, text)
	}
}

func later(a *timestamppb.Timestamp, b time.Time) *timestamppb.Timestamp {
	if b.After(a.AsTime()) {
		return timestamppb.New(b)
	}
	return a
}
