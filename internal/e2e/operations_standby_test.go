//go:build e2e

package e2e_test

import "strings"

// loseRegion adds node-4 as the standby, lets it miss two rotations, and fails over to it. Then the old region returns.
func loseRegion(r *reader) {
	standby := r.workstation.NewServer(r.t, 4)
	r.nodes[4], r.node = standby, 4
	r.configure(4)
	standby.Run(r.t, `sed -i '/^cluster:/a\  non_voting: true' /etc/warder/warder.yaml && systemctl start warder`)
	r.addNode(4)
	r.workstation.Run(r.t, `sed -i '/10.0.0.3:8443/{p;s/0.3:/0.4:/}' .config/warder/context.yaml`)
	r.run("warder operator status", expect{eventually: true})
	inOldRegion := func(command string) {
		for number := 1; number <= 3; number++ {
			r.nodes[number].Run(r.t, command)
		}
	}
	const put, atStandby = "printf value | warder credential put --profile static --field secret=- ", " --endpoint https://10.0.0.4:8443"

	standby.Run(r.t, "systemctl stop warder")
	r.workstation.Run(r.t, "warder operator rotate data --yes && warder operator rotate root --yes && "+put+"test/rotated")
	standby.Run(r.t, "systemctl start warder")
	r.await(r.workstation, "warder credential show test/rotated --reveal --field secret"+atStandby, "^value")
	oldKey := r.await(r.workstation, "warder operator status", `node-4 .*(sha256:\w+)`)[1]
	r.workstation.Run(r.t, "warder operator rotate root --node node-4 --yes")
	if strings.Contains(r.workstation.Run(r.t, "warder operator status"), oldKey) {
		r.t.Error("the standby still has its old root key")
	}

	r.run("warder status", expect{})
	inOldRegion("systemctl stop warder")
	r.await(r.workstation, "warder status"+atStandby, `behind +([5-9]|\d\d)(\.\d+)?s`)
	r.await(standby, "curl -s 127.0.0.1:8445/metrics", `\nwarder_cluster_staleness_seconds ([5-9]|\d\d)`)
	r.run("recover-quorum", expect{})
	r.workstation.Run(r.t, "warder credential show test/rotated --reveal && "+put+"test/failed-over") // the context is unchanged

	// Nobody has kept the old nodes off. They form a cluster of their own, and no change passes between the two.
	inOldRegion("systemctl start warder")
	const list, atOldNode = "warder credential list -n test --linearizable", " --endpoint https://10.0.0.1:8443"
	r.await(r.workstation, list+atOldNode, "rotated")
	r.workstation.Run(r.t, put+"test/split"+atOldNode)
	for endpoint, foreign := range map[string]string{atOldNode: "failed-over", atStandby: "split"} {
		if names := r.workstation.Run(r.t, list+endpoint); strings.Contains(names, foreign) {
			r.t.Errorf("a change has reached the other cluster:\n%s", names)
		}
	}

	empty := r.commands[r.find(r.commands, "old-data")]
	for r.node = 1; r.node <= 3; r.node++ {
		r.execute(empty, expect{})
	}
	r.commands = r.commands[1:]
	for number := 1; number <= 3; number++ {
		add := r.open(addNodeTitle)
		add.values["10.0.0.1"] = "10.0.0.4"
		add.join(number)
	}
	r.awaitHealthy()
	r.await(r.workstation, "warder operator status", `(node-\d +\w+ +yes .*\n){3}`)
	r.finish()
	r.await(r.workstation, list+atOldNode, "failed-over")
}
