package testcluster

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"
)

const access, secret = "e2e-access", "e2e-secret"

// S3 is a real S3 server (versitygw) with one bucket. It verifies the signature of each request.
type S3 struct {
	Address         string // host:port
	Location        string // as in backup.destination
	CredentialsFile string
	Dir             string // the folder in which the server keeps the location's files

	arguments []string
	server    *exec.Cmd
}

// StartS3 starts a server, which runs until the test ends.
func StartS3(t testing.TB) *S3 {
	t.Helper()
	root, address := t.TempDir(), FreeAddress(t)
	s := &S3{
		Address: address, Location: "s3://backups/prod?endpoint=http://" + address,
		CredentialsFile: filepath.Join(t.TempDir(), "credentials"), Dir: filepath.Join(root, "backups", "prod"),
	}
	if err := os.Mkdir(filepath.Dir(s.Dir), 0o700); err != nil {
		t.Fatal(err)
	}
	s.arguments = []string{"--port", address, "--quiet", "posix", "--sidecar", t.TempDir(), "--versioning-dir", t.TempDir(), root}
	s.start(t, secret)
	return s
}

// ReplaceKey restarts the server with another key, and writes that to the credentials file.
func (s *S3) ReplaceKey(t testing.TB) {
	t.Helper()
	must(t, s.server.Process.Kill())
	_ = s.server.Wait() // it was killed
	s.start(t, "another-"+secret)
}

func (s *S3) start(t testing.TB, key string) {
	t.Helper()
	replaceFile(t, s.CredentialsFile, fmt.Sprintf("[default]\naws_access_key_id = %s\naws_secret_access_key = %s\n", access, key))
	program := filepath.Join(moduleDir(t, "warder"), ".build", "bin", "versitygw")
	server := exec.CommandContext(t.Context(), program, append([]string{"--access", access, "--secret", key}, s.arguments...)...)
	s.server = server
	if err := server.Start(); err != nil {
		t.Fatalf("start the S3 server: %v; run: make deps-s3", err)
	}
	t.Cleanup(func() { _ = server.Wait() }) // the end of the test kills it
	Eventually(t, "the S3 server listens", time.Minute, func() error {
		conn, err := net.Dial("tcp", s.Address)
		if err != nil {
			return err
		}
		return conn.Close()
	})
}

// Config returns the configuration lines with which a node writes its backups to the server.
func (s *S3) Config() string {
	return fmt.Sprintf("backup:\n  destination: %s\n  credentials_file: %s\n", s.Location, s.CredentialsFile)
}

// KeepVersions makes the bucket keep the content of the files that are deleted from now on.
func (s *S3) KeepVersions(t testing.TB) {
	t.Helper()
	client, err := minio.New(s.Address, &minio.Options{Creds: credentials.NewStaticV4(access, secret, "")})
	if err == nil {
		err = client.EnableVersioning(t.Context(), "backups")
	}
	if err != nil {
		t.Fatal(err)
	}
}
