// Package attention has the one form of "something needs a person". A feature reports a [Condition] once. The status, the diagnosis,
// messages to receivers, alerts and the states of bots each render it; the console and chats show those.
package attention

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/base/identity"
)

// Condition is a problem with its remedy.
type Condition struct {
	// Problem and Remedy are clauses without a final period. Package remedy writes the commands for trading.
	Problem, Remedy string
	IsFault         bool // something has stopped working
	IsUrgent        bool // it has stopped working, or soon will
	IsListed        bool // a list of its own shows it too, so a page with that list can leave it out
	// IsShownTo reports whether a request's caller may read the condition. If it is nil, callers of all namespaces may.
	IsShownTo func(context.Context) bool

	// Kind is for programs. If it is set, receivers get one message each time that the condition begins.
	// With Subject, it identifies the condition on every node.
	Kind    Kind
	Subject string
	Title   string // of the message: a short clause
	// Namespace is whose receivers get the message, besides those of "system". If it is zero, every receiver gets it.
	Namespace identity.Name
	Patience  time.Duration // how long the condition must last before the message
}

// New returns a condition with a formatted problem.
func New(remedy, format string, args ...any) Condition {
	return Condition{Problem: fmt.Sprintf(format, args...), Remedy: remedy}
}

// Warning returns "problem: remedy", for the status and for messages.
func (c Condition) Warning() string { return strings.TrimSuffix(c.Problem+": "+c.Remedy, ": ") }

// Finding returns the condition for the diagnosis.
func (c Condition) Finding(check warderv1.Check) *warderv1.Finding {
	f := &warderv1.Finding{Check: check, Severity: warderv1.Severity_SEVERITY_WARNING, Message: c.Problem, Remedy: cmp.Or(c.Remedy, "see the node's log")}
	if c.IsFault {
		f.Severity = warderv1.Severity_SEVERITY_FAULT
	}
	return f
}

// Summary returns two sentences for an alert. To fit into some bytes, it shortens the problem, because a command must stay whole.
func (c Condition) Summary(bytes int) string {
	problem, remedy := Sentence(c.Problem), Sentence(c.Remedy)
	if room := max(0, bytes-len("... "+remedy)); len(problem+" "+remedy) > bytes {
		problem = strings.ToValidUTF8(problem[:room], "") + "..."
	}
	return problem + " " + remedy
}

// Sentence turns a clause into a sentence. A name at its beginning, such as workload:trading/grid, keeps its case.
func Sentence(clause string) string {
	if clause == "" {
		return ""
	}
	if word, _, _ := strings.Cut(clause, " "); word != "" && strings.Trim(word, "abcdefghijklmnopqrstuvwxyz,") == "" {
		clause = strings.ToUpper(clause[:1]) + clause[1:]
	}
	return strings.TrimSuffix(clause, ".") + "."
}

// Output is a set of places that show conditions.
type Output uint8

// The outputs. The leader asks for messages every ten seconds, if the cluster has a receiver.
const (
	Status Output = 1 << iota
	Diagnosis
	Messages
)

// Source finds conditions of one feature.
type Source struct {
	For   Output
	Check warderv1.Check // in the diagnosis; by default that of the service
	Most  int            // how many a caller sees; 0 for all
	Find  func(context.Context) ([]Condition, error)
}

// From returns a source that cannot fail. find gets a handler's context, and leaves out what the caller may not read.
func From(outputs Output, find func(context.Context) []Condition) Source {
	return Source{For: outputs, Find: func(ctx context.Context) ([]Condition, error) { return find(ctx), nil }}
}

// Notices returns conditions for texts that are complete, such as stored ones. They have no separate remedy, so they suit only the status.
func Notices(texts ...[]string) (all []Condition) {
	for _, text := range slices.Concat(texts...) {
		all = append(all, Condition{Problem: text})
	}
	return all
}

// Sources are those of one feature.
type Sources []Source

// shown calls show for each condition of an output that the caller may read. It ignores errors: a node that cannot read its records
// reports that as a problem of its own.
func (all Sources) shown(ctx context.Context, in Output, show func(Source, Condition)) {
	for _, s := range all {
		if s.For&in == 0 {
			continue
		}
		found, _ := s.Find(ctx)
		found = slices.DeleteFunc(found, func(c Condition) bool { return c.IsShownTo != nil && !c.IsShownTo(ctx) })
		if s.Most > 0 {
			found = found[:min(len(found), s.Most)]
		}
		for _, c := range found {
			show(s, c)
		}
	}
}

// AddWarnings adds the lines for the status. ctx is a handler's context.
func (all Sources) AddWarnings(ctx context.Context, status *warderv1.GetStatusResponse) {
	all.shown(ctx, Status, func(_ Source, c Condition) {
		status.Warnings = append(status.Warnings, c.Warning())
		if c.IsListed {
			status.ListedWarnings = append(status.ListedWarnings, c.Warning())
		}
	})
}

// Findings returns the findings for the diagnosis. ctx is a handler's context.
func (all Sources) Findings(ctx context.Context) (findings []*warderv1.Finding) {
	all.shown(ctx, Diagnosis, func(s Source, c Condition) {
		findings = append(findings, c.Finding(cmp.Or(s.Check, warderv1.Check_CHECK_SERVICE)))
	})
	return findings
}
