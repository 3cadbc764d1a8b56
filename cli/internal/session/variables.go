package session

import (
	"cmp"
	"strings"

	"warder/cli/internal/failure"
)

// checkEmptyVariables warns of each empty variable that chooses the caller, because a script may rely on it to mean "not set".
// It refuses to give a program the rights of the default context instead, which is often an administrator's.
func (sess *Session) checkEmptyVariables() error {
	if sess.Env.LookupEnv == nil {
		return nil
	}
	_, path, _ := strings.Cut(sess.Cmd.CommandPath(), " ")
	servesProgram := path == "exec" || path == "agent secrets"
	caller := cmp.Or(sess.Flags.Context, sess.Flags.Certificate, sess.Flags.SignIn, sess.Getenv("WARDER_CONTEXT"), sess.Getenv("WARDER_SIGN_IN"))
	for _, name := range []string{"WARDER_CONTEXT", "WARDER_SIGN_IN", "WARDER_TOKEN"} {
		switch value, isSet := sess.Env.LookupEnv(name); {
		case !isSet || value != "":
		case servesProgram && caller == "" && name != "WARDER_TOKEN":
			return failure.New("give it a value, or unset it to use the default context", "$%s is empty", name)
		default:
			sess.Logf("warning: $%s is empty, and counts as not set", name)
		}
	}
	return nil
}
