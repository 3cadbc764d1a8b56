package programs

import (
	"errors"
	"io"
	"math"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
)

var (
	// newData has a tar file with the result of initdb for each folder of programs. The files have no names, so they end with the process.
	newData sync.Map
	// testsWithPostgres has the names of the top-level tests that have started a server.
	testsWithPostgres sync.Map
)

// createData creates the folder "data". A test's first server gets a copy, which is much cheaper than initdb. Its further servers do not,
// because Warder tells servers apart by the system identifier that initdb chooses.
func (p *Postgres) createData(t testing.TB) {
	t.Helper()
	test, _, _ := strings.Cut(t.Name(), "/")
	_, isFurther := testsWithPostgres.LoadOrStore(test, true)
	saved, _ := newData.Load(p.Bin)
	if file, ok := saved.(*os.File); ok && !isFurther {
		unpack := p.command("/bin/sh", "-c", "tar -xf -")
		unpack.Stdin = io.NewSectionReader(file, 0, math.MaxInt64)
		if output, err := unpack.CombinedOutput(); err != nil {
			t.Fatalf("tar: %v\n%s", err, output)
		}
		return
	}
	p.run(t, "initdb", append(initFlags(), "--pgdata=data", "--auth=reject")...)
	if !isFurther {
		p.saveData(t)
	}
}

func (p *Postgres) saveData(t testing.TB) {
	t.Helper()
	p.run(t, "/bin/sh", "-c", "tar -cf data.tar data")
	path := filepath.Join(p.dir, "data.tar")
	file, err := os.Open(path)
	if err := errors.Join(err, os.Remove(path)); err != nil {
		t.Fatal(err)
	}
	newData.Store(p.Bin, file)
}
