package agent

import (
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"

	"warder/cli/internal/failure"
	"warder/internal/lazy"
)

// environment says which variables a program gets.
type environment struct {
	whole   []string // credentials
	single  map[string]fieldRef
	paths   map[string]string // of the files with tokens
	kept    []string          // the variables whose inherited values win over whole
	mayLack bool              // a missing field sets no variable, and is no error
}

var (
	variableName = lazy.Regexp(`^[A-Za-z_][A-Za-z0-9_]*$`)
	// choosesCode matches the variables with which the author of a credential could run code in nearly every program.
	choosesCode = lazy.Regexp(`^(PATH|BASH_ENV|LD_(PRELOAD|AUDIT|LIBRARY_PATH)|DYLD_.*)$`)
)

// maxVariable is Linux's limit for NAME=VALUE with its final NUL, in bytes (execve(2), MAX_ARG_STRLEN).
const maxVariable = 128 << 10

func parseEnvironment(o execOptions, namespace string) (e environment, err error) {
	if len(o.envFrom)+len(o.env)+len(o.tokens.assignments) == 0 {
		return e, failure.New("add --env-from CREDENTIAL or --env NAME=CREDENTIAL:FIELD before the command", "no secret given")
	}
	for _, name := range o.envFrom {
		e.whole = append(e.whole, fullName(name, namespace))
	}
	for _, name := range o.keepEnv {
		if !variableName().MatchString(name) { // do not quote the text: it may have a value
			return e, failure.New("write it as in --keep-env DATABASE_URL", "--keep-env must name variables")
		}
		if _, isSet := os.LookupEnv(name); isSet {
			e.kept = append(e.kept, name)
		}
	}
	e.single, e.paths = map[string]fieldRef{}, map[string]string{}
	for _, text := range o.env {
		name, from, err := parseAssignment("--env", "PGPASSWORD=shop/db:password", text, namespace)
		if err != nil {
			return e, err
		}
		if _, isTaken := e.single[name]; isTaken || !variableName().MatchString(name) {
			return e, failure.New("use each name once, with letters, digits and underscores", "--env cannot set the variable %q", name)
		}
		e.single[name] = from
	}
	return e, nil
}

func (e environment) credentials() []string {
	names := slices.Clone(e.whole)
	for _, from := range e.single {
		names = append(names, from.credential)
	}
	return names
}

// variables returns the current values as NAME=VALUE, always in the same order.
func (e environment) variables(w *watcher) (variables []string, err error) {
	if err := w.checkNotWithdrawn(e.credentials()); err != nil {
		return nil, err
	}
	sources := maps.Clone(e.single)
	for _, credential := range e.whole {
		fields, err := w.fields(credential)
		if err != nil {
			return nil, err
		}
		for _, field := range slices.Sorted(maps.Keys(fields)) {
			name, from := strings.NewReplacer(".", "_", "-", "_").Replace(field), fieldRef{credential, field}
			hint := "choose the field for this variable with --env " + name + "=CREDENTIAL:FIELD"
			switch other, isTaken := sources[name]; {
			case e.single[name] != fieldRef{}, other == from, slices.Contains(e.kept, name):
			case isTaken:
				return nil, failure.New(hint, "%s:%s and %s:%s would both set the variable %s", other.credential, other.field, credential, field, name)
			case choosesCode().MatchString(name):
				return nil, failure.New("if you mean it, "+hint, "%s would set the variable %s, which chooses the program's code", credential, name)
			default:
				sources[name] = from
			}
		}
	}
	for _, name := range slices.Sorted(maps.Keys(sources)) {
		value, err := w.value(sources[name])
		if err != nil && e.mayLack && !isWithdrawn(err) {
			continue
		} else if err != nil {
			return nil, err
		}
		if strings.Contains(value, "\x00") || len(name)+len(value)+2 > maxVariable {
			return nil, failure.New("write it to a file with: warder agent secrets", "%s cannot be a variable: it has a NUL byte, or more than 128 KiB", name)
		}
		variables = append(variables, name+"="+value)
	}
	for _, name := range slices.Sorted(maps.Keys(e.paths)) {
		variables = append(variables, name+"="+e.paths[name])
	}
	return variables, nil
}

// checkNoneLost returns an error if a program would lose some of its variables.
func checkNoneLost(current, next []string) error {
	var lost []string
	for _, variable := range current {
		name, _, _ := strings.Cut(variable, "=")
		isOptional := name == "PGTARGETSESSIONATTRS" // a database user has it only with several addresses
		if !isOptional && !slices.ContainsFunc(next, func(other string) bool { return strings.HasPrefix(other, name+"=") }) {
			lost = append(lost, name)
		}
	}
	if len(lost) > 0 {
		return fmt.Errorf("the new version has no fields for %s; store them again, or restart this command", strings.Join(lost, ", "))
	}
	return nil
}
