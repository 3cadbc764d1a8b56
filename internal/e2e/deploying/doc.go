// Package deploying tests "warder setup --cluster" through a real sshd, and the Helm chart with the release's image.
// "make e2e SUITE=deploying" runs the tests as root, with mounts, processes and a network of their own.
package deploying
