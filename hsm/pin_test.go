package hsm_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"warder/hsm"
	"warder/internal/testkit/usertexttest"
)

func writePINFile(t *testing.T, content string, mode os.FileMode) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "pin")
	if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := os.Chmod(path, mode); err != nil {
		t.Fatal(err)
	}
	return path
}

func readPIN(t *testing.T, spec string) (string, error) {
	t.Helper()
	source, err := hsm.ParsePIN(spec)
	if err != nil {
		return "", err
	}
	pin, err := source(t.Context())
	return string(pin), err
}

func TestPINFromFile(t *testing.T) {
	cases := []struct {
		name, content  string
		mode           os.FileMode
		want, contains string
	}{
		{"plain", "1234", 0o600, "1234", ""},
		{"newline", "user:pass word\n", 0o400, "user:pass word", ""},
		{"windows newline", "1234\r\n", 0o600, "1234", ""},
		{"spaces are the PIN's", " 12 \n", 0o600, " 12 ", ""},
		{"two lines", "1234\n5678\n", 0o600, "", "line break"},
		{"empty", "\n", 0o600, "", "empty"},
		{"readable by the group", "1234", 0o640, "", "chmod 0600"},
		{"readable by all", "1234", 0o604, "", "chmod 0600"},
		{"longest", strings.Repeat("9", 1024) + "\n", 0o600, strings.Repeat("9", 1024), ""},
		{"too long", strings.Repeat("9", 1025), 0o600, "", "longer"},
		{"far too long", strings.Repeat("9", 1<<20), 0o600, "", "longer"},
	}
	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) {
			path := writePINFile(t, c.content, c.mode)
			got, err := readPIN(t, "file:"+path)
			if c.contains == "" {
				if err != nil || got != c.want {
					t.Errorf("got %q, error %v", got, err)
				}
				return
			}
			if !errors.Is(err, hsm.ErrPINSource) {
				t.Fatalf("got %v, want %v", err, hsm.ErrPINSource)
			}
			// The path has the case's name in it, and random digits that can equal the PIN.
			message := strings.ReplaceAll(err.Error(), path, "PATH")
			if !strings.Contains(message, c.contains) || strings.Contains(message, "1234") {
				t.Errorf("got %v", err)
			}
		})
	}
	if _, err := readPIN(t, "file:"+t.TempDir()); !errors.Is(err, hsm.ErrPINSource) {
		t.Errorf("reading a folder: got %v, want %v", err, hsm.ErrPINSource)
	}
}

// A PIN with extra bytes would use up one of the HSM's login attempts.
func TestPINAsEditorsSaveIt(t *testing.T) {
	for name, saved := range usertexttest.Saved("user:pä55\n") {
		if got, err := readPIN(t, "file:"+writePINFile(t, string(saved), 0o600)); err != nil || got != "user:pä55" {
			t.Errorf("%s: got %q, %v", name, got, err)
		}
	}
	t.Setenv("WARDER_TEST_PIN", "\uFEFF4321\r") // as PIN=$(cat file) sets it
	if got, err := readPIN(t, "env:WARDER_TEST_PIN"); err != nil || got != "4321" {
		t.Errorf("a variable: got %q, %v", got, err)
	}
}

func TestOtherPINSources(t *testing.T) {
	t.Setenv("WARDER_TEST_PIN", "4321")
	if got, err := readPIN(t, "env:WARDER_TEST_PIN"); err != nil || got != "4321" {
		t.Errorf("environment: got %q, error %v", got, err)
	}
	if _, err := readPIN(t, "env:WARDER_TEST_NONE"); !errors.Is(err, hsm.ErrPINSource) || !strings.Contains(err.Error(), "WARDER_TEST_NONE") {
		t.Errorf("unset variable: %v", err)
	}
	path := writePINFile(t, "2468\n", 0o440)
	t.Setenv("CREDENTIALS_DIRECTORY", filepath.Dir(path))
	if got, err := readPIN(t, "credential:pin"); err != nil || got != "2468" {
		t.Errorf("credential: got %q, error %v", got, err)
	}
	t.Setenv("CREDENTIALS_DIRECTORY", "")
	if _, err := readPIN(t, "credential:pin"); !errors.Is(err, hsm.ErrPINSource) || !strings.Contains(err.Error(), "LoadCredential") {
		t.Errorf("no credentials: %v", err)
	}
	r, w, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	if _, err := w.WriteString("1357\n"); err != nil {
		t.Fatal(err)
	}
	_ = w.Close()
	defer r.Close()
	fd, err := syscall.Dup(int(r.Fd())) // the source closes its descriptor
	if err != nil {
		t.Fatal(err)
	}
	if got, err := readPIN(t, fmt.Sprintf("fd:%d", fd)); err != nil || got != "1357" {
		t.Errorf("descriptor: got %q, error %v", got, err)
	}
}

func TestParsePINErrorsDoNotShowThePIN(t *testing.T) {
	for _, spec := range []string{
		"", "123456", "pin:123456", "file:123456", "file:", "env:", "credential:", "credential:../123456", "credential:..",
		"fd:2", "fd:-1", "fd:123456", "prompt:123456", "FILE:/123456",
	} {
		if _, err := hsm.ParsePIN(spec); !errors.Is(err, hsm.ErrPINSource) || strings.Contains(err.Error(), "123456") {
			t.Errorf("parsing %q: %v", spec, err)
		}
	}
}
