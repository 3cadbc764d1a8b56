package client

import (
	"cmp"
	"context"
	"crypto/rand"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/durationpb"

	warderv1 "warder/api/warder/v1"
	"warder/internal/wait"
)

const (
	// maxNames is the most secrets in a waiting request or a report.
	maxNames = 256
	// requestPatience bounds a report, and how late a waiting request may return. Reads and renewals wait meanwhile.
	requestPatience = 7 * time.Second
)

// ConsumerConfig says how a [SecretStore] reports its versions. By default, its program counts as using what the store holds.
type ConsumerConfig struct {
	// Program is the name that operators see beside the host's. The default is the name of the executable.
	Program string
	// Confirms means that the program counts as using its earlier versions until it confirms new ones: see [SecretStore.BeginSwitch].
	Confirms bool
	// StopsAtMaxAge means that a program with Confirms stops using a value when Get returns [ErrSecretTooOld]. Without it, such a program
	// counts until it closes the store, however long it is silent.
	StopsAtMaxAge bool
	// KeepsFirstValues means that the program takes no new values. Run then only reports, and renews database users.
	KeepsFirstValues bool
	// HandsOn, if set, reports whether the program gives a secret to others without seeing when they switch. Each earlier version of
	// such a secret counts as used until an operator says otherwise.
	HandsOn func(name string) bool
	// OnlyServes, if set, reports whether the program hands such a secret on only in its responses: see [ForResponse].
	OnlyServes func(name string) bool
	// Destination identifies where the values stay after [SecretStore.Detach], in at most 64 bytes. A later store with the same identity
	// and destination takes them over.
	Destination string
	// ID names this run, in at most 63 lower-case letters, digits and hyphens. No other run may ever have it. The default is random.
	ID string
	// IsGone, if set, reports whether another run of the program has certainly ended. The cluster then stops waiting for it.
	IsGone func(id string) bool
	// OnError, if set, is called for each report that fails, one call at a time. The store repeats the report.
	OnError func(error)
}

// ReportTrial sends a request in the name of the store's consumer, and returns what has become of each previous version.
func (s *SecretStore) ReportTrial(ctx context.Context, request *warderv1.ReportTrialRequest) ([]*warderv1.Trial, error) {
	request.Consumer, request.Host, request.Program = s.usage.names()
	response, err := s.client.Consumers.ReportTrial(WithoutToken(ctx), request)
	return response.GetTrials(), err
}

// Unconfirm says that a program with [ConsumerConfig].Confirms is trying a new version, and may return to its confirmed one.
// Both then count as used, until it confirms again.
func (s *SecretStore) Unconfirm(name string) {
	s.usage.mu.Lock()
	defer s.usage.mu.Unlock()
	if used, isKnown := s.usage.secrets[name]; isKnown {
		used.isConfirmed = false
		s.usage.secrets[name] = used
	}
	wait.Wake(s.usage.changed)
}

// BeginSwitch is for a program with [ConsumerConfig].Confirms. Call it before you Get the values, also the first ones. Call confirm when
// the program uses no earlier values any more, except of the named secrets:
//
//	confirm := store.BeginSwitch()
//	secret, err := store.Get("shop/db")
//	// open a new pool of connections, and close the old one
//	confirm()
func (s *SecretStore) BeginSwitch() (confirm func(except ...string)) {
	u := s.usage
	u.mu.Lock()
	defer u.mu.Unlock()
	began := maps.Clone(u.secrets)
	return func(except ...string) {
		u.mu.Lock()
		defer u.mu.Unlock()
		for name, then := range began {
			now := u.secrets[name]
			isBack := then.held == nil && now.held != nil // the program may have got that value
			if !slices.Contains(except, name) && !isBack && u.Confirms {
				now.inUse, now.isConfirmed = then.held, true
				u.secrets[name] = now
			}
		}
		wait.Wake(u.changed)
	}
}

// ConfirmCopies replaces [SecretStore.BeginSwitch] for a program that copies a secret for others, and sees what they use.
// The tag is from [SecretStore.GetTagged]. The caller must not change held afterwards.
// If held is pending, it only names the copies that exist so far, and has no effect after the first confirmation.
func (s *SecretStore) ConfirmCopies(held *warderv1.HeldSecret) {
	s.usage.mu.Lock()
	defer s.usage.mu.Unlock()
	if used, isKnown := s.usage.secrets[held.GetName()]; isKnown && held.GetTag() != nil {
		if !held.GetPending() {
			used.inUse, used.isConfirmed, used.copied = held.GetTag(), true, held
		} else if !used.isConfirmed {
			used.copied = held
		}
		s.usage.secrets[held.GetName()] = used
	}
	wait.Wake(s.usage.changed)
}

// ForProgram returns a context for reads whose values go to a program that does not report. They then block a rotation's all-clear
// even if the caller is an operator.
func ForProgram(ctx context.Context) context.Context {
	return withHeader(ctx, consumerHeader, "none")
}

// ForResponse is [ForProgram] for a value that goes into a response to another program, and into no file. A source that ignores silent
// readers also ignores such a read by a workload.
func ForResponse(ctx context.Context) context.Context {
	return withHeader(ForProgram(ctx), servedHeader, "true")
}

// usage tells the cluster which versions a store's program uses.
type usage struct {
	ConsumerConfig
	client          *Client
	id              string
	maxAge, refresh time.Duration
	changed         chan struct{}

	hasTags      atomic.Bool // a read has returned a tag; that of a database user has none
	mustReport   atomic.Bool
	acknowledged atomic.Uint64
	sending      chan struct{}          // holds one element during a report, and guards the next two
	neighbours   []string               // from the last response
	reported     []*warderv1.HeldSecret // in the last report

	mu        sync.Mutex // guards the fields below
	sequence  uint64     // numbers reads and reports
	acquiring int        // running reads of secrets that the store does not hold
	secrets   map[string]usedSecret
	fields    map[string][]string // see [SecretStore.DeclareFields]
	hasEnded  bool
}

type usedSecret struct {
	acquired    uint64 // the number of the read since which the store holds the secret
	held, inUse []byte // the tags of the store's version, and of the oldest one that the program may use
	isConfirmed bool
	copied      *warderv1.HeldSecret // from ConfirmCopies or DeclareUse, or nil
}

func newUsage(c *Client, config SecretStoreConfig) *usage {
	u := &usage{
		client: c, id: fmt.Sprintf("%d-%.12s", os.Getpid(), strings.ToLower(rand.Text())), maxAge: config.MaxAge, refresh: config.Refresh,
		secrets: map[string]usedSecret{}, changed: make(chan struct{}, 1), sending: make(chan struct{}, 1),
	}
	if config.Consumer != nil {
		u.ConsumerConfig = *config.Consumer
	}
	u.id = cmp.Or(u.ID, u.id)
	return u
}

// patiently returns a context for calls that are repeated slowly.
func (u *usage) patiently(ctx context.Context) context.Context {
	return context.WithValue(ctx, patienceKey{}, min(u.refresh, maxWait)/2+1)
}

func (u *usage) handsOn(name string) bool { return u.HandsOn != nil && u.HandsOn(name) }

// beginRead returns the context for a read. Call end with the tag of what the store holds afterwards.
func (u *usage) beginRead(ctx context.Context, name string) (_ context.Context, end func(held []byte)) {
	u.mu.Lock()
	defer u.mu.Unlock()
	used, isKnown := u.secrets[name]
	if IsDatabaseUser(name) || u.hasEnded || !isKnown && len(u.secrets) == maxNames {
		return ForProgram(ctx), func([]byte) {}
	}
	acquires := used.held == nil
	if acquires {
		u.acquiring++
		u.sequence++
		used.acquired = u.sequence
		u.secrets[name] = used
	}
	header := fmt.Sprintf("%s/%d", u.id, used.acquired)
	if u.handsOn(name) {
		header = "none"
	}
	if u.OnlyServes != nil && u.OnlyServes(name) {
		ctx = ForResponse(ctx)
	}
	return withHeader(ctx, consumerHeader, header), func(held []byte) {
		u.mu.Lock()
		defer u.mu.Unlock()
		used := u.secrets[name]
		used.held = held
		if !u.Confirms || used.inUse == nil {
			used.inUse = held
		}
		u.secrets[name] = used
		if acquires {
			u.acquiring--
		}
		if held != nil {
			u.hasTags.Store(true)
		}
	}
}

// newReport describes the present use. The caller holds u.mu.
func (u *usage) newReport() *warderv1.ReportUseRequest {
	u.sequence++
	report := &warderv1.ReportUseRequest{Sequence: u.sequence}
	for _, name := range slices.Sorted(maps.Keys(u.secrets)) {
		if used := u.secrets[name]; used.inUse != nil {
			report.Secrets = append(report.Secrets, &warderv1.HeldSecret{
				Name: name, Tag: used.inUse, Pending: u.Confirms && !used.isConfirmed,
				Copies: used.copied.GetCopies(), Dependents: used.copied.GetDependents(), Detail: used.copied.GetDetail(),
				Fields: u.fields[name],
			})
		}
	}
	return report
}

// report sends a report if the cluster lacks it. After a failure, the next call tries again, and the earlier versions count meanwhile.
func (u *usage) report(ctx context.Context) {
	u.sending <- struct{}{}
	defer func() { <-u.sending }()
	u.mu.Lock()
	report := u.newReport()
	isComplete := u.acquiring == 0 && !u.hasEnded // otherwise it would replace a read whose value it lacks
	u.mu.Unlock()
	isSame := slices.EqualFunc(report.GetSecrets(), u.reported, func(a, b *warderv1.HeldSecret) bool { return proto.Equal(a, b) })
	report.Gone = slices.DeleteFunc(slices.Clone(u.neighbours), func(id string) bool { return u.IsGone == nil || !u.IsGone(id) })
	if !isComplete || !u.mustReport.Swap(false) && isSame && len(report.Gone) == 0 {
		return
	}
	u.reported = report.GetSecrets()
	var err error
	u.neighbours, err = u.send(u.patiently(ctx), report, requestPatience)
	if len(u.neighbours) > 0 && len(report.Gone) == 0 {
		wait.Wake(u.changed) // to look at them
	}
	if err == nil {
		u.acknowledged.Store(report.GetSequence())
		return
	}
	u.mustReport.Store(true)
	if u.OnError != nil && ctx.Err() == nil {
		u.OnError(err)
	}
}

// end sends the last report.
func (u *usage) end(leavesValues bool) {
	u.mu.Lock()
	report, hadEnded := u.newReport(), u.hasEnded
	u.hasEnded = true
	u.mu.Unlock()
	report.Ended = true
	report.Secrets = slices.DeleteFunc(report.Secrets, func(h *warderv1.HeldSecret) bool { return !leavesValues || u.handsOn(h.GetName()) })
	if !hadEnded && u.hasTags.Load() {
		_, _ = u.send(context.Background(), report, 2*time.Second) // otherwise the cluster lists the consumer as silent
	}
}

func (u *usage) send(ctx context.Context, report *warderv1.ReportUseRequest, patience time.Duration) (neighbours []string, _ error) {
	ctx, cancel := context.WithTimeout(WithoutToken(ctx), patience)
	defer cancel()
	report.Consumer, report.Host, report.Program = u.names()
	report.Destination = u.Destination
	if u.maxAge != 0 {
		report.MaxAge = durationpb.New(u.maxAge)
	}
	report.Expires = !u.KeepsFirstValues && (!u.Confirms || u.StopsAtMaxAge) && u.maxAge < Forever
	response, err := u.client.Consumers.ReportUse(ctx, report)
	if Reason(err) == warderv1.Reason_REASON_UNKNOWN_FIELD { // the node has not been upgraded from 0.9.0 yet
		response, err = u.client.Consumers.ReportUse(ctx, withoutFieldNames(report))
	}
	return response.GetNeighbours(), err
}

// withoutFieldNames returns a copy of a report by which the program uses all fields of its secrets.
func withoutFieldNames(report *warderv1.ReportUseRequest) *warderv1.ReportUseRequest {
	report = proto.CloneOf(report)
	for _, held := range report.GetSecrets() {
		held.Fields = nil
	}
	return report
}

func (u *usage) names() (id, host, program string) {
	host, _ = os.Hostname() // both may be empty
	executable, _ := os.Executable()
	shorten := func(text string) string { return strings.ToValidUTF8(text[:min(len(text), 255)], "?") }
	return u.id, shorten(host), shorten(cmp.Or(u.Program, filepath.Base(executable)))
}
