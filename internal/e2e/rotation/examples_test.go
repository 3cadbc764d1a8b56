//go:build e2e

package rotation_test

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"warder/internal/testkit/programs"
)

// example is the secret shop/app, with a program of deploy/rotation as its source.
type example struct {
	*shell
	program string // with its arguments
	// Scripts: logIn uses $ID and $KEY, list prints the IDs that the source has, and orphan adds one.
	logIn, list, orphan string
	id, key             string // the names of the fields
}

func newExample(t *testing.T, nodes int) *example {
	e := &example{shell: newShell(t, nodes)}
	folder, err := filepath.Abs("../../../deploy/rotation")
	if err != nil {
		t.Fatal(err)
	}
	e.env = append(e.env, "PATH="+strings.Join([]string{e.dir, folder, programs.RotationBin(t), "/usr/bin", "/bin"}, ":"))
	e.write("rotator.cedar", `permit (principal == Workload::"shop/rotator", action in [Action::"rotation.run", Action::"credential.reveal"],
		resource == Credential::"shop/app");
		// may be missing: Action::"token.issue"`)
	e.run("warder identity create workload:shop/rotator --out rotator; warder policy put shop/rotator rotator.cedar")
	return e
}

// setSource stores the files id and key as the first value.
func (e *example) setSource(id, key string) *example {
	e.id, e.key = id, key
	e.run(fmt.Sprintf(`warder secret put shop/app --field %s=@id --field %s=@key
		warder rotation source shop/app --program --field %[1]s,%[2]s --overlap 1s`, id, key))
	return e
}

func withValkey(t *testing.T, nodes int) *example {
	server := programs.StartValkey(t, "user default on >"+adminPassword+" ~* &* +@all\nuser app on >first-password ~app:* +incr (~x +get)\n")
	e, cli := newExample(t, nodes), "valkey-cli -p "+strings.TrimPrefix(server.Address, "127.0.0.1:")
	e.env = append(e.env, "VALKEY_ADMIN_PASSWORD="+adminPassword, "REDISCLI_AUTH="+adminPassword)
	e.program = "valkey.py " + server.Address
	e.logIn = `[[ $(REDISCLI_AUTH=$KEY ` + cli + ` --user "$ID" incr app:orders 2>&1) =~ ^[0-9]+$ ]]`
	e.list = cli + " acl load >/dev/null; " + cli + " acl users | grep ^app" // as after a restart
	e.orphan = cli + " acl setuser app-warder-late on nopass"
	e.run("printf app >id; printf first-password >key")
	return e.setSource("username", "password")
}

func withIAM(t *testing.T, nodes int) *example {
	server := programs.StartMoto(t, "INITIAL_NO_AUTH_ACTION_COUNT=5")
	e := newExample(t, nodes)
	e.env = append(append(e.env, server.AWSVariables()...), "IAM_KEY_DELAY=0")
	e.write("setup.py", `import boto3, json
iam = boto3.client("iam", aws_access_key_id="none", aws_secret_access_key="none")
allowed = {"Effect": "Allow", "Action": ["iam:ListAccessKeys", "iam:CreateAccessKey", "iam:DeleteAccessKey"], "Resource": "*"}
iam.create_user(UserName="rotator"), iam.create_user(UserName="app")
iam.put_user_policy(UserName="rotator", PolicyName="p", PolicyDocument=json.dumps({"Version": "2012-10-17", "Statement": [allowed]}))
own, app = (iam.create_access_key(UserName=user)["AccessKey"] for user in ("rotator", "app"))
open("id", "w").write(app["AccessKeyId"]), open("key", "w").write(app["SecretAccessKey"])
print("AWS_ACCESS_KEY_ID=" + own["AccessKeyId"], "AWS_SECRET_ACCESS_KEY=" + own["SecretAccessKey"])`)
	e.env = append(e.env, strings.Fields(e.run("python3 setup.py"))...)
	python := func(line string) string { return "python3 -c 'from boto3 import client; " + line + "'" }
	e.program = "aws_iam.py app"
	e.logIn = "AWS_ACCESS_KEY_ID=$ID AWS_SECRET_ACCESS_KEY=$KEY " + python(`client("sts").get_caller_identity()`)
	e.list = python(`print(*(k["AccessKeyId"] for k in client("iam").list_access_keys(UserName="app")["AccessKeyMetadata"]))`)
	e.orphan = python(`client("iam").create_access_key(UserName="app")`)
	return e.setSource("access_key_id", "secret_access_key")
}

func (e *example) exec() string {
	return fmt.Sprintf("warder exec --env ID=shop/app:%s --env KEY=shop/app:%s ", e.id, e.key)
}

// expectActiveWorks returns the active ID and key.
func (e *example) expectActiveWorks() (id, key string) {
	e.Helper()
	e.write("log-in", e.logIn+` && echo "$ID $KEY" >active`)
	e.run(e.exec() + "--wait -- bash log-in")
	id, key, _ = strings.Cut(strings.TrimSpace(e.run("cat active")), " ")
	return id, key
}

func (e *example) expectReplaced(id, key, agentLog string) {
	e.Helper()
	e.run(fmt.Sprintf("! ID=%s KEY=%s bash log-in", id, key))
	activeID, activeKey := e.expectActiveWorks()
	if all := strings.TrimSpace(e.run(e.list)); all != activeID {
		e.Errorf("the source has %q; want only %s", all, activeID)
	}
	seen := agentLog + e.run("warder audit search --format json; warder rotation status; cat /proc/*/cmdline 2>&1 || true")
	for _, n := range e.cluster.Nodes {
		seen += n.FullLog(e)
	}
	if strings.Contains(seen, activeKey) {
		e.Error("a key is in a log, a record or the arguments of a process")
	}
}

const rotatingAgent = "warder agent rotate shop/app --context rotator/context.yaml "

func TestReplicasQueryValkeyThroughRotations(t *testing.T) {
	t.Parallel()
	e := withValkey(t, 1)
	e.start(rotatingAgent + "-- " + e.program)
	e.write("replica", `trap exit TERM # so that it leaves no child with the value
		while sleep 0.2; do if `+e.logIn+`; then echo "$1 $ID"; else echo failed; fi >>queries; done`)
	for i := range 6 {
		e.start(e.exec() + fmt.Sprint("--restart --spread 3s -- bash replica ", i))
	}
	for round := range 4 {
		id, key := e.expectActiveWorks()
		e.await(`[ $(grep ' ` + id + `$' queries | sort -u | wc -l) = 6 ]`)
		if round < 3 {
			e.run("warder rotation start shop/app --timeout 5m")
		} else {
			stop := e.start(e.exec() + "-- bash replica stuck")
			e.await("grep stuck queries")
			e.run("! warder rotation start shop/app --timeout 20s")
			e.await("warder rotation status shop/app | grep 'waits for .*bash on .*old, version 4'")
			stop()
			e.await("warder rotation status shop/app | grep 'rotation  *done'")
		}
		e.expectReplaced(id, key, "")
	}
	e.run("! grep failed queries")
}

func TestExamplesSurviveAFaultAtEachStep(t *testing.T) {
	for name, start := range map[string]func(*testing.T, int) *example{"valkey": withValkey, "iam": withIAM} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			e := start(t, 3)
			// Each step runs at the source three times. First its agent is killed, and then its response is lost.
			// A failed revocation repeats the test before it, so each step has its own count.
			e.write("faulty", `response=$(tee -a requests | tee request | "$@") || exit
				runs=runs-$(jq -S '[.step, .value, .active]' request | cat - revoked 2>/dev/null | cksum | tr -d ' '); echo >>$runs
				case $(wc -l <$runs) in 1) kill -9 $PPID; touch killed; exit;; 2) exit 1;; esac
				if grep -q '"revoke"' request; then echo yes >revoked; fi; echo "$response"`)
			id, key := e.expectActiveWorks()
			e.run(e.orphan + "; warder rotation start shop/app --no-wait")
			agent, log := rotatingAgent+"--step-timeout 15s -- bash faulty "+e.program, ""
			for range 6 {
				stop := e.start(agent)
				e.await("rm killed")
				log += stop()
				leader := e.cluster.Leader(t)
				leader.Kill()
				leader.Start(t)
				e.cluster.WaitReady(t, leader)
				e.expectActiveWorks()
			}
			stop := e.start(agent)
			e.await("warder rotation status shop/app | grep 'rotation  *done'")
			e.run(`grep -v '"test"' requests | while read -r late; do ` + e.program + ` <<<"$late" || true; done`)
			e.expectReplaced(id, key, log+stop())
		})
	}
}

func TestHangingProgramIsKilled(t *testing.T) {
	t.Parallel()
	e := withValkey(t, 1)
	e.start(rotatingAgent + "--step-timeout 1s -- sleep 600")
	if output := e.run("! warder rotation start shop/app"); !strings.Contains(output, "killed with its children at the time limit") {
		t.Error(output)
	}
	if id, _ := e.expectActiveWorks(); id != "app" {
		t.Errorf("the active user is %s", id)
	}
}

func TestValkeyThatCannotSaveIsRefused(t *testing.T) {
	server, e := programs.StartValkey(t, ""), newExample(t, 1)
	cli := "valkey-cli -p " + strings.TrimPrefix(server.Address, "127.0.0.1:")
	e.run(cli + " acl setuser app on '>first-password' +ping")
	e.write("request", `{"step": "create", "rotation": "ONE", "password": "next", "deadline": 1e11, "active": {"username": "app"}}`)
	e.run("! valkey.py " + server.Address + " <request 2>refusal")
	e.run("grep 'cannot save its users' refusal && ! " + cli + " acl users | grep warder")
}

func TestIAMKeyMustSettle(t *testing.T) {
	e := withIAM(t, 1)
	e.run(`jq -n --rawfile id id '{step: "create", deadline: 1e11, remove_orphans: false, active: {access_key_id: $id}}' >create
		aws_iam.py app <create >created; jq -s 'add + {step: "test"}' create created >test`)
	e.run("! env -u IAM_KEY_DELAY aws_iam.py app <test 2>refusal && grep 'other services' refusal")
	e.await("IAM_KEY_DELAY=2 aws_iam.py app <test | jq -e .accepted")
	e.run("! aws_iam.py app <create 2>refusal && grep 'no third key' refusal")
}
