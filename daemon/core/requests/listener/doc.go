// Package listener accepts connections and limits what callers can use before they are authenticated: connections, memory, time and
// the size of a request.
//
// Clients connect over TLS. The handshake proves that a client has the key of its certificate. Whether the certificate is valid is
// decided later, for each request. Operators on the node's machine use a Unix socket, which accepts only root and the daemon's own
// user. Metrics are served over plain HTTP on a separate address.
//
// Every listener also serves /healthz, /readyz and /readyz/hsm.
package listener
