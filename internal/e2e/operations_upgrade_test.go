//go:build e2e

package e2e_test

import "fmt"

// upgradeAndGoBack follows the page from the release of this source to the invented next one, and back.
func upgradeAndGoBack(r *reader) {
	download := fmt.Sprintf(`mkdir new old && ln -s %q new/warder && cp -P "$(command -v warder)" old`, buildNextRelease(r.t).path)
	r.workstation.Run(r.t, download)
	for _, node := range r.nodes {
		node.Run(r.t, download)
	}
	r.installOnEveryNode("new/warder")
	r.await(r.workstation, "new/warder upgrade check", "stays off")
	r.run("upgrade finish", expect{})
	r.run("upgrade check", expect{eventually: true})
	r.installOnEveryNode("old/warder")
	r.finish()
	r.awaitHealthy()
}

// installOnEveryNode repeats the commands that install a program and restart a node.
func (r *reader) installOnEveryNode(program string) {
	r.runUntil("install " + program)
	commands := r.commands
	for r.node = 1; r.node <= len(r.nodes); r.node++ {
		r.commands, r.values["10.0.0.1"] = commands, fmt.Sprint("10.0.0.", r.node)
		r.run("readyz", expect{eventually: true})
	}
	r.node = 1
}
