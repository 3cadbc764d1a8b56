package rotation

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"warder/daemon/core/base/problem"
	"warder/daemon/core/storage/kvread"
	"warder/daemon/secrets/credential"
	"warder/daemon/secrets/database"
	"warder/daemon/secrets/database/connstring"
	"warder/daemon/secrets/database/engine"
	"warder/keystore/kv"
)

// No routine rotation starts if it would break a program, or leave the old login in use. An urgent one goes on, and names that.
// There are two checks. An obstacle is in the secret's fields, and needs no server. A loss is a right that the new login lacks.

// placeholderPrefix begins the password of a secret that has no login yet.
const placeholderPrefix = "no-login-yet-"

var (
	errUnsafe = problem.Public(problem.InvalidArgument, "a rotation would break programs, or miss their login",
		problem.Hint("correct that, and repeat the command"))
	errLosses = problem.Public(problem.IllegalState, "the new login would lack something that the present one has")
)

// NewPlaceholder returns the password of a new secret until its first rotation. It works nowhere.
func NewPlaceholder() string { return placeholderPrefix + rand.Text() }

// isUrgent reports whether the rotation follows a leak, or a person has given it a deadline.
func (r *Record) isUrgent() bool { return r.isExposed() || r.Urgency.RevokeAfter > 0 }

// isUnused reports whether no rotation has begun at a database's source.
func (r *Record) isUnused() bool { return r.isDatabase() && r.ID == "" && !r.Active.IsManaged }

// hasOriginalLogin needs no values. After the first rotation, each of the source's fields has what Warder has written.
func (r *Record) hasOriginalLogin() bool { return r.isDatabase() && !r.Active.IsManaged }

// namesNoFields reports whether nobody has said which fields of a database's source rotate.
func (r *Record) namesNoFields() bool { return r.isDatabase() && len(r.Settings.Fields) == 0 }

func (r *Record) mayHaveObstacle() bool { return r.hasOriginalLogin() || r.namesNoFields() }

// obstacle returns why the fields allow no routine rotation, or nil. The record must have its values.
func (r *Record) obstacle(tx *kv.Tx) (*FieldProblem, error) {
	if !r.mayHaveObstacle() {
		return nil, nil
	}
	c, err := readContent(tx, r.Secret)
	if err != nil {
		return nil, err
	}
	if r.hasOriginalLogin() {
		for _, check := range []func(content) *FieldProblem{r.checkStrings, r.checkUser, r.checkUnnamedFields, r.checkReplacesLogin} {
			if found := check(c); found != nil {
				return found, nil
			}
		}
	}
	if !r.namesNoFields() {
		return nil, nil
	}
	role, err := database.RoleIn(tx, r.Secret.Namespace, r.Settings.Role)
	return r.checkSameLogin(c, role.DBName), err
}

// checkSameLogin finds a further field with the login that a rotation replaces. The rotation would wait for that field for ever.
func (r *Record) checkSameLogin(c content, dbname string) *FieldProblem {
	for _, l := range c.findLogins(database.Destination{DBName: dbname}) {
		if l.user == r.login(r.Active).Name {
			return &FieldProblem{
				fmt.Sprintf("a rotation of %s would leave the present login in the field %s", r.Secret, l.field),
				fmt.Sprintf("give --field %s to rotate it too, or --field username,password to leave it", strings.Join(l.mappings, ",")),
			}
		}
	}
	return nil
}

// checkStrings finds a connection string that a rotation cannot write back.
func (r *Record) checkStrings(c content) *FieldProblem {
	for _, name := range r.stringFields() {
		present, ok := connstring.Parse(c[name])
		if !ok {
			return new(r.unknownForm(name))
		}
		if present.IsForOtherService() {
			const format = "the field %s of %s is the URL of another service, and a rotation would point it at the database"
			return &FieldProblem{fmt.Sprintf(format, name, r.Secret), "leave it out of --field"}
		}
	}
	return nil
}

// checkUser finds a password whose programs get their user from elsewhere.
func (r *Record) checkUser(c content) *FieldProblem {
	if len(r.logins(r.Active.Fields)) > 0 {
		return nil
	}
	for _, name := range r.ExistingFields() {
		if !slices.Contains(passwordParts, r.part(name)) || strings.HasPrefix(c[name], placeholderPrefix) {
			continue
		}
		return &FieldProblem{
			fmt.Sprintf("%s has the field %s but no user, and a rotation changes the user too", r.Secret, name),
			fmt.Sprintf("run warder secret update %s --field username=env:PGUSER, and let programs read both fields; "+
				"if another field has the user, map it, as in --field DB_USER=username", r.Secret),
		}
	}
	return nil
}

// checkUnnamedFields finds that username and password may be for something else, such as a mail server.
// It compares only the users, which Warder shows anyway. A comparison of passwords would confirm a writer's guess.
func (r *Record) checkUnnamedFields(c content) *FieldProblem {
	user := strings.TrimSpace(c[usernameField])
	if strings.HasPrefix(user, engine.LoginPrefix) {
		return nil
	}
	unnamed := slices.DeleteFunc([]string{passwordField, usernameField}, func(name string) bool {
		return c[name] == "" || slices.Contains(r.Settings.Fields, name)
	})
	var others []string // the fields with another user
	for _, name := range r.Fields {
		if other := r.loginIn(r.Active.Fields, name).Name; other != "" && other != user {
			others = append(others, name)
		}
	}
	if len(unnamed) == 0 || len(others) == 0 {
		return nil
	}
	if user == "" && r.pairsWithPassword(others) {
		return nil
	}
	return &FieldProblem{
		fmt.Sprintf("a rotation of %s also replaces its %s, which may be for something else and not the login of %s",
			r.Secret, strings.Join(unnamed, " and "), strings.Join(others, " and ")),
		"move that to another field or secret; to replace it, add " + strings.Join(unnamed, ",") + " to --field",
	}
}

// pairsWithPassword reports whether one of some fields is a user whose password can only be in the field password.
func (r *Record) pairsWithPassword(fields []string) bool {
	isUser := func(name string) bool { return slices.Contains(userParts, r.part(name)) }
	return r.mappedPassword(r.Active.Fields) == "" && slices.ContainsFunc(fields, isUser)
}

// checkReplacesLogin finds a login that programs would go on using.
func (r *Record) checkReplacesLogin(c content) *FieldProblem {
	if slices.Contains(r.Settings.Fields, usernameField) { // a person has said what programs read
		return nil
	}
	if present := r.login(r.Active); present.Name != "" && present.Password != "" {
		return nil
	}
	missed := slices.DeleteFunc(c.names(), func(name string) bool { return slices.Contains(r.Fields, name) })
	wouldGuess := len(r.Settings.Fields) == 0 && len(r.Active.Fields) == 0 // then any field may be a file with a login
	if !wouldGuess {
		missed = slices.DeleteFunc(missed, func(name string) bool { return !c.mayHaveLogin(name) })
	}
	if len(missed) == 0 {
		return nil
	}
	return &FieldProblem{
		fmt.Sprintf("a rotation of %s would replace no password, and leave %s as it is", r.Secret, engine.Some(missed)),
		"name the fields that programs read, as in --field DB_URI=DATABASE_URL or --field DB_USER=username,DB_PASSWORD=password; " +
			"to add a new login, give --field username,password",
	}
}

// storedObstacle is [Record.obstacle] for a source that guards its fields, so that a person must first remove it.
func (r *Record) storedObstacle(tx *kv.Tx) (*FieldProblem, error) {
	found, err := r.obstacle(tx)
	if found != nil {
		found.Remedy = r.withNewSource(found.Remedy)
	}
	return found, err
}

func (r *Record) withNewSource(remedy string) string {
	return fmt.Sprintf("run warder rotation source %s --off, and set the source again after this: %s", r.Secret, remedy)
}

// refusal turns the result of [Record.obstacle] into an error.
func refusal(obstacle *FieldProblem, err error) error {
	if obstacle != nil {
		return fmt.Errorf("%w: %s", errUnsafe, obstacle)
	}
	return err
}

// Obstacle returns why no routine rotation of a source can start, or nil. The record needs no values.
func (s *Store) Obstacle(ctx context.Context, listed *Record) *FieldProblem {
	if !listed.mayHaveObstacle() || listed.IsRunning() {
		return nil
	}
	found, _ := kvread.View(ctx, s.DB, func(tx *kv.Tx) (*FieldProblem, error) { // a rotation reports the error
		r, err := Load(tx, listed.Secret)
		if err != nil {
			return nil, err
		}
		return r.storedObstacle(tx)
	})
	return found
}

// lossError names the losses, and both ways to go on.
func (r *Record) lossError(losses []string) error {
	return fmt.Errorf("%w: %s; give that to the role, or run %s --accept-losses", errLosses, strings.Join(losses, "; "), r.startCommand())
}

// Losses returns an error if the first rotation would lose rights. If the server is slow, it leaves that to [Store.compareLogins].
func (s *Store) Losses(ctx context.Context, h credential.Handle) error {
	ctx, cancel := context.WithTimeout(ctx, 2*time.Second) // a client's attempt lasts three
	defer cancel()
	r, _ := s.Get(ctx, h) // the caller's change reports the error
	if r == nil || !r.hasOriginalLogin() {
		return nil
	}
	present := r.logins(r.Active.Fields)
	if len(present) == 0 || r.IsRunning() {
		return nil
	}
	if found, _ := s.Databases.CompareWithRole(ctx, r.role(), present); len(found.Losses) > 0 {
		return r.lossError(found.Losses)
	}
	return nil
}

// compareLogins is the last test before a new login becomes active. It returns what may go wrong for programs.
func (s *Store) compareLogins(ctx context.Context, r *Record, next database.Login) (warnings []string, _ error) {
	found, err := s.Databases.Compare(ctx, r.logins(r.Active.Fields), next)
	mayLose := r.isUrgent() || r.AcceptsLosses
	if err != nil && !mayLose { // the step is repeated
		return nil, err
	}
	if len(found.Losses) > 0 && !mayLose {
		return nil, r.lossError(found.Losses)
	}
	warnings = found.Texts()
	if err != nil {
		warnings = append(warnings, "Warder could not compare the rights of both logins: "+s.Explain(err))
	}
	obstacle, err := kvread.View(ctx, s.DB, r.obstacle)
	if obstacle != nil {
		warnings = append(warnings, obstacle.Problem)
	}
	return warnings, err
}

// isFinal reports whether repeating a test would not change its result.
func (r *Record) isFinal(err error) bool {
	return errors.Is(err, errLosses) && !r.Active.IsManaged // a managed login's new table is handed over at the next attempt
}
