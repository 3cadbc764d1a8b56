//go:build e2e

package console_test

import (
	"encoding/base64"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/testcluster"
)

// typed is part of the values that go through the editor. Unlike the canary, the browser may get them, but must not keep them.
const typed = "typed-51c0ffee9d"

const (
	quotedValue = typed + ` "it's" \n $HOME <b>é</b>` + "\n\n\tlast line\n"
	binaryValue = typed + "\x00\xff\xfe\r\n"
)

const writersPolicy = `
permit (principal == Operator::"shop/wanda", action in [Action::"credential.write", Action::"credential.rotate"], resource);
@approvals("1")
forbid (principal == Operator::"shop/wanda", action == Action::"credential.rotate", resource);`

func TestConsoleEditsSecrets(t *testing.T) {
	s := scene{&fixture{Cluster: testcluster.New(t, testcluster.Options{Nodes: 1}), t: t}, startBrowser(t)}
	s.Env = []string{"SECRET=" + canary}
	s.openAs(s.ContextFile())
	want := s.createInEditor()
	s.run("secret update shop/app --field UNSEEN=env:SECRET") // version 2; the browser fails if it gets this value
	want["UNSEEN"] = canary
	s.showValues()
	s.editTogether(want)
	s.restoreVersions(want)
	s.writeWithoutReading(want)
	s.checkNoValueRemains()
}

func (s scene) expectFields(want map[string]string) {
	s.t.Helper()
	s.expectSecret("shop/app", want)
}

func (s scene) expectSecret(secret string, want map[string]string) {
	s.t.Helper()
	namespace, name, _ := strings.Cut(secret, "/")
	request := &warderv1.RevealCredentialRequest{Namespace: namespace, Name: name}
	reply, err := s.Client.Credentials.RevealCredential(client.Linearizable(s.t.Context()), request)
	check(s.t, err)
	got := map[string]string{}
	for _, field := range reply.GetFields() {
		got[field.GetName()] = string(field.GetValue())
	}
	if !maps.Equal(got, want) {
		s.t.Fatalf("the secret has %q, want %q", got, want)
	}
}

// save presses Save, and waits for the new version.
func (s scene) save(version string) {
	s.t.Helper()
	s.browser("press", "Save")
	s.browser("seeDone", "Stored version "+version+" of shop/app")
}

func (s scene) createInEditor() map[string]string {
	s.browser("see", "secrets")
	s.browser("pressHere", "New secret")
	s.browser("fill", "Namespace and name", "shop/app")
	s.browser("pasteEnv", "# a comment\r\nexport URL='"+typed+"#1'\r\nCRLF=\"a\\r\\nb\"\r\nEMPTY=\r\nBLOB=x\r\n")
	s.browser("chooseFile", "BLOB", writeFile(s.t, binaryValue), "kept exactly")
	s.browser("addField", "QUOTED", quotedValue)
	s.browser("addField", "TOKEN", typed+"\n")
	s.browser("portrayDialog", "new-secret")
	s.save("1")
	want := map[string]string{"URL": typed + "#1", "CRLF": "a\r\nb", "EMPTY": "", "BLOB": binaryValue, "QUOTED": quotedValue, "TOKEN": typed}
	s.expectFields(want)
	s.browser("seeIn", "Fields", "QUOTED")

	s.browser("see", "secrets")
	s.browser("pressHere", "New secret")
	s.browser("fill", "Namespace and name", "shop/app")
	s.browser("addField", "OTHER", typed)
	s.browser("press", "Save")
	s.browser("seeInDialog", "exists")
	s.browser("press", "Cancel")
	return want
}

func (s scene) showValues() {
	s.browser("openSecret", "shop/app")
	s.browser("portray", "editor-secret")
	reads := func() int {
		return strings.Count(s.run("audit search --action credential.reveal"), "credential.reveal")
	}
	before := reads()
	if got := s.browser("showValue", "QUOTED", "<b>é</b>"); got != quotedValue {
		s.t.Errorf("the clipboard has %q", got)
	}
	if got := s.browser("showValue", "BLOB", "binary data"); got != base64.StdEncoding.EncodeToString([]byte(binaryValue)) {
		s.t.Errorf("the clipboard has %q", got)
	}
	if got := reads() - before; got != 2 {
		s.t.Errorf("the audit log has %d records of two reads", got)
	}
}

func (s scene) editTogether(want map[string]string) {
	s.run("identity create operator:system/bob --group admins")
	bob := scene{s.fixture, startBrowser(s.t)}
	bob.openAs(s.issue("operator:system/bob"))
	for _, person := range []scene{s, bob} {
		person.browser("openSecret", "shop/app")
		person.browser("pressHere", "Edit values")
	}
	s.browser("appendToValue", "QUOTED", "more")
	s.browser("pressInField", "BLOB", "Show") // a shown value stays as it is
	s.browser("typeValue", "URL", "a slip")
	s.browser("typeValue", "URL", "")
	s.browser("pressInField", "EMPTY", "Remove")
	bob.browser("typeValue", "QUOTED", typed+" of Bob")
	bob.browser("typeValue", "TOKEN", typed+" of Bob")
	bob.browser("addField", "NEW", typed)
	bob.save("3")
	want["QUOTED"], want["TOKEN"], want["NEW"] = typed+" of Bob", typed+" of Bob", typed

	s.browser("press", "Save")
	s.browser("seeInDialog", "Nothing was saved", "Version 3 is active, stored by operator:system/bob", "NEW")
	s.browser("portrayDialog", "conflict")
	s.browser("press", "Save") // does nothing without the tick
	s.expectFields(want)
	s.browser("tick", "Apply my changes to QUOTED, which")
	s.save("4")
	want["QUOTED"] = quotedValue + "more"
	delete(want, "EMPTY")
	s.expectFields(want)
}

func (s scene) restoreVersions(want map[string]string) {
	s.browser("seeIn", "History", "4 active")
	s.browser("pressHere", "Restore version 1")
	s.browser("seeInDialog", "UNSEEN", "set in version 3 by operator:system/bob")
	s.browser("portrayDialog", "restore")
	s.run("secret update shop/app --generate TOKEN")
	s.browser("press", "Restore")
	s.browser("seeInDialog", "Nothing was done", "Version 5 is active")
	s.browser("press", "Cancel")
	s.browser("pressHere", "Restore version 4")
	s.browser("press", "Restore")
	s.browser("seeDone", "Stored version 6")
	s.expectFields(want)

	s.run("secret delete shop/app --yes")
	s.browser("seeIn", "About", "This secret is deleted")
	s.browser("seeIn", "History", "6 deleted")
	s.browser("pressHere", "Restore version 6")
	s.browser("press", "Restore")
	s.browser("seeIn", "About", "Active version")
	s.expectFields(want)
}

func (s scene) writeWithoutReading(want map[string]string) {
	s.checkBrowserKeepsNoValue()
	s.run("identity create operator:shop/wanda")
	s.run("policy put system/writers", writeFile(s.t, writersPolicy))
	s.openAs(s.issue("operator:shop/wanda"))
	s.browser("see", "secrets")
	fillIn := func() {
		s.browser("pressHere", "Set values")
		s.browser("fill", "Namespace and name", "shop/app")
		s.browser("addField", "TOKEN", typed+" of Wanda")
	}
	fillIn()
	hash := s.browser("askForApproval", "Save")
	s.expectFields(want)
	s.run("approval approve --yes " + hash)
	fillIn()
	s.browser("press", "Save")
	s.browser("seeDone", "of shop/app")
	want["TOKEN"] = typed + " of Wanda"
	s.expectFields(want)
}

func hasTypedValue(text string) bool {
	return strings.Contains(text, typed) || strings.Contains(text, base64.StdEncoding.EncodeToString([]byte(typed[:15])))
}

func (s scene) checkBrowserKeepsNoValue() {
	if remains := s.browser("readRemains"); hasTypedValue(remains) || !strings.Contains(remains, "Secrets") {
		s.t.Errorf("the browser has kept: %s", remains)
	}
}

func (s scene) checkNoValueRemains() {
	s.checkBrowserKeepsNoValue()
	if hasTypedValue(s.run("audit search --format json")) {
		s.t.Error("the audit log has a value")
	}
	files := 0
	check(s.t, filepath.WalkDir(s.Nodes[0].Dir, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || !entry.Type().IsRegular() {
			return err
		}
		files++
		if content, _ := os.ReadFile(path); hasTypedValue(string(content)) { //nolint:gosec // the node's own files; it may have deleted one
			s.t.Errorf("%s has a value", path)
		}
		return nil
	}))
	if files == 0 {
		s.t.Error("the node has no files")
	}
}
