// Package settings reads the files that configure a client: the context file, and a bot's bot.json.
package settings

import (
	"bytes"
	"errors"
	"io"
	"path/filepath"
	"strings"

	"go.yaml.in/yaml/v3"

	"warder/internal/usertext"
)

// Context is the content of a context file: the cluster's nodes and the caller's certificate and key. Relative paths start
// at the file's directory.
type Context struct {
	Endpoints   []string `yaml:"endpoints"`
	TrustDomain string   `yaml:"trust_domain,omitempty"`
	CA          string   `yaml:"ca"`
	Certificate string   `yaml:"certificate,omitempty"`
	Key         string   `yaml:"key,omitempty"` // a file, or a PKCS#11 URI
	TPM         string   `yaml:"tpm,omitempty"` // the TPM that a TSS2 key file belongs to; default /dev/tpmrm0
	Namespace   string   `yaml:"namespace,omitempty"`
}

func Read(path string) (Context, error) {
	text, err := usertext.ReadShortFile(path, usertext.MaxSettingsFile)
	if err != nil {
		return Context{}, err
	}
	if err := usertext.CheckYAML(text, usertext.MaxSettings); err != nil {
		return Context{}, err
	}
	var s Context
	decoder := yaml.NewDecoder(bytes.NewReader(text))
	decoder.KnownFields(true)
	err = decoder.Decode(&s)
	if invalid, ok := errors.AsType[*yaml.TypeError](err); ok {
		reasons := strings.ReplaceAll(strings.Join(invalid.Errors, "; "), " not found in type settings.Context", " is unknown")
		return Context{}, errors.New(reasons)
	}
	if err != nil && !errors.Is(err, io.EOF) {
		return Context{}, usertext.ExplainYAML(text, err)
	}
	for _, file := range []*string{&s.CA, &s.Certificate, &s.Key} {
		if *file != "" && !filepath.IsAbs(*file) && !strings.HasPrefix(*file, "pkcs11:") {
			*file = filepath.Join(filepath.Dir(path), *file)
		}
	}
	return s, nil
}

// YAML returns the text of the context file.
func (s Context) YAML() []byte {
	text, _ := yaml.Marshal(s) // cannot fail for strings
	return text
}

// ForOther returns the settings of another identity in the same cluster. They name no files yet.
func (s Context) ForOther(namespace string) Context {
	return Context{Endpoints: s.Endpoints, TrustDomain: s.TrustDomain, Namespace: namespace}
}
