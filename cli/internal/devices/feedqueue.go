package devices

import (
	"errors"
	"time"

	"warder/api/feed"
	"warder/cli/internal/input"
	"warder/cli/internal/session"
)

// The most that waits for a new token.
const maxHeldReadings, maxHeldBytes = 10_000, 4 << 20

type heldReading struct {
	input.Line
	arrived time.Time
}

// feedQueue has the readings that are not signed yet.
type feedQueue struct {
	sess                  *session.Session
	held                  []heldReading
	size, dropped         int
	lastProblem           error
	waitsForToken, isFull bool
}

func (q *feedQueue) removeFirst() {
	q.size -= len(q.held[0].Text)
	q.held[0], q.held = heldReading{}, q.held[1:]
}

// sign adds lines, and returns the feed of all readings that the token covers.
func (q *feedQueue) sign(signer *feed.Signer, lines []input.Line) (out []byte) {
	for _, line := range lines {
		q.held, q.size = append(q.held, heldReading{line, time.Now()}), q.size+len(line.Text)
	}
	for ; len(q.held) > 0; q.removeFirst() {
		reading := q.held[0]
		signed, err := signer.Append(out, string(reading.Text), reading.arrived)
		if errors.Is(err, feed.ErrToken) { // a verifier refuses a time from before the token
			signed, err = signer.Append(out, string(reading.Text), time.Now())
		}
		switch {
		case errors.Is(err, feed.ErrToken):
			q.lastProblem = err
			return out
		case err != nil: // a live feed must go on after any line
			q.dropped, q.lastProblem = q.dropped+1, err
			q.sess.Noticef("line %d is not signed: %v", reading.Number, err)
		case q.waitsForToken:
			q.waitsForToken, q.isFull = false, false
			q.sess.Noticef("from line %d on, readings are signed again; those from before the token may get the present time", reading.Number)
		}
		out = signed
	}
	return out
}

// hold keeps the newest readings for the next token.
func (q *feedQueue) hold() {
	if len(q.held) > 0 && !q.waitsForToken {
		q.waitsForToken = true
		q.sess.Noticef("from line %d on, readings are held: %v; %s", q.held[0].Number, q.lastProblem, signHint(q.lastProblem))
	}
	for ; len(q.held) > maxHeldReadings || q.size > maxHeldBytes; q.removeFirst() {
		if !q.isFull {
			q.sess.Noticef("too many readings are held, so the oldest are dropped, from line %d on", q.held[0].Number)
		}
		q.dropped, q.isFull = q.dropped+1, true
	}
}
