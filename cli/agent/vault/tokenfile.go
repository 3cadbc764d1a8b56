package vault

import (
	"crypto/rand"
	"errors"
	"io/fs"

	"warder/cli/internal/certfile"
	"warder/cli/internal/failure"
	"warder/internal/lazy"
	"warder/internal/usertext"
)

var generatedToken = lazy.Regexp(`^wva\.[A-Z2-7]{26}$`)

// readOrCreateToken keeps the token across restarts, because programs read it only once. It accepts no token that it has not
// generated: that one could be weak, or be valid at a real Vault.
func readOrCreateToken(path string) (string, error) {
	text, err := usertext.ReadFile(path)
	token := string(usertext.Trim(text))
	switch {
	case errors.Is(err, fs.ErrNotExist):
		token = "wva." + rand.Text()
		return token, certfile.WriteNew(path, []byte(token), 0o600)
	case err != nil:
		return "", failure.New("check the path", "--vault-token-file: %w", err)
	case !generatedToken().MatchString(token):
		return "", failure.New("move the file away, or choose another path", "%s does not contain a token of the agent", path)
	}
	return token, certfile.CheckKeyPermissions(path)
}
