// Command release builds the files of a release of Warder. "make release" runs it, and docs/reference/release.md lists the files.
//
// The bytes of the files depend only on the source, the compilers, the Debian packages for the image, and the -time flag.
//
// The command is a module of its own, so that its libraries are not dependencies of the daemon.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"strings"
	"syscall"
	"time"
)

func main() {
	if err := run(); err != nil {
		fmt.Fprintln(os.Stderr, "release:", err)
		os.Exit(1)
	}
}

func run() error {
	r := release{programs: map[string]program{}}
	flag.StringVar(&r.source, "source", "", "directory with Warder's source")
	flag.StringVar(&r.debian, "debian", "", "directory with the Debian packages for the image, as download-packages writes it")
	flag.StringVar(&r.out, "out", "", "new directory for the release")
	flag.StringVar(&r.key, "key", "", "file with the SSH key that signs the checksums (default: no signature)")
	flag.StringVar(&r.only, "file", "", "name of the only file to build (default: all)")
	flag.StringVar(&r.prebuilt, "program", "", "for tests: put this program into the image, and leave out other architectures")
	seconds := flag.Int64("time", 0, "time of all files, in seconds since 1970")
	flag.Parse()
	if !filepath.IsAbs(r.source) || !filepath.IsAbs(r.debian) || !filepath.IsAbs(r.out) || *seconds <= 0 {
		return errors.New("give -time, and absolute paths for -source, -debian and -out; or run make release")
	}
	if r.prebuilt != "" && (r.key != "" || !strings.HasSuffix(r.only, "_image.tar")) {
		return errors.New("-program builds only an image without a signature: name it with -file, and leave out -key")
	}
	r.time = time.Unix(*seconds, 0).UTC()

	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	err := os.Mkdir(r.out, 0o755) // fails if the directory exists: the release must not sign files that it did not write
	if err != nil {
		return err
	}
	if r.work, err = os.MkdirTemp("", "warder-release-"); err != nil {
		return err
	}
	return errors.Join(r.build(ctx), os.RemoveAll(r.work))
}
