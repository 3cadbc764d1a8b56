//go:build e2e

package speed_test

import (
	"bytes"
	"compress/gzip"
	"context"
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"os"
	"os/signal"
	"path/filepath"
	"regexp"
	"runtime/pprof"
	"slices"
	"syscall"
	"testing"
	"time"

	"google.golang.org/protobuf/encoding/protowire"

	"warder/daemon"
	"warder/internal/gctuning"
	"warder/internal/testkit/testcluster"
)

// profileEnv is the environment variable with the file to which a node writes its CPU profile.
const profileEnv = "WARDER_SPEED_PROFILE"

// watchingFunctions matches the packages that watch, and the functions of the order path that exist only to call them.
var watchingFunctions = regexp.MustCompile(`^warder/daemon/alerts[./]|^warder/daemon/.*\)\.(observe|tellWatcher|checkWatcher|checkThrottle|checkPriceFeed|sawOpenOrders)$`)

// TestWatching measures which share of a node's CPU time goes to watching, while a bot with the defaults of "warder bot add" sends orders.
// The node is the leader, so it also analyses them. The share leaves out the garbage collector's work in the background.
func TestWatching(t *testing.T) {
	certificate, profile := filepath.Join(t.TempDir(), "exchange.pem"), filepath.Join(t.TempDir(), "cpu")
	exchange, softHSM := startServer(t, exchangeEnv, certificate), testcluster.NewSoftHSMWithoutProxy(t)
	program, err := os.Executable()
	expectNoError(t, err)
	cluster := testcluster.New(t, testcluster.Options{
		Nodes: 1,
		Prepare: func(_ testing.TB, _ int, n *testcluster.Node) {
			n.Program, n.Env = program, append(n.Env, profileEnv+"="+profile)
		},
		Config: func(t testing.TB, n *testcluster.Node) string {
			return softHSM.Config(t, n) + manyConnections + fmt.Sprintf("brokers:\n  proxy: %s\n  ca_file: %s\n", exchange.address, certificate)
		},
	})
	const name = namespace + "/bot"
	dir := filepath.Join(cluster.Dir, "bot")
	cluster.Env = append(cluster.Env, "KEY="+realKey().id, "SECRET="+realKey().secret)
	cluster.Run(t, "bot", "add", name, "--exchange", "binance", "--symbols", "BTC/USDT,ETH/USDT", "--budget", "500000", "--out", dir,
		"--field", "api_key=env:KEY", "--field", "secret=env:SECRET")
	r := leaseRoute(t, name, cluster, filepath.Join(dir, "context.yaml"), name)
	r.conns = dialPlain(t, r.agent.address, 16, func(conn net.Conn) (net.Conn, error) { return conn, nil })
	order := exchangeRequest{"order", "POST", "/api/v3/order", "symbol=BTCUSDT&side=BUY&type=LIMIT&timeInForce=GTC&quantity=0.00001&price=50000&"}
	r.measure(t, 40, 100*time.Millisecond, order) // the first order waits for a price and a reading

	takeProfile := func() (text []byte) {
		expectNoError(t, syscall.Kill(cluster.Nodes[0].PID(), syscall.SIGUSR1))
		testcluster.Eventually(t, "the node has written its profile", time.Minute, func() (err error) { text, err = os.ReadFile(profile); return err })
		expectNoError(t, os.Remove(profile))
		return text
	}
	report := &table{title: "What watching adds to an order", columns: []string{"orders per second", "CPU of the node, µs", "samples", "in watching", "added, %"}}
	for _, rate := range []int{100, 1000} {
		takeProfile()
		var all rounds
		for range shortOrLong(1, 120) { // each round signs its requests anew
			m, _ := r.measure(t, rate, time.Duration(shortOrLong(500, 1000))*time.Millisecond, order)
			all = append(all, m)
		}
		samples, watching := countSamples(t, takeProfile(), watchingFunctions)
		report.add(all.medianText(perSecond), spread(all.values(cpu)), fmt.Sprint(samples), fmt.Sprint(watching), formatNumber(100*float64(watching)/float64(max(1, samples-watching))))
		if samples == 0 && rate == 1000 {
			t.Error("the profile is empty")
		}
	}
	report.publish(t)
}

// runProfiledNode does what "warder server" does. On each SIGUSR1, it writes the CPU profile since the last one.
func runProfiledNode() int {
	gctuning.Start(64 << 20)
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	path, signals := os.Getenv(profileEnv), make(chan os.Signal, 1)
	signal.Notify(signals, syscall.SIGUSR1)
	go func() {
		for {
			var profile bytes.Buffer
			err := pprof.StartCPUProfile(&profile)
			<-signals
			if pprof.StopCPUProfile(); err == nil {
				err = os.WriteFile(path+".new", profile.Bytes(), 0o600)
			}
			if err != nil || os.Rename(path+".new", path) != nil {
				panic(fmt.Sprint("cannot write the profile: ", err))
			}
		}
	}()
	return daemon.Main(ctx, os.Args[2:], daemon.Program{Stdout: os.Stdout, Stderr: os.Stderr, Version: "e2e", HSMChild: []string{os.Getenv(testcluster.BinaryEnv), "hsm-module"}})
}

// countSamples returns how many samples a CPU profile has, and how many of them have a matching function in their stack.
// The numbers of the fields are those of profile.proto in github.com/google/pprof.
func countSamples(t *testing.T, compressed []byte, functions *regexp.Regexp) (all, matching uint64) {
	reader, err := gzip.NewReader(bytes.NewReader(compressed))
	expectNoError(t, err)
	text, err := io.ReadAll(reader)
	expectNoError(t, err)
	const samples, locations, functionList, stringTable = 2, 4, 5, 6
	profile, isMatchingFunction, isMatchingLocation := fieldsOf(t, text), map[uint64]bool{}, map[uint64]bool{}
	for _, text := range profile[functionList] {
		function := fieldsOf(t, text) // 1: ID, 2: name
		isMatchingFunction[numbersIn(function[1])[0]] = functions.Match(profile[stringTable][numbersIn(function[2])[0]])
	}
	for _, text := range profile[locations] {
		location := fieldsOf(t, text) // 1: ID, 4: a line for each inlined function
		isMatchingLocation[numbersIn(location[1])[0]] = slices.ContainsFunc(location[4], func(line []byte) bool {
			return isMatchingFunction[numbersIn(fieldsOf(t, line)[1])[0]]
		})
	}
	for _, text := range profile[samples] {
		sample := fieldsOf(t, text) // 1: locations, 2: count and time
		count := numbersIn(sample[2])[0]
		if all += count; slices.ContainsFunc(numbersIn(sample[1]), func(id uint64) bool { return isMatchingLocation[id] }) {
			matching += count
		}
	}
	return all, matching
}

// fieldsOf returns the values of each field of a Protocol Buffers message.
func fieldsOf(t *testing.T, message []byte) map[protowire.Number][][]byte {
	fields := map[protowire.Number][][]byte{}
	for len(message) > 0 {
		number, kind, length := protowire.ConsumeField(message)
		expectNoError(t, protowire.ParseError(length))
		value := message[protowire.SizeTag(number):length]
		if kind == protowire.BytesType {
			value, _ = protowire.ConsumeBytes(value)
		}
		fields[number], message = append(fields[number], value), message[length:]
	}
	return fields
}

// numbersIn decodes the values of a field of numbers, packed or not.
func numbersIn(values [][]byte) (numbers []uint64) {
	for reader := bytes.NewReader(slices.Concat(values...)); reader.Len() > 0; {
		number, _ := binary.ReadUvarint(reader)
		numbers = append(numbers, number)
	}
	return numbers
}
