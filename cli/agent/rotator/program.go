package rotator

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	warderv1 "warder/api/warder/v1"
	"warder/internal/lazy"
)

// This file has the protocol between "warder agent rotate" and the user's program.

const maxOutput, maxShownOutput = 256 << 10, 1000

var (
	// mayBeKey matches what could be a key that the program has made, or an encoded one.
	mayBeKey   = lazy.Regexp(`[\w+/=-]{20,}`)
	unescaped  = lazy.Regexp(`[\w-]{3,}`)
	validField = lazy.Regexp(`^[A-Za-z0-9][\w.-]{0,62}$`)
)

// limitedOutput keeps the beginning of a program's output.
type limitedOutput []byte

func (o *limitedOutput) Write(p []byte) (int, error) {
	*o = append(*o, p[:min(len(p), maxOutput-len(*o))]...)
	return len(p), nil
}

// runProgram puts a step's result into report, and returns the redacted end of stderr. Its error quotes no output.
func (r rotator) runProgram(
	ctx context.Context, step *warderv1.ClaimRotationStepResponse, deadline time.Time, report *warderv1.ReportRotationStepRequest,
) (string, error) {
	input, err := json.Marshal(map[string]any{
		"step": step.GetStep(), "secret": r.Namespace + "/" + r.Name, "rotation": step.GetRotation(), "deadline": deadline.Unix(),
		"active": fieldMap(step.GetActive()), "value": fieldMap(step.GetValue()),
		"password": step.GetPassword(), "remove_orphans": step.GetRemoveOrphans(),
	})
	var stdout, stderr limitedOutput
	if err == nil {
		err = r.Host.RunProgram(ctx, r.Command, time.Until(deadline), bytes.NewReader(append(input, '\n')), &stdout, &stderr)
	}
	if parseErr := parseResult(step.GetStep(), stdout, report); err == nil {
		err = parseErr
	}
	known := slices.Concat(step.GetActive(), step.GetValue(), report.GetValue())
	return redact(string(stderr), append(known, &warderv1.SecretField{Value: []byte(step.GetPassword())})), err
}

func fieldMap(fields []*warderv1.SecretField) map[string]string {
	texts := map[string]string{}
	for _, field := range fields {
		texts[field.GetName()] = string(field.GetValue())
	}
	return texts
}

func parseResult(step string, output []byte, report *warderv1.ReportRotationStepRequest) error {
	var result *struct {
		Value    map[string]string `json:"value"`
		Accepted *bool             `json:"accepted"`
	}
	decoder := json.NewDecoder(bytes.NewReader(output))
	decoder.DisallowUnknownFields()
	switch {
	case !json.Valid(output) || decoder.Decode(&result) != nil || result == nil:
		return fmt.Errorf(`its output of %d bytes is not {}, {"value": {"FIELD": "TEXT"}} or {"accepted": BOOLEAN}`, len(output))
	case step == "test" && result.Accepted == nil:
		return errors.New(`its output lacks "accepted"`)
	}
	report.Accepted = result.Accepted != nil && *result.Accepted
	for name, text := range result.Value {
		if !validField().MatchString(name) || len(result.Value) > 8 {
			return errors.New("its value has more than 8 fields, or one with an invalid name")
		}
		report.Value = append(report.Value, &warderv1.SecretField{Name: name, Value: []byte(text)})
	}
	return nil
}

// redact also hides the parts of a value between its special characters, because the program may have escaped those.
func redact(text string, known []*warderv1.SecretField) string {
	var parts []string
	for _, field := range known {
		parts = append(append(parts, string(field.GetValue())), unescaped().FindAllString(string(field.GetValue()), 100)...)
	}
	slices.SortFunc(parts, func(a, b string) int { return len(b) - len(a) }) // a long one may contain others
	text = mayBeKey().ReplaceAllString(text, "***")
	for _, part := range slices.DeleteFunc(parts, func(part string) bool { return part == "" }) {
		text = strings.ReplaceAll(text, part, "***")
	}
	text = strings.TrimSpace(text)
	return text[max(len(text)-maxShownOutput, 0):]
}
