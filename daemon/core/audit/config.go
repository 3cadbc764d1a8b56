package audit

import (
	"cmp"
	"crypto"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"golang.org/x/sys/unix"

	"warder/api/verify"
	"warder/daemon/core/base/problem"
)

// Record is the audit record of one authorization decision. [verify.Record] describes its fields.
type Record = verify.Record

// Errors of a log.
var (
	// ErrUnavailable means that the record was not written, and that the log accepts no further records until it is opened
	// again.
	ErrUnavailable = problem.Private(problem.AuditUnavailable, "audit log is unavailable")
	// ErrDamaged means that the files have lost or changed records that were reported as durable. The error is always a [*Damage].
	ErrDamaged = problem.Internal("audit log is damaged")
	// ErrLocked means that another process has opened the log.
	ErrLocked = problem.Internal("audit log is open in another process")
	// ErrClosed means that the log is closed.
	ErrClosed = problem.Internal("audit log is closed")
	// ErrDeleted means that the node's retention has deleted the requested entries.
	ErrDeleted = problem.Public(problem.Conflict, "the node's retention has deleted these audit records", problem.Hint("run the command again; warder audit search also reads the backups"))
	// ErrRange means that the log does not have the requested entries.
	ErrRange = problem.Internal("audit log has no such entry")
)

// Damage describes damage to a log's files.
type Damage struct {
	File   string // the damaged file's name in the log's directory
	Offset int64  // offset of the first damaged byte, as far as known
	Index  uint64 // index of the first damaged entry, as far as known
	Reason string
}

// Error says what is damaged and what an operator can do.
func (d *Damage) Error() string {
	return fmt.Sprintf("%v: %s, byte %d, entry %d: %s; keep the directory for examination, then restore it from a copy, "+
		"or move it away to start a new log", ErrDamaged, d.File, d.Offset, d.Index, d.Reason)
}

// Unwrap returns [ErrDamaged].
func (d *Damage) Unwrap() error { return ErrDamaged }

// Mode decides whether [Log.Append] waits for the disk.
type Mode uint8

const (
	// Durable makes Append return when the record is on disk. It is the default.
	Durable Mode = iota
	// Relaxed makes Append return immediately. Records are written every 5 ms, so a crash can lose the last ones.
	Relaxed
)

// String returns the mode as it is written in the configuration file.
func (m Mode) String() string {
	if m == Relaxed {
		return "relaxed"
	}
	return "durable"
}

// ParseMode is the inverse of String.
func ParseMode(s string) (Mode, error) {
	switch s {
	case "durable":
		return Durable, nil
	case "relaxed":
		return Relaxed, nil
	}
	return 0, fmt.Errorf(`invalid audit mode %q: use "durable" or "relaxed"`, s)
}

const relaxedInterval = 5 * time.Millisecond

// Config configures a log. Dir, Node and Key are required.
type Config struct {
	Dir  string // created with mode 0700 if it does not exist
	Node string // this node's name; every record has it

	// Key is an Ed25519 key that signs the checkpoints.
	Key crypto.Signer

	// Inputs maps each request attribute that a record may contain to its type. The log refuses all others, so that a new attribute
	// of the policy context is never logged by accident.
	Inputs map[string]verify.Kind

	Mode   Mode
	Clock  func() time.Time // nil means time.Now
	Logger *slog.Logger     // nil discards messages

	// Only tests set the following fields.

	SegmentBytes    int64         // maximum size of a segment; 64 MiB if 0
	CheckpointEvery time.Duration // interval between signed checkpoints; 1 s if 0
	MarkEvery       time.Duration // how long the mark may lag behind the records; 50 ms if 0
	VerifySegments  int           // number of segments that Open checks before it returns; 2 if 0

	Statfs func(dir string, stat *unix.Statfs_t) error // unix.Statfs if nil

	probe func(step string) error // called before each disk operation; if it returns an error, the operation fails with that error
}

const (
	defaultSegmentBytes = 64 << 20
	minSegmentBytes     = 64 << 10
	maxWaitingBytes     = 4 << 20         // Append blocks while this many bytes of records wait for the disk
	maxWriteTime        = 5 * time.Second // a write that takes longer makes the log unhealthy
)

// withDefaults returns a copy of the configuration with all defaults, or an error if it is invalid.
func (c Config) withDefaults() (Config, error) {
	if c.Dir == "" || c.Key == nil {
		return c, errors.New("audit log: the directory or the signing key is missing")
	}
	if _, err := verify.ParseOrigin(verify.Origin{Node: c.Node}.String()); err != nil {
		return c, fmt.Errorf("audit log: invalid node name %q: use 1 to 63 of a-z, 0-9 and -", c.Node)
	}
	c.SegmentBytes = max(cmp.Or(c.SegmentBytes, defaultSegmentBytes), minSegmentBytes)
	c.CheckpointEvery = cmp.Or(c.CheckpointEvery, time.Second)
	c.MarkEvery = cmp.Or(c.MarkEvery, 50*time.Millisecond)
	c.VerifySegments = cmp.Or(c.VerifySegments, 2)
	c.Logger = cmp.Or(c.Logger, slog.New(slog.DiscardHandler))
	if c.Clock == nil {
		c.Clock = time.Now
	}
	if c.Statfs == nil {
		c.Statfs = unix.Statfs
	}
	if c.probe == nil {
		c.probe = func(string) error { return nil }
	}
	return c, nil
}

// checkInputs returns an error if an input is not in c.Inputs or has another kind there.
func (c *Config) checkInputs(inputs []verify.Input) error {
	for i := range inputs {
		kind, listed := c.Inputs[inputs[i].Name]
		if !listed {
			return fmt.Errorf("%w: the audit log may not contain the policy input %q", verify.ErrBadRecord, inputs[i].Name)
		}
		if kind != inputs[i].Kind {
			return fmt.Errorf("%w: the policy input %q is a %v, but the audit log expects a %v", verify.ErrBadRecord, inputs[i].Name, inputs[i].Kind, kind)
		}
	}
	return nil
}
