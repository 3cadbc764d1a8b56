package ledger

import (
	"fmt"
	"slices"
	"time"

	"warder/daemon/secrets/credential"
	"warder/keystore/kv"
)

const (
	// noticeLife is how long the owner is shown a notice.
	noticeLife = 24 * time.Hour
	maxNotices = 20
)

// notice tells the owner of something that has happened in the account without the bots.
type notice struct {
	At   time.Time `json:"at"`
	Text string    `json:"text"`
}

// notify adds a notice, unless the record has it.
func (r *record) notify(now time.Time, format string, args ...any) {
	text := fmt.Sprintf(format, args...)
	r.Notices = slices.DeleteFunc(r.Notices, func(n notice) bool { return now.Sub(n.At) > noticeLife })
	if r.hasBalancesFeature && !slices.ContainsFunc(r.Notices, func(n notice) bool { return n.Text == text }) {
		r.Notices = append(r.Notices[max(0, len(r.Notices)+1-maxNotices):], notice{now, text})
		r.unlogged = append(r.unlogged, text)
	}
}

// logNotices logs a record's new notices once the transaction has stored them.
func (b *book) logNotices(tx *kv.Tx, r *record) {
	for _, text := range r.unlogged {
		tx.OnCommit(func(uint64) {
			b.cfg.Logger.Warn("an account needs its owner's attention", "credential", b.of, "notice", text)
		})
	}
	r.unlogged = nil
}

// notices returns what stops entries, and then the recent notices.
func (r *record) notices(now time.Time) (texts []string) {
	var stopping []string
	for _, c := range r.Coins {
		if c.Stopped != "" {
			texts, stopping = append(texts, r.describeStop(c)), append(stopping, c.Stopped)
		}
	}
	for _, n := range r.Notices {
		if now.Sub(n.At) <= noticeLife && !slices.Contains(stopping, n.Text) {
			texts = append(texts, n.At.UTC().Format(time.RFC3339)+": "+n.Text)
		}
	}
	return texts
}

func (r *record) describeStop(c *coins) string {
	return fmt.Sprintf("%s; entries in %s are refused until an operator checks the account, and runs: warder limit assign %s --identity %s %[2]s=%[5]s",
		c.Stopped, c.Symbol, r.Credential, c.Owner, c.Qty)
}

// Stopped says why entries in a spot symbol are refused, or returns "".
func (l *Ledger) Stopped(of credential.Handle, name string) string {
	r := l.book(of).current()
	for _, c := range r.Coins {
		if c.Stopped != "" && isSamePair(c.Symbol, name) {
			return r.describeStop(c)
		}
	}
	return ""
}

// Notices returns [Status.Notices] of the accounts that mayRead selects, each after the name of its credential.
func (l *Ledger) Notices(mayRead func(credential.Handle) bool) (texts []string) {
	for _, b := range l.allBooks() {
		if all := b.current().notices(l.cfg.Clock()); len(all) > 0 && mayRead(b.of) {
			for _, text := range all {
				texts = append(texts, fmt.Sprintf("the account of %s: %s", b.of, text))
			}
		}
	}
	slices.Sort(texts)
	return texts
}
