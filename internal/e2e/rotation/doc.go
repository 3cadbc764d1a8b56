// Package rotation tests dynamic secrets and rotation at real servers on loopback.
// "make e2e SUITE=rotation" installs them, and runs the tests.
package rotation
