package vault

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/input"
	"warder/internal/vaultorigin"
)

// This file has the writes of the key-value engine. Only callers with sessions of their own can write.

// maxWriteAttempts bounds how often a write begins again because another one has come between its steps.
const maxWriteAttempts = 5

// maxDepth is how deeply a value can be nested.
const maxDepth = 64

var (
	errCheckAndSet   = Errorf(http.StatusBadRequest, "check-and-set parameter did not match the current version")
	errNoCheckAndSet = Errorf(http.StatusBadRequest, "check-and-set parameter required for this call")
	errOvertaken     = Errorf(http.StatusConflict, "other clients are changing the secret at the same time; try again")
)

// kvPath is a secret's place in Vault, and the namespace that has it.
type kvPath struct{ namespace, mount, path string }

func (p kvPath) condition(versions ...uint32) *warderv1.VaultCondition {
	return &warderv1.VaultCondition{Path: p.mount + "/" + p.path, Versions: versions}
}

// written is the version that a write has stored.
type written struct {
	number  int64
	created time.Time
}

func (k *KV) change(ctx context.Context, r *Request) (*Response, error) {
	if k.direct == nil {
		return nil, Unsupported(`change secrets; use "warder credential"`)
	}
	endpoint, path := "", r.Path
	if !k.IsVersion1 {
		endpoint, path, _ = strings.Cut(r.Path, "/")
	}
	serve := k.direct.writeHandler(r.Operation, endpoint, k.IsVersion1)
	if serve == nil {
		return nil, unsupportedWrite(endpoint)
	}
	at := kvPath{k.namespaceOf(path), r.Mount, path}
	switch {
	case k.Listed[path] != "":
		return nil, Unsupported("change a secret that --vault-path maps by its name; map its folder")
	case at.namespace == "":
		return nil, Errorf(http.StatusForbidden, "permission denied: no --vault-path has this folder")
	case !vaultorigin.IsPath(path):
		return nil, Errorf(http.StatusBadRequest, "invalid path: it needs printable text, and no empty part")
	}
	response, err := serve(ctx, at, r)
	return response, blameWrite(err)
}

type writeHandler func(context.Context, kvPath, *Request) (*Response, error)

// writeHandler returns nil for a request that Warder does not serve.
func (d Direct) writeHandler(operation Operation, endpoint string, isVersion1 bool) writeHandler {
	if isVersion1 {
		return map[Operation]writeHandler{Write: d.putVersion1, Delete: d.deleteAll}[operation]
	}
	switch endpoint {
	case "data":
		return map[Operation]writeHandler{Write: d.put, Patch: d.patch, Delete: d.deleteAll}[operation]
	case "metadata":
		return map[Operation]writeHandler{Write: keepDefaultMetadata, Delete: d.deleteAll}[operation]
	case "delete":
		return map[Operation]writeHandler{Write: d.deleteVersions}[operation]
	case "destroy":
		return map[Operation]writeHandler{Write: refuseDestruction}[operation]
	}
	return nil
}

// refuseDestruction does not delete instead, because the client would take a value for destroyed that can be restored.
func refuseDestruction(context.Context, kvPath, *Request) (*Response, error) {
	return nil, Unsupported(`destroy versions; delete the secret, or ask an operator to use "warder secret destroy"`)
}

// keepDefaultMetadata accepts a write of metadata that sets nothing. OpenTofu's provider sends one after each write of a secret.
func keepDefaultMetadata(_ context.Context, _ kvPath, r *Request) (*Response, error) {
	var settings map[string]json.RawMessage
	if err := r.Decode(&settings); err != nil {
		return nil, err
	}
	for _, value := range settings {
		if !slices.Contains([]string{`null`, `false`, `0`, `""`, `"0s"`, `{}`}, string(value)) {
			return nil, unsupportedWrite("metadata")
		}
	}
	return nil, nil
}

func unsupportedWrite(endpoint string) error {
	switch endpoint {
	case "undelete":
		return Unsupported(`undo a deletion; use "warder secret restore"`)
	case "metadata", "config":
		return Unsupported(`change metadata or settings; use "warder secret annotate"`)
	}
	return Unsupported("serve this write; in version 2 of the engine, write below data/")
}

// blameWrite gives status 400 to the refusals that are about the secret. After 403, a client would log in again.
func blameWrite(err error) error {
	switch {
	case client.Cause(err) == warderv1.ErrorCause_ERROR_CAUSE_OTHER_VAULT_VERSION:
		return errCheckAndSet
	case errors.Is(err, client.ErrConflict):
		return errOvertaken
	}
	return blameItem(err)
}

// kvBody is the body of a write in version 2.
type kvBody struct {
	Data    map[string]json.RawMessage
	Options struct{ CAS *json.Number }
}

// readKVBody returns the data, and the version that the client expects, or nil. 0 means that the secret must not exist.
func readKVBody(r *Request) (data map[string]json.RawMessage, expected *uint32, _ error) {
	var body kvBody
	if err := r.Decode(&body); err != nil {
		return nil, nil, err
	}
	if body.Data == nil {
		return nil, nil, Errorf(http.StatusBadRequest, "no data provided")
	}
	if err := checkData(body.Data); err != nil {
		return nil, nil, err
	}
	if body.Options.CAS == nil {
		return body.Data, nil, nil
	}
	number, err := strconv.ParseUint(body.Options.CAS.String(), 10, 32)
	if err != nil {
		return nil, nil, Errorf(http.StatusBadRequest, "error parsing check-and-set parameter")
	}
	return body.Data, new(uint32(number)), nil
}

// checkData refuses values that no read could return, and those whose patch would take long.
func checkData(data map[string]json.RawMessage) error {
	for _, value := range data {
		if !utf8.Valid(value) {
			return Errorf(http.StatusBadRequest, "failed to parse JSON input: it is not UTF-8")
		}
		if depthOf(value) > maxDepth {
			return Errorf(http.StatusBadRequest, "failed to parse JSON input: it has more than %d levels", maxDepth)
		}
	}
	return nil
}

// depthOf returns how deeply valid JSON is nested.
func depthOf(value json.RawMessage) (deepest int) {
	decoder := json.NewDecoder(bytes.NewReader(value))
	decoder.UseNumber()
	for depth := 0; ; deepest = max(deepest, depth) {
		token, err := decoder.Token()
		switch {
		case err != nil:
			return deepest
		case token == json.Delim('{'), token == json.Delim('['):
			depth++
		case token == json.Delim('}'), token == json.Delim(']'):
			depth--
		}
	}
}

func (w written) response(customMetadata map[string]string) *Response {
	return &Response{Data: describeVersion(w.number, w.created, customMetadata)}
}

func (d Direct) putVersion1(ctx context.Context, at kvPath, r *Request) (*Response, error) {
	var data map[string]json.RawMessage
	if err := r.Decode(&data); err != nil {
		return nil, err
	}
	if len(data) == 0 {
		return nil, Errorf(http.StatusBadRequest, "missing data fields")
	}
	if err := checkData(data); err != nil {
		return nil, err
	}
	_, err := d.store(ctx, at, data, nil)
	return nil, err
}

func (d Direct) put(ctx context.Context, at kvPath, r *Request) (*Response, error) {
	data, expected, err := readKVBody(r)
	if err != nil {
		return nil, err
	}
	version, err := d.store(ctx, at, data, expected)
	return version.response(nil), err
}

// patch reads the secret, and stores the result only if nobody has changed the secret meanwhile.
func (d Direct) patch(ctx context.Context, at kvPath, r *Request) (*Response, error) {
	changes, expected, err := readKVBody(r)
	if err != nil {
		return nil, err
	}
	for range maxWriteAttempts {
		active, err := d.at(ctx, at.namespace, at.mount, at.path)
		if err != nil {
			return nil, err
		}
		if expected == nil && active.origin.RequiresCAS {
			return nil, errNoCheckAndSet
		}
		if expected != nil && int64(*expected) != active.number() {
			return nil, errCheckAndSet
		}
		data, err := active.origin.Data(active.Fields)
		if err != nil {
			return nil, Errorf(http.StatusBadRequest, "credential %s: %s", active.name, err)
		}
		fields, err := at.fields(mergePatch(data, changes))
		if err != nil {
			return nil, err
		}
		_, name := input.SplitName(active.name, "")
		version, err := d.replaceNamed(ctx, at, name, fields, uint32(active.number())) //nolint:gosec // Vault's numbers have 32 bits
		if !errors.Is(err, client.ErrConflict) && !errors.Is(err, client.ErrNotFound) {
			return version.response(active.origin.CustomMetadata), err
		}
	}
	return nil, errOvertaken
}

// mergePatch applies a JSON merge patch (RFC 7386, section 2). It changes target, which may be nil.
func mergePatch(target, patch map[string]json.RawMessage) map[string]json.RawMessage {
	if target == nil {
		target = map[string]json.RawMessage{}
	}
	for key, value := range patch {
		var changes, inner map[string]json.RawMessage
		switch err := json.Unmarshal(value, &changes); {
		case err != nil: // it is no object
			target[key] = value
		case changes == nil:
			delete(target, key)
		default:
			_ = json.Unmarshal(target[key], &inner) // an object replaces any other value
			target[key], _ = json.Marshal(mergePatch(inner, changes))
		}
	}
	return target
}

// fields returns the same fields for the same data, so that a client can repeat a write after somebody has approved it.
func (p kvPath) fields(data map[string]json.RawMessage) (fields []*warderv1.SecretField, _ error) {
	texts, err := vaultorigin.Origin{Mount: p.mount, Path: p.path, StoredAs: 1}.Fields(data)
	if err != nil {
		return nil, Errorf(http.StatusBadRequest, "%s", err)
	}
	for _, name := range slices.Sorted(maps.Keys(texts)) {
		fields = append(fields, &warderv1.SecretField{Name: name, Value: []byte(texts[name])})
	}
	return fields, nil
}

// store replaces a secret or creates it. It needs no right to read.
func (d Direct) store(ctx context.Context, at kvPath, data map[string]json.RawMessage, expected *uint32) (written, error) {
	fields, err := at.fields(data)
	if err != nil {
		return written{}, err
	}
	if expected != nil {
		return d.checkAndSet(ctx, at, fields, *expected)
	}
	for range maxWriteAttempts {
		version, notReplaced := d.replace(ctx, at, fields)
		isRefused := errors.Is(notReplaced, client.ErrPermissionDenied)
		if errors.Is(notReplaced, client.ErrConflict) {
			continue
		}
		if !isRefused && !errors.Is(notReplaced, ErrMissing) {
			return version, notReplaced
		}
		version, err := d.create(ctx, at, fields) // a caller may have only the right to create
		switch exists := errors.Is(err, client.ErrAlreadyExists); {
		case exists && isRefused:
			return written{}, notReplaced
		case !exists && !errors.Is(err, client.ErrConflict):
			return version, err
		}
	}
	return written{}, errOvertaken
}

func (d Direct) checkAndSet(ctx context.Context, at kvPath, fields []*warderv1.SecretField, expected uint32) (version written, err error) {
	if expected == 0 {
		version, err = d.create(ctx, at, fields)
	} else {
		version, err = d.replace(ctx, at, fields, expected)
	}
	if errors.Is(err, ErrMissing) || errors.Is(err, client.ErrAlreadyExists) {
		return written{}, errCheckAndSet
	}
	return version, err
}

// changeNamed calls change for the names that a path's secret can have, until one is the secret's. It returns [ErrMissing] if none is.
func (d Direct) changeNamed(ctx context.Context, at kvPath, change func(name string) error) error {
	refusal := ErrMissing
	for i, name := range vaultorigin.Names(at.mount, at.path) {
		switch err := change(name); {
		case errors.Is(err, client.ErrNotFound):
		case errors.Is(err, client.ErrPermissionDenied):
			if i == 0 || d.exists(ctx, at.namespace+"/"+name) { // as for a read
				refusal = err
			}
		default:
			return err
		}
	}
	return refusal
}

func (d Direct) replace(ctx context.Context, at kvPath, fields []*warderv1.SecretField, expected ...uint32) (version written, err error) {
	err = d.changeNamed(ctx, at, func(name string) (err error) {
		version, err = d.replaceNamed(ctx, at, name, fields, expected...)
		return err
	})
	return version, err
}

func (d Direct) replaceNamed(
	ctx context.Context, at kvPath, name string, fields []*warderv1.SecretField, expected ...uint32,
) (written, error) {
	request := &warderv1.RotateCredentialRequest{Namespace: at.namespace, Name: name, Fields: fields, IfVault: at.condition(expected...)}
	reply, err := d.Credentials.RotateCredential(ctx, request)
	return written{reply.GetVaultVersion(), newestTime(reply.GetCredential())}, err
}

// create stores a new secret under the first name that no other path has.
func (d Direct) create(ctx context.Context, at kvPath, fields []*warderv1.SecretField) (written, error) {
	for _, name := range vaultorigin.Names(at.mount, at.path) {
		request := &warderv1.PutCredentialRequest{Namespace: at.namespace, Name: name, Profile: "static", Fields: fields}
		reply, err := d.Credentials.PutCredential(ctx, request)
		if client.Cause(err) != warderv1.ErrorCause_ERROR_CAUSE_OTHER_VAULT_PATH {
			number := int64(reply.GetCredential().GetActiveVersion()) + reply.GetVaultOffset()
			return written{number, newestTime(reply.GetCredential())}, err
		}
	}
	return written{}, Errorf(http.StatusBadRequest, "other secrets have the names that this path would get in Warder; choose another path")
}

func newestTime(credential *warderv1.Credential) (created time.Time) {
	for _, version := range credential.GetVersions() {
		created = version.GetCreatedAt().AsTime()
	}
	return created
}

// deleteAll succeeds for a missing secret, as in Vault.
func (d Direct) deleteAll(ctx context.Context, at kvPath, _ *Request) (*Response, error) {
	if err := d.delete(ctx, at); !errors.Is(err, ErrMissing) {
		return nil, err
	}
	return nil, nil
}

// deleteVersions deletes the whole secret if the client names its active version.
func (d Direct) deleteVersions(ctx context.Context, at kvPath, r *Request) (*Response, error) {
	var body struct{ Versions []json.Number }
	if err := r.Decode(&body); err != nil {
		return nil, err
	}
	var versions []uint32
	for _, text := range body.Versions {
		number, err := strconv.ParseUint(text.String(), 10, 32)
		if err != nil {
			return nil, Errorf(http.StatusBadRequest, `Field validation failed: "versions" must be a list of numbers`)
		}
		versions = append(versions, uint32(number))
	}
	if len(versions) == 0 {
		return nil, Errorf(http.StatusBadRequest, "No version number provided")
	}
	err := d.delete(ctx, at, versions...)
	if errors.Is(err, ErrMissing) { // its versions can still be restored
		return nil, Unsupported(`delete the versions of a deleted secret; use "warder secret destroy"`)
	}
	if client.Cause(err) == warderv1.ErrorCause_ERROR_CAUSE_OTHER_VAULT_VERSION {
		return nil, Unsupported(`delete only older versions; use "warder secret destroy"`)
	}
	return nil, err
}

func (d Direct) delete(ctx context.Context, at kvPath, versions ...uint32) error {
	return d.changeNamed(ctx, at, func(name string) error {
		request := &warderv1.DeleteCredentialRequest{Namespace: at.namespace, Name: name, IfVault: at.condition(versions...)}
		_, err := d.Credentials.DeleteCredential(ctx, request)
		return err
	})
}
