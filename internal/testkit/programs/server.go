package programs

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"warder/internal/sockets"
	"warder/internal/testkit/memnet"
	"warder/internal/testkit/testcluster"
	"warder/internal/testkit/virtualtime"
)

// Server is a program that listens on loopback until the test ends.
type Server struct {
	Address string // 127.0.0.1:PORT
	Dir     string // its working directory
	Stop    func() // kills it; may be called before the test ends, and more than once

	args, env []string
}

func newServer(t testing.TB) *Server {
	return &Server{Address: testcluster.FreeAddress(t), Dir: t.TempDir()}
}

func rotationProgram(t testing.TB, name string) string {
	t.Helper()
	return Tool(t, filepath.Join("rotation", "bin", name), "deps-rotation")
}

// RotationBin returns the folder with valkey-cli, and with a python that has boto3.
func RotationBin(t testing.TB) string {
	t.Helper()
	return filepath.Dir(rotationProgram(t, "valkey-cli"))
}

// StartValkey starts Valkey. acl is the text of its ACL file; if it is empty, there is no such file.
func StartValkey(t testing.TB, acl string) *Server {
	t.Helper()
	s := newServer(t)
	s.args = []string{rotationProgram(t, "valkey-server"), "--bind", "127.0.0.1", "--port", s.port(), "--save", ""}
	if acl != "" {
		s.args = append(s.args, "--aclfile", s.write(t, "users.acl", []byte(acl)))
	}
	s.Start(t)
	return s
}

// StartMoto starts an imitation of AWS, over HTTP, with some variables of the form NAME=VALUE.
func StartMoto(t testing.TB, env ...string) *Server {
	t.Helper()
	s := newServer(t)
	s.args = []string{rotationProgram(t, "moto_server"), "--host", "127.0.0.1", "--port", s.port()}
	s.env = append(s.AWSVariables(), env...)
	s.Start(t)
	return s
}

// AWSVariables returns the variables that keep an SDK at this server, and away from the metadata service.
func (s *Server) AWSVariables() []string {
	return []string{"AWS_ENDPOINT_URL=http://" + s.Address, "AWS_EC2_METADATA_DISABLED=true", "AWS_DEFAULT_REGION=us-east-1"}
}

func (s *Server) port() string { return strings.TrimPrefix(s.Address, "127.0.0.1:") }

func (s *Server) write(t testing.TB, name string, content []byte) (path string) {
	t.Helper()
	path = filepath.Join(s.Dir, name)
	if err := os.WriteFile(path, content, 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func (s *Server) command(args []string) *exec.Cmd {
	command := exec.Command(args[0], args[1:]...) //nolint:gosec // this package chooses the program
	command.Dir, command.Env = s.Dir, append([]string{"PATH=" + os.Getenv("PATH"), "HOME=" + s.Dir}, s.env...)
	return command
}

// Start starts the server again after Stop.
func (s *Server) Start(t testing.TB) {
	t.Helper()
	log, err := os.OpenFile(filepath.Join(s.Dir, "log"), os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o600)
	if err != nil {
		t.Fatal(err)
	}
	defer log.Close()
	server := s.command(s.args)
	server.Stdout, server.Stderr = log, log
	if err := server.Start(); err != nil {
		t.Fatal(err)
	}
	s.Stop = sync.OnceFunc(func() { _, _ = server.Process.Kill(), server.Wait() })
	t.Cleanup(s.Stop)
	t.Cleanup(func() {
		if t.Failed() {
			text := s.Log(t)
			t.Logf("the log of %s ends with:\n%s", s.args[0], text[max(0, len(text)-1000):])
		}
	})
	if memnet.IsVirtual(t) {
		memnet.Route(t, s.Address, sockets.Network{}.Dial)
	}
	for range 6000 {
		if conn, err := (sockets.Network{}).Dial(context.Background(), "tcp", s.Address); err == nil {
			_ = conn.Close() // nothing was sent
			return
		}
		virtualtime.SleepRealTime(20 * time.Millisecond)
	}
	t.Fatalf("%s accepts no connections:\n%s", s.args[0], s.Log(t))
}

// Log returns the server's output, and the logs among its data.
func (s *Server) Log(t testing.TB) string {
	t.Helper()
	paths, _ := filepath.Glob(filepath.Join(s.Dir, "data", "log-*")) // the pattern is valid
	var all []byte
	for _, path := range append(paths, filepath.Join(s.Dir, "log")) {
		text, err := os.ReadFile(filepath.Clean(path))
		if err != nil {
			t.Fatal(err)
		}
		all = append(all, text...)
	}
	return string(all)
}

// loopbackCertificate returns a self-signed certificate for 127.0.0.1 and its key, in PEM.
func loopbackCertificate(t testing.TB) (certificatePEM, keyPEM []byte) {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	template := &x509.Certificate{
		Subject:   pkix.Name{CommonName: "localhost"}, // node-postgres asks for it at any IP address; Go ignores it
		NotBefore: time.Unix(0, 0), NotAfter: time.Now().AddDate(1, 0, 0),
		IPAddresses: []net.IP{{127, 0, 0, 1}}, IsCA: true, BasicConstraintsValid: true,
	}
	certificate, certificateErr := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	private, keyErr := x509.MarshalPKCS8PrivateKey(key)
	if err := errors.Join(err, certificateErr, keyErr); err != nil {
		t.Fatal(err)
	}
	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: certificate}),
		pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: private})
}
