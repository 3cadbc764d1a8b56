package rotation

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"warder/daemon/core/storage/kvread"
	"warder/daemon/secrets/credential"
	"warder/daemon/secrets/database"
	"warder/daemon/secrets/rotation/machine"
	"warder/keystore/kv"
)

// A rotation needs a person when it has waited so long for consumers, a step is so long overdue, or has failed so often.
const maxWait, maxOverdue, maxFailures = 24 * time.Hour, 10 * time.Minute, 9

var stepTexts = map[machine.Step]string{
	machine.Creating: "creating a new value", machine.Testing: "testing the new value",
	machine.Waiting: "waiting until the replaced value is unused", machine.Retesting: "testing the active value again",
	machine.Revoking: "revoking the inactive value", machine.VerifyingRevoked: "checking that the revoked value is refused",
	machine.VerifyingActive: "checking that the active value still works",
	machine.Probing:         "asking the programs whether they work", machine.TestingOld: "testing the old login before its lock",
	machine.Locking: "locking the old login for a test", machine.ProbingLocked: "asking the programs while the old login is locked",
	machine.Unlocking: "unlocking the old login", machine.ProbingUnlocked: "asking the programs that have failed during the lock",
	machine.Returning:  "testing the old value",
	machine.Confirming: "waiting until the source accepts the value from the backup; unless you have confirmed it, reads fail",
}

// IsUnfinished reports whether only the end of the login from before the source is missing.
func (r *Record) IsUnfinished() bool {
	return !r.IsRunning() && r.Outcome == machine.Done && r.HasReplacedFormer()
}

// Summary describes the state for people.
func (r *Record) Summary(now time.Time) string {
	text := stepTexts[r.Step]
	switch {
	case !r.IsRunning() && r.Outcome == "":
		text = "not rotated yet"
	case r.IsUnfinished():
		text = fmt.Sprintf("rotated at %s, but the earlier login %q still works", r.Ended.Format(time.RFC3339), r.Former)
	case !r.IsRunning():
		text = fmt.Sprintf("%s at %s", r.Outcome, r.Ended.Format(time.RFC3339))
	case r.Step == machine.Waiting && !r.deadline().IsZero():
		text += ", at most until " + r.deadline().Format(time.RFC3339)
	case r.isPaused(now):
		text += ", when the schedule's window opens at " + r.window().Next(now).UTC().Format(time.RFC3339)
	case !r.isDatabase() && r.hasDueOperation(now.Add(-reportTime)):
		text += "; no agent has taken this step: run warder agent rotate " + r.Secret.String()
	}
	if r.Failure != "" {
		text += "; the last attempt: " + r.Failure
	}
	if r.Error != "" {
		text += "; Warder cannot take the next step: " + r.Error
	}
	if r.Expired > 0 {
		text += fmt.Sprintf("; consumers that have only expired, and whose programs may still run: %d", r.Expired)
	}
	if r.HoldsBack(r.Settings.RevokeAfter) {
		text += "; running programs keep any later value until you run warder rotation confirm"
	}
	if r.Outcome != "" && r.IsRunning() {
		text = fmt.Sprintf("%s, and now %s", r.Outcome, text)
	}
	if r.Cause != "" {
		text += "; " + r.Cause
	}
	if r.IsLate(now) {
		text += "; late since " + r.due().UTC().Format(time.RFC3339) + ": warder rotation start " + r.Secret.String() + " rotates it now"
	} else if next := r.Next(now); !next.IsZero() {
		text += "; next at " + next.Format(time.RFC3339)
	}
	return text
}

// Remedy returns what a person should do, or "" if the rotation needs nobody.
func (r *Record) Remedy(now time.Time) string {
	switch name := r.Secret.String(); {
	case r.Step == machine.Confirming && r.RefusesActive():
		return "warder rotation start " + name + " replaces the value"
	case r.Step == machine.Confirming:
		return "warder rotation start " + name + " replaces the value, and warder rotation confirm " + name + " accepts it"
	case r.Outcome == machine.Failed:
		return "correct that, and run warder rotation start " + name
	case r.Error != "":
		return "correct that; Warder keeps trying"
	case r.Step == machine.Unlocking && r.Failure != "":
		return "repair the database, because the login " + r.LockedLogin + " may be locked; Warder keeps trying to unlock it"
	case len(r.LockTest.Needing) > 0:
		return fmt.Sprintf("restart the program, and make its reload do so too; then restart its exec or agent, or run "+
			"warder rotation forget %s CONSUMER, so that Warder tests it again", name)
	case r.IsWaiting() && r.isOverdue(later(r.Activated, r.Expected).Add(maxWait-maxOverdue), now):
		return r.remedyForWait()
	case r.Failures >= maxFailures && r.failsAtActiveValue():
		return "repair the source, or replace the value with warder rotation start " + name + ", or try warder rotation cancel"
	case r.Failures >= maxFailures, r.hasOperation() && r.isOverdue(r.DueAt, now):
		return "check the source and its agent, if it has one; Warder tries again at least every five minutes"
	}
	return ""
}

// remedyForWait names the step that ends a long wait.
func (r *Record) remedyForWait() string {
	name := r.Secret.String()
	if len(r.Lost) == 0 {
		return "restart its consumers, or revoke the value anyway with warder rotation finish " + name
	}
	var commands []string
	for _, state := range r.Lost {
		commands = append(commands, fmt.Sprintf("warder rotation forget %s %s", name, state))
	}
	return "make sure that those programs are gone or have restarted, and run " + strings.Join(commands, " and ")
}

// isOverdue reports whether the rotation has had maxOverdue since a time. Outside its window, it cannot be late.
func (r *Record) isOverdue(since, now time.Time) bool {
	opening := r.window().Next(since)
	return now.After(r.window().Next(opening.Add(maxOverdue)))
}

// failsAtActiveValue reports whether the test of the active value holds up the revocation.
func (r *Record) failsAtActiveValue() bool {
	return r.Step == machine.Retesting && (!r.IsRevoking || r.RefusesActive())
}

// Warnings describes what the last rotation could not check.
func (r *Record) Warnings() []string {
	warnings := slices.Clone(r.Untested)
	for _, p := range r.CheckForecast() {
		warnings = append(warnings, p.String())
	}
	if len(r.Ignored) > 0 {
		warnings = append(warnings, "the last rotation has stopped waiting for "+strings.Join(r.Ignored, "; "))
	}
	if len(r.Unprobed) > 0 {
		warnings = append(warnings, "the last lock test has left out what had failed its probe before: "+nameProbers(r.Unprobed))
	}
	if r.Unasked != "" {
		warnings = append(warnings, "no lock test has asked what was silent, so check its program: "+r.Unasked)
	}
	if r.Former != "" && r.FormerSessions != "" {
		const format = "at the last rotation, the earlier login %q still had sessions: %s"
		warnings = append(warnings, fmt.Sprintf(format, r.Former, r.FormerSessions))
	}
	return warnings
}

const unrevokedValue = "another value of the unfinished rotation may still work; Warder will not revoke it"

// Unrevoked describes the values of a program that Warder forgets with the source. The status goes on naming a database's logins.
func (r *Record) Unrevoked() []string {
	hasFields := func(v machine.Value) bool { return len(v.Fields) > 0 }
	if r.isDatabase() || !slices.ContainsFunc(append([]machine.Value{r.Other}, r.Leftovers...), hasFields) {
		return nil
	}
	return []string{unrevokedValue}
}

// stillWorking describes what the source of a deleted secret may accept. It leaves out some logins.
func (r *Record) stillWorking(except []string) (texts []string) {
	if r.MayBeLocked() {
		const format = "a test may have locked the login %q; Warder unlocks it, but needs the role %s until then"
		texts = append(texts, fmt.Sprintf(format, r.LockedLogin, r.role()))
	}
	for i, v := range append([]machine.Value{r.Active, r.Other}, r.Leftovers...) {
		switch {
		case len(v.Fields) == 0, slices.Contains(except, r.login(v).Name):
		case r.isDatabase():
			texts = append(texts, fmt.Sprintf("the login %q may still work; Warder will not end it by itself", r.login(v).Name))
		case i == 0:
			texts = append(texts, "the last active value still works; Warder will not revoke it")
		default:
			texts = append(texts, unrevokedValue)
		}
	}
	return texts
}

// AfterDeletion is [Record.stillWorking] for a deleted secret. It revokes Warder's own logins if no restore can need them.
func (s *Store) AfterDeletion(ctx context.Context, h credential.Handle, last *Record) (texts []string) {
	limited, cancel := context.WithTimeout(ctx, 2*time.Second) // a client's attempt lasts three
	defer cancel()
	left := s.RevokeLoginsOf(limited, h)
	for _, name := range left {
		texts = append(texts, fmt.Sprintf("the login %q still works; Warder revokes it once the secret can no longer be restored", name))
	}
	known, _ := kvread.View(ctx, s.DB, func(tx *kv.Tx) ([]database.KnownLogin, error) { return database.Logins(tx, h.Namespace) })
	for _, k := range known {
		if k.IsRevoked {
			left = append(left, k.Name)
		}
	}
	return append(texts, last.stillWorking(left)...)
}
