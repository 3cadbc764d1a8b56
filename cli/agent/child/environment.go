package child

import (
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"

	"warder/api/client"
	"warder/cli/agent/delivery"
	"warder/cli/internal/failure"
	"warder/internal/dblogin"
	"warder/internal/envfields"
	"warder/internal/lazy"
	"warder/internal/slicesx"
)

// Environment says which variables a program gets.
type Environment struct {
	// MayLack means that a missing field sets no variable, and is no error.
	MayLack bool

	whole    []string // credentials
	defaults []string // credentials whose fields yield to all others
	single   map[string]delivery.Field
	paths    map[string]string // of the files with tokens
	kept     []string          // the variables whose inherited values win over whole
}

var variableName = lazy.Regexp(`^[A-Za-z_][A-Za-z0-9_]*$`)

// IsVariableName reports whether a shell can use a name for a variable.
func IsVariableName(name string) bool { return variableName().MatchString(name) }

// ParseEnvironment parses the flags --env-defaults, --env-from, --env and --keep-env.
func ParseEnvironment(envDefaults, envFrom, env, keepEnv []string, namespace string) (e Environment, err error) {
	for _, name := range envDefaults {
		e.defaults = append(e.defaults, delivery.FullName(name, namespace))
	}
	for _, name := range envFrom {
		e.whole = append(e.whole, delivery.FullName(name, namespace))
	}
	for _, name := range keepEnv {
		if !variableName().MatchString(name) { // do not quote the text: it may have a value
			return e, failure.New("write it as in --keep-env DATABASE_URL", "--keep-env must name variables")
		}
		if _, isSet := os.LookupEnv(name); isSet {
			e.kept = append(e.kept, name)
		}
	}
	e.single, e.paths = map[string]delivery.Field{}, map[string]string{}
	for _, text := range env {
		name, from, err := delivery.ParseAssignment("--env", "PGPASSWORD=shop/db:password", text, namespace)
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

// AddPath sets a variable to the path of a file. It reports false if the name is invalid or taken.
func (e Environment) AddPath(name, path string) bool {
	if !variableName().MatchString(name) || e.paths[name] != "" || e.single[name] != (delivery.Field{}) {
		return false
	}
	e.paths[name] = path
	return true
}

// Whole returns the credentials of --env-defaults and --env-from.
func (e Environment) Whole() []string { return slices.Concat(e.defaults, e.whole) }

// Secrets returns the credentials, each with the fields that the program gets. No fields means all.
func (e Environment) Secrets() map[string][]string {
	fields := map[string][]string{}
	for _, from := range e.single {
		fields[from.Credential] = slicesx.AppendNew(fields[from.Credential], from.Name)
		slices.Sort(fields[from.Credential])
	}
	for _, name := range e.Whole() {
		fields[name] = nil
	}
	return fields
}

// neededFields is [Environment.Secrets] with the fields that each whole secret has at one start.
// It has the marks of [envfields], so that a node can tell which new fields would stop the next start.
func (e Environment) neededFields(values delivery.Values) map[string][]string {
	needed := e.Secrets()
	chosen := slicesx.Map(slices.Concat(slices.Sorted(maps.Keys(e.single)), e.kept), envfields.Chosen)
	for _, name := range e.Whole() {
		fields, _ := values.Fields(name) // without them, it counts as using all
		layer := envfields.Defaults
		if slices.Contains(e.whole, name) {
			layer = envfields.All
		}
		needed[name] = slices.Concat([]string{layer}, chosen, slices.Sorted(maps.Keys(fields)))
	}
	return needed
}

// Credentials returns the names of [Environment.Secrets], sorted.
func (e Environment) Credentials() []string { return slices.Sorted(maps.Keys(e.Secrets())) }

// Variables returns the values as NAME=VALUE, always in the same order.
func (e Environment) Variables(values delivery.Values) (variables []string, err error) {
	if err := values.CheckNotWithdrawn(e.Credentials()); err != nil {
		return nil, err
	}
	sources := maps.Clone(e.single)
	if err := e.addFields(sources, e.whole, values); err != nil {
		return nil, err
	}
	if err := e.addTLSSettings(sources, values); err != nil {
		return nil, err
	}
	if err := e.addFields(sources, e.defaults, values); err != nil {
		return nil, err
	}
	for _, name := range slices.Sorted(maps.Keys(sources)) {
		value, err := values.Value(sources[name])
		if err != nil && e.MayLack && !delivery.IsWithdrawn(err) {
			continue
		} else if err != nil {
			return nil, err
		}
		if !envfields.Fits(name, value) {
			const hint = "write it to a file with: warder agent secrets"
			return nil, failure.New(hint, "%s cannot be a variable: it has a NUL byte, or more than 128 KiB", name)
		}
		variables = append(variables, name+"="+value)
	}
	for _, name := range slices.Sorted(maps.Keys(e.paths)) {
		variables = append(variables, name+"="+e.paths[name])
	}
	return variables, nil
}

// addFields adds the fields of some credentials to the sources of the variables. They yield to the sources that are there already.
func (e Environment) addFields(sources map[string]delivery.Field, credentials []string, values delivery.Values) error {
	earlier := maps.Clone(sources)
	for _, credential := range credentials {
		fields, err := values.Fields(credential)
		if err != nil {
			return err
		}
		for _, field := range slices.Sorted(maps.Keys(fields)) {
			name, from := envfields.Variable(field), delivery.Field{Credential: credential, Name: field}
			hint := "choose the field for this variable with --env " + name + "=CREDENTIAL:FIELD"
			switch other, isTaken := sources[name]; {
			case earlier[name] != (delivery.Field{}), other == from, slices.Contains(e.kept, name):
			case isTaken:
				return failure.New(hint, "%s:%s and %s:%s would both set the variable %s",
					other.Credential, other.Name, credential, field, name)
			case envfields.ChoosesCode(name):
				return failure.New("if you mean it, "+hint,
					"%s would set the variable %s, which chooses the program's code", credential, name)
			default:
				sources[name] = from
			}
		}
	}
	return nil
}

// addTLSSettings gives a program the TLS mode and the CA of each database user whose name or password it gets with --env.
// A variable that the program gets in any other way stays.
func (e Environment) addTLSSettings(sources map[string]delivery.Field, values delivery.Values) error {
	chosen, added := maps.Clone(sources), map[string]string{}
	for _, variable := range slices.Sorted(maps.Keys(e.single)) {
		from := e.single[variable]
		if !client.IsDatabaseUser(from.Credential) {
			continue
		}
		for _, name := range dblogin.TLSFieldsFor(from.Name) {
			field := delivery.Field{Credential: from.Credential, Name: name}
			value, err := values.Value(field)
			if err != nil { // the role has no such setting
				continue
			}
			if _, isChosen := chosen[name]; isChosen || os.Getenv(name) != "" {
				continue
			}
			if earlier, isAdded := added[name]; isAdded && earlier != value {
				return failure.New("choose one with --env "+name+"="+from.Credential+":"+name, "%s and %s need different values of %s",
					sources[name].Credential, from.Credential, name)
			}
			sources[name], added[name] = field, value
		}
	}
	return nil
}

// checkNoneLost returns an error if a program would lose some of its variables.
func checkNoneLost(current, next []string) error {
	var lost []string
	for _, variable := range current {
		name, _, _ := strings.Cut(variable, "=")
		if !dblogin.IsOptional(name) && !slices.ContainsFunc(next, func(other string) bool { return strings.HasPrefix(other, name+"=") }) {
			lost = append(lost, name)
		}
	}
	if len(lost) > 0 {
		return fmt.Errorf("the new version has no fields for %s; store them again, or restart this command", strings.Join(lost, ", "))
	}
	return nil
}
