package cli

import (
	"bufio"
	"context"
	"fmt"
	"strconv"
	"strings"

	"warder/api/client"
)

// offerRecoverySetup runs after "operator init". At a terminal it offers to set up recovery. Otherwise it prints the command.
func (a *app) offerRecoverySetup(ctx context.Context, node *client.Client, socket string) error {
	a.logf("\nUntil you set up recovery, the cluster has no backups, and losing all HSMs or all disks loses every secret.")
	setup, wanted := a.askForRecoverySetup()
	if !wanted {
		a.logf("Set it up with: warder recovery setup --socket %s --threshold 2 --holder NAME --holder NAME --holder NAME --out DIRECTORY", socket)
		return nil
	}
	err := a.waitUntilReady(ctx, node)
	if err == nil {
		err = a.setUpRecovery(ctx, node, setup)
	}
	if err != nil {
		return fmt.Errorf("the cluster is created, but you must still run warder recovery setup: %w", err)
	}
	return nil
}

// askForRecoverySetup asks the user for the choices of a set-up. wanted is false if the user declines or cannot be asked.
func (a *app) askForRecoverySetup() (setup recoverySetup, wanted bool) {
	_, canAnswer := a.terminalFD(a.env.Stdin)
	_, canRead := a.terminalFD(a.env.Stderr)
	if !canAnswer || !canRead || a.flags.format == "json" {
		return recoverySetup{}, false
	}
	lines := bufio.NewScanner(a.env.Stdin)
	ask := func(question string) string {
		fmt.Fprint(a.env.Stderr, question+" ")
		lines.Scan() // at the end of the input, the answer is empty
		return strings.TrimSpace(lines.Text())
	}
	askAndCompare := func(question, word string) bool {
		answer := strings.ToLower(ask(question))
		return answer == word || answer == word[:1]
	}
	if !askAndCompare("Set up recovery now? [y/N]", "yes") {
		return recoverySetup{}, false
	}
	a.logf("Each holder gets a share of the recovery key: NAME=age1… gets an encrypted file, and NAME alone gets words to print.")
	setup.holders = strings.Fields(ask("Holders, separated by spaces:"))
	setup.threshold, _ = strconv.Atoi(ask("Number of shares that a recovery needs:")) // setUpRecovery refuses 0
	setup.excludeHSMKeys = askAndCompare("Should the shares also recover device keys with custody hsm? [Y/n]", "no")
	setup.dir = ask("Directory to create for the shares:")
	return setup, true
}
