package secrets

import (
	"strings"
	"time"

	"github.com/spf13/cobra"
	"google.golang.org/protobuf/types/known/durationpb"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/command"
	"warder/cli/internal/failure"
	"warder/cli/internal/input"
	"warder/cli/internal/output"
	"warder/cli/internal/session"
)

const noCheckHelp = "store an exchange's key without trying it"

func newCredentialRotateCmd(sess *session.Session, of noun) *cobra.Command {
	return withRotationAdvice(sess, withNewVersion(sess, of, &warderv1.RotateCredentialRequest{}, &cobra.Command{
		Use:   "rotate NAME",
		Short: "Store a new version; the old one is kept for a grace period",
		Long: `Store a new version of a credential and make it active. Give all fields of an exchange's new key: the command asks before it drops
one. To keep the others, use "warder credential update".

A node first tries an exchange's new key with a harmless request. Unless the exchange accepts it, the command fails, and the old key
stays active.

The old version is destroyed when its grace period ends. Later rotations do not change that time. With --grace 0s, the old
version is destroyed immediately, and the command fails if it replaces no value. To destroy a version before its grace period ends,
use "warder credential destroy".
For the profile "static", see "warder secret rotate --help": it keeps its other fields, and a copy of the old version.`,
		Example: "  warder credential rotate orders-db --field password=- --grace 1h",
	}))
}

func newCredentialUpdateCmd(sess *session.Session, of noun) *cobra.Command {
	request := &warderv1.RotateCredentialRequest{KeepOtherFields: true}
	cmd := withNewVersion(sess, of, request, &cobra.Command{
		Use:   "update NAME",
		Short: "Change, add or remove fields, and keep the others",
		Long: `Store a new version that has the fields that you give, and the other fields of the active version. The node copies them, so you
need only the action credential.rotate, and changes by others at the same time are not lost.

The new key is tried, and the old version is kept for a grace period, as with "warder credential rotate".`,
		Example: `  warder credential update shop/db --field password=-
  warder credential update shop/app --remove OLD_API_KEY
  warder credential update shop/db --from-version 3   # return to an old version`,
	})
	cmd.Flags().StringSliceVar(&request.RemoveFields, "remove", nil, "`name` of a field that the new version does not get; may be repeated")
	cmd.Flags().Uint32Var(&request.KeepFromVersion, "from-version", 0, "keep the fields of the version with this `number` (default: the active one)")
	return cmd
}

// withNewVersion makes a command send the request, with the values of the flags --field and --grace.
func withNewVersion(sess *session.Session, of noun, request *warderv1.RotateCredentialRequest, cmd *cobra.Command) *cobra.Command {
	var fields fieldFlags
	var metadata metadataFlags
	var path vaultPathOptions
	var grace time.Duration
	var allowsEmpty, skipsCheck, replaces, keepsCopies, withSharing, yes bool
	isUpdate := request.GetKeepOtherFields()
	cmd.RunE = func(_ *cobra.Command, args []string) (err error) {
		if fields.isEmpty() && !isUpdate && input.IsTerminal(sess.Stdin) {
			if fields.sources, err = typedFields(sess, args[0]); err != nil {
				return err
			}
		}
		changesMore := len(request.GetRemoveFields()) > 0 || request.GetKeepFromVersion() != 0 || path.path != ""
		if !fields.isEmpty() || !changesMore {
			if request.Fields, err = fields.read(sess); err != nil {
				return err
			}
		}
		for _, field := range request.GetFields() {
			if len(field.GetValue()) == 0 && !allowsEmpty { // a program that has failed writes nothing into its pipe
				return failure.New("if that is intended, add --allow-empty", "not done: field %s would become empty", field.GetName())
			}
		}
		if cmd.Flags().Changed("grace") {
			request.Grace = durationpb.New(grace)
		}
		isEnding := request.GetGrace() != nil && grace == 0
		if isEnding {
			request.RefuseIfHeld, request.WithSharingVersions = !keepsCopies, withSharing
		}
		return sess.WithClientAndName(args[0], func(c *session.Client, namespace, name string) error {
			request.Namespace, request.Name, request.CheckKey = namespace, name, !skipsCheck
			request.Metadata = metadata.message
			if err := path.addFirstOrigin(c, request); err != nil {
				return err
			}
			if !isUpdate && !replaces {
				if err := chooseOtherFields(c, of, request, yes); err != nil {
					return err
				}
			}
			if err := c.CheckUsersGoOn(request); err != nil {
				return err
			}
			reply, err := c.Credentials.RotateCredential(c.Context(), request)
			if why := client.Reason(err); why == warderv1.Reason_REASON_APPROVAL_REQUIRED || why == warderv1.Reason_REASON_SECOND_FACTOR_REQUIRED {
				for _, e := range c.DryRun(request).GetEffects() { // most rotations do not wait, so say why this one does
					c.Noticef("this change %s", output.Safe(e.GetText()))
				}
			}
			c.LogWarnings(reply.GetWarnings())
			defer noteWhoRestores(c, reply.GetRestorableUntil())
			addRows := func(t *output.Table) {
				addReplacementRows(t, reply.GetCredential(), reply.GetRestorableUntil())
				if !isUpdate {
					t.RowIfSet("unchanged", strings.Join(otherFields(reply.GetCredential(), request), " "))
				}
			}
			if !isEnding {
				return c.ShowResponse(reply, err, addRows)
			}
			if err := showEnding(c, reply, err, addRows); err != nil {
				return err
			}
			return checkEndedAValue(reply.GetEnding())
		})
	}
	fields.add(cmd, of)
	session.AddStopProgramsFlag(cmd, new(bool))
	addKeepCopiesFlag(cmd, &keepsCopies)
	addWithSharingFlag(cmd, &withSharing)
	addRevisionFlag(cmd, &request.IfRevision)
	command.AddYesFlag(cmd, &yes)
	if !isUpdate {
		cmd.Flags().BoolVar(&replaces, "replace", false, "drop the fields that you do not give")
	}
	cmd.Flags().BoolVar(&allowsEmpty, "allow-empty", false, "accept an empty value")
	command.DurationVar(cmd.Flags(), &grace, "grace", 0, "grace period of the old version (default: chosen by the server)")
	if of == secret && isUpdate {
		path.addFlags(cmd)
	}
	if of == secret {
		metadata.add(cmd)
		return cmd
	}
	cmd.Flags().BoolVar(&skipsCheck, "no-check", false, noCheckHelp)
	cmd.Flags().BoolVar(&request.RequireCheck, "require-check", false, "also fail if Warder has no check for the new key")
	cmd.MarkFlagsMutuallyExclusive("no-check", "require-check")
	return cmd
}

// checkEndedAValue covers what the node cannot refuse: with --keep-copies, or where its refusal would be a free test of a guess.
func checkEndedAValue(ending *warderv1.Ending) error {
	if !ending.GetNoValueEnded() {
		return nil
	}
	return failure.Refusal("check the names and values of the fields; if no value must end, leave out --grace 0s",
		"the new version is stored, but it has all values of the old one, so none has ended")
}

// typedFields returns a value of --field for each field of a credential's active version, which makes the command ask for it.
func typedFields(sess *session.Session, text string) (fields []string, err error) {
	err = sess.WithClientAndName(text, func(c *session.Client, namespace, name string) error {
		reply, err := c.Credentials.GetCredential(c.Context(), &warderv1.GetCredentialRequest{Namespace: namespace, Name: name})
		for _, field := range activeVersion(reply.GetCredential()).GetFieldNames() {
			fields = append(fields, field+"=-")
		}
		return err
	})
	return fields, err
}
