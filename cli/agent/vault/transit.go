package vault

import (
	"cmp"
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/sync/errgroup"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
)

// batchWorkers is how many items of a batch are at the cluster at a time.
const batchWorkers = 16

// Encrypter is the part of warder.v1.EncryptionService that [Transit] needs.
type Encrypter interface {
	Encrypt(context.Context, *warderv1.EncryptRequest) (*warderv1.EncryptResponse, error)
	Decrypt(context.Context, *warderv1.DecryptRequest) (*warderv1.DecryptResponse, error)
}

// Transit is the [Engine] for a part of https://developer.hashicorp.com/vault/api-docs/secret/transit. It holds no key.
type Transit struct {
	Keys        map[string]string // a key's name in Vault -> namespace/name in Warder
	SigningKeys map[string]string // likewise; only these keys sign and verify
	Cluster     Encrypter
	KeyService  KeyService
}

// Type implements [Engine].
func (*Transit) Type() (string, map[string]string) { return "transit", nil }

// Paths implements [Engine].
func (t *Transit) Paths() (paths []string) {
	for name := range t.Keys {
		paths = append(paths, "encrypt/"+name, "decrypt/"+name)
	}
	for name := range t.SigningKeys {
		paths = append(paths, "sign/"+name, "verify/"+name)
	}
	return paths
}

// transitItem is a request's body, or an item of its batch. Clients write null or "" for a field that they do not use.
type transitItem map[string]json.RawMessage

// text returns a field as text, also if it is a number or a boolean: the vault command sends those as strings.
func (i transitItem) text(field string) (text string) {
	if json.Unmarshal(i[field], &text) != nil {
		return string(i[field])
	}
	return text
}

func (i transitItem) isSet(field string) bool {
	return !slices.Contains([]string{"", "false", "0"}, i.text(field))
}

func (i transitItem) bytes(field string) ([]byte, error) {
	data, err := base64.StdEncoding.DecodeString(i.text(field))
	if raw := string(i[field]); err != nil || raw != "" && raw != "null" && raw[0] != '"' {
		return nil, Errorf(http.StatusBadRequest, "%s is not in base64", field)
	}
	return data, nil
}

func (i transitItem) keyVersion() (uint32, error) {
	version, err := strconv.ParseUint(cmp.Or(i.text("key_version"), "0"), 10, 32)
	if err != nil {
		return 0, Errorf(http.StatusBadRequest, "key_version is not the number of a version")
	}
	return uint32(version), nil
}

// checkFields refuses the fields with which the client expects another result than it would get. A fixed field may have only its one value.
func (i transitItem) checkFields(fixed map[string]string, known ...string) error {
	for _, field := range slices.Sorted(maps.Keys(i)) {
		if !slices.Contains(known, field) && i.isSet(field) && i.text(field) != fixed[field] {
			return Errorf(http.StatusBadRequest, "Warder's agent does not support the field %.40q", field)
		}
	}
	return nil
}

func (i transitItem) checkForEncryption() error {
	return i.checkFields(map[string]string{"type": "aes256-gcm96"},
		"plaintext", "ciphertext", "associated_data", "key_version", "context", "reference", "batch_input", "partial_failure_response_code")
}

// Serve implements [Engine].
func (t *Transit) Serve(ctx context.Context, r *Request) (*Response, error) {
	switch verb, name, _ := strings.Cut(r.Path, "/"); {
	case r.Operation == Read && verb == "keys":
		return t.describeKey(ctx, name, cmp.Or(t.Keys[name], t.SigningKeys[name]))
	case r.Operation == Write && (verb == "sign" || verb == "verify"):
		return t.serveSignature(ctx, r, verb, name)
	case r.Operation == Write && (verb == "encrypt" || verb == "decrypt"):
		return t.serveEncryption(ctx, r, verb, name)
	}
	return nil, Unsupported("serve more of transit than encrypt, decrypt, sign, verify and reads of keys/KEY; see warder key")
}

func (t *Transit) serveEncryption(ctx context.Context, r *Request, verb, name string) (*Response, error) {
	if t.Keys[name] == "" {
		return nil, Errorf(http.StatusBadRequest, "encryption key not found: Warder's agent serves only the keys in --vault-key, and creates none")
	}
	var body transitItem
	if err := r.Decode(&body); err != nil {
		return nil, err
	}
	if !body.isSet("batch_input") {
		result, err := t.serveItem(ctx, verb, t.Keys[name], body)
		return &Response{Data: result, Warnings: contextWarnings(body)}, err
	}
	return t.serveBatch(ctx, verb, t.Keys[name], body)
}

// contextWarnings says that a context has no effect. Vault ignores it too, unless the key is derived.
func contextWarnings(items ...transitItem) []string {
	if slices.ContainsFunc(items, func(item transitItem) bool { return item.isSet("context") }) {
		return []string{"context has no effect, because Warder's keys are not derived; associated_data binds a ciphertext to its place"}
	}
	return nil
}

// serveBatch returns a result or an error for each item, in their order. A failure that is not an item's fault fails the whole request.
func (t *Transit) serveBatch(ctx context.Context, verb, key string, body transitItem) (*Response, error) {
	var items []transitItem
	if json.Unmarshal(body["batch_input"], &items) != nil || len(items) == 0 {
		return nil, Errorf(http.StatusBadRequest, "missing batch input to process: batch_input must be a list of objects")
	}
	partialStatus, err := strconv.Atoi(cmp.Or(body.text("partial_failure_response_code"), "400"))
	if err != nil || partialStatus < 200 || partialStatus > 599 {
		return nil, Errorf(http.StatusBadRequest, "partial_failure_response_code must be from 200 to 599")
	}
	if err := body.checkForEncryption(); err != nil {
		return nil, err
	}
	results := make([]map[string]any, len(items))
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(batchWorkers)
	for i, item := range items {
		group.Go(func() (err error) {
			results[i], err = t.serveItem(ctx, verb, key, item)
			if err != nil && toError(err).Status != http.StatusBadRequest {
				return err
			} else if err != nil {
				results[i] = map[string]any{"error": toError(err).Message}
				if verb == "decrypt" {
					results[i]["plaintext"] = "" // as in Vault
				}
			}
			results[i]["reference"] = item.text("reference")
			return nil
		})
	}
	if err := group.Wait(); err != nil {
		return nil, err
	}
	response := &Response{Data: map[string]any{"batch_results": results}, Warnings: contextWarnings(append(items, body)...)}
	for _, field := range []string{"plaintext", "ciphertext", "associated_data", "key_version"} {
		if body.isSet(field) {
			response.Warnings = append(response.Warnings, fmt.Sprintf("%s has no effect beside batch_input, as in Vault; put it into each item", field))
		}
	}
	if !slices.ContainsFunc(results, func(result map[string]any) bool { return result["error"] == nil }) {
		response.Status = http.StatusBadRequest
	} else if slices.ContainsFunc(results, func(result map[string]any) bool { return result["error"] != nil }) {
		response.Status = partialStatus
	}
	return response, nil
}

func (t *Transit) serveItem(ctx context.Context, verb, key string, item transitItem) (map[string]any, error) {
	namespace, name, _ := strings.Cut(key, "/")
	if err := item.checkForEncryption(); err != nil {
		return nil, err
	}
	associated, err := item.bytes("associated_data")
	if err != nil {
		return nil, err
	}
	if verb == "decrypt" {
		if item.text("ciphertext") == "" {
			return nil, Errorf(http.StatusBadRequest, "missing ciphertext to decrypt")
		}
		reply, err := t.Cluster.Decrypt(ctx, &warderv1.DecryptRequest{Namespace: namespace, Name: name, Ciphertext: item.text("ciphertext"), AssociatedData: associated})
		return map[string]any{"plaintext": base64.StdEncoding.EncodeToString(reply.GetPlaintext())}, blameItem(err)
	}
	plaintext, err := item.bytes("plaintext")
	version, badVersion := item.keyVersion()
	switch {
	case err != nil:
		return nil, err
	case item["plaintext"] == nil:
		return nil, Errorf(http.StatusBadRequest, "missing plaintext to encrypt")
	case badVersion != nil:
		return nil, badVersion
	}
	reply, err := t.Cluster.Encrypt(ctx, &warderv1.EncryptRequest{Namespace: namespace, Name: name, Plaintext: plaintext, AssociatedData: associated, KeyVersion: version})
	return map[string]any{"ciphertext": reply.GetCiphertext(), "key_version": reply.GetKeyVersion()}, blameItem(err)
}

// blameItem gives status 400 to the cluster's refusals of a version or a size, as Vault does. After 403, a client would sign in again.
func blameItem(err error) error {
	reasons := []warderv1.Reason{
		warderv1.Reason_REASON_NOT_FOUND, warderv1.Reason_REASON_KEY_DESTROYED, warderv1.Reason_REASON_ILLEGAL_STATE,
		warderv1.Reason_REASON_TOO_LARGE, warderv1.Reason_REASON_LIMIT_REACHED,
	}
	if refusal, ok := errors.AsType[*client.Error](err); ok && slices.Contains(reasons, refusal.Reason) {
		return &Error{http.StatusBadRequest, refusal.Message}
	}
	return err
}
