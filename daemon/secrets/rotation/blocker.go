package rotation

import (
	"fmt"
	"time"

	"warder/daemon/core/base/effect"
	"warder/daemon/secrets/consumer"
)

// Kind is the reason for which something blocks.
type Kind int

// The kinds of blockers. Each comment names the fields of [Blocker] that the kind sets.
const (
	InUse          Kind = iota // Consumer may use an earlier value
	MissingReads               // consumers may be missing, for the reason in Detail
	Copy                       // the field Name contains the replaced value of the field Detail
	PossibleCopy               // the same, but Warder must not compare that field
	StaleCopy                  // the field Name has not changed since it contained a replaced value
	OtherSecret                // another secret, or a program that reads it, has the replaced value
	Sessions                   // the login Name has the sessions in Detail; only a person can end them for Secret
	NewSessions                // the login Name has lately had the sessions in Detail, and others before
	Needed                     // the programs in Name have failed while the replaced login was locked
	UnclearTest                // the last lock test had no result, for the reason in Detail; the next one follows at Ends
	OwedTest                   // a lock test has begun, and none has passed yet
	OtherTest                  // another rotation's lock test is asking the same consumers
	StoppedProbers             // a lock test of Secret cannot ask the consumers in Name, whose programs may still run
	FailedCheck                // a fact is unknown, because of the error in Detail
	Overlap                    // both values must work until Ends
	Window                     // the schedule's window opens at Ends
	Unfinished                 // the running rotation has not brought a working new value; Detail is its summary
	Abandoned                  // the last rotation has ended without one; Detail is its summary
)

// Blocker is one reason to wait.
type Blocker struct {
	Kind                 Kind
	Consumer             consumer.Entry
	Secret, Name, Detail string
	// Ends is when it stops blocking by itself, or zero.
	Ends time.Time
}

// String completes "waiting for".
func (b Blocker) String() string {
	switch b.Kind {
	case InUse:
		if b.Consumer.IsOnProbation {
			return "the first minute of " + b.Consumer.String()
		}
		if !b.Ends.IsZero() {
			return fmt.Sprintf("%s, at most until %s", b.Consumer, b.Ends.UTC().Format(time.RFC3339))
		}
		return b.Consumer.String()
	case MissingReads:
		return "missing reads (" + b.Detail + ")"
	case Copy:
		return fmt.Sprintf("an update of the field %s, which contains the replaced %s", b.Name, b.Detail)
	case PossibleCopy:
		return fmt.Sprintf("a reader's update of the field %s, which may contain the replaced %s", b.Name, b.Detail)
	case StaleCopy:
		return fmt.Sprintf("an update of the field %s, which contains the replaced value", b.Name)
	case OtherSecret:
		return "another secret that has the replaced value too, and its programs"
	case Sessions:
		return fmt.Sprintf("open sessions of the login %s (%s); restart a program that ignores its reload; if only a pooler keeps them, "+
			"run warder rotation finish %s", b.Name, b.Detail, b.Secret)
	case NewSessions:
		return fmt.Sprintf("the end of new sessions of the login %s (lately %s); restart the program that ignores its reload", b.Name, b.Detail)
	case Needed:
		return "a restart of what still uses the old login: " + b.Name
	case UnclearTest:
		return fmt.Sprintf("the next lock test at %s; the last had no result: %s", b.Ends.UTC().Format(time.RFC3339), effect.OneLine(b.Detail))
	case StoppedProbers:
		return fmt.Sprintf("a lock test of %s, which has stopped; start it again, or, if its program has ended too, "+
			"run warder rotation forget %s with its ID", b.Name, b.Secret)
	case OwedTest:
		return "a lock test that passes"
	case OtherTest:
		return "the lock test of another secret of the same programs"
	case FailedCheck:
		return "a check that has failed: " + b.Detail
	case Overlap:
		return "the end of the overlap at " + b.Ends.Format(time.RFC3339)
	case Window:
		return "the schedule's window, which opens at " + b.Ends.UTC().Format(time.RFC3339)
	default:
		return "the rotation: " + b.Detail
	}
}

// sentence is like String, but stands alone. Callers in other namespaces see it.
func (b Blocker) sentence() string {
	switch b.Kind {
	case Abandoned:
		return "the last rotation has brought no working new value: " + b.Detail
	case Needed:
		return "waiting for a restart of what still uses the old login"
	default:
		return "waiting for " + b.String()
	}
}

// describe returns the texts of the first blockers.
func describe(blockers []Blocker) []string {
	var texts []string
	for _, b := range blockers {
		texts = append(texts, b.String())
	}
	return abridge(texts)
}

// abridge keeps the first texts, and counts the others.
func abridge(texts []string) []string {
	const most = 10
	if len(texts) <= most {
		return texts
	}
	return append(texts[:most], fmt.Sprintf("%d more", len(texts)-most))
}
