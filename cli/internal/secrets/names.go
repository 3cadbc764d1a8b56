package secrets

import (
	"strings"

	"warder/cli/internal/input"
	"warder/cli/internal/output"
	"warder/internal/lazy"
)

// maxName is the longest name of a credential or a field.
const maxName = 63

var (
	notInName      = lazy.Regexp(`[^a-z0-9]+`)
	notInFieldName = lazy.Regexp(`[^A-Za-z0-9._-]`)
)

// toName returns the credential's name that stands for a text such as DATABASE_URL or prod/db. It may be empty or too long.
func toName(text string) string {
	return strings.Trim(notInName().ReplaceAllString(strings.ToLower(text), "-"), "-")
}

// toFieldName returns the field's name that stands for nested keys. It may be empty or too long.
func toFieldName(path []string) string {
	return strings.TrimLeft(notInFieldName().ReplaceAllString(strings.Join(path, "."), "_"), "._-")
}

// suggestName returns a valid name for NAME or NAMESPACE/NAME, or "" if the text is valid or has nothing to make a name from.
func suggestName(text string) string {
	namespace, name := input.SplitName(text, "")
	suggestion := output.FullName(toName(namespace), toName(name))
	if suggestion == text || toName(name) == "" || len(name) > maxName {
		return ""
	}
	return suggestion
}
