// Package witness sends the checkpoints of a node's audit log to witnesses (C2SP tlog-witness). A witness remembers the log's last
// checkpoint, and cosigns another only with a proof that the log has merely grown. So it refuses a log that was rolled back or rewritten.
//
// Nothing in a node waits for a witness's answer.
package witness

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"warder/api/verify"
	"warder/daemon/core/audit"
	"warder/internal/durable"
	"warder/internal/sockets"
	"warder/internal/wait"
)

// Timeout bounds one submission.
const Timeout = 5 * time.Second

// Config configures a Client. Only Network is optional.
type Config struct {
	URL     string // the witness's prefix for submissions
	Key     verify.Witness
	Log     *audit.Log
	LogKey  string // the node's, as an operator registers it with the witness
	File    string // for the client's position
	Logger  *slog.Logger
	Network sockets.Network
}

// Refusal says why a witness does not cosign a log, and what an operator can do.
type Refusal struct {
	Problem string `json:"problem"`
	Remedy  string `json:"remedy"`
}

func (r Refusal) Error() string { return r.Problem }

// State is what a witness has answered since the node started.
type State struct {
	Cosigned []byte  // the last checkpoint that it has cosigned, with the cosignature
	Refusal  Refusal // zero once it cosigns; an outage does not end it
	Outage   string  // why the last attempt got no answer
}

// position is how much of a log the witness knows. Hashes let the node prove the growth from there after its retention has deleted it.
type position struct {
	Origin string       `json:"origin"`
	Size   uint64       `json:"size"`
	Hashes audit.Hashes `json:"hashes,omitempty"`
}

// Client submits to one witness. It is safe for concurrent use.
type Client struct {
	Config
	state  atomic.Pointer[State]
	needed atomic.Uint64

	turn      chan struct{} // is full during a submission, and guards the fields below
	at        position
	omitsTime bool // the checkpoints for this witness have no extension line
}

// New returns a client that continues at its stored position. Without one, the witness tells it the position.
func New(cfg Config) *Client {
	c := &Client{Config: cfg, turn: make(chan struct{}, 1)}
	c.state.Store(&State{})
	text, err := os.ReadFile(cfg.File)
	if origin := cfg.Log.Origin().String(); err != nil || json.Unmarshal(text, &c.at) != nil || c.at.Origin != origin {
		c.at = position{Origin: origin}
	}
	return c
}

// State returns the witness's last answers.
func (c *Client) State() State { return *c.state.Load() }

// Needed returns the index of the first entry that the log must keep. It advances with each attempt, also during an outage.
func (c *Client) Needed() uint64 { return c.needed.Load() }

// Run submits the log in each interval in which it has grown, or after a failure.
func (c *Client) Run(ctx context.Context, interval time.Duration) error {
	for {
		if s := c.State(); s.Cosigned == nil || s.Outage != "" || s.Refusal != (Refusal{}) || c.Needed() != c.Log.Size() {
			c.Submit(ctx)
		}
		if wait.Sleep(ctx, interval) != nil {
			return nil //nolint:nilerr // the node stops
		}
	}
}

// Submit asks the witness to cosign the whole log now. [Client.State] has the result.
func (c *Client) Submit(caller context.Context) {
	ctx, cancel := context.WithTimeout(caller, Timeout)
	defer cancel()
	select {
	case c.turn <- struct{}{}:
		defer func() { <-c.turn }()
	case <-ctx.Done():
		return
	}
	checkpoint, err := c.Log.SignNow()
	if err != nil { // the log has failed, which the node reports
		return
	}
	before, stored := c.State(), c.at
	cosigned, err := c.exchangeInEitherForm(ctx, checkpoint)
	if !reflect.DeepEqual(stored, c.at) {
		c.savePosition()
	}
	c.needed.Store(checkpoint.Size)
	after := State{Cosigned: cosigned}
	if refusal, isRefusal := errors.AsType[Refusal](err); isRefusal {
		after = State{Cosigned: before.Cosigned, Refusal: refusal}
	} else if err != nil && caller.Err() != nil {
		return
	} else if err != nil {
		after = State{Cosigned: before.Cosigned, Refusal: before.Refusal, Outage: err.Error()}
	}
	if after.Refusal.Remedy != before.Refusal.Remedy && after.Refusal != (Refusal{}) {
		c.Logger.Error("a witness refuses the audit log", "witness", c.Key.Name(), "problem", after.Refusal.Problem, "remedy", after.Refusal.Remedy)
	}
	c.state.Store(&after)
}

func (c *Client) savePosition() {
	text, _ := json.Marshal(c.at) // it has only texts and numbers
	if err := errors.Join(os.MkdirAll(filepath.Dir(c.File), 0o700), durable.WriteFile(c.File, text, 0o600)); err != nil {
		c.Logger.Debug("cannot store what a witness knows; it will say so again", "error", err)
	}
}

const startAgain = "find out who has changed the node's files; then stop the node, move its folder audit away, and register its new log with the witness"

const checkWitness = "check its url and key in audit.witnesses, and its own log; this answer says nothing against the node's log"

// exchangeInEitherForm tries the checkpoint with and without its time, and begins with the form that the witness has last understood.
// Some witnesses, such as Sunlight, accept no extension line. Others then cosign the time too.
func (c *Client) exchangeInEitherForm(ctx context.Context, checkpoint verify.Checkpoint) (cosigned []byte, err error) {
	for range 2 {
		form := checkpoint
		if c.omitsTime {
			if form, err = c.Log.WithoutTime(checkpoint); err != nil {
				return nil, err
			}
		}
		cosigned, err = c.exchange(ctx, form)
		if refusal, _ := errors.AsType[Refusal](err); refusal.Remedy != checkWitness {
			break
		}
		c.omitsTime = !c.omitsTime
	}
	return cosigned, err
}

// exchange returns the cosigned checkpoint. If the witness knows another size than the client thought, it tries once more from there.
func (c *Client) exchange(ctx context.Context, checkpoint verify.Checkpoint) ([]byte, error) {
	for range 2 {
		from := c.at.Size
		proof, read, unproven := c.Log.ProveGrowth(from, checkpoint.Size, c.at.Hashes)
		if unproven == nil && len(read) > 0 {
			c.at.Hashes = read
		} else if unproven != nil { // only ask for the witness's size
			from, proof = 0, nil
		}
		status, body, err := c.post(ctx, from, proof, checkpoint.Note)
		if err != nil {
			return nil, err
		}
		rejection := Refusal{fmt.Sprintf("it rejects the request (status %d, %.100q)", status, bytes.TrimSpace(body)), checkWitness}
		switch status {
		case http.StatusOK:
			c.at = position{Origin: c.at.Origin, Size: checkpoint.Size}
			cosignature, err := c.Key.Verify(slices.Concat(checkpoint.Note, body))
			if err != nil {
				return nil, Refusal{"its answer has no valid cosignature", checkWitness}
			}
			return slices.Concat(checkpoint.Note, []byte(cosignature.Line)), nil
		case http.StatusForbidden, http.StatusNotFound:
			return nil, Refusal{"it does not know the log or its key", fmt.Sprintf(
				"if warder audit verify shows no loss that you cannot explain, register the origin %s with the key %s", c.at.Origin, c.LogKey)}
		case http.StatusBadRequest:
			return nil, rejection
		case http.StatusUnprocessableEntity:
			return nil, Refusal{fmt.Sprintf("the log does not continue the %d entries that it has cosigned (status %d)", from, status), startAgain}
		case http.StatusConflict:
		default:
			return nil, fmt.Errorf("it answers with status %d", status)
		}
		known, err := strconv.ParseUint(strings.TrimSpace(string(body)), 10, 63)
		switch {
		case err != nil || known == from && from != checkpoint.Size:
			return nil, rejection
		case known == from: // the sizes are equal, and the root hashes are not
			return nil, Refusal{fmt.Sprintf("it has cosigned other entries than the log's %d (status %d)", checkpoint.Size, status), startAgain}
		case known > checkpoint.Size:
			return nil, Refusal{fmt.Sprintf("it has cosigned %d entries, and the log has fewer", known), startAgain}
		case known == c.at.Size && errors.Is(unproven, audit.ErrDeleted):
			return nil, Refusal{fmt.Sprintf("it knows %d entries, and the retention has deleted what proves the growth since", known), startAgain}
		case known == c.at.Size && unproven != nil:
			return nil, unproven
		}
		c.at.Size = known
	}
	return nil, errors.New("the size that it knows keeps changing")
}

// post calls add-checkpoint. It follows no redirect.
func (c *Client) post(ctx context.Context, from uint64, proof []verify.Hash, checkpoint []byte) (status int, answer []byte, err error) {
	body := fmt.Appendf(nil, "old %d\n", from)
	for _, hash := range proof {
		body = fmt.Appendf(body, "%s\n", hash)
	}
	body = fmt.Appendf(body, "\n%s", checkpoint)
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, strings.TrimSuffix(c.URL, "/")+"/add-checkpoint", bytes.NewReader(body))
	if err != nil {
		return 0, nil, err
	}
	response, err := (&http.Transport{DialContext: c.Network.DialFunc, DisableKeepAlives: true}).RoundTrip(request)
	if err != nil {
		return 0, nil, err
	}
	defer response.Body.Close()
	answer, err = io.ReadAll(io.LimitReader(response.Body, 64<<10))
	return response.StatusCode, answer, err
}
