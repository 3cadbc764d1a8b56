// Package certificates tests Warder with real ACME clients, an MQTT broker and a witness.
// "make e2e SUITE=certificates" installs them, and runs the tests.
package certificates
