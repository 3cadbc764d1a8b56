package seal

import "crypto"

// SignedByNode calls signedByNode.
func SignedByNode(key crypto.PublicKey, digest, signature []byte) bool {
	return signedByNode(key, digest, signature)
}
