package gateway

import (
	"bytes"
	"compress/flate"
	"compress/gzip"
	"compress/zlib"
	"errors"
	"io"
	"net/http"
	"strings"
	"unicode/utf8"

	"warder/daemon/core/requests/ratelimit"
)

// The first bytes of compressed data.
const (
	gzipMagic = "\x1f\x8b"         // RFC 1952, section 2.3.1
	zstdMagic = "\x28\xb5\x2f\xfd" // RFC 8878, section 3.1.1
)

// decodeBinary returns a body that is not UTF-8 in a form in which secrets can be found. It decompresses text that is compressed without
// saying so. Files, and text in another character set, stay as they are. For any other body, the error is errCompressed.
func decodeBinary(header http.Header, body []byte, memory *meteredResponseReader) ([]byte, error) {
	if header.Get("Content-Encoding") != "" { // not checked for text, because some brokers write utf-8 into this header
		return nil, errCompressed
	}
	isCompressed := bytes.HasPrefix(body, []byte(gzipMagic)) || bytes.HasPrefix(body, []byte(zstdMagic)) || hasZlibHeader(body)
	text, err := decompress(body, memory)
	switch {
	case err == nil && utf8.Valid(text):
		return text, nil
	case errors.Is(err, errTooLarge), errors.Is(err, ratelimit.ErrOverloaded):
		return nil, err
	case err == nil, isCompressed:
		return nil, errCompressed
	case isFileType(header.Get("Content-Type")), !bytes.ContainsFunc(body, isControl):
		return body, nil
	}
	return nil, errCompressed
}

// decompress reads gzip, zlib or plain DEFLATE.
func decompress(body []byte, memory *meteredResponseReader) ([]byte, error) {
	var (
		compressed = bytes.NewReader(body)
		reader     io.Reader
		err        error
	)
	switch {
	case bytes.HasPrefix(body, []byte(gzipMagic)):
		reader, err = gzip.NewReader(compressed)
	case hasZlibHeader(body):
		reader, err = zlib.NewReader(compressed)
	default:
		reader = flate.NewReader(compressed)
	}
	if err != nil {
		return nil, err
	}
	memory.Reader = reader
	text, err := readBody(memory)
	if err == nil && compressed.Len() > 0 { // a file can begin like DEFLATE by chance
		return nil, errCompressed
	}
	return text, err
}

// hasZlibHeader reports whether data begins as RFC 1950, section 2.2, describes, without a preset dictionary.
func hasZlibHeader(data []byte) bool {
	return len(data) >= 2 && data[0]&0x8f == 8 && data[1]&0x20 == 0 && (int(data[0])<<8|int(data[1]))%31 == 0
}

// isFileType reports whether a media type is one that is not text, such as application/zip or audio/mpeg.
func isFileType(mediaType string) bool {
	mediaType = strings.ToLower(mediaType)
	return mediaType != "" && !strings.HasPrefix(mediaType, "text/") && !strings.Contains(mediaType, "json") && !strings.Contains(mediaType, "xml")
}

func isControl(c rune) bool { return c < ' ' && c != '\t' && c != '\n' && c != '\r' }
