package files

import (
	"bytes"
	"crypto/sha256"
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

	"warder/cli/agent/delivery"
	"warder/cli/agent/host"
	"warder/cli/internal/certfile"
	"warder/cli/internal/failure"
	"warder/internal/slicesx"
)

// File is a file that the agent keeps up to date.
type File struct {
	path        string
	credentials []string
	// source is the path of the template, or "". text is what the agent has read there.
	source, text string
	// render returns the content. value returns a field of one of the credentials.
	render func(value func(delivery.Field) (string, error)) ([]byte, error)
}

// Parse parses the flags --file and --template. The command also writes to otherPaths.
func Parse(h *host.Host, namespace string, plain, templates []string, otherPaths []string) (files []File, err error) {
	for _, text := range plain {
		path, from, err := delivery.ParseAssignment("--file", "/run/shop/password=shop/db:password", text, namespace)
		if err != nil {
			return nil, err
		}
		render := func(value func(delivery.Field) (string, error)) ([]byte, error) {
			content, err := value(from)
			return []byte(content), err
		}
		files = append(files, File{path: path, credentials: []string{from.Credential}, render: render})
	}
	var sources []string
	for _, text := range templates {
		path, source, _ := strings.Cut(text, "=")
		if path == "" || source == "" {
			return nil, failure.New("write it as in --template /run/shop/app.conf=app.conf.tmpl", "--template must name a file and its template")
		}
		file, err := parseTemplate(h, namespace, path, source)
		if err != nil {
			return nil, err
		}
		files, sources = append(files, file), append(sources, source)
	}
	return files, delivery.CheckPaths(slices.Concat(pathsOf(files), otherPaths), sources)
}

// maxTemplate is the size in bytes of the largest template.
const maxTemplate = 4 << 20

// parseTemplate reads a template. It runs it once without values, to learn which credentials it uses.
func parseTemplate(h *host.Host, namespace, path, source string) (File, error) {
	text, err := h.ReadLongText("template", source, maxTemplate)
	if err != nil {
		return File{}, err
	}
	file := File{path: path, source: source, text: string(text)}
	var lookUp func(delivery.Field) (string, error) // nil during the run without values
	parsed, err := template.New(source).Funcs(template.FuncMap{
		"secret": func(credential, field string) (string, error) {
			if credential = delivery.FullName(credential, namespace); lookUp != nil {
				return lookUp(delivery.Field{Credential: credential, Name: field})
			}
			file.credentials = append(file.credentials, credential)
			return "", nil
		},
	}).Funcs(conversions()).Option("missingkey=error").Parse(string(text))
	if err == nil {
		err = parsed.Execute(io.Discard, nil)
	}
	if err == nil && len(file.credentials) == 0 {
		err = errors.New(source + " uses no secret")
	}
	if err != nil {
		return File{}, failure.New(`write a secret as in {{ secret "shop/db" "password" }}`, "%w", err)
	}
	file.render = func(value func(delivery.Field) (string, error)) ([]byte, error) {
		var cause error // the errors of package template can quote a value
		lookUp = func(of delivery.Field) (text string, err error) {
			if !slices.Contains(file.credentials, of.Credential) {
				cause = failure.New("name every credential outside of conditions", "which credential %s uses depends on a secret's value", source)
			} else {
				text, cause = value(of)
			}
			return text, cause
		}
		var content bytes.Buffer
		err := parsed.Execute(&content, nil)
		if refused, ok := errors.AsType[valueError](err); ok {
			return nil, failure.New(refused.next, "template %s: %s", source, refused.problem)
		}
		if err != nil && cause == nil {
			cause = failure.New("check the template's functions", "template %s fails with the current values", source)
		}
		return content.Bytes(), cause
	}
	return file, nil
}

// reread returns the file as its template is now.
func (f File) reread(h *host.Host, namespace string) (File, error) {
	if info, err := os.Stat(f.source); err != nil || !info.Mode().IsRegular() { // a pipe can be read only once
		return f, nil //nolint:nilerr // the template that the agent has read still works
	}
	return parseTemplate(h, namespace, f.path, f.source)
}

// Credentials returns the secrets that some files contain.
func Credentials(files []File) (names []string) {
	for _, file := range files {
		names = append(names, file.credentials...)
	}
	return names
}

// DirectoryFor returns the absolute directory of the first file with a secret, or else of the first file. It is "" without files.
func DirectoryFor(files []File, credential string) (string, error) {
	if len(files) == 0 {
		return "", nil
	}
	first := slices.IndexFunc(files, func(f File) bool { return slices.Contains(f.credentials, credential) })
	return filepath.Abs(filepath.Dir(files[max(first, 0)].path))
}

func pathsOf(files []File) []string {
	return slicesx.Map(files, func(f File) string { return f.path })
}

// has reports whether the file exists with this content, mode and owner.
func (f File) has(content []byte, mode fs.FileMode, owner *certfile.Owner) bool {
	info, err := os.Stat(f.path)
	if err != nil || info.Mode().Perm() != mode && runtime.GOOS != "windows" || info.Size() != int64(len(content)) ||
		owner != nil && !owner.Owns(info) {
		return false
	}
	old, err := os.ReadFile(f.path)
	return err == nil && bytes.Equal(old, content)
}

// DestinationOf returns a text that only an agent with the same files on the same machine has.
func DestinationOf(files []File) string {
	host, _ := os.Hostname() // these three only tell agents apart
	machine, _ := os.ReadFile("/etc/machine-id")
	paths := slicesx.Map(files, func(f File) string {
		absolute, _ := filepath.Abs(f.path)
		return absolute
	})
	slices.Sort(paths)
	return fmt.Sprintf("%.16x", sha256.Sum256(fmt.Appendf(nil, "%q %q %q", host, machine, paths)))
}
