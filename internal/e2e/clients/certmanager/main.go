// Command certmanager runs the Vault issuer of cert-manager as its controllers do, and describes the certificates that it gets.
// It logs in as the service account shop/certs of the cluster in KUBECONFIG. Its arguments are Vault's address, a file with its CA,
// and a file with the root of the mount pki.
package main

import (
	"context"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"log"
	"os"
	"time"

	cmv1 "github.com/cert-manager/cert-manager/pkg/apis/certmanager/v1"
	"github.com/cert-manager/cert-manager/pkg/controller"
	requests "github.com/cert-manager/cert-manager/pkg/controller/certificaterequests/vault"
	"github.com/cert-manager/cert-manager/pkg/issuer/vault"
	"github.com/cert-manager/cert-manager/pkg/util/pki"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/tools/record"
)

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func main() {
	ctx := context.Background()
	options := controller.ContextOptions{Kubeconfig: os.Getenv("KUBECONFIG"), KubernetesAPIQPS: 50, KubernetesAPIBurst: 50}
	shared := must(must(controller.NewContextFactory(ctx, options)).Build("test"))
	shared.Recorder = &record.FakeRecorder{}
	issuer := &cmv1.Issuer{ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: "ca"}}
	issuer.Spec.Vault = &cmv1.VaultIssuer{
		Server: os.Args[1], CABundle: must(os.ReadFile(os.Args[2])), Path: "pki/sign/web",
		Auth: cmv1.VaultAuth{Kubernetes: &cmv1.VaultKubernetesAuth{Role: "certs", ServiceAccountRef: &cmv1.ServiceAccountRef{Name: "certs"}}},
	}
	err := must(vault.NewVault(shared)).Setup(ctx, issuer)
	fmt.Println("ready:", issuer.Status.Conditions[0].Status, err)

	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(must(os.ReadFile(os.Args[3])))
	for _, spec := range []cmv1.CertificateSpec{
		{DNSNames: []string{"api.shop.internal"}},
		{CommonName: "a.shop.internal", DNSNames: []string{"a.shop.internal", "*.b.shop.internal"}, IPAddresses: []string{"10.0.0.1"}},
		{DNSNames: []string{"api.shop.internal"}, Duration: &metav1.Duration{Duration: 2 * time.Hour}},
		{DNSNames: []string{"api.example.org"}},
	} {
		wanted := &cmv1.Certificate{Spec: spec}
		csr := must(pki.EncodeCSR(must(pki.GenerateCSR(wanted)), must(pki.GeneratePrivateKeyForCertificate(wanted))))
		text := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE REQUEST", Bytes: csr})
		request := &cmv1.CertificateRequest{Spec: cmv1.CertificateRequestSpec{Request: text, Duration: spec.Duration}}
		issued := must(requests.NewVault(shared).Sign(ctx, request, issuer))
		if issued == nil {
			fmt.Println(spec.DNSNames, request.Status.Conditions[0].Reason)
			log.Println(request.Status.Conditions[0].Message)
			continue
		}
		chain, issuers := must(pki.DecodeX509CertificateChainBytes(issued.Certificate)), x509.NewCertPool()
		issuers.AppendCertsFromPEM(issued.Certificate)
		leaf := chain[0]
		_, err := leaf.Verify(x509.VerifyOptions{Roots: roots, Intermediates: issuers, DNSName: spec.DNSNames[0]})
		fmt.Println(leaf.Subject.CommonName, leaf.DNSNames, leaf.IPAddresses, leaf.ExtKeyUsage, time.Until(leaf.NotAfter).Round(time.Hour))
		fmt.Println("chain:", len(chain), must(pki.DecodeX509CertificateBytes(issued.CA)).Subject.CommonName, err)
	}
}
