package delivery

import (
	"errors"
	"maps"
	"slices"
	"strings"

	"warder/cli/agent/delivery/rollout"
	"warder/cli/internal/failure"
	"warder/cli/internal/input"
	"warder/cli/internal/output"
	"warder/internal/vaultorigin"
)

// Values has one version of each of some secrets, or the reason why it may no longer be used. Nobody changes it.
type Values struct {
	Versions  rollout.Values
	Withdrawn map[string]error
}

// Field names one field of a credential.
type Field struct{ Credential, Name string }

// ParseAssignment parses a flag's value of the form TARGET=CREDENTIAL:FIELD.
func ParseAssignment(flag, example, text, namespace string) (target string, from Field, err error) {
	target, source, _ := strings.Cut(text, "=")
	credential, field, _ := strings.Cut(source, ":")
	if target == "" || credential == "" || field == "" { // do not quote the text: it may be a secret
		return "", Field{}, failure.New("write it as in "+flag+" "+example, "%s must name a credential and its field", flag)
	}
	return target, Field{FullName(credential, namespace), field}, nil
}

// FullName returns a credential's name as namespace/name.
func FullName(credential, namespace string) string {
	return output.FullName(input.SplitName(credential, namespace))
}

// withdrawnError means that a secret may no longer be used. Other errors leave the value that a program has in place.
type withdrawnError struct{ error }

func (e withdrawnError) Unwrap() error { return e.error }

// IsWithdrawn reports whether an error of [Values] means that a secret may no longer be used.
func IsWithdrawn(err error) bool {
	_, ok := errors.AsType[withdrawnError](err)
	return ok
}

// publicError names only secrets, fields and variables. Another error may quote a value, as that of a template can.
type publicError struct{ error }

func (e publicError) Unwrap() error { return e.error }

// WithoutValues marks an error of [Target.Compare] as one that the cluster may show. It returns nil for nil.
func WithoutValues(err error) error {
	if err == nil {
		return nil
	}
	return publicError{err}
}

// publicCause returns what the cluster may show about a version that a program cannot take.
func publicCause(err error) string {
	if public, ok := errors.AsType[publicError](err); ok {
		return public.Error()
	}
	return "its log says why"
}

// CheckNotWithdrawn returns an error if one of the credentials may no longer be used.
func (v Values) CheckNotWithdrawn(credentials []string) error {
	for _, name := range credentials {
		if err := v.Withdrawn[name]; err != nil {
			return withdrawnError{err}
		}
	}
	return nil
}

// Fields returns the fields of a credential.
func (v Values) Fields(credential string) (map[string]string, error) {
	if err := v.Withdrawn[credential]; err != nil {
		return nil, withdrawnError{err}
	}
	return vaultorigin.Values(v.Versions[credential].Fields), nil
}

// Value returns one field of a credential.
func (v Values) Value(of Field) (string, error) {
	fields, err := v.Fields(of.Credential)
	value, found := fields[of.Name]
	if err == nil && !found {
		hint := "choose one of its fields: " + strings.Join(slices.Sorted(maps.Keys(fields)), ", ")
		err = WithoutValues(failure.New(hint, "credential %s has no field %s", of.Credential, of.Name))
	}
	return value, err
}

// ChangedSince gives a reason to each secret of which an earlier set has another version, or none.
func (v Values) ChangedSince(earlier rollout.Values, reason string) map[string]string {
	reasons := map[string]string{}
	for name, value := range v.Versions {
		if before, exists := earlier[name]; !exists || !rollout.Same(before, value) {
			reasons[name] = reason
		}
	}
	return reasons
}
