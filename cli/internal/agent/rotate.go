package agent

import (
	"os/exec"
	"time"

	"github.com/spf13/cobra"

	"warder/cli/agent/rotator"
	"warder/cli/internal/command"
	"warder/cli/internal/failure"
	"warder/cli/internal/session"
)

func newAgentRotateCmd(sess *session.Session) *cobra.Command {
	var limit time.Duration
	cmd := &cobra.Command{
		Use: "rotate SECRET PROGRAM [ARGUMENT…]", Short: "Run your program for each step of a secret's rotations",
		Long: `Keep running, and start PROGRAM whenever a rotation must create, test or revoke a value. First run
"warder rotation source SECRET --program". The program reads one JSON object from stdin, and prints one:

  {"step": "create", "password": "…", …}   {}, or a value of its own: {"value": {"FIELD": "…"}}
  {"step": "test", "value": {…}, …}        {"accepted": true} or {"accepted": false}
  {"step": "revoke", "value": {…}, …}      {}

Without a clear result, it must exit with an error. Each step may run twice. docs/guides/rotation-programs.md has all keys.
Several agents may serve one secret. The command needs the actions rotation.run and credential.reveal.`,
		Example: "  warder agent rotate shop/cache -- ./valkey.py",
		RunE: sess.CallWithName(func(c *session.Client, namespace, name string) error {
			if _, err := exec.LookPath(c.Args[1]); err != nil {
				return failure.New("check the program's path and permissions", "%w", err)
			}
			if limit < time.Second || limit > 10*time.Minute {
				return failure.New("choose a time from 1s to 10m", "--step-timeout %s is out of range", limit)
			}
			lockStderr(sess)
			cluster, err := dialLasting(c)
			if err != nil {
				return err
			}
			defer cluster.Close()
			return rotator.Run(c.Context(), rotator.Config{
				Host: c.Host(), Cluster: cluster, Namespace: namespace, Name: name, Command: c.Args[1:], StepTimeout: limit,
			})
		}),
	}
	command.DurationVar(cmd.Flags(), &limit, "step-timeout", 30*time.Second, "time after which the program is killed, from 1s to 10m")
	return cmd
}
