// Package hsm defines what Warder needs from a hardware security module (HSM). The interface [Token] decrypts with root keys, signs
// with the node key, and keeps the key-encryption keys (KEKs) that protect device keys.
//
// Package hsm/pkcs11 implements Token for real HSMs, hsm/awskms for AWS KMS, and hsm/softtoken in software, for development. The
// contract suite in hsm/hsmtest tests all three.
package hsm
