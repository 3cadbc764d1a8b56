package devicekey

import (
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"
)

// parseURI returns the attributes of a PKCS#11 URI. It refuses those that it would ignore, because they might choose another key.
func parseURI(text string) (map[string]string, error) {
	known, attributes := []string{"token", "serial", "model", "manufacturer", "object", "id", "type", "module-path", "pin-source"}, map[string]string{}
	path, query, _ := strings.Cut(strings.TrimPrefix(text, "pkcs11:"), "?")
	for _, part := range slices.Concat(strings.Split(path, ";"), strings.Split(query, "&")) {
		name, escaped, _ := strings.Cut(part, "=")
		value, err := url.PathUnescape(escaped)
		switch {
		case part == "":
			continue
		case name == "pin-value":
			return nil, errors.New("the key's URI must not contain the PIN: name a file with pin-source")
		case err != nil || !slices.Contains(known, name) || value == "" || attributes[name] != "":
			return nil, fmt.Errorf("the key's URI can have these attributes, each once: %s", strings.Join(known, ", "))
		}
		attributes[name] = value
	}
	if attributes["module-path"] == "" || attributes["object"]+attributes["id"] == "" {
		return nil, errors.New("write the key's URI as in pkcs11:token=TOKEN;object=KEY?module-path=LIBRARY&pin-source=FILE")
	}
	return attributes, nil
}
