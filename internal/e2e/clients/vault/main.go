// Command vault reads secrets with Vault's own client, which VAULT_ADDR and VAULT_TOKEN configure.
//
// Each argument is a path below the mount "secret". For each, the program prints a line like vault.mjs: the version and the fields as
// JSON, or the kind of error.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log"
	"os"

	vault "github.com/hashicorp/vault/api"
)

func main() {
	client, err := vault.NewClient(vault.DefaultConfig())
	if err != nil {
		log.Fatal(err)
	}
	for _, path := range os.Args[1:] {
		secret, err := client.KVv2("secret").Get(context.Background(), path)
		refusal, isRefusal := errors.AsType[*vault.ResponseError](err)
		switch {
		case errors.Is(err, vault.ErrSecretNotFound):
			fmt.Println("status 404")
		case isRefusal:
			fmt.Println("status", refusal.StatusCode)
		case err != nil:
			log.Fatal(err)
		default:
			fields, err := json.Marshal(secret.Data)
			if err != nil {
				log.Fatal(err)
			}
			fmt.Println(secret.VersionMetadata.Version, string(fields))
		}
	}
}
