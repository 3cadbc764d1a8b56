package cluster

import (
	"encoding/binary"
	"errors"
	"hash/crc32"
	"os"
)

// overwrite writes content and its CRC-32 to the start of a file.
func overwrite(path string, content []byte) error {
	file, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE, 0o600)
	if err != nil {
		return err
	}
	_, err = file.Write(binary.BigEndian.AppendUint32(content, crc32.ChecksumIEEE(content)))
	return errors.Join(err, file.Close())
}

// readChecked returns the size bytes that overwrite has written. It reports false if the file is missing or damaged.
func readChecked(path string, size int) ([]byte, bool) {
	content, err := os.ReadFile(path)
	if err != nil || len(content) != size+crc32.Size || crc32.ChecksumIEEE(content[:size]) != binary.BigEndian.Uint32(content[size:]) {
		return nil, false
	}
	return content[:size], true
}
