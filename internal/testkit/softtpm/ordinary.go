package softtpm

import (
	"bytes"
	"encoding/binary"
	"io"
	"net"
	"slices"
)

// The commands that name a key's size, with the TPM_RC_VALUE of that parameter (TPM 2.0 Library, part 2, sections 6.5.2 and 6.6).
var refusals = map[uint32]uint32{
	0x131: 0x2c4, // CreatePrimary
	0x153: 0x2c4, // Create
	0x191: 0x2c4, // CreateLoaded
	0x18a: 0x1c4, // TestParms
}

// rsa3072 begins a TPMS_RSA_PARMS without a symmetric algorithm or a scheme.
var rsa3072 = []byte{0, 0x10, 0, 0x10, 0x0c, 0}

// refuseRSA3072 passes commands on to the TPM at a Unix socket, until the listener is closed. Debian's swtpm has no setting for the size.
func refuseRSA3072(listener net.Listener, socket string) {
	for {
		client, err := listener.Accept()
		if err != nil {
			return
		}
		if command := readMessage(client); command != nil { // a client connects for each command
			_, _ = client.Write(answer(command, socket))
		}
		_ = client.Close()
	}
}

func answer(command []byte, socket string) []byte {
	if code := refusals[binary.BigEndian.Uint32(command[6:])]; code != 0 && bytes.Contains(command, rsa3072) {
		return binary.BigEndian.AppendUint32([]byte{0x80, 1, 0, 0, 0, 10}, code)
	}
	tpm, err := net.Dial("unix", socket)
	if err != nil {
		return nil
	}
	defer tpm.Close()
	_, _ = tpm.Write(command) // after a failure, there is no answer
	return readMessage(tpm)
}

// readMessage reads a tag (u16), the whole size (u32), a code (u32) and the rest. It returns nil at the end of the connection.
func readMessage(r io.Reader) []byte {
	header := make([]byte, 10)
	if _, err := io.ReadFull(r, header); err != nil {
		return nil
	}
	rest, _ := io.ReadAll(io.LimitReader(r, int64(binary.BigEndian.Uint32(header[2:]))-10))
	return slices.Concat(header, rest)
}
