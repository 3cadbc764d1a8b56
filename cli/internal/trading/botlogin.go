package trading

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"warder/cli/internal/settings"
)

// This file has what differs for bots at exchanges that want a login.

// loginClientLines says what to give the exchange's own libraries. ccxt and freqtrade do not support these exchanges.
func loginClientLines(file settings.BotFile, lease map[string]string, base string) map[string]string {
	labels := map[string]string{"token_file": "content of the token file"}
	if file.LoginGrant == "" {
		labels["api_key"] = "access token"
	} else if file.LoginGrant != "password" {
		labels["api_key"], labels["secret"] = "client ID (app key)", "client secret"
	}
	var lines []string
	for _, name := range slices.Sorted(maps.Keys(lease)) {
		label := cmp.Or(labels[name], strings.ReplaceAll(name, "_", " "))
		lines = append(lines, label+": "+lease[name])
	}
	lines = append(lines, fmt.Sprintf("address: write %s instead of https://, also for the login", base),
		"for a library with fixed addresses, start the bot with: warder agent run --context FILE -- COMMAND")
	return map[string]string{"client": strings.Join(lines, "\n")}
}
