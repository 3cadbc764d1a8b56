// Package certificates tests Warder with real ACME clients, an MQTT broker and a witness. "make certificates" installs them, and runs the tests.
package certificates
