package audit

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"google.golang.org/protobuf/proto"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/failure"
	"warder/cli/internal/input"
	"warder/cli/internal/output"
	"warder/cli/internal/session"
)

// incidentLength is the length of the IDs that nodes give to requests. They are in upper case.
const incidentLength = 26

func newAuditSearchCmd(sess *session.Session) *cobra.Command {
	var filter Filter
	var incident string
	cmd := &cobra.Command{
		Use:   "search",
		Short: "Search the audit logs of all nodes",
		Long: `Search the audit logs of all nodes and print the matching records, oldest first. A record must match all flags that you give.
With --format json, each record is one line of JSON.
Records past the retention period, or from before a restore, are read from backups. --since makes that faster.

If a node does not answer, its records are missing from the output. The command then names the node at the end and exits with
code 2. It does the same if --since reaches records that no node and no backup has.`,
		Example: `  warder audit search --since 7d --identity workload:trading/bot --decision deny
  warder audit search --incident 7QK3XN2M5VJ4PA6TBRC8WDEFGH
  warder audit search --since 2026-01-31T00:00:00Z --resource credential:trading/main \
      --format json > january.jsonl`,
		RunE: sess.Call(func(c *session.Client) error {
			incident = strings.TrimSpace(incident[strings.IndexByte(incident, '/')+1:]) // an alert's ID can have its namespace
			if len(incident) == incidentLength {
				incident = strings.ToUpper(incident)
			} else if incident == "" && c.Cmd.Flags().Changed("incident") {
				return failure.New("give the ID from an error message or an alert", "--incident is empty")
			}
			query, err := filter.Query(incident, c.Settings.Namespace)
			if err != nil {
				return err
			}
			if HasEmptyRange(query) {
				c.Noticef("the range of time is empty, because --until %s is not after --since %s", filter.Until, filter.Since)
			}
			show, isEmpty := RecordPrinter(sess), true
			err = Search(c.Context(), c, query, func(record *warderv1.TailAuditResponse) error {
				isEmpty = false
				return show(record)
			})
			if err == nil && isEmpty && !HasEmptyRange(query) {
				c.Notice(explainNoMatch(c, filter, query))
			}
			return err
		}),
	}
	f := cmd.Flags()
	f.StringVar(&filter.Since, "since", "", "only records since this time, given as an age such as 7d, a date in UTC, or a time such as 2026-01-31T00:00:00Z")
	f.StringVar(&filter.Until, "until", "", "only records before this time, given in the same way")
	f.StringVar(&filter.Identity, "identity", "", "only requests of this identity, as workload:namespace/name")
	f.StringVar(&filter.Action, "action", "", "only requests for this action, such as credential.sign")
	f.StringVar(&filter.Resource, "resource", "", "only requests for this resource, as credential:namespace/name, or for this type of resource, as credential")
	f.StringVar(&filter.Decision, "decision", "", "only requests with this decision: allow or deny")
	f.StringVar(&incident, "incident", "", "only the request with this incident ID, from the caller's error message")
	return cmd
}

// explainNoMatch repeats a search with its full names, because a wrong name looks the same as an identity that did nothing.
func explainNoMatch(c *session.Client, filter Filter, query *warderv1.SearchAuditRequest) string {
	text, on := "no record matches", query.GetResource()
	for _, flag := range [][2]string{
		{"identity", output.Principal(query.GetPrincipal())}, {"action", filter.Action},
		{"resource", strings.TrimRight(on.GetType()+":"+on.GetNamespace()+"/"+on.GetName(), ":/")},
		{"decision", filter.Decision}, {"incident", query.GetRequestId()}, {"since", filter.Since}, {"until", filter.Until},
	} {
		if flag[1] != "" {
			text += " --" + flag[0] + " " + flag[1]
		}
	}
	if who := query.GetPrincipal(); who != nil {
		if _, err := c.Identities.GetIdentity(c.Context(), &warderv1.GetIdentityRequest{Principal: who}); errors.Is(err, client.ErrNotFound) {
			text += "; there is no such identity, so check its kind, namespace and name"
		}
	}
	if on.GetType() == "secret" {
		return text + "; in the audit log, a secret has the type credential"
	} else if on != nil {
		return text + "; check the resource's type, namespace and name"
	}
	return text
}

// Filter has the flags of "warder audit search" that select records. Each may be empty.
type Filter struct{ Since, Until, Identity, Action, Resource, Decision string }

// Query returns the search for the records that match the filter, and the request's ID unless that is empty.
func (f Filter) Query(requestID, namespace string) (query *warderv1.SearchAuditRequest, err error) {
	query = &warderv1.SearchAuditRequest{Action: f.Action, RequestId: requestID}
	if err := ParseFilter(query, f.Since, f.Until, f.Identity, namespace); err != nil {
		return nil, err
	}
	if strings.ContainsAny(f.Resource, ":/") {
		query.Resource, err = input.ParseResource(f.Resource, namespace)
	} else if f.Resource != "" {
		query.Resource = &warderv1.Resource{Type: f.Resource}
	}
	if err == nil && f.Decision != "" {
		query.Decision, err = input.ParseEnum[warderv1.Decision]("decision", f.Decision)
	}
	return query, err
}

// ParseFilter adds the flags --since, --until and --identity to a query. Each may be empty.
func ParseFilter(query *warderv1.SearchAuditRequest, since, until, identity, namespace string) (err error) {
	if query.Since, err = input.ParseTime("--since", since); err != nil {
		return err
	}
	if query.Until, err = input.ParseTime("--until", until); err != nil {
		return err
	}
	if identity != "" {
		query.Principal, err = input.ParsePrincipal(identity, namespace)
	}
	return err
}

// HasEmptyRange reports whether a query's range of time ends before it begins.
func HasEmptyRange(query *warderv1.SearchAuditRequest) bool {
	return query.GetUntil() != nil && !query.GetUntil().AsTime().After(query.GetSince().AsTime())
}

// Search calls found for each matching record of all nodes, ordered by time. It reads the records that no node has any more from the backups.
// If nodes do not answer, it still returns the records of the others, and then an error that names the missing nodes.
func Search(ctx context.Context, c *session.Client, query *warderv1.SearchAuditRequest, found func(*warderv1.TailAuditResponse) error) error {
	return search(ctx, c, query, true, found)
}

// SearchNodes is like [Search], but does not read the backups, which can take long.
func SearchNodes(ctx context.Context, c *session.Client, query *warderv1.SearchAuditRequest, found func(*warderv1.TailAuditResponse) error) error {
	return search(ctx, c, query, false, found)
}

// source has the matching records of one log.
type source interface {
	name() string
	// next returns the next record, or nil after the last.
	next(ctx context.Context) (*warderv1.TailAuditResponse, error)
}

func search(ctx context.Context, first *session.Client, query *warderv1.SearchAuditRequest, withBackups bool, found func(*warderv1.TailAuditResponse) error) error {
	ctx, cancel := context.WithCancel(ctx) // ends the streams
	defer cancel()
	c, nodes, err := first.DialNodes(ctx)
	if err != nil {
		return err
	}
	defer c.Close()
	progress := first.SearchProgress()
	live := session.Concurrently(len(nodes), func(i int) *NodeSearch {
		s := &NodeSearch{Node: nodes[i], Query: proto.CloneOf(query), progress: progress}
		s.FetchEntries(ctx, c)
		return s
	})
	if len(live) > 0 && !slices.ContainsFunc(live, func(s *NodeSearch) bool { return client.Reason(s.Err) != warderv1.Reason_REASON_INVALID_ARGUMENT }) {
		return live[0].Err // all nodes have refused the query itself
	}
	var sources []source
	if withBackups {
		sources = archivedSearches(c, query, live)
	}
	for _, s := range live {
		sources = append(sources, liveSearch{s, c})
	}
	var unanswered []string
	heads := make([]*warderv1.TailAuditResponse, len(sources))
	advance := func(i int) {
		if heads[i], err = sources[i].next(ctx); err != nil {
			unanswered = append(unanswered, sources[i].name()+": "+failure.Summary(err))
		}
	}
	for i := range sources {
		advance(i)
	}
	for i := indexOfOldest(heads); i >= 0; i = indexOfOldest(heads) {
		if err := found(heads[i]); err != nil {
			return err
		}
		advance(i)
	}
	if len(unanswered) > 0 {
		return failure.Refusal("search again when these nodes answer", "records are missing, because not every node answered: %s", strings.Join(unanswered, "; "))
	}
	return checkNoGaps(first, query, sources)
}

// checkNoGaps fails for the entries that a finished search has found neither at a node nor in a backup. Without a start time, the
// query asks for all that is left, so entries that a retention has deleted do not fail it.
func checkNoGaps(c *session.Client, query *warderv1.SearchAuditRequest, sources []source) error {
	var gaps []string
	for _, s := range sources {
		if archived, isArchived := s.(*archivedSearch); isArchived {
			gaps = append(gaps, archived.gaps...)
		}
	}
	if len(gaps) == 0 {
		return nil
	}
	problem := "entries " + strings.Join(gaps, ", ") + " were not searched: no node has them, " +
		"and backup.destination has no copy that the current recovery key opens"
	if query.GetSince() != nil {
		return failure.Refusal("give a later --since", "%s", problem)
	}
	c.LogWarnings([]string{problem})
	return nil
}

// indexOfOldest returns the index of the oldest record, or -1 if all are nil.
func indexOfOldest(records []*warderv1.TailAuditResponse) int {
	oldest := -1
	for i, r := range records {
		if r != nil && (oldest < 0 || r.GetRecord().GetTime().AsTime().Before(records[oldest].GetRecord().GetTime().AsTime())) {
			oldest = i
		}
	}
	return oldest
}

// liveSearch is the source for a node's own log.
type liveSearch struct {
	*NodeSearch
	client *session.Client
}

func (s liveSearch) name() string { return fmt.Sprintf("node %s (%s)", s.ID, s.Address()) }

func (s liveSearch) next(ctx context.Context) (*warderv1.TailAuditResponse, error) {
	if len(s.Entries) == 0 && s.More && s.Err == nil {
		s.FetchEntries(ctx, s.client)
	}
	if len(s.Entries) == 0 {
		return nil, s.Err
	}
	entry := s.Entries[0]
	s.Entries = s.Entries[1:]
	return entry, nil
}

// NodeSearch holds the state of a search in one node's audit log.
type NodeSearch struct {
	session.Node
	Query   *warderv1.SearchAuditRequest // for the next page
	Entries []*warderv1.TailAuditResponse
	More    bool
	Err     error
	first   *warderv1.SearchAuditResponse // the first page, which describes the log

	progress *output.SearchProgress // may be nil
}

// FetchEntries requests pages until one contains a record or the log ends.
func (s *NodeSearch) FetchEntries(ctx context.Context, c *session.Client) {
	for s.More = true; s.More && len(s.Entries) == 0; {
		reply, err := c.Audit.SearchAudit(client.At(ctx, s.Endpoint), s.Query)
		if err != nil {
			s.Err = err
			return
		}
		s.first = cmp.Or(s.first, reply)
		s.Entries, s.More, s.Query.FromIndex = reply.GetEntries(), reply.GetMore(), reply.GetNextIndex()
		start := reply.GetFirstIndex()
		s.progress.Note(s.ID, max(reply.GetNextIndex(), start)-start, max(reply.GetEndIndex(), start)-start)
	}
}
