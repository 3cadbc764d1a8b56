package botproxy

import (
	"net/http"
	"testing"
)

var testPlaces = signaturePlaces{"host": {"header:X-Sign", "param:signature", "json:/args/0/sign", "json:/args/2 if /op=auth"}}

func TestWhichRequestsAreSigned(t *testing.T) {
	for _, c := range []struct {
		query, header, body string
		want                bool
	}{
		{"symbol=signature", "", `{"args":[{"channel":"sign"}]}`, false},
		{"signature=", "", `{"args":[{"sign":""}]}`, false},
		{"", "", `{"args":[]}`, false},
		{"", "", `{"op":"subscribe","args":["a","b","c"]}`, false},
		{"", "", `{"op":["auth"],"args":["a","b","c"]}`, false},
		{"", "", `{"op":"auth","args":["key",1,"00"]}`, true},
		{"a=%zz&signature=1", "", "", true},
		{"", "1", "", true},
		{"", "", "a=1&signature=1", true},
		{"", "", `{"args":[{"sign":"1"}]}`, true},
	} {
		address, header := "https://host/path?"+c.query, http.Header{"X-Sign": {c.header}}
		if testPlaces.hasSignature("host", address, header, []byte(c.body)) != c.want || testPlaces.hasSignature("other", address, header, []byte(c.body)) {
			t.Errorf("%+v: got the opposite", c)
		}
	}
}

func FuzzHasSignature(f *testing.F) {
	f.Add("a=1", []byte(`{"args":[0]}`))
	f.Fuzz(func(t *testing.T, query string, body []byte) {
		if !testPlaces.hasSignature("host", "https://host/?signature=1&"+query, nil, body) && len(query)+len(body) < 5000 {
			t.Error("other parameters hide the signature")
		}
		testPlaces.hasSignature("host", query, nil, body)
	})
}
