package vault

import (
	"context"
	"encoding/json"
	"errors"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/internal/vaultorigin"
)

// This file has the writes of the key-value engine that store a value.

// maxWriteAttempts bounds how often a write begins again because another one has come between its steps.
const maxWriteAttempts = 5

var (
	errCheckAndSet = Errorf(http.StatusBadRequest, "check-and-set parameter did not match the current version")
	errOvertaken   = Errorf(http.StatusConflict, "other clients are changing the secret at the same time; try again")
)

func (p kvPath) condition(versions ...uint32) *warderv1.VaultCondition {
	return &warderv1.VaultCondition{Path: p.full(), Versions: versions}
}

type writeHandler func(Direct, context.Context, kvPath, *Request) (*Response, error)

// writeHandlers has the routes that change a secret, by the endpoint of version 2. Version 1 has the endpoint "".
var writeHandlers = map[string]map[Operation]writeHandler{
	"":         {Write: Direct.putVersion1, Delete: Direct.deleteVersion1},
	"data":     {Write: Direct.put, Patch: Direct.patch, Delete: Direct.deleteCurrent},
	"metadata": {Write: Direct.annotate, Patch: Direct.annotate, Delete: Direct.deletePath},
	"delete":   {Write: Direct.deleteVersions},
	"undelete": {Write: Direct.undeleteVersions},
	"destroy":  {Write: Direct.destroyVersions},
	"subkeys":  {},
}

func (k *KV) change(ctx context.Context, mount string, r *Request) (*Response, error) {
	if k.writer == nil {
		return nil, Unsupported(`change secrets unless it runs as a workload; use "warder secret"`)
	}
	endpoint, path := "", r.Path
	if !k.IsVersion1 {
		endpoint, path, _ = strings.Cut(r.Path, "/")
	}
	serve := writeHandlers[endpoint][r.Operation]
	at, isServed := k.locate(mount, path)
	switch {
	case endpoint == "config":
		return nil, Unsupported(`change a mount's settings; write a secret's metadata, or use "warder secret recovery-window"`)
	case writeHandlers[endpoint] == nil, endpoint == "" && !k.IsVersion1:
		return invalidPath(r.Mount), nil
	case serve == nil:
		return nil, Unsupported("serve this method for this path")
	case at.name != "":
		return nil, Unsupported("change a secret that --vault-path maps by its name; map its folder")
	case !isServed:
		return nil, Errorf(http.StatusForbidden, "permission denied: no --vault-path has this folder")
	case !vaultorigin.IsPath(path):
		return nil, Errorf(http.StatusBadRequest, "invalid path: it needs printable text, and no empty part")
	}
	if k.direct == nil {
		defer k.noteWrite(at)
	}
	response, err := serve(*k.writer, ctx, at, r)
	return response, blameWrite(err)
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
	Options kvOptions
}

type kvOptions struct{ CAS *json.Number }

// UnmarshalJSON also accepts an empty list, which is how PHP writes an empty object.
func (o *kvOptions) UnmarshalJSON(text []byte) error {
	if string(text) == "[]" {
		return nil
	}
	return json.Unmarshal(text, (*struct{ CAS *json.Number })(o))
}

// readKVBody returns the data, and the version that the client expects, if any. 0 means that the path must have no version.
func readKVBody(r *Request) (data map[string]json.RawMessage, expected []uint32, _ error) {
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
	return body.Data, []uint32{uint32(number)}, nil
}

func checkData(data map[string]json.RawMessage) error {
	if err := vaultorigin.CheckData(data); err != nil {
		return Errorf(http.StatusBadRequest, "failed to parse JSON input: %s", err)
	}
	return nil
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
	return d.store(ctx, at, data, expected)
}

// patch lets the node merge the data, so the caller needs no right to read.
func (d Direct) patch(ctx context.Context, at kvPath, r *Request) (response *Response, _ error) {
	changes, expected, err := readKVBody(r)
	if err != nil {
		return nil, err
	}
	request := &warderv1.RotateCredentialRequest{IfVault: at.condition(expected...)}
	if request.VaultPatch, err = json.Marshal(changes); err != nil {
		return nil, err
	}
	for range maxWriteAttempts {
		if response, err = d.replace(ctx, at, request); !isOvertaken(err) {
			break
		}
	}
	return response, err
}

// isOvertaken reports whether a write has failed only because of another one.
func isOvertaken(err error) bool {
	return errors.Is(err, client.ErrConflict) && client.Cause(err) != warderv1.ErrorCause_ERROR_CAUSE_OTHER_VAULT_VERSION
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
func (d Direct) store(ctx context.Context, at kvPath, data map[string]json.RawMessage, expected []uint32) (*Response, error) {
	fields, err := at.fields(data)
	if err != nil {
		return nil, err
	}
	condition := at.condition(expected...)
	if slices.Contains(expected, 0) {
		return d.create(ctx, at, fields, condition)
	}
	for range maxWriteAttempts {
		response, notReplaced := d.replace(ctx, at, &warderv1.RotateCredentialRequest{Fields: fields, IfVault: condition})
		if isOvertaken(notReplaced) {
			continue
		}
		isRefused := errors.Is(notReplaced, client.ErrPermissionDenied)
		if !isRefused && !errors.Is(notReplaced, ErrMissing) {
			return response, notReplaced
		}
		response, err := d.create(ctx, at, fields, condition) // a caller may have only the right to create
		switch exists := errors.Is(err, client.ErrAlreadyExists); {
		case exists && isRefused:
			return nil, notReplaced
		case !exists && !isOvertaken(err):
			return response, err
		}
	}
	return nil, errOvertaken
}

// replace sends a request that lacks only the credential's name.
func (d Direct) replace(ctx context.Context, at kvPath, request *warderv1.RotateCredentialRequest) (response *Response, err error) {
	err = at.find(ctx, d, func(name string) error {
		request.Namespace, request.Name = at.namespace, name
		reply, err := d.Credentials.RotateCredential(ctx, request)
		response = written(reply.GetCredential(), reply.GetVaultVersion(), reply.GetVaultLabels())
		return err
	})
	return response, err
}

// create stores the first version of a credential, although the path may have had others.
func (d Direct) create(
	ctx context.Context, at kvPath, fields []*warderv1.SecretField, condition *warderv1.VaultCondition,
) (response *Response, err error) {
	err = claimName(at, func(name string) error {
		request := &warderv1.PutCredentialRequest{Namespace: at.namespace, Name: name, Profile: "static", Fields: fields, IfVault: condition}
		reply, err := d.Credentials.PutCredential(client.Linearizable(ctx), request)
		if needsVersion := slices.Max(append([]uint32{0}, condition.GetVersions()...)) > 0; IsFromOlderNode(err) && !needsVersion {
			request.IfVault = nil
			reply, err = d.Credentials.PutCredential(client.Linearizable(ctx), request)
		}
		number := int64(reply.GetCredential().GetActiveVersion()) + reply.GetVaultOffset()
		response = written(reply.GetCredential(), number, reply.GetVaultLabels())
		return err
	})
	return response, err
}

// claimName calls write for the names that a path's credential can have, until one is free or the path's own.
func claimName(at kvPath, write func(name string) error) error {
	for _, name := range at.names() {
		if err := write(name); client.Cause(err) != warderv1.ErrorCause_ERROR_CAUSE_OTHER_VAULT_PATH {
			return err
		}
	}
	return Errorf(http.StatusBadRequest, "other secrets have the names that this path would get in Warder; choose another path")
}

// written returns the response to a write, which has stored the credential's newest version.
func written(credential *warderv1.Credential, number int64, labels []*warderv1.VaultLabel) *Response {
	version := &warderv1.VaultVersion{Number: uint32(number)} //nolint:gosec // Vault's numbers have 32 bits
	for _, stored := range credential.GetVersions() {
		version.CreatedAt = stored.GetCreatedAt()
	}
	return &Response{Data: describeVersion(version, labelsOf(labels))}
}
