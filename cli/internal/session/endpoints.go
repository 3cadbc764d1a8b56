package session

import (
	"errors"
	"path/filepath"
	"slices"

	"go.yaml.in/yaml/v3"

	"warder/cli/internal/certfile"
	"warder/cli/internal/settings"
	"warder/internal/usertext"
)

// AddEndpoints adds the members' addresses to a context file that lists one of them. Other contexts use a balancer or a forwarded port.
func AddEndpoints(contextFile string, addresses []string) error {
	path, err := filepath.EvalSymlinks(contextFile)
	if err != nil {
		return err
	}
	text, err := usertext.ReadFile(path)
	if err != nil {
		return err
	}
	var listed settings.Context
	var document yaml.Node // keeps the comments
	if err := errors.Join(yaml.Unmarshal(text, &listed), yaml.Unmarshal(text, &document)); err != nil {
		return err
	}
	missing := slices.DeleteFunc(slices.Clone(addresses), func(address string) bool { return slices.Contains(listed.Endpoints, address) })
	if len(missing) == 0 || len(missing) == len(addresses) {
		return nil
	}
	for pair := range slices.Chunk(document.Content[0].Content, 2) {
		for _, address := range missing {
			if pair[0].Value == "endpoints" && address != "" {
				pair[1].Content = append(pair[1].Content, &yaml.Node{Kind: yaml.ScalarNode, Value: address})
			}
		}
	}
	if text, err = yaml.Marshal(&document); err != nil {
		return err
	}
	return certfile.ReplaceShared(path, text)
}
