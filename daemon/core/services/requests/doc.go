// Package requests serves the audit log, which records every request.
package requests
