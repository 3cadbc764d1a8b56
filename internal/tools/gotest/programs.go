package main

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Go caches compiled packages, but links each test program again for every run. The two tiers share their programs, and most programs
// stay the same between two runs, so this file keeps the latest program of each package.

// programsEnv names the folder for the linked programs. If it is empty, none are kept.
const programsEnv = "GOTEST_PROGRAMS"

// programsFolder returns the folder for a call of go test, or "". Each kind of build has its own, so that they do not displace each other.
func programsFolder(args []string) string {
	root := os.Getenv(programsEnv)
	if root == "" {
		return ""
	}
	kind := "tags=" + valueOf(args, "-tags")
	if slices.Contains(args, "-race") {
		kind += ",race"
	}
	return filepath.Join(root, kind)
}

// valueOf returns the argument after a flag, or "".
func valueOf(args []string, flag string) string {
	i := slices.Index(args, flag)
	if i < 0 || i == len(args)-1 {
		return ""
	}
	return args[i+1]
}

// linkOrReuse runs the linker's command line for a package's test program, unless it has kept the result. It returns the linker's CPU time.
func linkOrReuse(pkg string, link []string) (time.Duration, error) {
	folder, id := os.Getenv(programsEnv), actionID(link)
	if folder == "" || id == "" {
		return runProgram(link)
	}
	kept, output := filepath.Join(folder, pkg+".test", id), valueOf(link, "-o")
	if copyProgram(kept, output) == nil {
		return 0, nil
	}
	used, err := runProgram(link)
	if err == nil {
		_ = keepProgram(output, kept) // a full or read-only cache only costs time
	}
	return used, err
}

// actionID returns Go's hash of all that a link depends on: the packages, the flags and the linker. It is the first part of the build ID.
func actionID(link []string) string {
	for _, arg := range link {
		if buildID, ok := strings.CutPrefix(arg, "-buildid="); ok {
			id, _, _ := strings.Cut(buildID, "/")
			return id
		}
	}
	return ""
}

// keepProgram replaces the content of kept's folder by a copy of a program. An interrupted copy never gets the name kept.
func keepProgram(program, kept string) error {
	folder := filepath.Dir(kept)
	if err := os.RemoveAll(folder); err != nil { //nolint:gosec // a folder of the cache
		return err
	}
	if err := os.MkdirAll(folder, 0o700); err != nil { //nolint:gosec // the same
		return err
	}
	unfinished := kept + "." + strconv.Itoa(os.Getpid())
	if err := copyProgram(program, unfinished); err != nil {
		return err
	}
	return os.Rename(unfinished, kept) //nolint:gosec // files of the cache
}

func copyProgram(from, to string) error {
	source, err := os.Open(from) //nolint:gosec // a file of the build
	if err != nil {
		return err
	}
	defer source.Close()
	target, err := os.OpenFile(to, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o755) //nolint:gosec // some tests run their program as another user
	if err != nil {
		return err
	}
	_, err = target.ReadFrom(source)
	return errors.Join(err, target.Close())
}
