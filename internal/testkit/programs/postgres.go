package programs

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"warder/internal/sockets"
	"warder/internal/testkit/memnet"
	"warder/internal/testkit/testcluster"
	"warder/internal/testkit/virtualtime"
)

// Postgres is a real PostgreSQL server. It asks for passwords, offers TLS with a certificate for 127.0.0.1, logs every statement, and
// has a time zone far from UTC. Its superuser "postgres" needs no password.
type Postgres struct {
	Address string // 127.0.0.1:PORT
	Bin     string // the folder with psql
	CAFile  string
	Stop    func() // may be called before the test ends, and more than once
	Crash   func() // like Stop, but without a checkpoint, and without waiting for the standbys

	dir   string
	owner *syscall.Credential // nil unless the test runs as root, which the server refuses
}

// DebianPostgres returns the folder with the programs of Debian's PostgreSQL, which "make deps-test" installs.
func DebianPostgres(t testing.TB) string {
	t.Helper()
	found, _ := filepath.Glob("/usr/lib/postgresql/*/bin/postgres") // the pattern is valid
	if len(found) == 0 {
		t.Fatal("PostgreSQL is missing; run make deps-test")
	}
	return filepath.Dir(found[0])
}

// CurrentPostgres returns the folder with the programs of conda-forge's PostgreSQL.
func CurrentPostgres(t testing.TB) string {
	t.Helper()
	path, err := filepath.EvalSymlinks(Path(t, "postgres"))
	if err != nil {
		t.Fatal(err)
	}
	return filepath.Dir(path)
}

// StartPostgres starts a new server with the programs in bin, and stops it when the test ends. If the test runs as root, the server
// runs as "nobody", who must be able to reach bin.
func StartPostgres(t testing.TB, bin string) *Postgres {
	t.Helper()
	p := newPostgres(t, bin)
	p.createData(t)
	certificate, key := loopbackCertificate(t)
	var err error
	for name, content := range map[string][]byte{
		"server.crt":  certificate,
		"server.key":  key,
		"pg_hba.conf": []byte("host all,replication postgres 127.0.0.1/32 trust\nhost all all 127.0.0.1/32 scram-sha-256\n"),
	} {
		path := filepath.Join(p.dir, "data", name)
		err = errors.Join(err, os.WriteFile(path, content, 0o600), p.handOver(path))
	}
	if err != nil {
		t.Fatal(err)
	}
	p.Start(t)
	return p
}

// StartStandby starts a server that follows p.
func (p *Postgres) StartStandby(t testing.TB) *Postgres {
	t.Helper()
	standby := newPostgres(t, p.Bin)
	standby.Follow(t, p)
	return standby
}

// Follow replaces the data of a stopped server, and starts it as a standby.
func (p *Postgres) Follow(t testing.TB, primary *Postgres) {
	t.Helper()
	if err := os.RemoveAll(filepath.Join(p.dir, "data")); err != nil {
		t.Fatal(err)
	}
	p.run(t, "pg_basebackup", "--pgdata=data", "--dbname=postgres://postgres@"+primary.Address, "--write-recovery-conf", "--checkpoint=fast", "--no-sync")
	p.Start(t)
}

// Promote lets a standby accept writes.
func (p *Postgres) Promote(t testing.TB) {
	t.Helper()
	p.SQL(t, "postgres", "SELECT pg_promote(wait_seconds => 120)")
}

// Upgrade stops the server, converts its data with pg_upgrade, and starts it with the programs in bin.
func (p *Postgres) Upgrade(t testing.TB, bin string) {
	t.Helper()
	p.Stop()
	oldBin := p.Bin
	p.Bin = bin
	p.run(t, "initdb", append(initFlags(), "--pgdata=new", "--auth=trust", "--no-data-checksums")...)
	p.run(t, "/bin/sh", "-c", "mv data old && cp -p old/pg_hba.conf old/server.* . && cp new/pg_hba.conf old")
	p.run(t, "pg_upgrade", "--old-bindir="+oldBin, "--old-datadir=old", "--new-datadir=new", "--username=postgres", "--no-sync")
	p.run(t, "/bin/sh", "-c", "mv pg_hba.conf server.* new && mv new data")
	p.Start(t)
}

func initFlags() []string {
	return []string{"--username=postgres", "--encoding=UTF8", "--locale=C", "--no-sync", "--wal-segsize=1"}
}

func newPostgres(t testing.TB, bin string) *Postgres {
	t.Helper()
	dir, err := os.MkdirTemp("", "postgres") // another user could not enter t.TempDir
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(dir) }) // a leftover harms no test
	p := &Postgres{Address: testcluster.FreeAddress(t), Bin: bin, CAFile: filepath.Join(dir, "data", "server.crt"), dir: dir}
	if os.Getuid() == 0 {
		nobody, err := user.Lookup("nobody")
		if err != nil {
			t.Fatal(err)
		}
		uid, _ := strconv.ParseUint(nobody.Uid, 10, 32) // they are numbers on Unix
		gid, _ := strconv.ParseUint(nobody.Gid, 10, 32)
		p.owner = &syscall.Credential{Uid: uint32(uid), Gid: uint32(gid)}
	}
	if err := p.handOver(dir); err != nil {
		t.Fatal(err)
	}
	return p
}

func (p *Postgres) handOver(path string) error {
	if p.owner == nil {
		return nil
	}
	return os.Chown(path, int(p.owner.Uid), int(p.owner.Gid))
}

func (p *Postgres) command(name string, args ...string) *exec.Cmd {
	if !filepath.IsAbs(name) {
		name = filepath.Join(p.Bin, name)
	}
	command := exec.Command(name, args...)
	command.Dir, command.Env = p.dir, []string{"PATH=" + os.Getenv("PATH"), "HOME=" + p.dir}
	command.SysProcAttr = &syscall.SysProcAttr{Credential: p.owner}
	return command
}

func (p *Postgres) run(t testing.TB, name string, args ...string) {
	t.Helper()
	if output, err := p.command(name, args...).CombinedOutput(); err != nil {
		t.Fatalf("%s: %v\n%s", name, err, output)
	}
}

// Start starts the server again after Stop.
func (p *Postgres) Start(t testing.TB) {
	t.Helper()
	log, err := os.OpenFile(filepath.Join(p.dir, "log"), os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o600)
	if err != nil {
		t.Fatal(err)
	}
	defer log.Close()
	_, port, _ := strings.Cut(p.Address, ":")
	server := p.command("postgres", "-D", "data", "-h", "127.0.0.1", "-p", port, "--unix_socket_directories=", "--ssl=on", "--fsync=off", "--shared_buffers=8MB",
		"--log_statement=all", "--timezone=Pacific/Kiritimati", "--autovacuum=off", "--wal_keep_size=16MB", "--dynamic_shared_memory_type=mmap")
	server.Stdout, server.Stderr = log, log
	if err := server.Start(); err != nil {
		t.Fatal(err)
	}
	p.Stop = sync.OnceFunc(func() { _, _ = server.Process.Signal(syscall.SIGINT), server.Wait() }) // it ends its sessions
	p.Crash = func() { _ = server.Process.Signal(syscall.SIGQUIT); p.Stop() }
	t.Cleanup(p.Stop)
	if memnet.IsVirtual(t) {
		memnet.Route(t, p.Address, sockets.Network{}.Dial)
	}
	const attempts, pause = 6000, 20 * time.Millisecond
	for attempt := 1; ; attempt++ {
		session, err := p.Connect("postgres", "", "postgres")
		if err == nil {
			session.Close()
			return
		}
		if attempt == attempts {
			t.Fatalf("PostgreSQL accepts no connections: %v\n%s", err, p.Log(t))
		}
		virtualtime.SleepRealTime(pause)
	}
}

// Log returns all that the server has logged.
func (p *Postgres) Log(t testing.TB) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(p.dir, "log"))
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// SQL runs each statement in the database as the superuser, and returns the result of the last, as [Session.Query] does.
func (p *Postgres) SQL(t testing.TB, dbname string, statements ...string) (result string) {
	t.Helper()
	session, err := p.Connect("postgres", "", dbname)
	if err != nil {
		t.Fatal(err)
	}
	defer session.Close()
	for _, statement := range statements {
		if result, err = session.Query(statement); err != nil {
			t.Fatalf("%s: %v", statement, err)
		}
	}
	return result
}

// Session is a connection to a server.
type Session struct{ conn *pgconn.PgConn }

// Connect logs in without TLS.
func (p *Postgres) Connect(user, password, dbname string) (Session, error) {
	config, err := pgconn.ParseConfig("postgres://" + p.Address + "?sslmode=disable")
	if err != nil {
		return Session{}, err
	}
	config.User, config.Password, config.Database = user, password, dbname
	conn, err := pgconn.ConnectConfig(context.Background(), config)
	return Session{conn}, err
}

// Query runs statements, and returns all values of their rows, joined by spaces.
func (s Session) Query(statements string) (string, error) {
	results, err := s.conn.Exec(context.Background(), statements).ReadAll()
	var values []string
	for _, result := range results {
		for _, row := range result.Rows {
			for _, value := range row {
				values = append(values, string(value))
			}
		}
	}
	return strings.Join(values, " "), err
}

// Close ends the session.
func (s Session) Close() { _ = s.conn.Close(context.Background()) } // the server may have ended it

// StartPgBouncer starts a pooler with TLS and transaction pooling for p's database shop. It knows only the user postgres, unless the
// settings have "auth_user = postgres".
func (p *Postgres) StartPgBouncer(t testing.TB, settings ...string) *Server {
	t.Helper()
	s, data := newServer(t), filepath.Join(p.dir, "data")
	if p.owner != nil {
		settings = append(settings, "user = nobody")
	}
	users := filepath.Join(p.dir, "users") // where the server's owner can read it
	if err := errors.Join(os.WriteFile(users, []byte(`"postgres" ""`+"\n"), 0o600), p.handOver(users)); err != nil {
		t.Fatal(err)
	}
	lines := append([]string{
		"[databases]", "shop = host=" + strings.Replace(p.Address, ":", " port=", 1),
		"[pgbouncer]", "listen_addr = 127.0.0.1", "listen_port = " + s.port(), "unix_socket_dir =", "pool_mode = transaction",
		"auth_type = scram-sha-256", "auth_file = " + users, "server_login_retry = 0", "client_tls_sslmode = allow",
		"client_tls_cert_file = " + p.CAFile, "client_tls_key_file = " + filepath.Join(data, "server.key"),
	}, settings...)
	s.args = []string{Tool(t, "pgbouncer", "deps-rotation"), s.write(t, "pgbouncer.ini", []byte(strings.Join(lines, "\n")+"\n"))}
	s.Start(t)
	return s
}
