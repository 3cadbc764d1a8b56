package console

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/timestamppb"

	"warder/api/reason"
	"warder/api/verify"
	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/audit"
	"warder/cli/internal/certfile"
	"warder/cli/internal/failure"
	"warder/cli/internal/output"
	"warder/cli/internal/session"
)

const (
	recordsPerPage = 50
	maxExported    = 100_000 // records
)

// auditFilter has the texts of the page's form. They are written like the flags of "warder audit search".
type auditFilter struct {
	Since, Until, Identity, Action, Resource, Decision, Request string
	// OwnReads includes the operator's allowed requests that only read. An open console sends many.
	OwnReads bool
}

// record is an audit record as the page and the CSV file show it.
type record struct {
	Time     time.Time `json:"time"`
	Node     string    `json:"node"`
	Request  string    `json:"request"`
	Identity string    `json:"identity"`
	Action   string    `json:"action"`
	Resource string    `json:"resource"`
	Decision string    `json:"decision"`
	Reason   string    `json:"reason"`
	Why      string    `json:"why"`
	Advice   string    `json:"advice"`
	Policies []string  `json:"policies"`
	Method   string    `json:"method"`
	Address  string    `json:"address"`
	Facts    []string  `json:"facts"` // as name=value
}

func toRecord(r *warderv1.AuditRecord) record {
	shown := record{
		Time: r.GetTime().AsTime(), Node: r.GetNodeId(), Request: r.GetRequestId(), Identity: output.Principal(r.GetPrincipal()), Action: r.GetAction(),
		Resource: strings.TrimSuffix(output.Resource(r.GetResource()), "/"), Decision: output.Enum(r.GetDecision()), Policies: append([]string{}, r.GetPolicies()...),
		Method: r.GetMethod(), Address: r.GetRemoteAddress(), Facts: []string{"authentication=" + r.GetAuthentication()},
	}
	if r.GetDecision() == warderv1.Decision_DECISION_DENY {
		shown.Reason, shown.Why, shown.Advice = output.Enum(r.GetReason()), whyDenied(r), adviceFor(r)
	}
	if r.GetTokenId() != "" {
		shown.Facts = append(shown.Facts, "token_or_lease="+r.GetTokenId())
	}
	if r.GetBrokerPath() != "" {
		shown.Facts = append(shown.Facts, "exchange_request="+r.GetBrokerMethod()+" "+r.GetBrokerPath())
	}
	if r.GetCount() > 0 {
		shown.Facts = append(shown.Facts, fmt.Sprint("refusals=", r.GetCount()))
	}
	shown.Facts = append(shown.Facts, contextFacts(r)...)
	return shown
}

// whyDenied returns the most exact cause that a record of a refusal has.
func whyDenied(r *warderv1.AuditRecord) string {
	if r.GetReason() == warderv1.Reason_REASON_PERMISSION_DENIED && len(r.GetPolicies()) > 0 {
		return "Forbidden by " + strings.Join(r.GetPolicies(), ", ") + "."
	}
	return cmp.Or(unescapeNonASCII(audit.FreeText(r, verify.NoteLimits)), reason.Lookup(r.GetReason()).Meaning)
}

// adviceFor returns the next step after a refusal, with the record's IDs in its commands.
func adviceFor(r *warderv1.AuditRecord) string {
	hash := cmp.Or(audit.Attribute(r, verify.NoteApproval), "HASH")
	return strings.NewReplacer("--incident ID", "--incident "+r.GetRequestId(), "HASH", hash).Replace(reason.Lookup(r.GetReason()).Advice)
}

// auditSearch is a search that the cluster has accepted.
type auditSearch struct {
	client  *session.Client
	query   *warderv1.SearchAuditRequest
	hidden  string // the identity whose reads are left out
	missing string // says which nodes did not answer
}

func (c *cluster) newSearch(ctx context.Context, f auditFilter) (*auditSearch, error) {
	s := &auditSearch{client: c.client()}
	own, err := ownCertificate(ctx, s.client)
	if err != nil {
		return nil, err
	}
	if !f.OwnReads && f.Request == "" {
		s.hidden = certfile.Principal(own)
	}
	filter := audit.Filter{Since: f.Since, Until: f.Until, Identity: f.Identity, Action: f.Action, Decision: f.Decision}
	if filter.Resource, err = resourceForSearch(f.Resource); err != nil {
		return nil, err
	}
	if s.query, err = filter.Query(strings.ToUpper(f.Request), s.client.Settings.Namespace); err != nil {
		return nil, err
	}
	if audit.HasEmptyRange(s.query) {
		return nil, failure.New("choose an earlier time for Since, or empty that field", "the time in Until is not after the time in Since")
	}
	// This request finds nothing. It gets a refusal with its reason, which a search of all nodes reports only as text.
	probe := proto.CloneOf(s.query)
	probe.Since, probe.Until = timestamppb.New(time.Now().Add(time.Hour)), nil
	_, err = s.client.Audit.SearchAudit(ctx, probe)
	return s, err
}

// run passes the records of all nodes to found, oldest first.
func (s *auditSearch) run(ctx context.Context, query *warderv1.SearchAuditRequest, found func(*warderv1.AuditRecord) error) (stopped error) {
	err := audit.SearchNodes(ctx, s.client, query, func(entry *warderv1.TailAuditResponse) error {
		if r := entry.GetRecord(); s.hidden == "" || output.Principal(r.GetPrincipal()) != s.hidden || !isAllowedRead(r) {
			stopped = found(r)
		}
		return stopped
	})
	if _, isPartial := errors.AsType[*failure.Local](err); isPartial && stopped == nil {
		s.missing = err.Error()
		return ctx.Err()
	}
	return err
}

func isAllowedRead(r *warderv1.AuditRecord) bool {
	method := path.Base(r.GetMethod())
	return r.GetDecision() == warderv1.Decision_DECISION_ALLOW && (strings.HasPrefix(method, "Get") || strings.HasPrefix(method, "List") || method == "SearchAudit")
}

// searchAudit returns the newest records. Nodes search oldest first, so it searches ever longer and earlier times until the page is full.
func (c *cluster) searchAudit(ctx context.Context, f auditFilter) (any, error) {
	s, err := c.newSearch(ctx, f)
	if err != nil {
		return nil, err
	}
	since, end, window := s.query.GetSince().AsTime(), time.Now(), proto.CloneOf(s.query)
	if window.GetUntil() != nil && window.GetUntil().AsTime().Before(end) {
		end = window.GetUntil().AsTime()
	}
	var newest []*warderv1.AuditRecord
	for length := time.Second; ; length *= 4 {
		start := end.Add(-length)
		if start.Before(since) || length > 24*time.Hour {
			start = since
		}
		window.Since = timestamppb.New(start)
		if err := s.run(ctx, window, func(r *warderv1.AuditRecord) error {
			if newest = append(newest, r); len(newest) > 20*recordsPerPage {
				newest = sortNewestFirst(newest)[:10*recordsPerPage]
			}
			return nil
		}); err != nil {
			return nil, err
		}
		if window.Until = window.GetSince(); len(newest) > recordsPerPage || start.Equal(since) {
			break
		}
	}
	records, older := []record{}, ""
	for i, r := range sortNewestFirst(newest) {
		// The next page ends before a time, so records with the same time stay on one page.
		if i >= recordsPerPage && r.GetTime().AsTime().Before(records[i-1].Time) {
			older = records[i-1].Time.Format(time.RFC3339Nano)
			break
		}
		records = append(records, toRecord(r))
	}
	return map[string]any{"records": records, "older": older, "missing": s.missing}, nil
}

func sortNewestFirst(records []*warderv1.AuditRecord) []*warderv1.AuditRecord {
	slices.SortStableFunc(records, func(a, b *warderv1.AuditRecord) int { return b.GetTime().AsTime().Compare(a.GetTime().AsTime()) })
	return records
}

func (c *cluster) exportAudit(ctx context.Context, f auditFilter) (any, error) {
	s, err := c.newSearch(ctx, f)
	if err != nil {
		return nil, err
	}
	var file strings.Builder
	file.WriteString(csvHeading)
	count := 0
	err = s.run(ctx, s.query, func(r *warderv1.AuditRecord) error {
		if count++; count > maxExported {
			return failure.New("choose a shorter time, or use: warder audit search --format json", "more than %d records match", maxExported)
		}
		file.WriteString(csvLine(toRecord(r)))
		return nil
	})
	return map[string]any{"csv": file.String(), "count": count, "missing": s.missing}, err
}
