package config

import (
	"os"

	"go.yaml.in/yaml/v3"

	"warder/internal/lazy"
)

var variable = lazy.Regexp(`\$\{[A-Za-z_][A-Za-z0-9_]*\}`)

// expandVariables returns a text value with each ${NAME} replaced by that environment variable, so that several nodes can share one file.
// It runs after the YAML is parsed, so a variable cannot add settings.
func (d *decoder) expandVariables(n *yaml.Node, path string) string {
	return variable().ReplaceAllStringFunc(n.Value, func(reference string) string {
		value := os.Getenv(reference[len("${") : len(reference)-len("}")])
		if value == "" {
			d.addProblem(n, path, "uses an environment variable that is empty or not set: set it, or write the value itself")
		}
		return value
	})
}
