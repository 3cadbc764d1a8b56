package child

import (
	"testing"

	"warder/internal/testkit/ruletest"
)

func TestEachVariableHasOneSource(t *testing.T) {
	parse := func(env, keep []string) (Environment, error) { return ParseEnvironment(nil, nil, env, keep, "shop") }
	ruletest.Refused(t, map[string]error{
		"a name twice":          ruletest.Err(parse([]string{"KEY=db:a", "KEY=db:b"}, nil)),
		"no name of a variable": ruletest.Err(parse([]string{"A KEY=db:a"}, nil)),
		"no name":               ruletest.Err(parse([]string{"=db:a"}, nil)),
		"no secret":             ruletest.Err(parse([]string{"KEY=:a"}, nil)),
		"a value to keep":       ruletest.Err(parse(nil, []string{"KEY=a"})),
	})
	e := ruletest.Must(parse([]string{"KEY=db:a"}, nil))
	ruletest.True(t, map[string]bool{"a path": e.AddPath("TOKEN", "/a")})
	ruletest.False(t, map[string]bool{
		"a second path": e.AddPath(
			"TOKEN", "/b",
		),
		"a path for a secret's variable": e.AddPath("KEY", "/b"),
		"a bad name":                     e.AddPath("A KEY", "/b"),
	})
}

func TestWhichExitAfterASignalIsTheProgramsOwnFailure(t *testing.T) {
	hasFailed := func(e Exit) bool { return e.hasFailedAfterSignal() }
	ruletest.True(t, map[string]bool{
		"code 1":   hasFailed(Exit{Code: 1, WasSignalled: true}),
		"code 127": hasFailed(Exit{Code: 127, WasSignalled: true}),
	})
	ruletest.False(t, map[string]bool{
		"code 0":                    hasFailed(Exit{WasSignalled: true}),
		"the signal has ended it":   hasFailed(Exit{Code: 128, WasSignalled: true}),
		"the agent has expected it": hasFailed(Exit{Code: 1, WasSignalled: true, isExpected: true}),
		"no signal":                 hasFailed(Exit{Code: 1}),
	})
}
