package vault

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/base64"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"

	warderv1 "warder/api/warder/v1"
)

// encryptionKey is a key in the cluster.
type encryptionKey struct {
	cluster         Encrypter
	namespace, name string
}

func (t *Transit) encryptionKey(nameInVault string) (encryptionKey, error) {
	namespace, name, isKnown := strings.Cut(t.Keys[nameInVault], "/")
	if !isKnown {
		const message = "encryption key not found: Warder's agent serves only the keys in --vault-key, and creates none"
		return encryptionKey{}, Errorf(http.StatusBadRequest, message)
	}
	return encryptionKey{t.Cluster, namespace, name}, nil
}

func (i transitItem) checkForEncryption() error {
	return i.checkFields(map[string]string{"type": "aes256-gcm96"},
		"plaintext", "ciphertext", "associated_data", "key_version", "context", "reference", "batch_input", "partial_failure_response_code")
}

// serveEncryption answers encrypt/NAME, decrypt/NAME and rewrap/NAME.
func (t *Transit) serveEncryption(ctx context.Context, r *Request, verb, name string) (*Response, error) {
	key, err := t.encryptionKey(name)
	if err != nil {
		return nil, err
	}
	var body transitItem
	if err := r.Decode(&body); err != nil {
		return nil, err
	}
	serve := func(ctx context.Context, item transitItem) (transitResult, error) {
		return key.serveItem(ctx, verb, item)
	}
	if body.isBatch() {
		return serveEncryptionBatch(ctx, verb, body, serve)
	}
	result, err := serve(ctx, body)
	return &Response{Data: result, Warnings: contextWarnings(body)}, err
}

func serveEncryptionBatch(ctx context.Context, verb string, body transitItem, serve itemHandler) (*Response, error) {
	items, err := body.batch()
	if err != nil {
		return nil, err
	}
	partialStatus, err := strconv.Atoi(cmp.Or(body.text("partial_failure_response_code"), "400"))
	if err != nil || partialStatus < 200 || partialStatus > 599 {
		return nil, Errorf(http.StatusBadRequest, "partial_failure_response_code must be from 200 to 599")
	}
	if err := body.checkForEncryption(); err != nil {
		return nil, err
	}
	results, err := serveBatch(ctx, verb, items, serve)
	if err != nil {
		return nil, err
	}
	response := &Response{Data: map[string]any{"batch_results": results}, Warnings: contextWarnings(append(items, body)...)}
	for _, field := range []string{"plaintext", "ciphertext", "associated_data", "key_version"} {
		if body.isSet(field) {
			warning := fmt.Sprintf("%s has no effect beside batch_input, as in Vault; put it into each item", field)
			response.Warnings = append(response.Warnings, warning)
		}
	}
	switch {
	case verb == "rewrap": // Vault reports these failures only in the items
	case !slices.ContainsFunc(results, func(result transitResult) bool { return result["error"] == nil }):
		response.Status = http.StatusBadRequest
	case slices.ContainsFunc(results, func(result transitResult) bool { return result["error"] != nil }):
		response.Status = partialStatus
	}
	return response, nil
}

func (k encryptionKey) serveItem(ctx context.Context, verb string, item transitItem) (transitResult, error) {
	if err := item.checkForEncryption(); err != nil {
		return nil, err
	}
	if verb == "encrypt" {
		if item["plaintext"] == nil {
			return nil, Errorf(http.StatusBadRequest, "missing plaintext to encrypt")
		}
		plaintext, err := item.bytes("plaintext")
		if err != nil {
			return nil, err
		}
		return k.encrypt(ctx, plaintext, item)
	}
	associated, err := item.bytes("associated_data")
	if err != nil {
		return nil, err
	}
	if item.text("ciphertext") == "" {
		return nil, Errorf(http.StatusBadRequest, "missing ciphertext to decrypt")
	}
	if verb == "rewrap" {
		return k.rewrap(ctx, associated, item)
	}
	reply, err := k.cluster.Decrypt(ctx, &warderv1.DecryptRequest{
		Namespace: k.namespace, Name: k.name, Ciphertext: item.text("ciphertext"), AssociatedData: associated,
	})
	return transitResult{"plaintext": base64.StdEncoding.EncodeToString(reply.GetPlaintext())}, blameItem(err)
}

// encrypt takes the key's version and the associated data from the item.
func (k encryptionKey) encrypt(ctx context.Context, plaintext []byte, item transitItem) (transitResult, error) {
	associated, err := item.bytes("associated_data")
	if err != nil {
		return nil, err
	}
	version, err := item.keyVersion()
	if err != nil {
		return nil, err
	}
	reply, err := k.cluster.Encrypt(ctx, &warderv1.EncryptRequest{
		Namespace: k.namespace, Name: k.name, Plaintext: plaintext, AssociatedData: associated, KeyVersion: version,
	})
	return transitResult{"ciphertext": reply.GetCiphertext(), "key_version": reply.GetKeyVersion()}, blameItem(err)
}

func (k encryptionKey) rewrap(ctx context.Context, associated []byte, item transitItem) (transitResult, error) {
	version, err := item.keyVersion()
	if err != nil {
		return nil, err
	}
	reply, err := k.cluster.Rewrap(ctx, &warderv1.RewrapRequest{
		Namespace: k.namespace, Name: k.name, Ciphertext: item.text("ciphertext"), AssociatedData: associated,
	})
	if err != nil {
		return nil, blameItem(err)
	}
	if version != 0 && version != reply.GetKeyVersion() {
		return nil, Errorf(http.StatusBadRequest, "Warder rewraps only to the active version, which is %d", reply.GetKeyVersion())
	}
	return transitResult{"ciphertext": reply.GetCiphertext(), "key_version": reply.GetKeyVersion()}, nil
}

// serveDataKey answers datakey/plaintext/NAME and datakey/wrapped/NAME. The agent draws the key itself, because a node's data keys have
// only one size. Both ways need the action key.encrypt.
func (t *Transit) serveDataKey(ctx context.Context, r *Request, path string) (*Response, error) {
	form, name, _ := strings.Cut(path, "/")
	if form != "plaintext" && form != "wrapped" {
		return nil, Errorf(http.StatusBadRequest, "Invalid path, must be 'plaintext' or 'wrapped'")
	}
	key, err := t.encryptionKey(name)
	if err != nil {
		return nil, err
	}
	var body transitItem
	if err := r.Decode(&body); err != nil {
		return nil, err
	}
	if err := body.checkFields(nil, "bits", "key_version", "context", "associated_data"); err != nil {
		return nil, err
	}
	size, isKnown := map[string]int{"128": 16, "256": 32, "512": 64}[cmp.Or(body.text("bits"), "256")]
	if !isKnown {
		return nil, Errorf(http.StatusBadRequest, "invalid bit length: it must be 128, 256 or 512")
	}
	dataKey := make([]byte, size)
	defer clear(dataKey)
	_, _ = rand.Read(dataKey) // never fails
	result, err := key.encrypt(ctx, dataKey, body)
	if err != nil {
		return nil, err
	}
	if form == "plaintext" {
		result["plaintext"] = base64.StdEncoding.EncodeToString(dataKey)
	}
	return &Response{Data: result, Warnings: contextWarnings(body)}, nil
}
