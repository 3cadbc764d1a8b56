//go:build e2e

package console_test

import "testing"

// TestConsoleStoresWhatTheOperatorMeans has the cases in which a secret could get another value than the operator expects.
func TestConsoleStoresWhatTheOperatorMeans(t *testing.T) {
	f := newFixtureWithNodes(t, 1)
	f.inBrowser("a single line loses its line end", scene.trimLineEnds)
	f.inBrowser("an empty value needs consent", scene.storeEmptyValues)
	f.inBrowser("a restore names whose changes it undoes", scene.restoreOverColleague)
	f.inBrowser("a removed field comes back only with consent", scene.editRemovedField)
	f.inBrowser("the editor knows its own unanswered save", scene.saveSecretTwice)
	f.inBrowser("the editor does not take another save for its own", scene.saveAfterUnsentSave)
	f.inBrowser("Escape asks before it discards", scene.escapeFromEditor)
}

// TestConsoleManagesSecrets has the steps besides editing.
func TestConsoleManagesSecrets(t *testing.T) {
	f := newFixtureWithNodes(t, 1)
	f.inBrowser("describe and delete", scene.describeAndDelete)
	f.inBrowser("a search finds what the lists show", scene.searchByShownNames)
	f.inBrowser("only what can work is offered", scene.offerOnlyWhatWorks)
}

// putSecret stores a secret in which the fields x, y and z have the value "first".
func (s scene) putSecret(name string) {
	value := "=@" + writeFile(s.t, "first")
	s.run("secret put "+name, "--field", "x"+value, "--field", "y"+value, "--field", "z"+value)
}

func (s scene) openEditor(name string) {
	s.browser("openSecret", name)
	s.browser("pressHere", "Edit values")
}

func (s scene) trimLineEnds() {
	s.putSecret("shop/lines")
	s.openEditor("shop/lines")
	s.browser("chooseFile", "x", writeFile(s.t, "from a file\r\n"))
	s.browser("appendToValue", "y", " and typed\n")
	s.browser("chooseFile", "z", writeFile(s.t, "two\nlines\n"))
	s.browser("press", "Save")
	s.browser("seeDone", "Stored version 2")
	s.expectSecret("shop/lines", map[string]string{"x": "from a file", "y": "first and typed", "z": "two\nlines\n"})
}

func (s scene) storeEmptyValues() {
	s.putSecret("shop/empty")
	s.browser("see", "secrets")
	s.browser("pressHere", "Set values")
	s.browser("fill", "Namespace and name", "shop/empty")
	s.browser("addField", "x", "")
	s.browser("press", "Save")
	s.browser("seeInDialog", "Store an empty value in x?")
	s.browser("press", "Cancel")
	s.browser("seeInDialog", "Nothing was saved")
	s.expectSecret("shop/empty", map[string]string{"x": "first", "y": "first", "z": "first"})
	s.browser("press", "Save")
	s.browser("press", "Store empty value")
	s.browser("seeDone", "Stored version 2")

	s.openEditor("shop/empty")
	s.browser("chooseFile", "y", writeFile(s.t, "\n"))
	s.browser("press", "Save")
	s.browser("seeInDialog", "Store an empty value in y?")
	s.expectSecret("shop/empty", map[string]string{"x": "", "y": "first", "z": "first"})
}

func (s scene) restoreOverColleague() {
	s.putSecret("shop/undo")
	s.run("identity create operator:system/colleague --group admins")
	s.run("secret update shop/undo --generate x")
	s.run("secret update shop/undo --generate z", "--context", s.issue("operator:system/colleague"))
	s.browser("openSecret", "shop/undo")
	s.browser("seeIn", "History", "2 retired", "by operator:system/admin", "set x")
	s.browser("seeIn", "History", "3 active", "by operator:system/colleague", "set z")
	s.browser("pressHere", "Restore version 1")
	s.browser("seeInDialog", "set in version 2 by operator:system/admin", "set in version 3 by operator:system/colleague")
	s.browser("portrayDialog", "restore-over-colleague")
	s.browser("press", "Restore")
	s.browser("seeIn", "History", "4 active", "set x, z")
	s.browser("portray", "secret-history")
	s.browser("seeRow", "secrets", "shop/undo", "version 1 ends in", "and 2 more versions later")
}

func (s scene) editRemovedField() {
	s.putSecret("shop/removed")
	s.openEditor("shop/removed")
	s.browser("typeValue", "y", "second")
	s.run("secret update shop/removed --remove y")
	s.browser("press", "Save")
	s.browser("seeInDialog", "Nothing was saved", "Bring back y, which the new version has removed")
	s.browser("press", "Save") // does nothing without the tick
	s.expectSecret("shop/removed", map[string]string{"x": "first", "z": "first"})
	s.browser("tick", "Bring back y")
	s.browser("press", "Save")
	s.browser("seeDone", "Stored version 3")
	s.expectSecret("shop/removed", map[string]string{"x": "first", "y": "second", "z": "first"})
}

// loseAnswer presses a button whose call has its effect, and gets no answer.
func (s scene) loseAnswer(call, button string) {
	s.browser("loseAnswer", call)
	s.browser("press", button)
	s.browser("seeInDialog", "does not answer")
}

func (s scene) saveSecretTwice() {
	s.putSecret("shop/lost")
	s.openEditor("shop/lost")
	s.browser("typeValue", "x", "second")
	s.loseAnswer("updateSecret", "Save")
	s.browser("press", "Save")
	s.browser("seeDone", "Your earlier save has stored version 2")

	s.openEditor("shop/lost")
	s.browser("typeValue", "y", "a slip")
	s.loseAnswer("updateSecret", "Save")
	s.browser("typeValue", "y", "third")
	s.browser("press", "Save")
	s.browser("seeInDialog", "Your earlier save has stored version 3")
	s.browser("press", "Save")
	s.browser("seeDone", "Stored version 4")
	s.expectSecret("shop/lost", map[string]string{"x": "second", "y": "third", "z": "first"})
}

func (s scene) saveAfterUnsentSave() {
	s.putSecret("shop/unsent")
	s.openEditor("shop/unsent")
	s.browser("typeValue", "x", "second")
	s.browser("failCall", "updateSecret")
	s.browser("press", "Save")
	s.browser("seeInDialog", "does not answer")
	s.browser("mendCalls")
	s.run("secret update shop/unsent --remove z")
	s.browser("press", "Save")
	s.browser("seeInDialog", "Nothing was saved")
	s.browser("press", "Save")
	s.browser("seeDone", "Stored version 3")
	s.expectSecret("shop/unsent", map[string]string{"x": "second", "y": "first"})
}

func (s scene) escapeFromEditor() {
	s.putSecret("shop/escape")
	s.openEditor("shop/escape")
	s.browser("seeInDialog", "Edit shop/escape")
	s.browser("pressKey", "Escape") // nothing is typed yet
	s.browser("seeNoDialog")

	s.openEditor("shop/escape")
	s.browser("typeValue", "x", "second")
	for range 2 { // a browser lets a page refuse only the first of several
		s.browser("pressKey", "Escape")
		s.browser("seeInDialog", "Discard what you have entered?")
		s.browser("pressKey", "Escape")
		s.browser("seeInDialog", "Edit shop/escape")
	}
	if got := s.browser("readField", "Value"); got != "second" {
		s.t.Errorf("the editor has %q", got)
	}
	s.browser("pressKey", "Escape")
	s.browser("press", "Discard")
	s.browser("seeNoDialog")
}

func (s scene) describeAndDelete() {
	s.putSecret("shop/old")
	s.browser("openSecret", "shop/old")
	s.browser("pressHere", "Change details")
	s.browser("fill", "Description", hostile)
	s.browser("fill", "Owner", "payments")
	s.browser("fill", "Expires on", "2099-03-01")
	s.browser("portrayDialog", "details")
	s.browser("press", "Save")
	s.browser("seeIn", "About", hostile, "payments", "1 Mar 2099")
	s.browser("pressHere", "Change details")
	s.browser("fill", "Expires on", "")
	s.browser("press", "Save")
	s.browser("seeIn", "About", hostile, "payments", "no date is set")

	s.browser("pressHere", "Delete")
	s.browser("seeInDialog", "It can be restored for")
	s.browser("portrayDialog", "delete")
	s.run("secret update shop/old --generate x")
	s.browser("press", "Delete secret")
	s.browser("seeInDialog", "Nothing was done", "Version 2 is active")
	s.browser("press", "Cancel")
	s.browser("seeIn", "History", "2 active")
	s.browser("pressHere", "Delete")
	s.browser("press", "Delete secret")
	s.browser("seeDone", "Deleted shop/old. It can be restored until")
	s.expect("secret list --deleted --namespace shop", "old")
}

func (s scene) searchByShownNames() {
	s.putSecret("shop/gone")
	s.run("secret delete shop/gone --yes")
	s.browser("search", "secrets", "gone", "shop/gone", "deleted")

	s.run("device ca create plant/devices --custody sealed")
	s.run("device import --namespace plant", writeFile(s.t, "name\nmeter-7\nmeter-8\n"))
	s.run("key create plant/readings --purpose encryption")
	s.browser("see", "devices")
	s.browser("chooseNamespace", "plant")
	s.browser("search", "devices", "plant/meter-7", "meter-7")
	s.browser("miss", "meter-8")
	s.browser("search", "keys", "plant/readings", "readings")
}

func (s scene) offerOnlyWhatWorks() {
	for _, name := range []string{"billing/read", "billing/gone", "mail/edited", "mail/gone"} {
		s.putSecret(name)
		s.run("secret update " + name + " --generate x")
	}
	s.run("secret delete billing/gone --yes")
	s.run("secret delete mail/gone --yes")
	s.run("identity create operator:system/rita")
	s.run("policy grant operator:system/rita reader --for 1d --namespace billing")
	s.run("policy grant operator:system/rita editor --for 1d --namespace mail")
	s.openAs(s.issue("operator:system/rita"))
	for name, want := range map[string][2]string{
		"billing/read": {"", ""},
		"billing/gone": {"", ""},
		"mail/edited":  {"Delete, Change details, Edit values", "Restore"},
		"mail/gone":    {"", "Restore, Restore"},
	} {
		s.browser("openSecret", name)
		s.browser("seeIn", "History", "set x")
		if got := [2]string{s.browser("listButtons", "About"), s.browser("listButtons", "History")}; got != want {
			s.t.Errorf("%s has the buttons %q, want %q", name, got, want)
		}
	}
}
