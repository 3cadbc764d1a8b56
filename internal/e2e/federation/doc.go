// Package federation gives Warder's tokens, SSH certificates and signatures to real programs, on loopback.
// "make e2e SUITE=federation" installs them, and runs the tests.
package federation
