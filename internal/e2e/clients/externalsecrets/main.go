// Command externalsecrets runs the Vault provider of External Secrets as its controllers do, and prints what each call returns.
// It logs in as the service account shop/web of the cluster in KUBECONFIG. Its arguments are Vault's address and a file with its CA.
package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"os"

	esv1 "github.com/external-secrets/external-secrets/apis/externalsecrets/v1"
	"github.com/external-secrets/external-secrets/apis/externalsecrets/v1alpha1"
	meta "github.com/external-secrets/external-secrets/apis/meta/v1"
	"github.com/external-secrets/external-secrets/pkg/provider/vault"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/config"
)

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

// show leaves out the text of an error, because each server has its own.
func show(call string, result any, err error) {
	switch {
	case errors.Is(err, esv1.NoSecretError{}):
		fmt.Println(call, "no such secret")
	case err != nil:
		fmt.Println(call, "failed")
		log.Println(call, err)
	default:
		fmt.Printf("%s %s\n", call, result)
	}
}

func main() {
	ctx := context.Background()
	store := &esv1.SecretStore{Spec: esv1.SecretStoreSpec{Provider: &esv1.SecretStoreProvider{Vault: &esv1.VaultProvider{
		Server: os.Args[1], CABundle: must(os.ReadFile(os.Args[2])), Path: new("secret"), Version: esv1.VaultKVStoreV2,
		Auth: &esv1.VaultAuth{Kubernetes: &esv1.VaultKubernetesAuth{
			Path: "kubernetes", Role: "web", ServiceAccountRef: &meta.ServiceAccountSelector{Name: "web"},
		}},
	}}}}
	provider := &vault.Provider{NewVaultClient: vault.NewVaultClient}
	secrets := must(provider.NewClient(ctx, store, must(client.New(config.GetConfigOrDie(), client.Options{})), "shop"))
	validity, err := secrets.Validate()
	show("validate", validity, err)

	get := func(ref esv1.ExternalSecretDataRemoteRef) {
		value, err := secrets.GetSecret(ctx, ref)
		show(fmt.Sprintln("get", ref.Key, ref.Property, ref.Version, ref.MetadataPolicy), value, err)
	}
	for _, key := range []string{"shop/db", "shop/none", "bank/db"} {
		get(esv1.ExternalSecretDataRemoteRef{Key: key, Property: "password"})
	}
	get(esv1.ExternalSecretDataRemoteRef{Key: "shop/db", MetadataPolicy: esv1.ExternalSecretMetadataPolicyFetch})
	fields, err := secrets.GetSecretMap(ctx, esv1.ExternalSecretDataRemoteRef{Key: "shop/db"})
	show("extract", fields, err)

	push := func(key, property, value string) v1alpha1.PushSecretData {
		data := v1alpha1.PushSecretData{Match: v1alpha1.PushSecretMatch{
			SecretKey: "value", RemoteRef: v1alpha1.PushSecretRemoteRef{RemoteKey: key, Property: property},
		}}
		show("push "+key, "done", secrets.PushSecret(ctx, &corev1.Secret{Data: map[string][]byte{"value": []byte(value)}}, data))
		get(esv1.ExternalSecretDataRemoteRef{Key: key})
		return data
	}
	push("shop/db", "password", "not managed")
	push("bank/new", "a", "denied")
	push("shop/new", "a", "1")
	first, second := push("shop/new", "a", "2"), push("shop/new", "b", "3")
	get(esv1.ExternalSecretDataRemoteRef{Key: "shop/new", Version: "1"})

	for _, find := range []esv1.ExternalSecretFind{
		{Path: new("shop"), Name: &esv1.FindName{RegExp: "."}}, {Path: new("shop"), Tags: map[string]string{"managed-by": "external-secrets"}},
	} {
		all, err := secrets.GetAllSecrets(ctx, find)
		show("find", all, err)
	}
	for _, data := range []v1alpha1.PushSecretData{first, second, second} {
		show("delete", "done", secrets.DeleteSecret(ctx, data.Match.RemoteRef))
		exists, err := secrets.SecretExists(ctx, first.Match.RemoteRef)
		show("exists", fmt.Sprint(exists), err)
		get(esv1.ExternalSecretDataRemoteRef{Key: "shop/new"})
	}
	push("shop/new", "a", "again")
	show("close", "done", secrets.Close(ctx))
}
