//go:build e2e

package speed_test

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"strings"
	"testing"

	"golang.org/x/sync/errgroup"

	"warder/internal/testkit/testcluster"
)

// console is a process of "warder console". The tests send the calls that its pages send, without a browser.
type console struct{ origin, key string }

func startConsole(t testing.TB, cluster *testcluster.Cluster) *console {
	process := exec.Command(os.Getenv(testcluster.BinaryEnv), "console", "--no-browser", "--context", cluster.ContextFile())
	output, err := process.StdoutPipe()
	expectNoError(t, err)
	expectNoError(t, process.Start())
	t.Cleanup(func() { _, _ = process.Process.Kill(), process.Wait() })
	address, err := bufio.NewReader(output).ReadString('\n')
	expectNoError(t, err)
	c := &console{}
	c.origin, c.key, _ = strings.Cut(strings.TrimSpace(address), "/#ticket=")
	text, err := c.call("open {}")
	expectNoError(t, err)
	var opened struct{ Key string }
	expectNoError(t, json.Unmarshal(text, &opened))
	c.key = opened.Key
	return c
}

// call sends a call, which is its name, a space, and its request.
func (c *console) call(call string) ([]byte, error) {
	name, body, _ := strings.Cut(call, " ")
	request, err := http.NewRequest(http.MethodPost, c.origin+"/api/"+name, strings.NewReader(body))
	if err != nil {
		return nil, err
	}
	request.Header.Set("Origin", c.origin)
	request.Header.Set("Authorization", "Bearer "+c.key)
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if response.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("%s: status %d: %s", call, response.StatusCode, text)
	}
	return text, err
}

// load sends the calls of a page, six at a time like a browser.
func (c *console) load(calls ...string) error {
	var group errgroup.Group
	group.SetLimit(6)
	for _, call := range calls {
		group.Go(func() error {
			_, err := c.call(call)
			return err
		})
	}
	return group.Wait()
}
