// Package seals tests nodes that local-kms, a TPM with only RSA-2048 and SoftHSM seal. "make e2e SUITE=seals" installs them, and runs the tests.
package seals
