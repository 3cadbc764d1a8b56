package settings

import (
	"encoding/json"
	"path/filepath"

	"warder/cli/internal/failure"
	"warder/internal/durable"
	"warder/internal/usertext"
)

// BotFileName is the name of the [BotFile] in a bot's directory.
const BotFileName = "bot.json"

// BotFile is the content of bot.json. It has what the bot's machine needs, but may not read from the cluster.
type BotFile struct {
	Bot         string   `json:"bot"`
	Credential  string   `json:"credential"`
	Exchange    string   `json:"exchange"`
	Environment string   `json:"environment,omitempty"`
	Address     string   `json:"address,omitempty"` // of the environment, unless it is the default one
	Markets     []string `json:"markets,omitempty"`
	KeyType     string   `json:"keyType,omitempty"` // of the bot's leases, unless it is the default one
	// TakesStakes and ExperimentalNote describe the exchange.
	TakesStakes      bool   `json:"takesStakes,omitempty"`
	ExperimentalNote string `json:"experimentalNote,omitempty"`
	// LoginGrant is set if the exchange wants a login.
	LoginGrant string `json:"loginGrant,omitempty"`
	// FIXGateway is set if the bot can trade only over FIX. It is "HOST:PORT" if the credential has the address.
	FIXGateway string `json:"fixGateway,omitempty"`
	// ForModel means that the bot is an MCP server, or another tool of a language model.
	ForModel bool `json:"forModel,omitempty"`
	// Agent is the agent's address in the printed lines. Bots from releases before 0.3.0 have none.
	Agent string `json:"agent,omitempty"`
	// LeaseKey is the API key of the newest lease, which the agent keeps valid.
	LeaseKey string `json:"leaseKey,omitempty"`
}

func ReadBotFile(dir string) (file BotFile, err error) {
	path := filepath.Join(dir, BotFileName)
	text, err := usertext.ReadFile(path)
	if err == nil {
		err = json.Unmarshal(text, &file)
	}
	if err != nil {
		return file, failure.New(`only "warder bot add" writes it; in another directory, use "warder lease create"`, "read %s: %w", path, err)
	}
	return file, nil
}

func (f BotFile) Write(dir string) error {
	text, err := json.MarshalIndent(f, "", "  ")
	if err == nil {
		err = durable.WriteFile(filepath.Join(dir, BotFileName), append(text, '\n'), 0o600)
	}
	if err != nil {
		return failure.New("check the directory", "write %s: %w", filepath.Join(dir, BotFileName), err)
	}
	return nil
}
