package approval

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/base/problem"
	"warder/daemon/core/requests/access"
	"warder/daemon/core/storage/kvread"
	"warder/daemon/core/storage/kvwrite"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

const (
	// Lifetime is how long a request stays open after its first attempt. The approvals and the second attempt must happen in this time.
	Lifetime = 4 * time.Hour
	// MaxPerRequester is how many requests the cluster stores for one identity.
	MaxPerRequester = 16
	// maxContent is the longest text that approvers see, in bytes.
	maxContent = 720 << 10 // in base64, it must fit into one record
)

// Errors of this package.
var (
	ErrUnknown = problem.Public(problem.PermissionDenied, "no request has this hash, or you are not allowed to see the request",
		problem.Hint("check the hash with warder approval list; expired requests are deleted"))
	ErrOwnRequest = problem.Public(problem.PermissionDenied, "you cannot approve your own request",
		problem.Hint("ask another operator to approve it"))
	ErrNotOwner = problem.Public(problem.PermissionDenied, "only the requester can use break-glass",
		problem.Hint("check the hash with warder approval list; expired requests are deleted"))
	ErrClosed = problem.Public(problem.IllegalState, "the request is no longer open",
		problem.Hint("the requester can repeat the command to ask for new approvals"))
	ErrReason  = problem.Public(problem.InvalidArgument, "invalid reason")
	ErrTooMany = problem.Public(problem.LimitReached, "too many of your requests wait for approval",
		problem.Hint("withdraw one with: warder approval reject HASH"))
	ErrTooLarge = problem.Public(problem.TooLarge, "the request is too large to show to approvers")
)

// PendingError is the error for a request that waits for approvals. It wraps [access.ErrApprovals].
type PendingError struct {
	Hash             string
	EarlierRejection *Vote // see [Request]
}

func (e *PendingError) Error() string {
	text := fmt.Sprintf("%v: request %s is pending", access.ErrApprovals, e.Hash)
	if vote := e.EarlierRejection; vote != nil {
		text += strings.TrimSuffix(fmt.Sprintf("; %s has rejected the same request before: %s", vote.By, vote.Reason), ": ")
	}
	return text
}

// Unwrap returns [access.ErrApprovals].
func (e *PendingError) Unwrap() error { return access.ErrApprovals }

// AddDetails tells the caller which request waits.
func (e *PendingError) AddDetails(info *warderv1.ErrorInfo) { info.Approval = e.Hash }

// Config configures a Store. Every field is required.
type Config struct {
	DB       *kv.DB
	Registry *registry.Registry
	Policies *policy.Store
	Clock    func() time.Time
	Logger   *slog.Logger
}

// Store stores requests and their approvals. It is safe for concurrent use.
type Store struct{ cfg Config }

// New returns the store of the requests in cfg.DB.
func New(cfg Config) *Store { return &Store{cfg: cfg} }

// Redeem implements [access.Approvals]. One transaction reads the request and marks it as used, so only one of several parallel
// attempts succeeds.
func (s *Store) Redeem(ctx context.Context, asked access.ApprovalRequest) (access.ApprovalNotes, error) {
	message, ok := asked.Message.(proto.Message)
	if !ok {
		return access.ApprovalNotes{}, fmt.Errorf("cannot show a %T to approvers", asked.Message)
	}
	text, digest := describeRequest(asked, message)
	if len(text) > maxContent {
		return access.ApprovalNotes{}, ErrTooLarge
	}
	var request Request
	err := s.cfg.DB.Update(ctx, func(tx *kv.Tx) error {
		own, err := kvjson.List[Request](tx, kv.K(requestPrefix, asked.Caller.Principal.String()))
		if err != nil {
			return err
		}
		at := slices.IndexFunc(own, func(r Request) bool { return r.isOpen(s.cfg.Clock()) && r.hashOf(digest) == r.Hash })
		if at < 0 {
			request = s.newRequest(asked, digest)
			request.EarlierRejection = lastRejection(own, digest)
			return s.add(tx, own, request, text)
		}
		if request = own[at]; s.State(request) != Approved {
			return nil
		}
		request.Used = true
		return kvjson.Put(tx, request.key(), request)
	})
	if err != nil {
		return access.ApprovalNotes{}, err
	}
	notes := access.ApprovalNotes{Hash: request.Hash}
	if !request.Used {
		return notes, &PendingError{Hash: request.Hash, EarlierRejection: request.EarlierRejection}
	}
	if request.BreakGlass != nil {
		notes.BreakGlass = request.BreakGlass.Reason
	}
	return notes, nil
}

func (s *Store) newRequest(asked access.ApprovalRequest, digest []byte) Request {
	request := Request{
		HashKey: make([]byte, sha256.Size), Requester: asked.Caller.Principal, Method: asked.Operation.Name, Action: asked.Operation.ShownAction(),
		Resource: resourceOf(asked.Target.Resource), Demands: asked.Demands, Expires: s.cfg.Clock().Add(Lifetime).UTC(),
	}
	for _, right := range asked.ApproverNeeds {
		request.ApproverNeeds = append(request.ApproverNeeds, Right{right.Action, resourceOf(right.Resource)})
	}
	_, _ = rand.Read(request.HashKey) // never fails
	request.Hash = request.hashOf(digest)
	return request
}

// lastRejection returns the latest rejection among the requests with a digest, or nil. A requester's withdrawal is no rejection.
func lastRejection(own []Request, digest []byte) (last *Vote) {
	for _, r := range own {
		if r.hashOf(digest) != r.Hash {
			continue
		}
		if r.Rejection == nil || r.Rejection.By == r.Requester {
			continue
		}
		if last == nil || r.Rejection.Time.After(last.Time) {
			last = r.Rejection
		}
	}
	return last
}

// add stores a new request. own are the requester's other requests. At the limit, add deletes the oldest one that is no longer open.
func (s *Store) add(tx *kv.Tx, own []Request, request Request, text string) error {
	if len(own) >= MaxPerRequester {
		closed := slices.DeleteFunc(own, func(r Request) bool { return r.isOpen(s.cfg.Clock()) })
		if len(closed) == 0 {
			return fmt.Errorf("%w: the limit is %d", ErrTooMany, MaxPerRequester)
		}
		slices.MinFunc(closed, func(a, b Request) int { return a.Expires.Compare(b.Expires) }).delete(tx)
	}
	if err := kvjson.Put(tx, contentKey(request.Hash), contentRecord{Requester: request.Requester, Text: []byte(text)}); err != nil {
		return err
	}
	return kvjson.Put(tx, request.key(), request)
}

// Get returns a request and the text of its fields. It returns ErrUnknown unless the caller is the requester or an approver.
func (s *Store) Get(ctx context.Context, caller access.Caller, hash string) (request Request, text string, err error) {
	if err := s.cfg.DB.Barrier(ctx); err != nil { // another node may just have stored the request
		return Request{}, "", err
	}
	err = s.cfg.DB.View(ctx, func(tx *kv.Tx) error {
		content, err := kvjson.Get[contentRecord](tx, contentKey(hash))
		if err != nil {
			return err
		}
		text = string(content.Text)
		request, err = kvjson.Get[Request](tx, Request{Requester: content.Requester, Hash: hash}.key())
		return err
	})
	if errors.Is(err, kv.ErrNotFound) || err == nil && !s.maySee(caller, request) {
		err = ErrUnknown
	}
	if err != nil {
		return Request{}, "", err
	}
	return request, text, nil
}

// List returns the requests of which the caller is the requester or an approver.
func (s *Store) List(ctx context.Context, caller access.Caller) ([]Request, error) {
	all, err := kvread.List[Request](ctx, s.cfg.DB, kv.K(requestPrefix))
	return slices.DeleteFunc(all, func(r Request) bool { return !s.maySee(caller, r) }), err
}

// Pending returns every request that lacks approvals, whoever may see it.
func (s *Store) Pending(ctx context.Context) ([]Request, error) {
	all, err := kvread.List[Request](ctx, s.cfg.DB, kv.K(requestPrefix))
	return slices.DeleteFunc(all, func(r Request) bool { return s.State(r) != Pending }), err
}

// DeleteExpired deletes the requests whose lifetime has ended.
func (s *Store) DeleteExpired(ctx context.Context, now time.Time) error {
	all, err := kvread.List[Request](ctx, s.cfg.DB, kv.K(requestPrefix))
	if err != nil {
		return err
	}
	expired := slices.DeleteFunc(all, func(r Request) bool { return now.Before(r.keptUntil()) })
	err = kvwrite.Each(ctx, s.cfg.DB, expired, kv.MaxOperations/4, func(tx *kv.Tx, request Request) error {
		request.delete(tx)
		return nil
	})
	if err != nil {
		return fmt.Errorf("delete expired approvals: %w", err)
	}
	return nil
}
