package mask_test

import (
	"io"
	"net/url"
	"strings"
	"testing"
	"testing/iotest"

	"warder/cli/agent/mask"
)

func masked(t *testing.T, from io.Reader) string {
	var values mask.Values
	for _, value := range []string{"correct/horse", "hunt", "hunter2", "1", "", "first line\r\n  second line\n", "redis://:pass%40word@db"} {
		values.Add(value)
	}
	var to strings.Builder
	if err := values.Copy(&to, from); err != nil {
		t.Fatal(err)
	}
	return to.String()
}

func TestValuesAreHiddenAlsoBetweenWrites(t *testing.T) {
	for text, want := range map[string]string{
		"a correct/horse\nb hunter2":           "a ***\nb ***",
		`correct%2Fhorse "correct\/horse"`:     `*** "***"`,
		"Y29ycmVjdC9ob3JzZQ==":                 "***Q==",
		"log: first line\nlog: second line\n":  "log: ***\nlog: ***\n",
		"redis://:pass%40word@db or pass@word": "*** or ***",
		"1 \xff\r\n\ncorrect/":                 "1 \xff\r\n\ncorrect/",
	} {
		if got := masked(t, iotest.OneByteReader(strings.NewReader(text))); got != want {
			t.Errorf("%q becomes %q, want %q", text, got, want)
		}
	}
}

func TestValuesAreHiddenInAVeryLongLine(t *testing.T) {
	const count = 90_000
	if masked(t, strings.NewReader(strings.Repeat("correct/horse", count))) != strings.Repeat("***", count) {
		t.Error("a part of a value is left, or output is lost")
	}
}

func FuzzCopy(f *testing.F) {
	f.Add("a\nb %", "\r&amp;", uint8(5))
	f.Fuzz(func(t *testing.T, before, after string, at uint8) {
		const value = "correct/horse"
		cut := int(at) % len(value)
		got := masked(t, io.MultiReader(strings.NewReader(before+value[:cut]), strings.NewReader(value[cut:]+after)))
		if strings.Contains(got, value) {
			t.Errorf("the output is %q", got)
		}
	})
}

func TestPasswordOfAConnectionStringIsHiddenAlone(t *testing.T) {
	for value, password := range map[string]string{
		"jdbc:postgresql://db/shop?user=app&password=top%26secret+1&ssl=true": "top&secret 1",
		"jdbc:mysql://app:top-secret@db1:3306,db2:3306/shop":                  "top-secret",
		"jdbc:mysql://(host=db,user=app,password=top-secret)/shop":            "top-secret",
		"jdbc:sqlserver://db;user=app;password={top;sec}}ret};encrypt=true":   "top;sec}ret",
		"jdbc:oracle:thin:app/top-secret@//db:1521/shop":                      "top-secret",
		"postgresql://app:top/secret@db1:5432,db2:5432/shop":                  "top/secret",
		"postgresql://db/shop?sslpassword=hunt":                               "hunt",
		`host=db password='top \'secret' user=app`:                            "top 'secret",
		"host=db password=top-secret user=app":                                "top-secret",
		`Server=db;Password="top;""secret";User ID=app`:                       `top;"secret`,
		"AccountName=shop;AccountKey=c2VjcmV0a2V5==;EndpointSuffix=a":         "c2VjcmV0a2V5==",
		"Server=db;Pwd=top secret;Uid=app":                                    "top secret",
		"app:top@secret@tcp(db:3306)/shop":                                    "top@secret",
	} {
		var values mask.Values
		values.Add(value)
		var to strings.Builder
		if err := values.Copy(&to, strings.NewReader("app at db: "+password+"\n")); err != nil || to.String() != "app at db: ***\n" {
			t.Errorf("with %s, the output is %q, %v", value, &to, err)
		}
	}
}

func FuzzPasswordInAJDBCURL(f *testing.F) {
	f.Add("top&secret +%;'")
	f.Fuzz(func(t *testing.T, password string) {
		password = "<" + strings.NewReplacer("\r", "", "\n", "").Replace(password) + "pw>"
		var values mask.Values
		values.Add("jdbc:postgresql://db/shop?password=" + url.QueryEscape(password) + "&ssl=true")
		var to strings.Builder
		if err := values.Copy(&to, strings.NewReader(password)); err != nil || strings.Contains(to.String(), password) {
			t.Errorf("the output is %q, %v", &to, err)
		}
	})
}
