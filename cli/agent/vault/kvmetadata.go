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
	"time"
	"unicode"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
)

// This file has the routes below metadata/ that are about one path.

// describeTimeout is how long a request for metadata waits for the cluster, before it gets only the current version.
const describeTimeout = 5 * time.Second

// Vault's limits for custom_metadata. The lengths are in bytes.
const (
	maxLabels     = 64
	maxLabelKey   = 128
	maxLabelValue = 512
)

// metadata also answers a caller who may only read the value, and then has what comes with that.
func (k *KV) metadata(ctx context.Context, at kvPath) (*Response, error) {
	limited, cancel := context.WithTimeout(ctx, describeTimeout)
	defer cancel()
	description, notDescribed := k.source().describe(limited, at)
	if notDescribed == nil {
		return &Response{Data: describeSecret(description)}, nil
	}
	if errors.Is(notDescribed, ErrMissing) {
		return nil, ErrMissing
	}
	current, err := k.source().read(ctx, at, 0)
	if errors.Is(err, client.ErrPermissionDenied) && !isRefusal(notDescribed) { // the caller may lack only this right
		return nil, notDescribed
	}
	if err != nil {
		return nil, err
	}
	data := describeSecret(&warderv1.GetVaultSecretResponse{
		Versions: []*warderv1.VaultVersion{current.version}, CreatedAt: current.version.GetCreatedAt(), CasRequired: current.origin.RequiresCAS,
	})
	data["custom_metadata"] = current.labels
	warning := "Only the active version is listed. The others need the action credential.read: " + toError(notDescribed).Message
	return &Response{Data: data, Warnings: []string{warning}}, nil
}

func describeSecret(secret *warderv1.GetVaultSecretResponse) map[string]any {
	versions, current, updated := map[uint32]any{}, uint32(0), secret.GetCreatedAt()
	for _, v := range secret.GetVersions() {
		versions[v.GetNumber()], current, updated = describeState(v), v.GetNumber(), v.GetCreatedAt()
	}
	oldest := uint32(0) // Vault says 0 while it has all versions
	if all := secret.GetVersions(); len(all) > 0 && all[0].GetNumber() > 1 {
		oldest = all[0].GetNumber()
	}
	return map[string]any{
		"versions": versions, "current_version": current, "oldest_version": oldest, "custom_metadata": labelsOf(secret.GetLabels()),
		"created_time": secret.GetCreatedAt().AsTime(), "updated_time": updated.AsTime(),
		"cas_required": secret.GetCasRequired(), "delete_version_after": "0s", "max_versions": 0,
	}
}

func describeState(v *warderv1.VaultVersion) map[string]any {
	state := map[string]any{"created_time": v.GetCreatedAt().AsTime(), "deletion_time": "", "destroyed": v.GetDestroyed()}
	if v.GetDeletedAt() != nil {
		state["deletion_time"] = v.GetDeletedAt().AsTime()
	}
	return state
}

// describeVersion returns the metadata that comes with a value.
func describeVersion(v *warderv1.VaultVersion, labels map[string]string) map[string]any {
	metadata := describeState(v)
	metadata["version"], metadata["custom_metadata"] = v.GetNumber(), labels
	return metadata
}

// annotate serves a write or a patch of metadata. The node decides about it even if it sets nothing.
func (d Direct) annotate(ctx context.Context, at kvPath, r *Request) (*Response, error) {
	request, err := readAnnotation(r)
	if err != nil {
		return nil, err
	}
	request.Namespace, request.Mount, request.Path = at.namespace, at.mount, at.path
	for range maxWriteAttempts {
		err = claimName(at, func(name string) error {
			request.Name = name
			_, err := d.vaultSecrets().AnnotateVaultSecret(client.Linearizable(ctx), request)
			return err
		})
		if !errors.Is(err, client.ErrConflict) {
			break
		}
	}
	if errors.Is(err, client.ErrNotFound) {
		return nil, ErrMissing
	}
	return nil, err
}

func readAnnotation(r *Request) (*warderv1.AnnotateVaultSecretRequest, error) {
	var body map[string]json.RawMessage
	if err := r.Decode(&body); err != nil {
		return nil, err
	}
	if number, err := strconv.ParseInt(scalarText(body["max_versions"], "0"), 10, 32); err != nil || number != 0 {
		return nil, Unsupported(`drop old versions by max_versions; an operator sets "warder secret recovery-window"`)
	}
	if !isZeroDuration(scalarText(body["delete_version_after"], "")) {
		return nil, Unsupported(`delete versions by delete_version_after; "warder secret annotate" sets a date for reminders`)
	}
	request := &warderv1.AnnotateVaultSecretRequest{MustExist: r.Operation == Patch}
	if text := scalarText(body["cas_required"], ""); text != "" {
		isRequired, err := strconv.ParseBool(text)
		if err != nil {
			return nil, Errorf(http.StatusBadRequest, `Field validation failed: "cas_required" must be true or false`)
		}
		request.CasRequired = &isRequired
	}
	labels, isGiven := body["custom_metadata"]
	if !isGiven {
		return request, nil
	}
	var err error
	request.ReplaceLabels = r.Operation == Write || string(labels) == "null"
	request.Labels, err = readLabels(labels, r.Operation == Patch)
	return request, err
}

// readLabels returns an empty value for a key that a patch removes.
func readLabels(text json.RawMessage, isPatch bool) (labels []*warderv1.VaultLabel, _ error) {
	const prefix = "custom_metadata validation failed: "
	var given map[string]json.RawMessage
	if json.Unmarshal(text, &given) != nil {
		return nil, Errorf(http.StatusBadRequest, prefix+"it must be an object")
	}
	if len(given) > maxLabels {
		return nil, Errorf(http.StatusBadRequest, prefix+"it can have at most %d keys", maxLabels)
	}
	for _, key := range slices.Sorted(maps.Keys(given)) {
		value := scalarText(given[key], "")
		if digit, isBoolean := map[string]string{"true": "1", "false": "0"}[string(given[key])]; isBoolean { // as Vault stores it
			value = digit
		}
		isRemoval := isPatch && string(given[key]) == "null"
		switch {
		case !isLabelText(key, maxLabelKey):
			return nil, Errorf(http.StatusBadRequest, prefix+"a key needs 1 to %d bytes of printable text", maxLabelKey)
		case isRemoval:
		case !isLabelText(value, maxLabelValue), strings.ContainsAny(string(given[key][:1]), "[{"):
			return nil, Errorf(http.StatusBadRequest, prefix+"the value of %q needs 1 to %d bytes of printable text", key, maxLabelValue)
		}
		labels = append(labels, &warderv1.VaultLabel{Key: key, Value: value})
	}
	return labels, nil
}

func isLabelText(text string, maxLength int) bool {
	return text != "" && len(text) <= maxLength && !strings.ContainsFunc(text, func(c rune) bool { return !unicode.IsPrint(c) })
}

// scalarText returns the content of a JSON string, or any other value as it is written, because Vault's command sends numbers and
// booleans as strings. It returns otherwise for a value that is absent, null or empty.
func scalarText(value json.RawMessage, otherwise string) string {
	text := ""
	if json.Unmarshal(value, &text) != nil {
		text = string(value)
	}
	if text == "" {
		return otherwise
	}
	return text
}
