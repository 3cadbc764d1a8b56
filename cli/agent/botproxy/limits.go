package botproxy

import (
	"context"
	"encoding/json"
	"net/http"
	"slices"
	"strings"

	"google.golang.org/protobuf/encoding/protojson"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
)

// serveLimits says what the bot may still do with each credential for which it has a lease.
func (a *Agent) serveLimits(w http.ResponseWriter, r *http.Request) {
	ctx, cancel := context.WithTimeout(r.Context(), reportTimeout)
	defer cancel()
	names, failure := []string{a.config.Credential}, error(nil)
	for _, lease := range a.leases.inUse() {
		if a.config.Credential != "" && lease.Used.Before(a.started) { // each start of "agent run --env" leaves a lease behind
			continue
		}
		name, err := a.leases.credentialOf(ctx, lease.Lease)
		names = append(names, name)
		if err != nil {
			failure = err
		}
	}
	slices.Sort(names)
	answers := []json.RawMessage{}
	for _, full := range slices.Compact(names) {
		namespace, name, isNamed := strings.Cut(full, "/")
		if !isNamed {
			continue
		}
		allowance, err := client.Service(a.config.Client, warderv1connect.NewAllowanceServiceClient).
			GetAllowance(client.Linearizable(ctx), &warderv1.GetAllowanceRequest{Namespace: namespace, Name: name})
		if client.Reason(err) == warderv1.Reason_REASON_PERMISSION_DENIED {
			allowance, err = &warderv1.GetAllowanceResponse{Credential: full}, nil // the bot may do nothing
		}
		if err != nil {
			a.fail(w, http.StatusServiceUnavailable, "cannot read the limits of "+full+": "+messageWithHint(err))
			return
		}
		text, _ := protojson.Marshal(allowance) // a message that was decoded can be encoded
		answers = append(answers, text)
	}
	if len(answers) == 0 && failure != nil {
		a.fail(w, http.StatusServiceUnavailable, "cannot find the credential of the bot's lease: "+messageWithHint(failure))
		return
	}
	respondJSON(w, http.StatusOK, "  ", map[string]any{"credentials": answers})
}
