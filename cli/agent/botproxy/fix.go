package botproxy

import (
	"cmp"
	"context"
	"crypto/subtle"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"os"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/coder/websocket"

	"warder/api/client"
	"warder/api/gateway"
	"warder/internal/fixwire"
)

// maxPositions is for how many FIX sessions a listener remembers the position.
const maxPositions = 1024

// FIXRoute says what a listener for FIX engines stands for.
type FIXRoute struct {
	Address string // the exchange's host:port
	// UsesTLS makes the listener speak TLS. The host must be among [Config.FIXHosts].
	UsesTLS bool
}

// fixListener passes the FIX sessions for one address to nodes.
type fixListener struct {
	*Agent
	FIXRoute

	mu        sync.Mutex
	positions map[fixSessionKey]gateway.FIXPosition // for sessions without a journal; guarded by mu
}

// fixSessionKey names the connections that continue each other.
type fixSessionKey struct{ lease, sender, target string }

// ServeFIX passes the sessions of FIX engines to nodes until ctx ends. It closes the listener. [Agent.Serve] must run too, because it
// renews the leases.
func (a *Agent) ServeFIX(ctx context.Context, listener net.Listener, route FIXRoute) error {
	defer listener.Close()
	if a.token == "" && NeedsToken(listener.Addr().String()) {
		return fmt.Errorf("without a token, every user of this machine could use %s", listener.Addr())
	}
	var sessions sync.WaitGroup
	defer sessions.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	context.AfterFunc(ctx, func() { _ = listener.Close() })
	l := &fixListener{Agent: a, FIXRoute: route, positions: map[fixSessionKey]gateway.FIXPosition{}}
	pruneJournals(a.store.path(journalDir))
	limited := newLimitedListener(listener, a.config.AnyUser || !ChecksUsers, a.config.Log)
	for ctx.Err() == nil {
		conn, err := limited.Accept()
		switch {
		case err == nil:
			sessions.Go(func() { l.serve(ctx, conn) })
		case ctx.Err() != nil:
		case errors.Is(err, net.ErrClosed):
			return err
		default: // for example, the process has too many open files
			l.log("cannot accept a connection: %s", err)
			time.Sleep(time.Second)
		}
	}
	return nil
}

func (l *fixListener) log(format string, args ...any) {
	l.config.Log("FIX to %s: %s", l.Address, fmt.Sprintf(format, args...))
}

func (l *fixListener) serve(ctx context.Context, socket net.Conn) {
	var tasks sync.WaitGroup
	defer tasks.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	tasks.Go(func() {
		<-ctx.Done()
		_ = socket.Close() // this ends all reads and writes
	})
	bot := socket
	if l.UsesTLS { // engines connect to a loopback address, so many name no server
		bot = tls.Server(socket, l.tlsConfigForFIX(hostOf(l.Address)))
	}
	_ = bot.SetDeadline(time.Now().Add(headerTimeout)) // an error shows in the next call
	reader := fixwire.NewReader(bot, gateway.MaxFIXLogon)
	logon, err := reader.Next()
	if err != nil {
		l.logMissingLogon(err)
		return
	}
	_ = bot.SetDeadline(time.Time{})

	if fixwire.Peek(logon, 35) != "A" {
		l.log("a connection is closed, because its first message must be a Logon")
		return
	}
	key := fixSessionKey{findLease("", nil, logon), fixwire.Peek(logon, 49), fixwire.Peek(logon, 56)}
	if err := l.checkLogon(key, logon); err != nil {
		l.refuse(bot, reader, logon, &journal{}, err)
		return
	}
	j := openJournal(ctx, l.store.path(journalDir), fmt.Sprintf("%q %q", l.Address, key), l.log)
	defer j.close()
	earlier := l.findEarlier(ctx, key, logon, j)
	node, renewal, err := l.logOn(ctx, key, logon, cmp.Or(earlier, j))
	if err != nil {
		if earlier != nil && outcomeOf(err) == gateway.Answered { // only a Logon with a valid lease and secret reaches the exchange
			j.takeOver(ctx, earlier)
		}
		l.refuse(bot, reader, logon, j, err)
		return
	}
	if earlier != nil && !j.takeOver(ctx, earlier) {
		l.log("closed, because another lease has used the session during this Logon")
		node.Close()
		return
	}
	j.begin(logon)
	tasks.Go(func() {
		defer cancel()
		l.relayFromNode(node, bot, key, j, sync.OnceFunc(func() { tasks.Go(func() { l.nameJournal(ctx, key, j) }) }))
	})
	tasks.Go(func() {
		l.keepLeaseValid(ctx, node, key.lease, renewal, func() {
			l.log("closed, because the node does not answer; check your orders after you have logged on again")
			cancel()
		})
	})
	defer node.Close() // relayFromNode ends only then
	defer j.end()      // first, because the bot's next connection must not wait for this node
	for buffer, isFirst := make([]byte, 16<<10), true; ; isFirst = false {
		n, err := reader.Read(buffer)
		if first := buffer[:n]; isFirst && fixwire.Peek(first, 35) == "5" && strings.Contains(strings.ToLower(fixwire.Peek(first, 58)), "too low") {
			l.log("the bot expects a higher sequence number than the agent has kept; both begin again at the next Logon")
			j.forgetBotNumbers()
		}
		if n > 0 {
			j.note(buffer[:n])
			_ = node.Write(buffer[:n]) // relayFromNode reports a broken connection
		}
		if err != nil {
			return
		}
	}
}

func (l *fixListener) logMissingLogon(err error) {
	_, isPlain := errors.AsType[tls.RecordHeaderError](err)
	switch {
	case isPlain:
		l.log("a connection does not use TLS; turn TLS on in the engine, or remove tls:// from --fix")
	case errors.Is(err, fixwire.ErrGarbled) && !l.UsesTLS:
		l.log("a connection is closed: %s; if the engine uses TLS, write --fix tls://…", err)
	case errors.Is(err, os.ErrDeadlineExceeded):
		l.log("a connection is closed, because it has sent no Logon for %s", headerTimeout)
	default:
		l.log("a connection has ended before its Logon: %s", err)
	}
}

func (l *fixListener) checkLogon(key fixSessionKey, logon []byte) error {
	switch {
	case l.token != "" && subtle.ConstantTimeCompare([]byte(fixwire.Peek(logon, 57)), []byte(l.token)) != 1:
		return errors.New("warder agent: the token is missing or wrong; set TargetSubID (57) to it; the agent names the token's file when it starts")
	case key.lease == "":
		return errors.New("warder agent: the Logon has no lease; write the lease's api_key where the exchange expects the API key or user name")
	}
	return nil
}

func (l *fixListener) logOn(ctx context.Context, key fixSessionKey, logon []byte, j *journal) (node *client.FIXSession, renewal string, err error) {
	position := j.last.position
	if position.Sent == 0 && !j.isTaken {
		l.mu.Lock()
		position = gateway.FIXPosition{Received: l.positions[key].Received, Sent: l.positions[key].Sent}
		l.mu.Unlock()
	}
	renewal = l.leases.markUsed(key.lease)
	node, err = l.config.Client.OpenFIXSession(ctx, client.FIXSessionRequest{
		Address: l.Address, Lease: key.lease, Renewal: renewal, Logon: logon, Position: position, HasToken: l.token != "",
		HasJournal: j.lock != nil, Passed: j.last.passed,
	})
	return node, renewal, err
}

// outcomeOf returns what a node says about a Logon that has failed, or "" if none has answered.
func outcomeOf(err error) gateway.Outcome {
	if refused, ok := errors.AsType[*client.SocketRefusedError](err); ok {
		return refused.Outcome
	}
	return ""
}

// refuse answers a Logon that has failed. An engine that goes on may count a Logout in place of a report that it lacks. So it gets none while
// no node or exchange can be reached, or if its numbers may be in another journal than j.
func (l *fixListener) refuse(bot net.Conn, reader *fixwire.Reader, logon []byte, j *journal, cause error) {
	why := fixwire.Text(messageWithHint(cause))
	l.log("the Logon is refused: %s", why)
	next, outcome := j.last, outcomeOf(cause)
	key := fixSessionKey{sender: fixwire.Peek(logon, 49), target: fixwire.Peek(logon, 56)}
	switch goesOn := fixwire.Peek(logon, 34) != "1" && fixwire.Peek(logon, 141) != "Y"; {
	case j.isTaken, goesOn && next.position.BotSent == 0 && len(l.otherJournals(key, j)) > 0:
	case !goesOn || next.position.BotSent == 0:
		_ = writeToBot(bot, logoutFor(logon, cmp.Or(fixwire.Peek(logon, 789), "1"), why)) // the log has the reason too
	case outcome == gateway.Refused || outcome == gateway.Answered:
		next.position.BotSent++
		j.append(next)
		next.message = logoutFor(logon, strconv.FormatUint(uint64(next.position.BotSent), 10), why)
		if writeToBot(bot, next.message) == nil && countsLogout(bot, reader) && !j.hasFailed {
			j.append(next)
		}
	}
}

// countsLogout reports whether the engine may have counted the Logout that refuses its Logon. QuickFIX answers it, and counts it as the
// message that it expects next, whatever its number. An engine that only hangs up has not handled it.
func countsLogout(bot net.Conn, reader *fixwire.Reader) bool {
	_ = bot.SetReadDeadline(time.Now().Add(journalWait / 2)) // an error shows in the next call
	for {
		if message, err := reader.Next(); err != nil || fixwire.Peek(message, 35) == "5" {
			return err == nil || errors.Is(err, os.ErrDeadlineExceeded)
		}
	}
}

// relayFromNode passes the node's messages on, until either side ends. It calls onKept for each one that the journal keeps.
func (l *fixListener) relayFromNode(node *client.FIXSession, bot net.Conn, key fixSessionKey, j *journal, onKept func()) {
	for {
		message, position, err := node.Read(context.Background())
		if closed, ok := errors.AsType[*client.SocketClosedError](err); ok {
			if websocket.StatusCode(closed.Status) != websocket.StatusNormalClosure {
				l.log("closed: %s", fixwire.Text(closed.Reason))
			}
			j.end() // no further byte reaches a node
			return
		}
		if fixwire.Peek(message, 35) == "B" && fixwire.Peek(message, 148) == gateway.FIXMissedHeadline {
			l.log("the bot may have missed fills: %s", fixwire.Text(fixwire.Peek(message, 58)))
		}
		if message, err = j.pass(message, position); err == nil {
			err = writeToBot(bot, message)
		}
		if position.BotSent == 0 { // the session cannot go on later, so another one with its names need not wait
			j.close()
		} else {
			onKept()
		}
		if err != nil {
			if errors.Is(err, os.ErrDeadlineExceeded) {
				l.log("closed, because the bot has not read its messages for %s", botWriteTimeout)
			}
			return
		}
		l.mu.Lock()
		if _, isKnown := l.positions[key]; !isKnown && len(l.positions) >= maxPositions {
			clear(l.positions) // each open session writes its own again with its next message
		}
		l.positions[key] = position
		l.mu.Unlock()
	}
}

func writeToBot(bot net.Conn, message []byte) error {
	_ = bot.SetWriteDeadline(time.Now().Add(botWriteTimeout)) // an error shows in the next call
	_, err := bot.Write(message)
	return err
}

// logoutFor returns the Logout that refuses a Logon.
func logoutFor(logon []byte, number, why string) []byte {
	body := fixwire.AppendReplyHeader(fixwire.AppendField(nil, 35, "5"), func(tag int) string { return fixwire.Peek(logon, tag) })
	body = fixwire.AppendField(body, 34, number)
	body = fixwire.AppendField(body, 52, time.Now().UTC().Format(fixwire.TimeFormat))
	return fixwire.AppendMessage(nil, fixwire.Peek(logon, 8), fixwire.AppendField(body, 58, why))
}
