package cluster

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/cli/internal/failure"
	"warder/cli/internal/output"
	"warder/cli/internal/session"
)

func newOperatorExposureCmd(sess *session.Session) *cobra.Command {
	var rotates bool
	var ignored []string
	cmd := &cobra.Command{
		Use:   "exposure NODE",
		Short: "List what must be replaced after a break-in on a node",
		Long: `List the keys and secrets that a removed node had, and which of them are still accepted. Replace them from the top: what you
replace too early stays exposed, because the intruder could get its successor too.

--rotate takes the next steps that need no person, and can be repeated. A step that could cut off a bot, a program or a device waits
for its own command.

The exit code is 2 while something is exposed. Check the rows with the state "unknown" yourself. You need cluster.exposure, and
credential.reveal to see which fields have changed.`,
		Example: `  warder operator remove n3
  warder operator exposure n3 --rotate --ignore-field username`,
		RunE: sess.Call(func(c *session.Client) error {
			if c.Args[0] == "" {
				return failure.New("name the node that you have removed", "NODE is empty")
			}
			var rotateErr error
			if rotates {
				rotateErr = rotateExposed(c)
			}
			keys, err := askExposure(c)
			if err != nil {
				return err
			}
			keys = slices.DeleteFunc(keys, func(k *warderv1.ExposedKey) bool {
				return k.GetKind() == "secret" && (slices.Contains(ignored, k.GetPart()) || slices.Contains(ignored, exposedName(k)))
			})
			if rotateErr == nil && slices.ContainsFunc(keys, isExposed) {
				rotateErr = failure.Refusal("take the next step of each exposed row, and repeat the command", "something is still exposed")
			}
			result := map[string]any{"node": c.Args[0], "keys": output.MessageListJSON(keys)}
			if err := c.Show(result, func(t *output.Table) { addExposureRows(t, keys) }); err != nil {
				return err
			}
			return rotateErr
		}),
	}
	cmd.Flags().BoolVar(&rotates, "rotate", false, "take the next steps that need no person")
	cmd.Flags().StringSliceVar(&ignored, "ignore-field", nil, "leave out a field that is not secret: FIELD, or NAMESPACE/NAME:FIELD")
	return cmd
}

func inventoryService(c *session.Client) warderv1connect.InventoryServiceClient {
	return client.Service(c.Client, warderv1connect.NewInventoryServiceClient)
}

func askExposure(c *session.Client) (keys []*warderv1.ExposedKey, _ error) {
	stream, err := inventoryService(c).GetNodeExposure(client.Linearizable(c.Context()), &warderv1.GetNodeExposureRequest{NodeId: c.Args[0]})
	err = session.ReceiveAll(stream, err, func(message *warderv1.GetNodeExposureResponse) error {
		keys = append(keys, message.GetKeys()...)
		return nil
	})
	return keys, err
}

func isExposed(k *warderv1.ExposedKey) bool {
	return k.GetState() == warderv1.ExposureState_EXPOSURE_STATE_EXPOSED
}

func exposedName(k *warderv1.ExposedKey) string {
	return strings.Trim(k.GetName()+":"+k.GetPart(), ":")
}

func addExposureRows(t *output.Table, keys []*warderv1.ExposedKey) {
	t.Row("STATE", "KIND", "NAME", "SINCE", "NEXT")
	for _, k := range keys {
		next := k.GetNext()
		if k.GetBlocked() {
			next = "later: " + next
		}
		if len(k.GetAffected()) > 0 {
			next += " (concerns " + strings.Join(k.GetAffected(), ", ") + ")"
		}
		t.Row(output.Enum(k.GetState()), k.GetKind(), exposedName(k), output.Time(k.GetCreatedAt()), next)
	}
}

// rotateExposed takes each automatic step once, as soon as it is due. It waits a minute for each of the cluster's own rotations.
// A step that fails stops no other.
func rotateExposed(c *session.Client) (first error) {
	taken := map[string]bool{}
	for lastStep := time.Now(); ; {
		keys, err := askExposure(c)
		if err != nil {
			return err
		}
		isBusy := false
		for _, k := range slices.Backward(keys) { // a database's administrator comes before the secrets with its logins
			switch what := strings.TrimSpace(k.GetKind() + " " + k.GetName()); {
			case k.GetBlocked(), taken[what], k.GetAutomatic() == warderv1.AutomaticStep_AUTOMATIC_STEP_UNSPECIFIED:
			case k.GetAutomatic() == warderv1.AutomaticStep_AUTOMATIC_STEP_WAIT:
				isBusy = isBusy || time.Since(lastStep) < time.Minute
			default:
				c.Noticef("replacing the %s", what)
				if err := takeStep(c, k); err != nil && first == nil {
					first = fmt.Errorf("replace the %s: %w", what, err)
				}
				taken[what], isBusy, lastStep = true, true, time.Now()
			}
		}
		if !isBusy {
			return first
		}
		if err := session.Sleep(c.Context(), time.Second); err != nil {
			return err
		}
	}
}

func takeStep(c *session.Client, k *warderv1.ExposedKey) (err error) {
	ctx := client.Linearizable(c.Context())
	namespace, name, _ := strings.Cut(k.GetName(), "/")
	switch k.GetAutomatic() {
	case warderv1.AutomaticStep_AUTOMATIC_STEP_ROTATE_DATA:
		_, err = c.Cluster.RotateData(ctx, &warderv1.RotateDataRequest{})
	case warderv1.AutomaticStep_AUTOMATIC_STEP_DROP_TOKEN_KEYS:
		_, err = inventoryService(c).RotateTokenKeys(ctx, &warderv1.RotateTokenKeysRequest{DropOld: true})
	case warderv1.AutomaticStep_AUTOMATIC_STEP_ROTATE_AUTHORITY:
		_, err = startAuthorityRotation(ctx, c, true, false)
		if err == nil {
			renewOwnCertificate(ctx, c)
		}
	case warderv1.AutomaticStep_AUTOMATIC_STEP_ROTATE_DATABASE:
		_, err = c.Databases.RotateDatabasePassword(ctx, &warderv1.RotateDatabasePasswordRequest{Namespace: namespace, Name: name})
	case warderv1.AutomaticStep_AUTOMATIC_STEP_ROTATE_SOURCE:
		node := &warderv1.Principal{Kind: warderv1.PrincipalKind_PRINCIPAL_KIND_NODE, Namespace: "system", Name: c.Args[0]}
		_, err = c.Sources.StartRotation(ctx, &warderv1.StartRotationRequest{Namespace: namespace, Name: name, ExposedTo: node})
	case warderv1.AutomaticStep_AUTOMATIC_STEP_ROTATE_KEY:
		_, err = c.Keys.RotateKey(ctx, &warderv1.RotateKeyRequest{Namespace: namespace, Name: name})
	default:
		err = failure.New("upgrade the command line", "this release does not know the step")
	}
	return err
}
