package broker

import "regexp"

// signatureFraming is jsonFraming, except that a frame can be a bare HMAC-SHA256 in base64. KuCoin's clients answer its challenge so.
// Profiles see that frame as {"signature": "…"}.
type signatureFraming struct{ jsonFraming }

var bareSignature = regexp.MustCompile(`^[A-Za-z0-9+/]{43}=$`)

func (signatureFraming) readOutgoing(f Frame) ([]byte, error) {
	if bareSignature.Match(f.Data) {
		return []byte(`{"signature":"` + string(f.Data) + `"}`), nil
	}
	return f.Data, nil
}

func (signatureFraming) write(like Frame, json []byte) (Frame, error) {
	if bareSignature.Match(like.Data) {
		if signature := TextAt(DecodeAnswer(json), "/signature"); signature != "" { // a refusal has none
			json = []byte(signature)
		}
	}
	return Frame{json, like.IsBinary}, nil
}
