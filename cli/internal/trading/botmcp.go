package trading

import (
	"context"
	"encoding/json"
	"fmt"
	"hash/crc32"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"warder/cli/internal/input"
	"warder/cli/internal/nodejs"
	"warder/cli/internal/output"
	"warder/cli/internal/session"
	"warder/cli/internal/settings"
)

// modelCertificateTTL lets an MCP server rest for two months: its agent runs only with it, and renews the certificate when a third is left.
const modelCertificateTTL = 180 * output.Day

// modelAddress returns the address of a model's agent. Its client starts it at any time, so it must leave the ports of other bots free.
func modelAddress(bot string) string {
	return fmt.Sprint("127.0.0.1:", 18000+crc32.ChecksumIEEE([]byte(bot))%1000)
}

// mcpServer is an entry of "mcpServers" in the configuration of a model's client.
type mcpServer struct {
	Command string   `json:"command"`
	Args    []string `json:"args"`
}

// addMCPServer adds the entry that starts the bot's server. It has no lease: the agent creates one at each start.
func (s *botSetup) addMCPServer(ctx context.Context, sess *session.Session, file settings.BotFile) error {
	program, err := ownProgram()
	if err != nil {
		return fmt.Errorf("find the path of this program: %w", err)
	}
	contextFile, err := filepath.Abs(s.Context) // a client starts its servers in any directory
	if err != nil {
		return err
	}
	args := []string{"agent", "run", "--context", contextFile}
	prefix := strings.ToUpper(strings.ReplaceAll(file.Exchange, "-", "_")) + "_"
	for _, field := range slices.Sorted(maps.Keys(s.Lease.Fields)) {
		names := []string{strings.ToUpper(field)}
		if field == "secret" { // servers differ
			names = []string{"SECRET_KEY", "API_SECRET"}
		}
		for _, name := range names {
			args = append(args, "--env="+prefix+name+"={"+field+"}")
		}
	}
	s.Next = []string{"add the entry below to the configuration of your model's client, and remove the real key from it"}
	server := s.hints.GetMcpServer()
	if len(server) == 0 {
		server = []string{"COMMAND"}
		s.Next = append(s.Next, "replace COMMAND by the command and arguments of your MCP server, and check the names of its variables")
	}
	s.Next = append(s.Next, "a model with a shell can run warder as you; docs/guides/models.md says how to keep it from lifting its limit")
	s.Next = append(s.Next, "tell the model that http://"+file.Agent+"/limits shows what it may do")
	_, name := input.SplitName(file.Bot, "")
	s.MCPServers = map[string]mcpServer{name: {program, slices.Concat(args, []string{"--"}, server)}}
	if warning := nodejs.ProxyWarning(ctx, sess.Getenv("PATH")); warning != "" {
		s.Warnings = append(s.Warnings, warning)
		sess.LogWarnings([]string{warning})
	}
	return nil
}

// ownProgram returns the absolute path of this program, because a client's search path can differ from the shell's. It prefers a link in
// the search path, which outlasts an upgrade.
func ownProgram() (string, error) {
	running, err := os.Executable()
	if err != nil {
		return "", err
	}
	linked, _ := exec.LookPath("warder") // then it is empty, and names no file
	if target, err := filepath.EvalSymlinks(linked); err == nil && target == running && filepath.IsAbs(linked) {
		return linked, nil
	}
	return running, nil
}

// mcpText returns the entry for people, or "". "warder bot connect" adds its lease, for a server that cannot read one from variables.
func (s *botSetup) mcpText() string {
	var text strings.Builder
	quote := func(words ...string) string {
		list, _ := json.Marshal(words) // cannot fail for strings
		return strings.ReplaceAll(string(list[1:len(list)-1]), `","`, `", "`)
	}
	for name, server := range s.MCPServers {
		flags, command := slices.Index(server.Args, "--context")+2, slices.Index(server.Args, "--")
		lines := []string{quote(server.Args[:flags]...)}
		for _, variable := range server.Args[flags:command] {
			lines = append(lines, quote(variable))
		}
		lines = append(lines, quote(server.Args[command:]...))
		fmt.Fprintf(&text, "\n\"mcpServers\": {\n    %s: {\n        \"command\": %s,\n        \"args\": [\n            %s\n        ]\n    }\n}\n",
			quote(name), quote(server.Command), strings.Join(lines, ",\n            "))
		if s.limit == nil {
			text.WriteString("\nonly for a server that takes its key in another way; this lease ends 30 days after its last use:\n")
			for _, field := range slices.Sorted(maps.Keys(s.Lease.Fields)) {
				fmt.Fprintf(&text, "    %s: %s\n", field, s.Lease.Fields[field])
			}
		}
	}
	return output.Escape(text.String()) // a stored profile can choose the command
}
