// Package profiles holds the built-in profiles. Each has a folder with profile.yaml, its test vectors in vectors.json, and the reviewed list
// of its endpoints in endpoints.txt. Package broker compiles and tests them.
package profiles

import "embed"

// Files has NAME/profile.yaml for each profile. The program contains no test vectors.
//
//go:embed */profile.yaml
var Files embed.FS
