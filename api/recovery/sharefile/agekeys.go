package sharefile

import (
	"errors"
	"fmt"
	"strings"

	"filippo.io/age"
	"filippo.io/age/plugin"
	"filippo.io/age/tag"
)

// ParseRecipient parses a holder's public age key. A plugin's recipient, such as age1yubikey1…, needs that plugin in $PATH.
// The plugin talks to the user through ui. The error never contains the text, which could be a private key.
func ParseRecipient(text string, ui *plugin.ClientUI) (age.Recipient, error) {
	if native, err := age.ParseRecipients(strings.NewReader(text)); err == nil && len(native) == 1 {
		return native[0], nil
	}
	if tagged, err := tag.ParseRecipient(text); err == nil { // a hardware key that needs its plugin only to decrypt
		return tagged, nil
	}
	if external, err := plugin.NewRecipient(text, ui); err == nil {
		return external, nil
	}
	return nil, errors.New("invalid age recipient")
}

// ParseIdentities parses an age identity file, which may contain identities of plugins. The error never contains a key.
func ParseIdentities(file []byte, ui *plugin.ClientUI) ([]age.Identity, error) {
	var identities []age.Identity
	for i, line := range strings.Split(string(file), "\n") {
		if line = strings.TrimSpace(line); line == "" || strings.HasPrefix(line, "#") {
			continue
		}
		if native, err := age.ParseIdentities(strings.NewReader(line)); err == nil {
			identities = append(identities, native...)
		} else if external, err := plugin.NewIdentity(line, ui); err == nil {
			identities = append(identities, external)
		} else {
			return nil, fmt.Errorf("line %d is not an age identity", i+1)
		}
	}
	return identities, nil
}
