// Package runbook finds the commands in a Markdown page, and compares their real output with the output that the page shows.
package runbook
