// SPDX-License-Identifier: Apache-2.0

package grant

import (
	"errors"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/output"
	"warder/cli/internal/review"
	"warder/cli/internal/session"
	"warder/internal/lazy"
	"warder/internal/slicesx"
)

var position = lazy.Regexp(`^\d+:\d+: `)

// Put stores a policy that a command has written, and prints the node's doubts about it. For example, Warder cannot know whether a group
// without members is mistyped, or gets members later.
func Put(c *session.Client, request *warderv1.PutPolicyRequest) (*warderv1.PutPolicyResponse, error) {
	reply, err := c.Policies.PutPolicy(c.Context(), request)
	var warnings []string
	for _, warning := range reply.GetWarnings() {
		warnings = slicesx.AppendNew(warnings, position().ReplaceAllString(warning, "")) // the user has not seen the text
	}
	c.LogWarnings(warnings)
	return reply, err
}

// Delete deletes those of some policies that exist, and returns their full names.
func Delete(c *session.Client, namespace string, names ...string) (deleted []string, _ error) {
	for _, name := range names {
		_, err := c.Policies.GetPolicy(client.Linearizable(c.Context()), &warderv1.GetPolicyRequest{Namespace: namespace, Name: name})
		if errors.Is(err, client.ErrNotFound) { // nobody should have to approve its deletion
			continue
		}
		review.PrintSummary(c, "--help", &warderv1.PolicyChange{Namespace: namespace, Name: name})
		_, err = c.Policies.DeletePolicy(c.Context(), &warderv1.DeletePolicyRequest{Namespace: namespace, Name: name})
		if errors.Is(err, client.ErrNotFound) { // the caller may not read policies
			continue
		}
		if err != nil {
			return deleted, err
		}
		deleted = append(deleted, output.FullName(namespace, name))
	}
	return deleted, nil
}
