// SPDX-License-Identifier: Apache-2.0

package grant

import (
	"errors"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/output"
	"warder/cli/internal/review"
	"warder/cli/internal/session"
)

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
