//go:build e2e

package e2e_test

import (
	"strings"

	"warder/internal/testkit/runbook"
)

func isAlert(section *runbook.Section) bool { return strings.HasPrefix(section.Title, "Warder") }

// answerAlerts follows the sections of all alerts on one cluster, because a cluster for each would take minutes.
func answerAlerts(r *reader) {
	for _, section := range r.page {
		if !isAlert(section) {
			continue
		}
		alert := r.read(section)
		if scenario := alertScenarios()[section.Title]; scenario != nil {
			scenario(alert)
		}
		for len(alert.commands) > 0 {
			alert.run("", expect{eventually: true}) // the previous alert's remedy may still be at work
		}
		alert.finish()
	}
	r.awaitHealthy()
}

func alertScenarios() map[string]func(*reader) {
	restart := func(r *reader) {
		r.finish()
		r.awaitHealthy()
	}
	return map[string]func(*reader){
		"WarderNodeDown": func(r *reader) {
			r.nodes[1].Run(r.t, "systemctl stop warder")
			r.run("diagnose", expect{exit: 2})
			restart(r)
		},
		"WarderSealed": func(r *reader) {
			r.nodes[1].Run(r.t, "warder operator seal --yes")
			r.awaitMetric("warder_sealed 1")
			r.run("diagnose", expect{exit: 2})
		},
		"WarderAuditFailing": restart,
		"WarderRecoveryMissing": func(r *reader) {
			r.awaitMetric("warder_recovery_configured 0")
			r.await(r.workstation, "warder diagnose", `warning \(backups\).*recovery is not set up.*\s+next: run warder recovery setup`)
			r.finish()
			r.nodes[1].Run(r.t, "cp shares/* '"+r.workstation.Home()+"'")
		},
		"WarderBackupFailing":      failBackup,
		"WarderBackupNotScheduled": func(r *reader) { r.awaitMetric("warder_backup_interval_seconds 0") },
		"WarderTradingHalted": func(r *reader) {
			r.workstation.Run(r.t, "warder halt --reason test")
			r.awaitMetric("warder_trading_halts 1")
		},
	}
}

func (r *reader) awaitMetric(line string) {
	r.t.Helper()
	r.await(r.nodes[1], "curl -s http://127.0.0.1:8445/metrics | grep ^"+strings.Fields(line)[0], "^"+line+`\s`)
}

// failBackup makes the destination of the backups read-only for a while.
func failBackup(r *reader) {
	for _, node := range r.nodes {
		node.Run(r.t, "mount -t tmpfs -o ro none /var/backups/warder")
	}
	r.workstation.Run(r.t, "! warder backup create")
	r.awaitMetric("warder_backup_failing 1")
	r.run("diagnose", expect{exit: 2, eventually: true})
	for _, node := range r.nodes {
		node.Run(r.t, "umount /var/backups/warder")
	}
	r.finish()
	r.await(r.workstation, "warder diagnose --verbose", `ok \(backups\) on node-1, node-2, node-3`)
}

func diagnoseSealedNode(r *reader) {
	r.node = 3
	r.nodes[3].Run(r.t, "warder operator seal --yes")
	r.run("diagnose", expect{exit: 2, eventually: true})
	r.run("--socket", expect{exit: 2, eventually: true})
	r.nodes[3].Run(r.t, "warder operator unseal")
}
