package secrets

import (
	"warder/cli/internal/session"
	"warder/internal/slicesx"
)

// ExperimentalNotes collects the notes of the experimental exchanges in a table. They are too long for a column.
type ExperimentalNotes []string

// Mark returns an exchange's name for a table. note is empty unless the exchange is experimental.
func (n *ExperimentalNotes) Mark(name, note string) string {
	if note == "" {
		return name
	}
	*n = slicesx.AppendNew(*n, note)
	return name + " (experimental)"
}

// Log prints the notes. JSON has them in each entry.
func (n *ExperimentalNotes) Log(c *session.Client) {
	for _, note := range *n {
		if !c.JSON() {
			c.Logf("experimental: %s", note)
		}
	}
}
