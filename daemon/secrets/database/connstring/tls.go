package connstring

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	"warder/daemon/secrets/database/engine"
	"warder/internal/lazy"
)

// tlsSwitch is a parameter with which some driver stops verifying the server.
type tlsSwitch struct {
	off    func() *regexp.Regexp // matches those values, in lower case
	repair string                // a value for --url-parameters; an empty one removes the parameter
	// verifiesMySQL means that a driver for MySQL needs nothing else to verify the server.
	verifiesMySQL bool
}

var (
	isFalse = lazy.Regexp(`^(false|no|off|0|)$`)
	isTrue  = lazy.Regexp(`^(true|yes|on|1)$`)
	isEmpty = lazy.Regexp(`^$`)
)

// tlsSwitches has its names in the form of [fold].
var tlsSwitches = map[string]tlsSwitch{
	// Node's mysql2
	"ssl": {
		lazy.Regexp(`^(false|0|no-verify|require.*|prefer.*|)$|"rejectunauthorized"\s*:\s*false`),
		escape(`{"rejectUnauthorized":true}`), true,
	},
	// go-sql-driver; another value names settings that the program has registered
	"tls":                      {lazy.Regexp(`^(false|0|skip-verify|preferred|)$`), "true", true},
	"allowfallbacktoplaintext": {isTrue, "", false},
	// Prisma
	"sslaccept": {lazy.Regexp(`^accept_invalid_certs$`), "strict", true},
	// PyMySQL, Connector/Python and Ruby's mysql2
	"sslca":             {isEmpty, "", true},
	"tlsca":             {isEmpty, "", true},
	"sslverify":         {isFalse, "true", true},
	"sslverifycert":     {isFalse, "true", true},
	"sslverifyidentity": {isFalse, "true", true},
	"ssldisabled":       {isTrue, "", false},
	// JDBC and ADO
	"usessl":                  {isFalse, "true", false},
	"verifyservercertificate": {isFalse, "true", true},
	"trustservercertificate":  {isTrue, "", false},
	"sslfactory":              {lazy.Regexp(`nonvalidating`), "", false},
}

// MissingTLS returns the parameter that the string needs for a kind of TLS, as in a URL's query, or "".
func (s String) MissingTLS(kind engine.Kind, mode engine.TLS) string {
	if mode == engine.NoTLS {
		return ""
	}
	if s.isForAsyncpg() {
		return s.missingForAsyncpg(mode)
	}
	if kind == engine.PostgreSQL && s.isForPrisma(mode) {
		return s.missingForPrisma()
	}
	given, verifies := s.get("sslmode"), false
	for _, p := range s.parameters {
		rule, isSwitch := tlsSwitches[fold(p.name)]
		if isSwitch && rule.off().MatchString(strings.ToLower(p.value)) {
			return s.asSetting(p.name, rule.repair)
		}
		if kind == engine.MySQL {
			verifies = verifies || rule.verifiesMySQL
			if fold(p.name) == "sslmode" {
				given = p
			}
		}
	}
	if given.name != "" { // it overrides the other parameters
		verifies = satisfies(given.value, mode)
	}
	if verifies {
		return ""
	}
	name, value := s.tlsParameter(kind, mode)
	return s.asSetting(cmp.Or(given.name, name), value)
}

// satisfies reports whether a driver's name for a mode verifies as much as wanted.
func satisfies(name string, wanted engine.TLS) bool {
	return slices.Contains([]string{"verifyfull", "verifyidentity", fold(string(wanted))}, fold(name))
}

// tlsParameter returns how the string's drivers most often name a mode.
func (s String) tlsParameter(kind engine.Kind, mode engine.TLS) (name, value string) {
	ofMySQL := map[engine.TLS]string{engine.VerifyFull: "VERIFY_IDENTITY", engine.VerifyCA: "VERIFY_CA", engine.Unverified: "REQUIRED"}
	switch {
	case s.Form == ADO:
		return "SslMode", map[engine.TLS]string{engine.VerifyFull: "VerifyFull", engine.VerifyCA: "VerifyCA"}[mode]
	case s.Form == GoMySQL:
		return "tls", "true"
	case kind == engine.PostgreSQL:
		return "sslmode", string(mode)
	case s.Form == JDBC:
		return "sslMode", ofMySQL[mode]
	}
	return "ssl-mode", ofMySQL[mode]
}

func (s String) asSetting(name, value string) string {
	if s.Form == ADO {
		name = strings.ReplaceAll(name, " ", "") // so a shell needs no quotes
	}
	return escape(name) + "=" + value
}
