package session

import (
	"cmp"
	"slices"

	"warder/cli/internal/command"
	"warder/cli/internal/failure"
)

// checkEmptyVariables refuses an empty variable that chooses the caller or the cluster, if the command would use the default context
// instead. That is often an administrator's. A command that stops trading goes on, with a warning.
func (sess *Session) checkEmptyVariables() (warnings []string, _ error) {
	if sess.Env.LookupEnv == nil {
		return nil, nil
	}
	for _, variable := range []struct{ name, flag string }{
		{"WARDER_CONTEXT", "context"}, {"WARDER_SIGN_IN", "sign-in"}, {"WARDER_TOKEN", "token"}, {endpointVariable, "endpoint"},
	} {
		value, isSet := sess.Env.LookupEnv(variable.name)
		isEmpty := isSet && value == ""
		if !isEmpty || !sess.fallsBackToDefaultContext(variable.flag) {
			continue
		}
		if !command.StopsTrading(sess.Cmd) {
			return nil, failure.New("give it a value, or unset it to use the default context", "$%s is empty", variable.name)
		}
		warnings = append(warnings, "$"+variable.name+" is empty, so the command uses the default context")
	}
	return warnings, nil
}

// fallsBackToDefaultContext reports whether the default context would replace the value of a global flag.
func (sess *Session) fallsBackToDefaultContext(flag string) bool {
	if slices.Contains(command.UnusedFlags(sess.Cmd), flag) {
		return false
	}
	if sess.Cmd.Flags().Changed(flag) || sess.Cmd.Flags().Changed("socket") {
		return false
	}
	return cmp.Or(sess.Flags.Context, sess.Flags.Certificate, sess.Flags.SignIn, sess.Getenv("WARDER_CONTEXT"),
		sess.Getenv("WARDER_SIGN_IN")) == ""
}
