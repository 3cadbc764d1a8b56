package client_test

import (
	"context"
	"errors"
	"fmt"
	"log"
	"time"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
)

// A workload reads a password. It needs a token for that, which a TokenSource gets and replaces.
func Example() {
	config, stop := exampleCluster() // sets Endpoints and CA; a real program also sets Certificate, see CertificateFiles
	defer stop()
	issuer, err := client.Dial(config)
	if err != nil {
		log.Fatal(err)
	}
	defer issuer.Close()

	config.Token = client.NewTokenSource(issuer, []*warderv1.Grant{{
		Actions:  []string{"credential.reveal"},
		Resource: &warderv1.Resource{Type: "credential", Namespace: "shop", Name: "db"},
	}}, 5*time.Minute).Token
	c, err := client.Dial(config)
	if err != nil {
		log.Fatal(err)
	}
	defer c.Close()

	secret, err := c.Credentials.RevealCredential(context.Background(), &warderv1.RevealCredentialRequest{Namespace: "shop", Name: "db"})
	if err != nil {
		log.Fatal(err)
	}
	for _, field := range secret.GetFields() {
		fmt.Printf("%s has %d bytes\n", field.GetName(), len(field.GetValue()))
	}
	// Output: password has 13 bytes
}

// Test for a reason with errors.Is, and read the details with errors.As.
func ExampleError() {
	config, stop := exampleCluster()
	defer stop()
	c, err := client.Dial(config)
	if err != nil {
		log.Fatal(err)
	}
	defer c.Close()

	_, err = c.Credentials.RevealCredential(context.Background(), &warderv1.RevealCredentialRequest{Namespace: "shop", Name: "queue"})
	fmt.Println(errors.Is(err, client.ErrNotFound))
	if refusal, ok := errors.AsType[*client.Error](err); ok {
		fmt.Println(refusal.Reason, refusal.Message)
	}
	// Output:
	// true
	// REASON_NOT_FOUND no credential shop/queue
}

// The client reads the files for each new connection, so it follows "warder identity renew".
func ExampleCertificateFiles() {
	c, err := client.Dial(client.Config{
		Endpoints:   []string{"https://node-1.example.org:8443", "https://node-2.example.org:8443"},
		CAFile:      "/etc/shop/warder/ca.pem",
		Certificate: client.CertificateFiles("/etc/shop/warder/certificate.pem", "/etc/shop/warder/key.pem"),
	})
	if err != nil {
		log.Fatal(err)
	}
	defer c.Close()
}
