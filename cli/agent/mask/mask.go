// Package mask hides secrets in the output of a program.
package mask

import (
	"bytes"
	"errors"
	"io"
	"slices"
	"strings"
	"sync"

	"warder/internal/lazy"
	"warder/internal/redact"
	"warder/internal/slicesx"
)

const (
	// MinLength is the length in bytes of the shortest value that is hidden. Hiding "1" would garble the output, and so reveal the value.
	MinLength = 4
	// overlap is how much of a very long line waits for its rest, in bytes. It holds the longest field of a secret, also if that is escaped.
	overlap     = 512 << 10
	replacement = "***"
)

// Values are the texts to hide. The zero value is empty. It is safe for concurrent use.
type Values struct {
	// InGitHubActions lets the lines pass that tell GitHub's runner to hide a value. The runner does not print them.
	InGitHubActions bool

	mu    sync.RWMutex
	long  redact.Set
	short []string // too short for a redact.Set
}

// Add hides a value, each of its lines, and its password if it is a URL or a connection string.
func (v *Values) Add(value string) {
	parts := append(strings.FieldsFunc(value, func(c rune) bool { return c == '\n' || c == '\r' }), value)
	parts = slices.Compact(slices.Sorted(slices.Values(append(parts, passwordsIn(value)...))))
	v.mu.Lock()
	defer v.mu.Unlock()
	for _, part := range parts {
		part = strings.TrimSpace(part)
		if len(part) >= redact.MinLength {
			v.long.Add(redact.Secret{Text: part, Replacement: replacement, MayBeEncoded: true})
		} else if len(part) >= MinLength {
			v.short = slicesx.AppendNew(v.short, part)
		}
	}
	slices.SortFunc(v.short, func(a, b string) int { return len(b) - len(a) }) // a longer one may contain another
}

func (v *Values) hide(text []byte) []byte {
	v.mu.RLock()
	defer v.mu.RUnlock()
	text = v.long.Replace(text)
	for _, value := range v.short {
		text = bytes.ReplaceAll(text, []byte(value), []byte(replacement))
	}
	return text
}

// addMask matches a line that GitHub's runner takes as its command add-mask (ActionCommand.TryParseV2 in actions/runner).
var addMask = lazy.Regexp(`(?:^|[\r\n])[ \t]*::add-mask::[^\r\n]*`)

// hideInLines is like hide, for a text that begins a line.
func (v *Values) hideInLines(text []byte) (hidden []byte) {
	if !v.InGitHubActions {
		return v.hide(text)
	}
	done := 0
	for _, line := range addMask().FindAllIndex(text, -1) {
		hidden = append(hidden, v.hide(text[done:line[0]])...)
		hidden = append(hidden, text[line[0]:line[1]]...)
		done = line[1]
	}
	return append(hidden, v.hide(text[done:])...)
}

// Copy copies a stream without the values, until it ends. It writes whole lines, because a value can be split between two reads.
func (v *Values) Copy(to io.Writer, from io.Reader) error {
	var pending []byte
	hide := v.hideInLines // for the text that begins with pending
	buffer := make([]byte, 32<<10)
	for {
		n, readErr := from.Read(buffer)
		var ready []byte
		switch end := bytes.LastIndexAny(buffer[:n], "\r\n") + 1; {
		case readErr != nil:
			ready = hide(append(pending, buffer[:n]...))
		case end > 0:
			ready, pending = hide(append(pending, buffer[:end]...)), bytes.Clone(buffer[end:n])
			hide = v.hideInLines
		case len(pending) > 2*overlap:
			line := v.hide(append(pending, buffer[:n]...))
			cut := max(len(line)-overlap, 0)
			ready, pending = line[:cut], line[cut:]
			hide = v.hide
		default:
			pending = append(pending, buffer[:n]...)
			continue
		}
		if _, err := to.Write(ready); err != nil || errors.Is(readErr, io.EOF) {
			return err
		} else if readErr != nil {
			return readErr
		}
	}
}
