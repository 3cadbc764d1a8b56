// Command oidc ISSUER AUDIENCE verifies the token on its stdin with go-oidc, and prints the subject.
package main

import (
	"context"
	"fmt"
	"io"
	"log"
	"os"
	"strings"

	"github.com/coreos/go-oidc/v3/oidc"
)

func main() {
	text, err := io.ReadAll(os.Stdin)
	if err != nil {
		log.Fatal(err)
	}
	provider, err := oidc.NewProvider(context.Background(), os.Args[1])
	if err != nil {
		log.Fatal(err)
	}
	token, err := provider.Verifier(&oidc.Config{ClientID: os.Args[2]}).Verify(context.Background(), strings.TrimSpace(string(text)))
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(token.Subject)
}
