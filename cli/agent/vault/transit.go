package vault

import (
	"cmp"
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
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
	Rewrap(context.Context, *warderv1.RewrapRequest) (*warderv1.RewrapResponse, error)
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
		isKnown := slices.Contains(known, field) || field == "name" // hvac repeats the key's name, and the path's counts
		if !isKnown && i.isSet(field) && i.text(field) != fixed[field] {
			return Errorf(http.StatusBadRequest, "Warder's agent does not support the field %.40q", field)
		}
	}
	return nil
}

// Serve implements [Engine].
func (t *Transit) Serve(ctx context.Context, r *Request) (*Response, error) {
	verb, name, _ := strings.Cut(r.Path, "/")
	if r.Operation == Read && verb == "keys" {
		return t.describeKey(ctx, name, cmp.Or(t.Keys[name], t.SigningKeys[name]))
	}
	if r.Operation == Write {
		switch verb {
		case "sign", "verify":
			return t.serveSignature(ctx, r, verb, name)
		case "encrypt", "decrypt", "rewrap":
			return t.serveEncryption(ctx, r, verb, name)
		case "datakey":
			return t.serveDataKey(ctx, r, name)
		}
	}
	return nil, Unsupported("serve more of transit than encrypt, decrypt, rewrap, datakey, sign, verify and reads of keys/KEY; see warder key")
}

// transitResult is the answer to one item.
type transitResult = map[string]any

// itemHandler answers one item. An error with status 400 is the item's fault.
type itemHandler func(context.Context, transitItem) (transitResult, error)

// failedItems has the fields that Vault gives to a failed item of a batch, beside its error and its reference.
var failedItems = map[string]transitResult{"decrypt": {"plaintext": ""}, "sign": {"key_version": 0}, "verify": {"valid": false}}

func (i transitItem) isBatch() bool { return i.isSet("batch_input") }

func (i transitItem) batch() (items []transitItem, _ error) {
	if json.Unmarshal(i["batch_input"], &items) != nil || len(items) == 0 {
		return nil, Errorf(http.StatusBadRequest, "missing batch input to process: batch_input must be a list of objects")
	}
	return items, nil
}

// serveBatch returns a result or an error for each item, in their order. A failure that is not an item's fault fails the whole request.
func serveBatch(ctx context.Context, verb string, items []transitItem, serve itemHandler) ([]transitResult, error) {
	results := make([]transitResult, len(items))
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(batchWorkers)
	for i, item := range items {
		group.Go(func() error {
			result, err := serve(ctx, item)
			if err != nil {
				refusal := toError(err)
				if refusal.Status != http.StatusBadRequest {
					return err
				}
				result = transitResult{"error": refusal.Message}
				maps.Copy(result, failedItems[verb])
			}
			result["reference"] = item.text("reference")
			results[i] = result
			return nil
		})
	}
	return results, group.Wait()
}

// contextWarnings says that a context has no effect. Vault ignores it too, unless the key is derived.
func contextWarnings(items ...transitItem) []string {
	if slices.ContainsFunc(items, func(item transitItem) bool { return item.isSet("context") }) {
		return []string{"context has no effect, because Warder's keys are not derived; associated_data binds a ciphertext to its place"}
	}
	return nil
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
