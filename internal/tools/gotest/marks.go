package main

import (
	"fmt"
	"go/build/constraint"
	"io/fs"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"
)

// testFunction is a test or a fuzz target, as its source declares it.
type testFunction struct {
	name, dir string
	needs     constraint.Expr   // nil without a build constraint
	marks     map[string]string // for each mark, the only subtest that it selects, or ""
}

var (
	// markLine stands in the comment of a test, such as "//suite:smoke". The name of a subtest may follow.
	markLine = regexp.MustCompile(`^//suite:(\S*) *(\S*)`)
	testLine = regexp.MustCompile(`^func ((?:Test|Fuzz)\w*)\(\w+ \*testing\.[TF]\)`)
)

// applyMarks replaces "-marked MARK" or "-unmarked MARK" at the start of the arguments by flags of go test.
func applyMarks(root fs.FS, args []string) ([]string, error) {
	if len(args) < 2 || !slices.Contains([]string{"-marked", "-unmarked"}, args[0]) {
		return args, nil
	}
	selects, mark, args := args[0] == "-marked", args[1], args[2:]
	tests, err := findTests(root, args)
	if err != nil {
		return nil, err
	}
	marked, err := withMark(tests, mark)
	switch {
	case err != nil:
		return nil, err
	case len(marked) == 0 && selects:
		return nil, fmt.Errorf("no test of these packages has the mark //suite:%s", mark)
	case len(marked) == 0:
		return args, nil
	case selects:
		return append([]string{"-run", namePattern(marked, mark)}, narrowPackages(args, marked)...), nil
	}
	return append([]string{"-skip", namePattern(marked, mark)}, args...), nil
}

// withMark returns the tests with a mark. It fails if another test has the name of one, because go test could not tell the two apart.
func withMark(tests []testFunction, mark string) (marked []testFunction, _ error) {
	unmarkedDirs := map[string]string{} // by the name of a test
	for _, test := range tests {
		if _, isMarked := test.marks[mark]; isMarked {
			marked = append(marked, test)
		} else {
			unmarkedDirs[test.name] = test.dir
		}
	}
	for _, test := range marked {
		if other, isAmbiguous := unmarkedDirs[test.name]; isAmbiguous {
			return nil, fmt.Errorf("%s has the mark //suite:%s in %s, but not in %s: rename one of the two",
				test.name, mark, test.dir, other)
		}
	}
	return marked, nil
}

// narrowPackages replaces the package patterns by the packages of some tests, in the same order. The others then need no link.
func narrowPackages(args []string, tests []testFunction) (narrowed []string) {
	for _, arg := range args {
		if !isPackagePattern(arg) {
			narrowed = append(narrowed, arg)
		}
		for _, test := range tests {
			if matchesPackage(arg, test.dir) && !slices.Contains(narrowed, "./"+test.dir) {
				narrowed = append(narrowed, "./"+test.dir)
			}
		}
	}
	return narrowed
}

// namePattern returns the value of -run or -skip for the tests with a mark. The whole tests share one pair of brackets, because package
// testing compiles each alternative outside brackets again for every test and subtest.
func namePattern(tests []testFunction, mark string) string {
	names, patterns := map[string]bool{}, map[string]bool{}
	for _, test := range tests {
		if subtest := test.marks[mark]; subtest != "" {
			patterns["^"+test.name+"$/^"+regexp.QuoteMeta(subtest)+"$"] = true
		} else {
			names[test.name] = true
		}
	}
	if len(names) > 0 {
		patterns["^("+anyOf(names)+")$"] = true
	}
	return anyOf(patterns)
}

func anyOf(patterns map[string]bool) string {
	return strings.Join(slices.Sorted(maps.Keys(patterns)), "|")
}

// findTests returns the tests of the packages that args name, whatever their build constraints are.
func findTests(root fs.FS, args []string) (tests []testFunction, err error) {
	err = fs.WalkDir(root, ".", func(file string, entry fs.DirEntry, err error) error {
		if err != nil || file == "." {
			return err
		}
		if entry.IsDir() && hasNoPackages(entry.Name()) {
			return fs.SkipDir
		}
		isNamed := func(arg string) bool { return matchesPackage(arg, path.Dir(file)) }
		if !strings.HasSuffix(file, "_test.go") || !slices.ContainsFunc(args, isNamed) {
			return nil
		}
		source, err := fs.ReadFile(root, file)
		if err != nil {
			return err
		}
		found, err := parseTests(file, string(source))
		tests = append(tests, found...)
		return err
	})
	return tests, err
}

func hasNoPackages(folder string) bool {
	return strings.HasPrefix(folder, ".") || folder == "testdata" || folder == "node_modules"
}

// parseTests returns the tests of a file. It fails for a mark that stands above anything else.
func parseTests(file, source string) (tests []testFunction, err error) {
	var needs constraint.Expr
	marks := map[string]string{}
	for line := range strings.Lines(source) {
		if line[0] == '\t' { // most lines; they are inside a function
			continue
		}
		if mark := markLine.FindStringSubmatch(line); mark != nil {
			marks[mark[1]] = mark[2]
		} else if test := testLine.FindStringSubmatch(line); test != nil {
			tests = append(tests, testFunction{test[1], path.Dir(file), needs, marks})
			marks = map[string]string{}
		} else if len(marks) > 0 && !strings.HasPrefix(line, "//") {
			return nil, fmt.Errorf("%s: a mark //suite: must stand in the comment of a test", file)
		} else if needs == nil && constraint.IsGoBuild(line) {
			needs, _ = constraint.Parse(line) // the compiler reports a wrong one
		}
	}
	return tests, nil
}

func isPackagePattern(arg string) bool { return strings.HasPrefix(arg, "./") }

// matchesPackage reports whether an argument, such as ./cluster or ./daemon/..., names the package in dir.
func matchesPackage(arg, dir string) bool {
	parent, isRecursive := strings.CutSuffix(path.Clean(arg), "...")
	if isRecursive {
		return isPackagePattern(arg) && strings.HasPrefix(dir+"/", parent)
	}
	return isPackagePattern(arg) && dir == parent
}
