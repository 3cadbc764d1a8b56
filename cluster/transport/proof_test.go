package transport_test

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"io"
	"testing"

	"warder/cluster/clustertest"
	"warder/cluster/transport"
	"warder/internal/testkit/memnet"
)

// echoProver returns the challenge as its proof, and passes each challenge to a channel, if it has one.
type echoProver struct{ challenges chan string }

func (echoProver) Required() bool { return true }

func (echoProver) Ready() <-chan struct{} {
	ready := make(chan struct{})
	close(ready)
	return ready
}

func (p echoProver) Prove(challenge []byte) []byte {
	if p.challenges != nil {
		p.challenges <- string(challenge)
	}
	return challenge
}

func (echoProver) Verify(_ string, _ *x509.Certificate, challenge, proof []byte) error {
	if !bytes.Equal(challenge, proof) {
		return errors.New("wrong proof")
	}
	return nil
}

func TestEachSideOfEachConnectionHasItsOwnChallenge(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		auth, challenges := clustertest.NewCA(t, "example.test").NodeTLS("n1"), make(chan string, 2)
		auth.Prover = echoProver{challenges}
		network, addr := listen(t, auth)
		seen := map[string]bool{}
		for range 2 {
			if _, err := network.Dial(contextFor(t), "n1", addr, transport.Raft); err != nil {
				t.Fatal(err)
			}
			if stream, err := network.Accept(); err != nil || !transport.IsProven(stream.Conn) {
				t.Fatalf("the stream is not proven: %v", err)
			}
			seen[<-challenges], seen[<-challenges] = true, true
		}
		if len(seen) != 4 {
			t.Errorf("got %d different challenges, want 4", len(seen))
		}
	})
}

func FuzzGreeting(f *testing.F) {
	for _, greeting := range []string{"", "\x00\x00\x00", "\x01\x00\x00", "\x00\x00\x01x", "\x00\xff\xffx"} {
		f.Add([]byte(greeting))
	}
	f.Fuzz(func(t *testing.T, greeting []byte) {
		memnet.Test(t, func(t *testing.T) {
			auth := clustertest.NewCA(t, "example.test").NodeTLS("n1")
			auth.Prover = echoProver{}
			_, addr := listen(t, auth)
			conn, err := memnet.DialTLS(t, addr, &tls.Config{
				InsecureSkipVerify: true, NextProtos: []string{"warder-raft/3"}, Certificates: []tls.Certificate{*auth.Certificate()},
			})
			if err != nil {
				t.Fatal(err)
			}
			defer conn.Close()
			_, _ = conn.Write(greeting) // the other side may have closed the connection
			if n, _ := io.CopyN(io.Discard, conn, 1); n > 0 {
				t.Error("a Raft stream is accepted without a valid proof")
			}
		})
	})
}
