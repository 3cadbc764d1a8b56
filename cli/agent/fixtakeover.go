package agent

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"warder/internal/durable"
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
	if credential != "" {
		err = durable.WriteFile(j.path+sessionSuffix, []byte(l.sessionName(key, credential)), 0o600)
	}
	if err != nil {
		l.log("a new lease could not take over this session's reports; the next Logon tries again: %s", messageWithHint(err))
	}
}

// takeOver gives an empty journal the records that the session has left under an earlier lease of the same credential.
func (l *fixListener) takeOver(ctx context.Context, key fixSessionKey, j *journal) {
	if j.lock == nil || j.last.position.Sent != 0 {
		return
	}
	latest := latestJournals(filepath.Dir(j.path), l.sessionName(key, ""))
	if len(latest) == 0 {
		return
	}
	asking, cancel := context.WithTimeout(ctx, credentialWait)
	defer cancel()
	credential, err := l.leases.credentialOf(asking, key.lease)
	j.mayHaveEarlier = err != nil
	if path, isFound := latest[l.sessionName(key, credential)]; isFound && path != j.path {
		j.moveFrom(ctx, path)
	}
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

// moveFrom renames the files of another journal, unless a connection uses that one.
func (j *journal) moveFrom(ctx context.Context, path string) {
	other := lockJournal(ctx, path, j.log)
	defer other.close()
	if other.lock == nil {
		return
	}
	j.remove()
	for _, suffix := range []string{newerSuffix, olderSuffix, sessionSuffix} { // after a crash, the older file alone would give numbers that are too low
		if err := os.Rename(path+suffix, j.path+suffix); err != nil && !errors.Is(err, fs.ErrNotExist) {
			j.log("cannot take over the reports of an earlier lease: %s", err)
			break
		}
	}
	j.load()
}
