package audit_test

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"warder/api/verify"
	"warder/daemon/core/audit"
	"warder/internal/testkit/memnet"
	"warder/keystore/keystoretest"
)

// searchAll searches the whole log, page by page. It returns the indexes of the matching records and the number of pages.
func searchAll(t *testing.T, l *audit.Log, q audit.Query, limit int) (indexes []uint64, pages int) {
	t.Helper()
	for from := uint64(0); ; pages++ {
		page, err := l.Search(t.Context(), q, from, limit)
		if err != nil {
			t.Fatal(err)
		}
		for _, entry := range page.Entries {
			indexes = append(indexes, entry.Index)
		}
		if !page.More {
			return indexes, pages + 1
		}
		from = page.Next
	}
}

func TestSearchReturnsMatchingRecords(t *testing.T) {
	l := open(t, testConfig(keystoretest.TempDir(t)))
	defer closeLog(t, l)
	noon := testRecord(0).Time
	for i, change := range []func(*audit.Record){
		func(*audit.Record) {},
		func(r *audit.Record) { r.Principal = "workload:desk/bot-11" }, // the first record's principal is a prefix of this one
		func(r *audit.Record) { r.Action, r.Resource.Name = "credential.reveal", "kraken" },
		func(r *audit.Record) { r.Decision, r.Reason = verify.Deny, "permission_denied" },
		func(r *audit.Record) { r.Time = noon.Add(-time.Hour) }, // the clock was set back
		func(r *audit.Record) { r.Time = noon.Add(time.Hour) },
	} {
		r := testRecord(i)
		change(&r)
		if _, err := l.Append(t.Context(), r); err != nil {
			t.Fatal(err)
		}
	}
	for name, test := range map[string]struct {
		query audit.Query
		want  []uint64
	}{
		"everything":         {audit.Query{}, []uint64{0, 1, 2, 3, 4, 5}},
		"a principal":        {audit.Query{Principal: "workload:desk/bot-1"}, []uint64{0, 2, 3, 4, 5}},
		"an action":          {audit.Query{Action: "credential.reveal"}, []uint64{2}},
		"a resource":         {audit.Query{Resource: verify.Resource{Type: "credential", Namespace: "desk", Name: "binance"}}, []uint64{0, 1, 3, 4, 5}},
		"a resource's type":  {audit.Query{Resource: verify.Resource{Type: "key"}}, nil},
		"a decision":         {audit.Query{Decision: verify.Deny}, []uint64{3}},
		"a request":          {audit.Query{RequestID: "req-2"}, []uint64{2}},
		"a time and later":   {audit.Query{Since: noon}, []uint64{0, 1, 2, 3, 5}},
		"until a time":       {audit.Query{Until: noon.Add(time.Minute)}, []uint64{0, 1, 2, 3, 4}},
		"between two times":  {audit.Query{Since: noon.Add(-2 * time.Hour), Until: noon}, []uint64{4}},
		"two things at once": {audit.Query{Principal: "workload:desk/bot-1", Action: "credential.reveal"}, []uint64{2}},
	} {
		for _, limit := range []int{0, 1, 2} {
			if got, _ := searchAll(t, l, test.query, limit); !slices.Equal(got, test.want) {
				t.Errorf("%s, pages of %d: got %v, want %v", name, limit, got, test.want)
			}
		}
	}
	if page, err := l.Search(t.Context(), audit.Query{}, 100, 0); err != nil || len(page.Entries) > 0 || page.More {
		t.Errorf("a search after the end returns %+v, error %v", page, err)
	}
}

// TestSearchSkipsSegmentsOfOtherTimes removes the files of old segments. A search for later records must work without them.
func TestSearchSkipsSegmentsOfOtherTimes(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		dir := keystoretest.TempDir(t)
		cfg := testConfig(dir)
		cfg.SegmentBytes = 1 // raised to the minimum of 64 KiB
		l := open(t, cfg)
		fillConcurrently(t, l, 1000)
		late := testRecord(0)
		late.Time = late.Time.Add(time.Hour)
		if _, err := l.Append(t.Context(), late); err != nil {
			t.Fatal(err)
		}
		segments, err := filepath.Glob(filepath.Join(dir, "*.seg"))
		if err != nil || len(segments) < 3 {
			t.Fatalf("the log has %d segments, want several; %v", len(segments), err)
		}
		if err := os.Remove(segments[0]); err != nil {
			t.Fatal(err)
		}
		if got, _ := searchAll(t, l, audit.Query{Since: late.Time}, 0); !slices.Equal(got, []uint64{1000}) {
			t.Errorf("a search for the last record returns %v", got)
		}
		if _, err := l.Search(t.Context(), audit.Query{}, 0, 0); !errors.Is(err, os.ErrNotExist) {
			t.Errorf("a search that needs the removed segment returns %v, want %v", err, os.ErrNotExist)
		}
		closeLog(t, l)
	})
}

// TestSearchReadsOnlyAPartAtOnce searches for a record that does not exist. Each page must read only a part of the log.
func TestSearchReadsOnlyAPartAtOnce(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		cfg := testConfig(keystoretest.TempDir(t))
		cfg.Mode = audit.Relaxed
		l := open(t, cfg)
		fill(t, l, 60_000)
		closeLog(t, l) // so that every record is on disk
		l = open(t, cfg)
		defer closeLog(t, l)
		if got, pages := searchAll(t, l, audit.Query{RequestID: "none"}, 0); len(got) > 0 || pages < 2 {
			t.Errorf("found %d records on %d pages, want none on several", len(got), pages)
		}
		if page, err := l.Search(t.Context(), audit.Query{}, 0, 1<<20); err != nil || len(page.Entries) > audit.MaxFound || !page.More {
			t.Errorf("one page has %d records, more: %v; %v", len(page.Entries), page.More, err)
		}
	})
}
