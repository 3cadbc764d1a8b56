package botproxy

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"time"

	"warder/internal/durable"
	"warder/internal/fixwire"
)

// credentialWait is how long the agent waits for a node to name a lease's credential.
const credentialWait = 2 * time.Second

// sessionName returns the content of a journal's file with sessionSuffix. A journal belongs to one lease, but this name outlasts the lease.
// Without a credential, it returns what the names with all credentials begin with.
func (l *fixListener) sessionName(key fixSessionKey, credential string) string {
	return fmt.Sprintf("%q %q %q %s", l.Address, key.sender, key.target, credential)
}

// nameJournal lets a later lease find the journal.
func (l *fixListener) nameJournal(ctx context.Context, key fixSessionKey, j *journal) {
	if _, err := os.Stat(j.path + sessionSuffix); err == nil {
		return
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), credentialWait)
	defer cancel()
	credential, err := l.leases.credentialOf(ctx, key.lease)
	if err == nil {
		err = durable.WriteFile(j.path+sessionSuffix, []byte(l.sessionName(key, credential)), 0o600)
	}
	if err != nil {
		l.log("a new lease could not take over this session's reports; the next Logon tries again: %s", messageWithHint(err))
	}
}

// findEarlier returns the journal that the session has left under another lease of the same credential, or nil if j goes on by itself.
// The result is closed, because a Logon that no node has checked must not keep the rightful bot from its journal.
func (l *fixListener) findEarlier(ctx context.Context, key fixSessionKey, logon []byte, j *journal) *journal {
	if j.lock == nil || j.last.position.Sent != 0 || fixwire.Peek(logon, 141) == "Y" {
		return nil
	}
	latest := l.otherJournals(key, j)
	if len(latest) == 0 {
		return nil
	}
	asking, cancel := context.WithTimeout(ctx, credentialWait)
	defer cancel()
	credential, err := l.leases.credentialOf(asking, key.lease)
	if err != nil { // the Logon goes on, because a node without quorum can still pass exits
		l.log("the new lease gets no reports of an earlier one, so check your orders; no node has named its credential: %s", messageWithHint(err))
	}
	path, isFound := latest[l.sessionName(key, credential)]
	if !isFound {
		return nil
	}
	earlier := lockJournal(ctx, path, j.log)
	defer earlier.close()
	if earlier.lock == nil {
		return nil
	}
	earlier.load()
	return earlier
}

// otherJournals returns the paths of the last journals with the session's comp IDs, except j, by their session names.
func (l *fixListener) otherJournals(key fixSessionKey, j *journal) map[string]string {
	latest := latestJournals(l.store.path(journalDir), l.sessionName(key, ""))
	maps.DeleteFunc(latest, func(_, path string) bool { return path == j.path })
	return latest
}

// latestJournals returns the path of the last journal for each session name with a prefix.
func latestJournals(dir, prefix string) map[string]string {
	paths, times := map[string]string{}, map[string]time.Time{}
	entries, _ := os.ReadDir(dir) // openJournal has reported a faulty directory
	for _, entry := range entries {
		path, isName := strings.CutSuffix(filepath.Join(dir, entry.Name()), sessionSuffix)
		if !isName {
			continue
		}
		content, _ := os.ReadFile(path + sessionSuffix) // another session may have moved it
		name := string(content)
		if info, err := os.Stat(path + newerSuffix); err == nil && strings.HasPrefix(name, prefix) && info.ModTime().After(times[name]) {
			paths[name], times[name] = path, info.ModTime()
		}
	}
	return paths
}

// takeOver renames the files of an earlier journal. It reports false if a connection has used that journal since it was loaded.
func (j *journal) takeOver(ctx context.Context, earlier *journal) bool {
	other := lockJournal(ctx, earlier.path, j.log)
	defer other.close()
	if other.lock == nil {
		return false
	}
	if other.load(); other.last.position != earlier.last.position || other.last.passed != earlier.last.passed {
		return false
	}
	other.last = record{} // so that its lock file is removed
	j.remove()
	for _, suffix := range []string{newerSuffix, olderSuffix, sessionSuffix} { // after a crash, the older file alone would give numbers that are too low
		if err := os.Rename(other.path+suffix, j.path+suffix); err != nil && !errors.Is(err, fs.ErrNotExist) {
			j.log("cannot take over the reports of an earlier lease: %s", err)
			break
		}
	}
	j.load()
	return true
}
