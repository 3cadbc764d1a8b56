package archive_test

import (
	"context"
	"strings"
	"testing"
	"time"

	"warder/api/archive"
	"warder/api/archive/storage"
)

// versionedFolder keeps the content of deleted files.
type versionedFolder struct {
	storage.Folder
	deleted map[string][]byte
}

func (f versionedFolder) Delete(ctx context.Context, name string) (err error) {
	if f.deleted[name], err = f.Get(ctx, name); err != nil {
		return err
	}
	return f.Folder.Delete(ctx, name)
}

func (f versionedFolder) ListDeleted(_ context.Context, folder string) (map[string]string, error) {
	versions := map[string]string{}
	for name := range f.deleted {
		if strings.HasPrefix(name, folder+"/") {
			versions[name] = "last"
		}
	}
	return versions, nil
}

func (f versionedFolder) GetVersion(_ context.Context, name, _ string) ([]byte, error) {
	return f.deleted[name], nil
}

func TestDeletedBackupsAreFoundAndExpiredOnesAreNot(t *testing.T) {
	for name, test := range map[string]struct {
		deleted []string // folders
		marked  bool     // all backups are marked as expired
		want    string
	}{
		"nothing":                   {want: "234"},
		"the manifests":             {deleted: []string{"manifests"}, want: "234"},
		"the data":                  {deleted: []string{"data"}, want: "234"},
		"everything":                {deleted: []string{"manifests", "expired", "data", "audit"}, want: "234"},
		"backups marked as expired": {deleted: []string{"manifests", "data"}, marked: true, want: "01234"},
	} {
		t.Run(name, func(t *testing.T) {
			s := newSeries(t, "FiFFi")
			bucket := versionedFolder{s.store, map[string][]byte{}}
			must(t, archive.Expire(t.Context(), bucket, s.key, "ours", hour(3.5)))
			for _, m := range s.backups {
				if test.marked {
					must(t, bucket.Put(t.Context(), "expired/"+m.ID+".json", m.Bytes()))
				}
			}
			for _, folder := range test.deleted {
				names, err := bucket.List(t.Context(), folder)
				if must(t, err); len(names) == 0 {
					t.Fatalf("the folder %s is empty", folder)
				}
				for _, name := range names {
					must(t, bucket.Delete(t.Context(), name))
				}
			}
			view, found, err := archive.WithDeleted(t.Context(), bucket)
			must(t, err)
			ids, err := archive.IDs(t.Context(), view)
			if got := s.numbers(ids...); got != test.want || err != nil || (found > 0) != (test.deleted != nil) {
				t.Fatalf("found %d files and the backups %s (%v); want %s", found, got, err, test.want)
			}
			last, err := archive.Load(t.Context(), view, "")
			must(t, err)
			chain, err := archive.LoadChain(t.Context(), view, last, time.Time{})
			must(t, err)
			for _, m := range chain {
				for _, file := range archive.FileNames(m.Parts()...) {
					_, err := m.ReadFile(t.Context(), view, file)
					must(t, err)
				}
			}
		})
	}
}
