package botproxy

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/gofrs/flock"

	"warder/api/gateway"
	"warder/internal/fixwire"
)

const (
	// maxJournal is the size in bytes at which a journal begins a new file. It keeps the one before.
	maxJournal = 4 << 20
	// journalLife is how long the agent keeps a journal that is not used.
	journalLife = 30 * 24 * time.Hour
	// journalWait is how long a connection waits until the session's last one has ended.
	journalWait = time.Second

	newerSuffix, olderSuffix, lockSuffix, sessionSuffix = ".new", ".old", ".lock", ".session"
)

// journal keeps the numbers of a FIX session and its messages to the bot, as an exchange does. Only the bot's engine knows which of them it
// has handled, and it asks for the others after its next Logon. A journal outlasts the agent's process, but its messages are not synced: after a
// power loss, the exchange repeats what the journal lacks. The zero value keeps nothing.
type journal struct {
	path    string       // without a suffix
	lock    *flock.Flock // nil if the journal cannot be used
	isTaken bool         // another connection has the journal
	log     func(format string, args ...any)

	mu        sync.Mutex // guards the fields below, once the session is relayed
	file      *os.File   // nil before the first record
	size      int
	last      record   // without its message
	loaded    []record // while the bot gets messages again
	numbers   botNumbers
	isClosed  bool
	hasFailed bool
	buffer    []byte
}

// record is an entry of a journal. All numbers are big-endian.
//
//	length of the rest 4 │ CRC-32 of the rest 4 │ passed 4 │ [gateway.FIXPosition] │ message
type record struct {
	position gateway.FIXPosition
	passed   uint32 // the bot's highest number that a node may have got; 0 until the connection has ended
	message  []byte // the one with the number BotSent, or empty; a Logout is one that the engine has counted
}

const recordHeader, recordPassed = 8, 4

func (r record) isLogout() bool { return fixwire.Peek(r.message, 35) == "5" }

func (r record) appendTo(to []byte) []byte {
	start := len(to)
	to = binary.BigEndian.AppendUint32(append(to, make([]byte, recordHeader)...), r.passed)
	to = append(r.position.Append(to), r.message...)
	rest := to[start+recordHeader:]
	binary.BigEndian.PutUint32(to[start:], uint32(len(rest)))
	binary.BigEndian.PutUint32(to[start+4:], crc32.ChecksumIEEE(rest))
	return to
}

// parseRecords returns the records before the first damaged one, and their size.
func parseRecords(data []byte) (records []record, size int) {
	for len(data)-size >= recordHeader {
		length, rest := binary.BigEndian.Uint32(data[size:]), data[size+recordHeader:]
		if length < recordPassed || uint64(length) > uint64(len(rest)) || crc32.ChecksumIEEE(rest[:length]) != binary.BigEndian.Uint32(data[size+4:]) {
			break
		}
		r := record{passed: binary.BigEndian.Uint32(rest)}
		r.position, r.message, _ = gateway.CutFIXPosition(rest[recordPassed:length])
		records, size = append(records, r), size+recordHeader+int(length)
	}
	return records, size
}

// openJournal returns the journal of a session. If it cannot be used, the session works without it. The caller closes it.
func openJournal(ctx context.Context, dir, session string, log func(string, ...any)) *journal {
	digest := sha256.Sum256([]byte(session))
	j := lockJournal(ctx, filepath.Join(dir, fmt.Sprintf("%x", digest[:16])), log)
	if j.lock != nil {
		j.load()
	}
	return j
}

func lockJournal(ctx context.Context, path string, log func(string, ...any)) *journal {
	j := &journal{path: path, log: log}
	ctx, cancel := context.WithTimeout(ctx, journalWait)
	defer cancel()
	lock, err := flock.New(j.path+lockSuffix), os.MkdirAll(filepath.Dir(path), 0o700)
	if err == nil {
		_, err = lock.TryLockContext(ctx, 10*time.Millisecond)
	}
	if !lock.Locked() {
		if j.isTaken = errors.Is(err, ctx.Err()); !j.isTaken {
			j.fail(err)
		}
		return j
	}
	j.lock = lock
	return j
}

func (j *journal) load() {
	var records []record
	if records, j.size = j.read(); len(records) > 0 {
		j.last = records[len(records)-1]
		j.last.message = nil
	}
}

// read returns all records, and the size of those in the newer file.
func (j *journal) read() (all []record, size int) {
	for _, suffix := range []string{olderSuffix, newerSuffix} {
		data, err := os.ReadFile(j.path + suffix)
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			j.log("cannot read the reports that the bot may have missed: %s", err)
		}
		var records []record
		records, size = parseRecords(data)
		all = append(all, records...)
	}
	return all, size
}

// begin must precede the first byte for a node. From now on the last connection's highest number is too low, so no power loss may bring it back.
func (j *journal) begin(logon []byte) {
	if j.last.passed != 0 {
		if j.append(record{position: j.last.position}); !j.hasFailed {
			j.failOn(j.file.Sync())
		}
	}
	j.numbers.scan(logon)
}

// note must see the bot's bytes before a node does.
func (j *journal) note(data []byte) {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.numbers.scan(data)
	if position := j.numbers.skipIdle(j.last.position); position != j.last.position && !j.isClosed {
		j.append(record{position: position})
	}
}

// pass notes a message of the node, and returns what the bot gets for it.
func (j *journal) pass(message []byte, position gateway.FIXPosition) ([]byte, error) {
	j.mu.Lock()
	defer j.mu.Unlock()
	switch {
	case j.isClosed && position.BotSent != 0: // the next connection uses this number
		return nil, net.ErrClosed
	case j.isClosed || j.lock == nil || j.hasFailed:
		return message, nil
	}
	kind := fixwire.Peek(message, 35)
	if kind == "A" && position.BotSent <= 1 {
		j.remove()
	}
	switch {
	case position.BotSent == 0:
	case position.BotSent > j.last.position.BotSent || kind == "A":
		r := record{position: j.numbers.skipIdle(position)}
		if len(kind) > 1 || !strings.Contains("01245AWXy", kind) { // session messages and market data are of no use later
			r.message = message
		}
		j.append(r)
	case kind == "4" && fixwire.Peek(message, 43) == "Y":
		return j.replaceGapFill(message), nil
	}
	return message, nil
}

func (j *journal) append(r record) {
	var err error
	if j.size > maxJournal {
		err = errors.Join(j.closeFile(), os.Rename(j.path+newerSuffix, j.path+olderSuffix))
		j.size = 0
	}
	if err == nil && j.file == nil {
		j.file, err = os.OpenFile(j.path+newerSuffix, os.O_WRONLY|os.O_CREATE, 0o600)
		if err == nil {
			err = j.file.Truncate(int64(j.size)) // drops a record that was cut short
		}
	}
	if j.buffer = r.appendTo(j.buffer[:0]); err == nil {
		_, err = j.file.WriteAt(j.buffer, int64(j.size))
	}
	j.size, j.last, j.loaded = j.size+len(j.buffer), record{position: r.position, passed: r.passed}, nil
	j.failOn(err)
}

func (j *journal) failOn(err error) {
	if err != nil {
		j.fail(err)
		j.remove() // its numbers are now too low
	}
}

func (j *journal) fail(err error) {
	j.hasFailed = true
	j.log("cannot keep the session's reports, so the bot must check its orders after each Logon: %s", err)
}

func (j *journal) closeFile() (err error) {
	if j.file != nil {
		err, j.file = j.file.Close(), nil
	}
	return err
}

func (j *journal) remove() {
	_ = j.closeFile() // its content is dropped
	for _, suffix := range []string{olderSuffix, newerSuffix} {
		_ = os.Remove(j.path + suffix) // it may not exist
	}
	j.size, j.last, j.loaded = 0, record{}, nil
}

// replaceGapFill returns the kept messages that a gap fill would skip, with gap fills for the rest.
func (j *journal) replaceGapFill(gapFill []byte) (messages []byte) {
	if j.loaded == nil {
		j.loaded, _ = j.read()
	}
	next, _ := strconv.ParseUint(fixwire.Peek(gapFill, 34), 10, 32) // the node has written both
	end, _ := strconv.ParseUint(fixwire.Peek(gapFill, 36), 10, 32)
	fillUpTo := func(number uint64) {
		if next < number {
			messages = appendChanged(messages, gapFill, map[int]string{34: fmt.Sprint(next), 36: fmt.Sprint(number)})
		}
	}
	now := time.Now().UTC().Format(fixwire.TimeFormat)
	// An engine has counted each kept Logout in place of the first message that it lacked, so all earlier messages move up by one number.
	var shift uint64
	for _, r := range j.loaded {
		if r.isLogout() {
			shift++
		}
	}
	for _, r := range j.loaded {
		if r.isLogout() {
			shift--
		} else if number := uint64(r.position.BotSent) + shift; len(r.message) > 0 && number >= next && number < end {
			header := now + "\x0143=Y\x01122=" + fixwire.Peek(r.message, 52)
			if shift > 0 && fixwire.Peek(r.message, 97) == "" {
				header += "\x0197=Y"
			}
			fillUpTo(number)
			messages, next = appendChanged(messages, r.message, map[int]string{34: fmt.Sprint(number), 52: header}), number+1
		}
	}
	fillUpTo(end)
	return messages
}

// appendChanged appends a node's message in which the first field with each of these tags has a new value.
func appendChanged(to, message []byte, values map[int]string) []byte {
	start, end := bytes.Index(message, []byte("\x0135=")), bytes.LastIndex(message, []byte("\x0110="))
	if start < 0 || end < start {
		return to
	}
	body := message[start+1 : end+1]
	for tag, value := range values {
		const field = "\x01%d=%s\x01"
		body = bytes.Replace(body, fmt.Appendf(nil, field, tag, fixwire.Peek(message, tag)), fmt.Appendf(nil, field, tag, value), 1)
	}
	return fixwire.AppendMessage(to, fixwire.Peek(message, 8), body)
}

// forgetBotNumbers closes the journal so that the next connection has the bot begin again at 1.
func (j *journal) forgetBotNumbers() {
	j.finish(func(r *record) { r.position.BotSent = 0 })
}

// end closes the journal after the connection's last byte.
func (j *journal) end() {
	j.finish(func(r *record) { r.passed = j.numbers.highest })
}

func (j *journal) close() { j.finish(nil) }

// finish closes the journal, once. If change is set, it first appends the last record with that change.
func (j *journal) finish(change func(*record)) {
	j.mu.Lock()
	defer j.mu.Unlock()
	if j.isClosed || j.lock == nil {
		return
	}
	if last := j.last; change != nil && last.position.BotSent != 0 {
		change(&last)
		j.append(last)
	}
	j.isClosed = true
	_ = errors.Join(j.closeFile(), j.lock.Close()) // all records are written
	if j.last.position.Sent == 0 {
		_ = os.Remove(j.lock.Path()) // or each refused Logon could leave a file
	}
}

// pruneJournals removes the journals that no session has used for a long time.
func pruneJournals(dir string) {
	entries, _ := os.ReadDir(dir) // it may not exist
	for _, entry := range entries {
		name, isNewer := strings.CutSuffix(entry.Name(), newerSuffix)
		if info, err := entry.Info(); isNewer && err == nil && time.Since(info.ModTime()) > journalLife {
			for _, suffix := range []string{olderSuffix, lockSuffix, sessionSuffix, newerSuffix} {
				_ = os.Remove(filepath.Join(dir, name+suffix)) // the next start tries again
			}
		}
	}
}
