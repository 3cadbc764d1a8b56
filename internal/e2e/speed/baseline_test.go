//go:build e2e

package speed_test

import (
	"bufio"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math/big"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"
	"google.golang.org/protobuf/encoding/protowire"

	"warder/internal/testkit/testcluster"
)

// plainServerEnv is the environment variable that makes this program run the plain server. Its value is the path of the CA certificate
// that signed the clients' certificates.
const plainServerEnv = "WARDER_E2E_PLAIN_SERVER"

// startPlainServer starts the baseline for requests: a net/http server with mutual TLS 1.3 that answers every request with the same 256
// bytes.
func startPlainServer(t testing.TB, cluster *testcluster.Cluster) *server {
	t.Helper()
	return startServer(t, plainServerEnv, filepath.Join(cluster.Dir, "operator", "ca.pem"))
}

// startServer starts this program again as another server: see TestMain.
func startServer(t testing.TB, env, value string) *server {
	t.Helper()
	child := exec.CommandContext(t.Context(), os.Args[0])
	child.Env = append(os.Environ(), env+"="+value)
	child.Stderr = os.Stderr
	in, inErr := child.StdinPipe()
	out, outErr := child.StdoutPipe()
	if err := errors.Join(inErr, outErr, child.Start()); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = in.Close(); _ = child.Wait() }) // it exits when its input is closed
	address, err := bufio.NewReader(out).ReadString('\n')
	if err != nil {
		t.Fatalf("the server of %s does not start: %v", env, err)
	}
	return &server{address: strings.TrimSpace(address), pid: child.Process.Pid}
}

// runPlainServer writes its address to out, and serves until in is closed. For gRPC clients, the response is a message with one unknown
// field, which every message type accepts.
func runPlainServer(in io.Reader, out io.Writer) error {
	ca, err := os.ReadFile(os.Getenv(plainServerEnv))
	if err != nil {
		return err
	}
	clientCAs := x509.NewCertPool()
	clientCAs.AppendCertsFromPEM(ca)
	certificate, err := selfSigned()
	if err != nil {
		return err
	}
	listener, err := tls.Listen("tcp", "127.0.0.1:0", &tls.Config{
		MinVersion: tls.VersionTLS13, ClientAuth: tls.RequireAndVerifyClientCert, ClientCAs: clientCAs, Certificates: []tls.Certificate{certificate},
		NextProtos: []string{"h2", "http/1.1"},
	})
	if err != nil {
		return err
	}
	body := make([]byte, 256)
	message := protowire.AppendBytes(protowire.AppendTag(nil, 1000, protowire.BytesType), body[:250])
	grpcBody := append(binary.BigEndian.AppendUint32([]byte{0}, uint32(len(message))), message...)
	plain := &http.Server{ReadHeaderTimeout: time.Minute, Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if _, err := io.Copy(io.Discard, r.Body); err != nil {
			return
		}
		if r.ProtoMajor == 1 {
			_, _ = w.Write(body) // the client may have disconnected
			return
		}
		w.Header()["Content-Type"], w.Header()["Trailer"] = []string{"application/grpc+proto"}, []string{"Grpc-Status"}
		_, _ = w.Write(grpcBody) // the client may have disconnected
		w.Header()["Grpc-Status"] = []string{"0"}
	})}
	return serveUntilClosed(plain, listener, in, out)
}

// serveUntilClosed writes the listener's address to out, and serves until in is closed.
func serveUntilClosed(s *http.Server, listener net.Listener, in io.Reader, out io.Writer) error {
	fmt.Fprintln(out, listener.Addr())
	go func() {
		_, _ = io.Copy(io.Discard, in)
		_ = s.Close()
	}()
	if err := s.Serve(listener); !errors.Is(err, http.ErrServerClosed) {
		return err
	}
	return nil
}

func selfSigned(names ...string) (tls.Certificate, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return tls.Certificate{}, err
	}
	template := &x509.Certificate{SerialNumber: big.NewInt(1), DNSNames: names, NotAfter: time.Now().Add(time.Hour)}
	der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	return tls.Certificate{Certificate: [][]byte{der}, PrivateKey: key}, err
}

// measureSignature returns the CPU time of one Ed25519 signature, in microseconds.
func measureSignature(t testing.TB, duration time.Duration) float64 {
	t.Helper()
	_, key, err := ed25519.GenerateKey(rand.Reader)
	expectNoError(t, err)
	message, before, count := make([]byte, 256), ownCPUTime(t), 0
	for start := time.Now(); time.Since(start) < duration; count++ {
		ed25519.Sign(key, message)
	}
	return (ownCPUTime(t) - before).Seconds() * 1e6 / float64(count)
}

// measureSync returns the median time in µs to overwrite 300 bytes and call fdatasync, at a rate per second. No durable record can cost less.
func measureSync(t testing.TB, rate int, duration time.Duration) float64 {
	t.Helper()
	file, err := os.Create(filepath.Join(t.TempDir(), "sync-baseline"))
	expectNoError(t, err)
	defer file.Close()
	record, interval := make([]byte, 300), time.Second/time.Duration(rate)
	count := int(duration / interval)
	_, err = file.Write(make([]byte, count*len(record)))
	expectNoError(t, errors.Join(err, file.Sync()))
	timers, closeTimers := newPreciseTimers(t, 1)
	defer closeTimers()
	var times []float64
	for i, start := 0, time.Now(); i < count; i++ {
		expectNoError(t, timers[0].sleepUntil(start.Add(time.Duration(i)*interval)))
		began := time.Now()
		_, err := file.WriteAt(record, int64(i*len(record)))
		expectNoError(t, errors.Join(err, unix.Fdatasync(int(file.Fd()))))
		times = append(times, time.Since(began).Seconds()*1e6)
	}
	return median(times)
}

// measureDisk returns how many appends of 300 bytes, each followed by fdatasync, one writer makes per second.
func measureDisk(t testing.TB, dir string, duration time.Duration) float64 {
	t.Helper()
	file, err := os.OpenFile(filepath.Join(dir, "disk-baseline"), os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o600)
	expectNoError(t, err)
	defer os.Remove(file.Name())
	defer file.Close()
	record, count, start := make([]byte, 300), 0, time.Now()
	for ; time.Since(start) < duration; count++ {
		_, err := file.Write(record)
		expectNoError(t, err)
		expectNoError(t, unix.Fdatasync(int(file.Fd())))
	}
	return float64(count) / time.Since(start).Seconds()
}

// ownCPUTime returns the CPU time that this process has used.
func ownCPUTime(t testing.TB) time.Duration {
	t.Helper()
	runtime.GC() // otherwise the next measurement includes the garbage of the previous one
	var used unix.Rusage
	expectNoError(t, unix.Getrusage(unix.RUSAGE_SELF, &used))
	return time.Duration(used.Utime.Nano() + used.Stime.Nano())
}
