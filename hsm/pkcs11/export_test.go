package pkcs11

import (
	"io"

	p11 "github.com/miekg/pkcs11"
)

// Frame gives tests access to frames.
type Frame struct {
	ID     uint32
	Code   uint8
	Fields [][]byte
}

func (f Frame) Encode() ([]byte, error) {
	return frame{id: f.ID, code: f.Code, fields: f.Fields}.encode()
}

func ReadFrame(r io.Reader) (Frame, error) {
	f, err := readFrame(r)
	return Frame{ID: f.id, Code: f.code, Fields: f.fields}, err
}

// FailingCanaryRefresh returns a function that gives the canary a session and refreshes it. The refresh fails, because the module is
// not initialized.
func FailingCanaryRefresh(module string) (refresh, unload func()) {
	e := &engine{ctx: p11.New(module)}
	return func() {
		e.canary.mu.Lock()
		e.canary.session = &session{}
		e.canary.mu.Unlock()
		e.refreshCanary()
	}, e.ctx.Destroy
}
