package agent

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"text/template"

	"warder/cli/internal/certfile"
	"warder/cli/internal/failure"
	"warder/cli/internal/output"
	"warder/cli/internal/session"
)

// secretFile is a file that the agent keeps up to date.
type secretFile struct {
	path        string
	credentials []string
	// source is the path of the template, or "". text is what the agent has read there.
	source, text string
	// render returns the content. value returns a field of one of the credentials.
	render func(value func(fieldRef) (string, error)) ([]byte, error)
}

// parseFiles parses the flags --file and --template.
func parseFiles(c *session.Client, plain, templates []string, tokens tokenFiles) (files []secretFile, err error) {
	for _, text := range plain {
		path, from, err := parseAssignment("--file", "/run/shop/password=shop/db:password", text, c.Settings.Namespace)
		if err != nil {
			return nil, err
		}
		files = append(files, secretFile{path: path, credentials: []string{from.credential}, render: func(value func(fieldRef) (string, error)) ([]byte, error) {
			content, err := value(from)
			return []byte(content), err
		}})
	}
	var sources []string
	for _, text := range templates {
		path, source, _ := strings.Cut(text, "=")
		if path == "" || source == "" {
			return nil, failure.New("write it as in --template /run/shop/app.conf=app.conf.tmpl", "--template must name a file and its template")
		}
		file, err := parseTemplate(c, path, source)
		if err != nil {
			return nil, err
		}
		files, sources = append(files, file), append(sources, source)
	}
	return files, checkPaths(slices.Concat(files, tokens.asFiles()), sources)
}

// checkPaths refuses a file that would replace another one, a template, or something that is not a regular file.
func checkPaths(files []secretFile, templates []string) error {
	var taken []string
	for i, path := range append(templates, session.NamesOf(files, func(f secretFile) string { return f.path })...) {
		absolute, err := filepath.Abs(path)
		if err != nil {
			return err
		}
		if i >= len(templates) {
			if info, err := os.Lstat(path); slices.Contains(taken, absolute) || err == nil && !info.Mode().IsRegular() {
				return failure.New("choose another path", "%s is named twice, or is not a regular file", path)
			}
		}
		taken = append(taken, absolute)
	}
	return nil
}

// maxTemplate is the size in bytes of the largest template.
const maxTemplate = 4 << 20

// parseTemplate reads a template. It runs it once without values, to learn which credentials it uses.
func parseTemplate(c *session.Client, path, source string) (secretFile, error) {
	text, err := c.ReadLongText("template", source, maxTemplate)
	if err != nil {
		return secretFile{}, err
	}
	file := secretFile{path: path, source: source, text: string(text)}
	var lookUp func(fieldRef) (string, error) // nil during the run without values
	parsed, err := template.New(source).Funcs(template.FuncMap{
		"secret": func(credential, field string) (string, error) {
			if credential = fullName(credential, c.Settings.Namespace); lookUp != nil {
				return lookUp(fieldRef{credential, field})
			}
			file.credentials = append(file.credentials, credential)
			return "", nil
		},
		"json":   func(value string) (string, error) { quoted, err := json.Marshal(value); return string(quoted), err },
		"shell":  output.ShellQuote,
		"base64": func(value string) string { return base64.StdEncoding.EncodeToString([]byte(value)) },
	}).Option("missingkey=error").Parse(string(text))
	if err == nil {
		err = parsed.Execute(io.Discard, nil)
	}
	if err == nil && len(file.credentials) == 0 {
		err = errors.New(source + " uses no secret")
	}
	if err != nil {
		return secretFile{}, failure.New(`write a secret as in {{ secret "shop/db" "password" }}`, "%w", err)
	}
	file.render = func(value func(fieldRef) (string, error)) ([]byte, error) {
		var cause error // the errors of package template can quote a value
		lookUp = func(of fieldRef) (text string, err error) {
			if !slices.Contains(file.credentials, of.credential) {
				cause = failure.New("name every credential outside of conditions", "which credential %s uses depends on a secret's value", source)
			} else {
				text, cause = value(of)
			}
			return text, cause
		}
		var content bytes.Buffer
		if err := parsed.Execute(&content, nil); err != nil && cause == nil {
			cause = failure.New("check the template's functions", "template %s fails with the current values", source)
		}
		return content.Bytes(), cause
	}
	return file, nil
}

// withEdits returns the file as its template is now. If that cannot be used, it returns f and the reason.
func (f secretFile) withEdits(ctx context.Context, w *watcher) (secretFile, error) {
	if info, err := os.Stat(f.source); err != nil || !info.Mode().IsRegular() { // a pipe can be read only once
		return f, nil //nolint:nilerr // the template that the agent has read still works
	}
	edited, err := parseTemplate(w.Client, f.path, f.source)
	if err != nil || edited.text == f.text {
		return f, err
	}
	for _, name := range edited.credentials {
		if err := w.store.Add(ctx, name); err != nil {
			return f, err
		}
		if !slices.Contains(w.turn.names, name) {
			w.turn.names = append(w.turn.names, name)
		}
	}
	if _, err := edited.content(w); err != nil {
		return f, err
	}
	return edited, nil
}

// content returns what the file must contain now.
func (f secretFile) content(w *watcher) ([]byte, error) {
	if err := w.checkNotWithdrawn(f.credentials); err != nil {
		return nil, err
	}
	return f.render(func(of fieldRef) (string, error) {
		value, err := w.value(of)
		if err == nil {
			w.noteUse(of)
		}
		return value, err
	})
}

// has reports whether the file exists with this content, mode and owner.
func (f secretFile) has(content []byte, mode fs.FileMode, owner *certfile.Owner) bool {
	info, err := os.Stat(f.path)
	if err != nil || info.Mode().Perm() != mode && runtime.GOOS != "windows" || info.Size() != int64(len(content)) || owner != nil && !owner.Owns(info) {
		return false
	}
	old, err := os.ReadFile(f.path)
	return err == nil && bytes.Equal(old, content)
}

// destinationOf returns a text that only an agent with the same files on the same machine has.
func destinationOf(files []secretFile) string {
	host, _ := os.Hostname() // these three only tell agents apart
	machine, _ := os.ReadFile("/etc/machine-id")
	paths := session.NamesOf(files, func(f secretFile) string {
		absolute, _ := filepath.Abs(f.path)
		return absolute
	})
	slices.Sort(paths)
	return fmt.Sprintf("%.16x", sha256.Sum256(fmt.Appendf(nil, "%q %q %q", host, machine, paths)))
}
