package main

import (
	"strings"
	"testing"
	"testing/fstest"
)

func TestMarksSelectTestsAndPackages(t *testing.T) {
	file := func(lines ...string) *fstest.MapFile { return &fstest.MapFile{Data: []byte(strings.Join(lines, "\n"))} }
	test := func(name string) string { return "func " + name + "(t *testing.T) {}" }
	root := fstest.MapFS{
		"a/a_test.go":          file("// TestOne is quick.", "//", "//suite:smoke", "//suite:race", test("TestOne"), test("TestOneMore")),
		"a/b/b_test.go":        file("//suite:smoke leader", test("TestCrash")),
		"a/c/c_test.go":        file(test("TestOther")),
		"a/testdata/d_test.go": file("//suite:smoke", test("TestSample")),
		"twin/twin_test.go":    file(test("TestOne")),
		"stray/stray_test.go":  file("//suite:smoke", "func helper() {}", test("TestLater")),
	}
	for args, want := range map[string]string{
		"-short ./a":                       "-short ./a",
		"-marked smoke -short ./a/... -v":  "-run ^(TestOne)$|^TestCrash$/^leader$ -short ./a ./a/b -v",
		"-marked smoke ./a/b/ ./a/...":     "-run ^(TestOne)$|^TestCrash$/^leader$ ./a/b ./a",
		"-marked race ./a/...":             "-run ^(TestOne)$ ./a",
		"-unmarked race -short ./a/ ./a/c": "-skip ^(TestOne)$ -short ./a/ ./a/c",
		"-unmarked race ./a/c":             "./a/c",
		"-marked smok ./a/...":             "no test of these packages has the mark //suite:smok",
		"-unmarked race ./a ./twin":        "TestOne has the mark //suite:race in a, but not in twin: rename one of the two",
		"-marked smoke ./a ./stray":        "stray/stray_test.go: a mark //suite: must stand in the comment of a test",
	} {
		selected, err := applyMarks(root, strings.Fields(args))
		got := strings.Join(selected, " ")
		if err != nil {
			got = err.Error()
		}
		if got != want {
			t.Errorf("%s: got %q, want %q", args, got, want)
		}
	}
}
