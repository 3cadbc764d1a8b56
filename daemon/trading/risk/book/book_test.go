package book_test

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// The simulation can check the book only while nothing but its arguments decides what it does. Packages risk and simulation test its rules.
func TestBookHasNoClockNetworkOrStorage(t *testing.T) {
	forbidden := regexp.MustCompile(`(?m)time\.(Now|Since|Until|Sleep|After|NewT)|^\s*go |"(context|sync|os|net|io|log|\w+/rand|warder/keystore|warder/cluster)[/"]`)
	files, err := filepath.Glob("*.go")
	ofLoss, _ := filepath.Glob("../loss/*.go")
	files = append(files, ofLoss...)
	if err != nil || len(ofLoss) == 0 {
		t.Fatalf("found the files %q, %v", files, err)
	}
	for _, name := range files {
		text, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		if found := forbidden.Find(text); found != nil && !strings.HasSuffix(name, "_test.go") {
			t.Errorf("%s has %s", name, found)
		}
	}
}
