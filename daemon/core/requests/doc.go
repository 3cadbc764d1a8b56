// Package requests serves the audit log, which records every request. The packages below it are the path of a request: listener accepts it,
// socket or admission may authenticate it, access decides and audits it, and rpc calls its handler.
package requests
