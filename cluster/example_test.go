package cluster_test

import (
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"net/url"
	"os"
	"time"

	"warder/cluster"
	"warder/cluster/clustertest"
)

// Start the first node of a cluster, and change its state. Further nodes start without Bootstrap, and join by [cluster.Node.Admit].
func Example() {
	dir, err := os.MkdirTemp("", "cluster")
	if err != nil {
		panic(err)
	}
	defer os.RemoveAll(dir)
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		panic(err)
	}
	machine := clustertest.NewMachine() // a map; a program has its own cluster.Machine
	node, err := cluster.Open(cluster.Config{
		ID: "n1", Dir: dir, Machine: machine, Bootstrap: true,
		Listener: listener, Advertise: listener.Addr().String(), TLS: selfSigned("n1"),
	})
	if err != nil {
		panic(err)
	}
	ctx, stop := context.WithCancel(context.Background())
	stopped := make(chan error)
	go func() { stopped <- node.Run(ctx) }()

	// An election can outlast a proposal. After an unknown outcome, repeat only an entry that is safe to apply twice.
	entry := []byte("put colour green")
	_, err = node.Propose(ctx, entry)
	for errors.Is(err, cluster.ErrNoLeader) || errors.Is(err, cluster.ErrOutcomeUnknown) {
		_, err = node.Propose(ctx, entry)
	}
	if err != nil {
		panic(err)
	}
	fmt.Println(machine.Get("colour"))

	stop()
	if err := <-stopped; err != nil && !errors.Is(err, context.Canceled) {
		panic(err)
	}
	// Output: green
}

// selfSigned returns a certificate with a node's ID. With several nodes, one CA must sign all their certificates.
func selfSigned(id string) cluster.TLS {
	public, private, err := ed25519.GenerateKey(nil)
	if err != nil {
		panic(err)
	}
	template := &x509.Certificate{
		URIs:      []*url.URL{{Scheme: "spiffe", Host: "example.org", Path: "/node/" + id}},
		NotBefore: time.Now(), NotAfter: time.Now().Add(24 * time.Hour),
	}
	der, err := x509.CreateCertificate(rand.Reader, template, template, public, private)
	if err != nil {
		panic(err)
	}
	leaf, err := x509.ParseCertificate(der)
	if err != nil {
		panic(err)
	}
	own, roots := &tls.Certificate{Certificate: [][]byte{der}, PrivateKey: private, Leaf: leaf}, x509.NewCertPool()
	roots.AddCert(leaf)
	return cluster.TLS{Certificate: func() *tls.Certificate { return own }, Roots: func() *x509.CertPool { return roots }}
}
