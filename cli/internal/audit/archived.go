package audit

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/session"
)

// anchorMargin bounds how much later than its last anchor a log can have ended.
const anchorMargin = time.Hour

// archivedSearches returns a search of the backups for each part of a log that no node has: the entries that a retention has deleted, and the
// logs from before a restore, a removal or the loss of a disk. It leaves out those that ended before the query's time.
func archivedSearches(c *session.Client, query *warderv1.SearchAuditRequest, live []*NodeSearch) (searches []source) {
	since := query.GetSince().AsTime()
	add := func(origin string, end uint64, owner string) {
		request := &warderv1.SearchBackupAuditRequest{Origin: origin, Entries: end, OnlyEntries: owner != "", Query: proto.CloneOf(query)}
		if !slices.ContainsFunc(searches, func(other source) bool { return other.(*archivedSearch).request.GetOrigin() == origin }) {
			c.Noticef("searching the backups for earlier records of %s", origin)
			searches = append(searches, &archivedSearch{client: c, request: request, owner: owner})
		}
	}
	for _, node := range live {
		if first := node.first; first.GetFirstIndex() > 0 && !first.GetDeletedUntil().AsTime().Before(since) {
			add(first.GetOrigin(), first.GetFirstIndex(), node.Endpoint)
		}
		for _, log := range node.first.GetLogs() {
			mayBeLive := slices.ContainsFunc(live, func(s *NodeSearch) bool {
				return s.first.GetOrigin() == log.GetOrigin() || s.first.GetOrigin() == "" && s.ID == log.GetNodeId()
			})
			if !mayBeLive && !log.GetAnchoredAt().AsTime().Add(anchorMargin).Before(since) {
				add(log.GetOrigin(), log.GetSize(), "")
			}
		}
	}
	return searches
}

// archivedSearch reads the records of one log from the backups.
type archivedSearch struct {
	client  *session.Client
	request *warderv1.SearchBackupAuditRequest
	owner   string // the endpoint of the node that has deleted the entries, and so knows their copy; empty for a lost log
	stream  session.Stream[warderv1.SearchBackupAuditResponse]
	gaps    []string // the entries that no backup has
}

func (s *archivedSearch) name() string { return "the backups of " + s.request.GetOrigin() }

// next opens the stream again if it breaks after some records. A node ends a stream that waits while other logs are printed.
func (s *archivedSearch) next(ctx context.Context) (*warderv1.TailAuditResponse, error) {
	isNew := s.stream == nil
	if s.owner != "" {
		ctx = client.At(ctx, s.owner)
	}
	if isNew {
		stream, err := s.client.Backups.SearchBackupAudit(ctx, s.request)
		if err != nil {
			return nil, err
		}
		s.stream = stream
	}
	message, err := s.stream.Receive()
	for ; err == nil; message, err = s.stream.Receive() {
		if entry := message.GetEntry(); entry != nil {
			s.request.Query.FromIndex = entry.GetIndex() + 1
			return entry, nil
		}
		s.request.Query.FromIndex = message.GetGapEnd()
		s.gaps = append(s.gaps, fmt.Sprintf("%d to %d of %s", message.GetGapStart(), message.GetGapEnd()-1, s.request.GetOrigin()))
	}
	_ = s.stream.Close()
	s.stream = nil
	if errors.Is(err, io.EOF) {
		return nil, nil
	}
	if !isNew {
		return s.next(ctx)
	}
	return nil, err
}
