package agent

import (
	"fmt"
	"io"
	"os"

	"warder/cli/agent/vaultendpoint"
	"warder/cli/internal/failure"
	"warder/cli/internal/output"
	"warder/cli/internal/session"
)

// checkAuditLog is "warder agent vault --check".
func checkAuditLog(c *session.Client, config vaultendpoint.Config, file string) error {
	var log io.Reader = c.Env.Stdin
	if file != "-" {
		opened, err := os.Open(file) //nolint:gosec // the user names the file
		if err != nil {
			return failure.New("name the file of one of Vault's audit devices, or - for stdin", "--check: %w", err)
		}
		defer opened.Close()
		log = opened
	}
	config.Host, config.Cluster = c.Host(), newCluster(c)
	report, err := vaultendpoint.Check(c.Context(), config, log)
	if err != nil {
		return err
	}
	if len(report.Roles) == 0 {
		return failure.New(`name a log in the format "json", without compression, from a time when your programs ran`,
			"the log has no request that Vault has served for a role")
	}
	if err := c.Show(report, func(t *output.Table) { addCheckRows(t, report) }); err != nil {
		return err
	}
	failing := 0
	for _, role := range report.Roles {
		failing += role.Requests[vaultendpoint.Denied] + role.Requests[vaultendpoint.Missing] + role.Requests[vaultendpoint.NoRoute]
	}
	if failing > 0 {
		return failure.Refusal("take the steps above, and check again", "%s would fail", output.Count(failing, "request"))
	}
	if report.Skipped.Unreadable > 0 {
		return failure.Refusal("remove the lines that are not Vault's entries of up to 16 MiB, and check again",
			"%s cannot be read", output.Count(report.Skipped.Unreadable, "line"))
	}
	return nil
}

func addCheckRows(t *output.Table, report *vaultendpoint.Report) {
	t.Row("ROLE", "WORK", "DENIED", "MISSING", "NO ROUTE")
	for _, role := range report.Roles {
		count := role.Requests
		t.Row(role.Role, count[vaultendpoint.Works], count[vaultendpoint.Denied], count[vaultendpoint.Missing], count[vaultendpoint.NoRoute])
	}
	for _, role := range report.Roles {
		lastHeading := ""
		for _, f := range role.Failures {
			heading := fmt.Sprintf("\n%s: %s: %s\n  next: %s\n", output.Safe(role.Role), f.Outcome, output.Safe(f.Cause), output.Safe(f.Step))
			if heading != lastHeading {
				t.AppendText(heading)
			}
			lastHeading = heading
			t.AppendText(fmt.Sprintf("  %s %s: %d\n", output.Safe(f.Operation), output.Safe(f.Path), f.Count))
		}
	}
	if report.Unnamed > 0 {
		t.AppendText(fmt.Sprintf("\nFurther requests that would fail: %d.\n", report.Unnamed))
	}
	skipped := report.Skipped
	t.AppendText(fmt.Sprintf("\nNot checked: %d that Vault has refused, and %d without a role, such as those of people.\n",
		skipped.Refused, skipped.WithoutRole))
	t.AppendText("The log hashes values, so these are unknown: proofs, names in certificates, settings such as max_versions,\n" +
		"a hash or padding that a client names, and leases and certificates that Vault has issued.\n")
}
