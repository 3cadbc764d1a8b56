//go:build e2e

package e2e_test

import (
	"cmp"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"warder/internal/testkit/runbook"
	"warder/internal/testkit/testcluster"
)

// site contains the machines that docs/operate describes.
type site struct {
	t           *testing.T
	page        []*runbook.Section
	workstation *testcluster.Machine
	nodes       map[int]*testcluster.Machine // by number, from 1
}

// newSite starts the operator's workstation and three machines on which nothing is configured.
func newSite(t *testing.T, page []*runbook.Section) *site {
	s := &site{t: t, page: page, workstation: testcluster.NewWorkstation(t), nodes: map[int]*testcluster.Machine{}}
	for number := 1; number <= 3; number++ {
		s.nodes[number] = s.workstation.NewServer(t, number)
	}
	return s
}

// configure gives a machine an empty HSM and the configuration file from the page. It changes only what differs between machines.
func (s *site) configure(number int) {
	node := s.nodes[number]
	config := strings.NewReplacer(
		"node-1", node.Name, "10.0.0.1", fmt.Sprint("10.0.0.", number), "/usr/lib/vendor/libpkcs11.so", testcluster.NewSoftHSMWithoutProxy(s.t).Module(),
	).Replace(s.open(setUpTitle).section.Files["yaml"][0])
	if err := os.WriteFile(filepath.Join(node.Dir, "etc/warder/warder.yaml"), []byte(config), 0o644); err != nil {
		s.t.Fatal(err)
	}
	node.InitToken(s.t, "warder-"+node.Name)
}

// newMachine starts a daemon without a cluster, in the place of a destroyed machine.
func (s *site) newMachine(number int) {
	s.nodes[number] = s.workstation.NewServer(s.t, number)
	s.configure(number)
	s.nodes[number].Run(s.t, "systemctl start warder")
}

// save stops the cluster and keeps its data for clone.
func (s *site) save() {
	for _, node := range s.nodes {
		node.Run(s.t, `systemctl stop warder && cp -a --sparse=always /var/lib/warder "$MACHINE/saved"`)
	}
}

// clone starts a copy of a saved site. That is much faster than generating new keys in three HSMs.
func (s *site) clone(t *testing.T) *site {
	c := newSite(t, s.page)
	c.workstation.Run(t, fmt.Sprintf("cp -a %q/. .", s.workstation.Home()))
	for number, node := range c.nodes {
		node.Run(t, fmt.Sprintf(`cd %q && cp -a tokens "$MACHINE" && cp -a etc/warder /etc && cp -a saved /var/lib/warder`, s.nodes[number].Dir))
		node.Run(t, "systemctl start warder")
	}
	c.awaitHealthy()
	return c
}

// await repeats a command that is not from the page, until its output matches a regular expression. It returns the submatches.
func (s *site) await(machine *testcluster.Machine, command, pattern string) (match []string) {
	s.t.Helper()
	s.retry(command+" prints "+pattern, func() error {
		output, _ := machine.TryRun(s.t, command, "")
		if match = regexp.MustCompile(pattern).FindStringSubmatch(output); match == nil {
			return fmt.Errorf("it prints:\n%s", output)
		}
		return nil
	})
	return match
}

// retry pauses between the attempts, because each one starts several processes.
func (s *site) retry(condition string, attempt func() error) {
	s.t.Helper()
	testcluster.Eventually(s.t, condition, time.Minute, func() error {
		err := attempt()
		if err != nil {
			time.Sleep(250 * time.Millisecond)
		}
		return err
	})
}

// awaitHealthy waits until all three nodes vote and report no problem, and checks that they can decrypt the secret from the set-up.
func (s *site) awaitHealthy() {
	s.t.Helper()
	s.await(s.workstation, "warder status", `(https\S+ +node-\d +(leader|follower) .* -\n){3}`)
	for number := range s.nodes {
		s.await(s.workstation, fmt.Sprintf("warder credential show test/kept --reveal --linearizable --endpoint https://10.0.0.%d:8443", number), keptSecret)
	}
}

// reader follows one section of the page, from top to bottom.
type reader struct {
	*site
	section  *runbook.Section
	commands []runbook.Command // the console commands that have not run yet
	inline   []runbook.Command // the complete inline commands that have not run yet
	// node is the number of the machine for commands with the prompt "#". Those with "$" run on the workstation.
	node int
	// values replace placeholders and examples in the commands. IDs in the shown output are added automatically.
	values map[string]string
}

// open returns a reader at the start of a section.
func (s *site) open(title string) *reader {
	at := slices.IndexFunc(s.page, func(section *runbook.Section) bool { return section.Title == title })
	if at < 0 {
		s.t.Fatalf("docs/operate has no section %q", title)
	}
	return s.read(s.page[at])
}

func (s *site) read(section *runbook.Section) *reader {
	return &reader{site: s, section: section, commands: section.Commands, inline: inlineToRun(s.page, section), node: 1, values: map[string]string{}}
}

// inlineToRun returns a section's complete inline commands, except those that only refer to a command in a console block.
func inlineToRun(page []*runbook.Section, section *runbook.Section) (commands []runbook.Command) {
	for _, inline := range section.Inline {
		begins := func(c runbook.Command) bool { return strings.HasPrefix(c.Text+" ", inline.Text+" ") }
		covered := slices.ContainsFunc(page, func(s *runbook.Section) bool { return slices.ContainsFunc(s.Commands, begins) })
		if cmd, complete, _ := lookUpCommand(inline.Text); complete && !covered && !slices.ContainsFunc(commands, begins) {
			socket := cmd.Flag("socket")
			inline.Root = socket != nil && (socket.Changed || socket.DefValue != "" && cmd.Name() != "status") || cmd.Name() == "server"
			commands = append(commands, inline)
		}
	}
	return commands
}

// expect says how a command behaves. The zero value means that it succeeds at once, and that the operator answers "yes" if it asks.
type expect struct {
	exit       int
	eventually bool   // the operator repeats the command until it has this exit code and the output on the page
	endless    bool   // the command runs until the operator interrupts it
	typed      string // what the operator types
}

// run runs the section's console commands up to the next one that contains text, and returns the output of that one.
func (r *reader) run(text string, want expect) string {
	r.t.Helper()
	r.runUntil(text)
	command := r.commands[0]
	r.commands = r.commands[1:]
	return r.execute(command, want)
}

// runUntil runs the section's console commands before the next one that contains text.
func (r *reader) runUntil(text string) {
	r.t.Helper()
	at := r.find(r.commands, text)
	for _, command := range r.commands[:at] {
		r.execute(command, expect{})
	}
	r.commands = r.commands[at:]
}

// runInline runs the inline command that contains text.
func (r *reader) runInline(text string, want expect) string {
	r.t.Helper()
	at := r.find(r.inline, text)
	command := r.inline[at]
	r.inline = slices.Delete(r.inline, at, at+1)
	return r.execute(command, want)
}

func (r *reader) find(commands []runbook.Command, text string) int {
	r.t.Helper()
	at := slices.IndexFunc(commands, func(c runbook.Command) bool { return strings.Contains(c.Text, text) })
	if at < 0 {
		r.t.Fatalf("the section %q has no further command with %q", r.section.Title, text)
	}
	return at
}

// finish runs all commands of the section that have not run yet.
func (r *reader) finish() {
	r.t.Helper()
	for _, command := range slices.Concat(r.commands, r.inline) {
		r.execute(command, expect{})
	}
	r.commands, r.inline = nil, nil
}

// execute runs a command, and checks its exit code and its output.
func (r *reader) execute(command runbook.Command, want expect) (output string) {
	r.t.Helper()
	machine, text := r.workstation, command.Text
	if command.Root {
		machine = r.nodes[r.node]
	}
	for shown, value := range r.values {
		text = strings.ReplaceAll(text, shown, value)
	}
	if want.endless {
		text, want.exit = "timeout --foreground --signal INT 2 "+text, 124 // timeout's exit code if the command was still running
	}
	attempt := func() error {
		var exit int
		output, exit = machine.TryRun(r.t, text, cmp.Or(want.typed, "yes\n"))
		ids, matches := command.Match(output)
		if exit != want.exit || !matches {
			return fmt.Errorf("%s:%d, on %s: %s\ngot exit code %d and:\n%s\nwant exit code %d and:\n%s",
				r.section.Page, command.Line, machine.Name, text, exit, output, want.exit, cmp.Or(strings.Join(command.Output, "\n"), "…"))
		}
		maps.Copy(r.values, ids)
		return nil
	}
	if want.eventually {
		r.retry("the program agrees with the page", attempt)
	} else if err := attempt(); err != nil {
		r.t.Fatal(err)
	}
	r.t.Logf("%s:%d, on %s: %s", r.section.Page, command.Line, machine.Name, text)
	return output
}
