//go:build e2e

package e2e_test

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"filippo.io/age"

	"warder/internal/testkit/testcluster"
	"warder/internal/version"
)

const (
	setUpTitle   = "Set up step by step"
	addNodeTitle = "Add a node"
	// oneCommandTitle needs an sshd, so TestSetupThroughSSH follows it.
	oneCommandTitle = "Set up a cluster"
	// keptSecret is stored during the set-up. It must survive every fault.
	keptSecret = "a secret from before the fault"
)

// repairTitle is the section that TestSharedTokenOfRelease080IsRepaired follows, in the suite seals.
const repairTitle = "Repair a cluster from before 0.9.0"

// TestOperationsPage runs every command in docs/operate, as it is written there. It sets up a cluster
// step by step, and gives each other section a copy of that cluster. To run one section:
//
//	go test -tags e2e -v -run 'TestOperationsPage/A_disk_is_full' ./internal/e2e
//
// A new section needs no code if its commands succeed on a healthy cluster. Commands with the prompt "$" run on the operator's workstation,
// and those with "#" on node-1. runbook.Command.Match compares the output. If a section needs a fault or a preparation, add a scenario.
func TestOperationsPage(t *testing.T) {
	t.Parallel()
	page := readOperatorPages(t)
	original := newSite(t, page)
	for title := range scenarios() {
		original.open(title) // fails if the section was renamed
	}
	setUpCluster(original.open(setUpTitle))
	original.save()
	stepsBegin := original.open("Steps from " + version.OldestSupported).section
	for i, section := range page {
		if section.Page == stepsBegin.Page && i >= slices.Index(page, stepsBegin) {
			continue // these steps need the data of earlier releases; TestInlineCommandsExist checks their commands
		}
		scenario := scenarios()[section.Title]
		otherTests := []string{setUpTitle, addNodeTitle, oneCommandTitle, upgradeTitle, repairTitle}
		runsElsewhere := slices.Contains(otherTests, section.Title) || isAlert(section)
		if runsElsewhere || scenario == nil && len(section.Commands)+len(inlineToRun(page, section)) == 0 {
			continue
		}
		t.Run(section.Title, func(t *testing.T) {
			t.Parallel()
			r := original.clone(t).read(section)
			if scenario != nil {
				scenario(r)
			}
			r.finish()
		})
	}
}

// scenarios returns the scenarios by the title of their section. A scenario causes the fault, and does what the page says only in words.
// It cannot skip a command: those that it leaves out run afterwards.
func scenarios() map[string]func(*reader) {
	return map[string]func(*reader){
		"Set up recovery":                       handOutShares,
		"Set up backups":                        func(r *reader) { handOutShares(r.open("Set up recovery")) },
		"Content, expiry and space":             (*reader).setUpBackups,
		"Try a token":                           tryToken,
		"Restore a backup":                      undoMistake,
		"All HSMs are lost":                     loseEverything,
		"Replace a node":                        replaceNode,
		"An HSM is lost":                        loseHSM,
		"The quorum is lost":                    loseQuorum,
		"A standby in another region":           loseRegion,
		"A disk is full":                        fillDisk,
		"Restart nodes":                         restartNode,
		"Rotate keys":                           storeLeakedSecret,
		"Rotate signing keys on a schedule":     createSigningKey,
		"Renew certificates":                    renewInBackground,
		"An operator's certificate has expired": expireOperatorCertificate,
		"All operators are locked out":          lockOutOperators,
		"A node is sealed":                      sealNode,
		"A lease or a bot's machine was stolen": stealLease,
		"Find out what is wrong":                diagnoseSealedNode,
		"Alerts":                                answerAlerts,
		"Find out who did what":                 searchDeniedRequest,
		"Check the audit log":                   verifyAuditLogs,
		"A lost audit log":                      loseAuditLog,
		productsTitle:                           turnProductsOff,
	}
}

func setUpCluster(r *reader) {
	for number, node := range r.nodes {
		r.configure(number)
		node.Run(r.t, "systemctl start warder")
	}
	r.run("operator init", expect{typed: "no\n"})
	r.nodes[1].Run(r.t, fmt.Sprintf("mv .config %q", r.workstation.Home()))
	r.finish()
	r.workstation.Run(r.t, fmt.Sprintf("printf %q | warder credential put test/kept --profile static --field secret=-", keptSecret))
	// This certificate has the shortest possible lifetime. It expires while the other sections run. The next one keeps the status free of warnings.
	r.workstation.Run(r.t, "warder identity issue operator:system/alice --ttl 1m --out expired")
	r.workstation.Run(r.t, "rm -r alice && warder identity issue operator:system/alice --out alice")
	r.addNode(2)
	r.addNode(3)
	r.awaitHealthy()
}

// addNode follows the section "Add a node" for a machine whose daemon is running.
func (s *site) addNode(number int) { s.open(addNodeTitle).join(number) }

func (r *reader) join(number int) {
	r.node, r.values["node-2"] = number, r.nodes[number].Name
	r.run("join-token", expect{})
	r.workstation.Run(r.t, fmt.Sprintf("cp join-token .config/warder/ca.pem %q", r.nodes[number].Home()))
	r.finish()
}

// awaitLeaderWithout waits until the other nodes have a leader. An operator would not be faster than the election.
func (s *site) awaitLeaderWithout(number int) {
	s.await(s.nodes[1], "warder operator status --socket /var/lib/warder/warder.sock", fmt.Sprintf(`leader +node-[^%d]`, number))
}

func tryToken(r *reader) {
	r.nodes[1].Run(r.t, "systemctl stop warder")
	r.values["/usr/lib/vendor/libpkcs11.so"] = testcluster.NewSoftHSMWithoutProxy(r.t).Module() + ` --pin "file:$MACHINE/credentials/warder-pin"`
}

func handOutShares(r *reader) {
	alice, err := age.GenerateX25519Identity()
	if err != nil {
		r.t.Fatal(err)
	}
	r.values["RECIPIENT"] = alice.Recipient().String()
	r.workstation.Run(r.t, fmt.Sprintf("echo %s >alice.key", alice))
	r.runUntil("recovery drill")
	r.nodes[1].Run(r.t, fmt.Sprintf("cp shares/* %q", r.workstation.Home()))
	r.finish()
}

func replaceNode(r *reader) {
	r.nodes[3].Destroy(r.t)
	r.awaitLeaderWithout(3)
	r.finish()
	r.newMachine(3)
	r.addNode(3)
	r.awaitHealthy()
}

func loseHSM(r *reader) {
	r.node = 3
	r.nodes[3].Run(r.t, `rm -r "$MACHINE"/tokens/* && systemctl restart warder`)
	r.run("warder status", expect{exit: 2, eventually: true})
	r.runUntil("systemctl start")
	r.nodes[3].InitToken(r.t, "warder-node-3")
	r.finish()
	r.addNode(3)
	r.awaitHealthy()
}

func loseQuorum(r *reader) {
	r.nodes[2].Destroy(r.t)
	r.nodes[3].Destroy(r.t)
	r.nodes[1].Run(r.t, "systemctl restart warder")
	r.run("operator status", expect{eventually: true})
	r.nodes[1].Run(r.t, `rm "$MACHINE/credentials/warder-pin"`) // the recovery must not need the PIN again: some sources can be read only once
	r.finish()
	for _, number := range []int{2, 3} {
		r.newMachine(number)
		r.addNode(number)
	}
	r.awaitHealthy()
}

// setUpBackups follows the two sections that an operator needs before a disaster.
func (s *site) setUpBackups() {
	handOutShares(s.open("Set up recovery"))
	s.open("Set up backups").run("backup schedule", expect{})
}

func undoMistake(r *reader) {
	r.setUpBackups()
	r.values["2026-12-25T09:30:00Z"] = time.Now().Format(time.RFC3339Nano)
	r.workstation.Run(r.t, "warder credential delete test/kept --yes && warder identity revoke operator:system/alice --yes")
	r.runUntil("systemctl stop")
	for r.node = 3; r.node > 1; r.node-- {
		r.execute(r.commands[0], expect{})
	}
	r.finish()
	r.addNode(2)
	r.addNode(3)
	r.awaitHealthy()
}

func loseEverything(r *reader) {
	r.setUpBackups()
	for number, node := range r.nodes {
		node.Destroy(r.t)
		r.newMachine(number)
	}
	r.workstation.Run(r.t, fmt.Sprintf("cp bob.txt carol.txt %q", r.nodes[1].Home()))
	r.finish()
	r.addNode(2)
	r.addNode(3)
	r.awaitHealthy()
}

func fillDisk(r *reader) {
	r.node = 3
	r.nodes[3].Run(r.t, "mount -o remount,size=256m disk /var/lib && ! cat /dev/zero >/var/lib/filler")
	r.await(r.workstation, "printf x | warder credential put test/while-full --profile static --field secret=- --endpoint https://10.0.0.1:8443", "while-full")
	r.await(r.nodes[3], "systemctl is-active warder || echo stopped", "stopped")
	r.runUntil("systemctl restart")
	r.nodes[3].Run(r.t, "rm /var/lib/filler && mount -o remount,size=16g disk /var/lib")
	r.run("readyz", expect{eventually: true})
	r.awaitHealthy()
	r.workstation.Run(r.t, "warder credential show test/while-full --reveal --endpoint https://10.0.0.3:8443")
}

func restartNode(r *reader) {
	r.run("readyz", expect{eventually: true})
	r.awaitHealthy()
}

// storeLeakedSecret also leaves an exchange's key unproven, because the machines' network has no exchange.
func storeLeakedSecret(r *reader) {
	r.workstation.Run(r.t, `set -e
		printf new >new-token
		printf leaked | warder credential put shop/payments --profile static --field token=-
		export OLD=0123456789abcdef NEW=fedcba9876543210
		warder credential put trading/main --profile binance --field api_key=env:OLD --field secret=env:OLD
		warder credential rotate trading/main --field api_key=env:NEW --field secret=env:NEW --no-check`)
	r.run("rotation check", expect{exit: 1})
	r.run("--from-version", expect{exit: 2}) // the old key is tried too
}

func createSigningKey(r *reader) {
	r.workstation.Run(r.t, "warder key create plant/meter-7 --algorithm ed25519 --custody sealed --purpose telemetry --owner device:plant/meter-7")
}

// turnProductsOff first gives the cluster a key for delegated tokens.
func turnProductsOff(r *reader) {
	r.workstation.Run(r.t, "warder feed rotate-key --yes")
	r.run("devices off", expect{})
	r.runInline("warder agent", expect{endless: true})
}

func renewInBackground(r *reader) { r.runInline("--daemon", expect{endless: true}) }

// expireOperatorCertificate waits until the short certificate from setUpCluster has expired.
func expireOperatorCertificate(r *reader) {
	r.workstation.Run(r.t, "rm -r alice; while openssl x509 -checkend 0 -in expired/certificate.pem; do sleep 1; done")
	r.await(r.workstation, "warder --context expired/context.yaml identity list", "CERTIFICATE_EXPIRED")
	r.run("identity issue", expect{})
	r.workstation.Run(r.t, "warder --context alice/context.yaml identity list && rm -r alice .config/warder")

	r.runUntil("warder status")
	r.nodes[1].Run(r.t, fmt.Sprintf("mv alice %q/.config/warder", r.workstation.Home()))
	r.run("warder status", expect{eventually: true})
}

// lockOutOperators stores a policy that denies status requests to everybody. Warder would refuse a policy that denies all requests.
func lockOutOperators(r *reader) {
	r.values["NAME"] = "mistake"
	r.workstation.Run(r.t, `echo 'forbid (principal, action == Action::"system.status", resource);' >mistake && warder policy put system/mistake mistake`)
	r.await(r.workstation, "warder status", "PERMISSION_DENIED")
	r.finish()
	r.awaitHealthy()
}

func sealNode(r *reader) {
	r.node = 3
	r.nodes[3].Run(r.t, "warder operator seal --yes")
	r.run("warder status", expect{exit: 2})
	r.finish()
	r.awaitHealthy()
}

func stealLease(r *reader) {
	r.workstation.Run(r.t, `set -e
		export WARDER_ENDPOINT=https://10.0.0.1:8443 KEY=0123456789abcdef
		warder credential put trading/binance --profile binance --field api_key=env:KEY --field secret=env:KEY
		echo 'permit (principal is Workload, action == Action::"credential.use", resource is Credential);' >bots
		warder policy put trading/bots bots
		warder identity create workload:trading/bot --out victim
		warder identity create workload:trading/thief --out thief
		warder --context victim/context.yaml lease create trading/binance --linearizable --format json |
			jq -r '.fields[] | select(.name == "api_key") | .value | @base64d' >lease
		warder --context thief/context.yaml agent --listen 127.0.0.1:9000 --dir agent >/dev/null 2>&1 &`)
	r.await(r.workstation, `curl -s -H "X-MBX-APIKEY: $(<lease)" 'http://127.0.0.1:9000/x/api.binance.com/api/v3/account?timestamp=1&signature=00'; warder status`, "stolen")
	r.workstation.Run(r.t, "warder halt --credential trading/binance --reason stolen") // as cancelling the open orders does
	r.values["create trading/bot"], r.values["--credential trading/bot"] = "create trading/binance", "--credential trading/binance"
}

func searchDeniedRequest(r *reader) {
	r.workstation.Run(r.t, "warder identity create workload:trading/bot --out bot")
	incident := r.await(r.workstation, "warder --context bot/context.yaml identity list", `(?s)PERMISSION_DENIED.*\b([A-Z2-7]{26})\b`)[1]
	r.values["3EO4HRWH7PRDSMKFB3SWIUKR6Y"] = incident
	for _, search := range []string{"--decision deny", "--incident"} {
		if found := r.run(search, expect{}); !strings.Contains(found, "workload:trading/bot") {
			r.t.Errorf("the search with %s does not find the denied request:\n%s", search, found)
		}
	}
	r.run("tail", expect{endless: true})
}

func verifyAuditLogs(r *reader) { r.run("audit verify", expect{eventually: true}) }

func loseAuditLog(r *reader) {
	r.await(r.workstation, "warder audit verify", `node-3 +proved +\d+ +\d+ +[1-9]`) // the cluster has an anchor of the log
	r.nodes[3].Run(r.t, "systemctl stop warder && rm -r /var/lib/warder/audit && systemctl start warder")
	r.awaitHealthy()
	report := r.run("audit verify", expect{exit: 1, eventually: true})
	r.values["--entries 6"] = regexp.MustCompile(`--entries \d+`).FindString(report)
	r.finish()
	r.workstation.Run(r.t, "warder audit verify --linearizable")
}
