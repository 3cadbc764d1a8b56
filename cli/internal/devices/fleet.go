package devices

import (
	"fmt"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/spf13/cobra"
	"golang.org/x/sync/errgroup"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/cli/internal/failure"
	"warder/cli/internal/input"
	"warder/cli/internal/output"
	"warder/cli/internal/session"
)

func fleetService(c *session.Client) warderv1connect.FleetServiceClient {
	return client.Service(c.Client, warderv1connect.NewFleetServiceClient)
}

// labels is the flag that selects devices.
type labels []string

func (l *labels) addFlag(cmd *cobra.Command) {
	cmd.Flags().StringArrayVar((*[]string)(l), "label", nil, "the namespace's devices with this label, as key=value; if repeated, those with all")
}

// list returns the namespace's devices that have the labels and match the request.
func (l labels) list(c *session.Client, request *warderv1.ListDevicesRequest) (*warderv1.ListDevicesResponse, error) {
	for _, label := range l {
		if key, value, _ := strings.Cut(label, "="); key == "" || value == "" {
			return nil, failure.New("write it as in --label site=berlin", "--label %q lacks its key or its value", label)
		}
	}
	request.Namespace, request.Labels = c.Settings.Namespace, l
	return session.FetchAllPages(client.Linearizable(c.Context()), fleetService(c).ListDevices, request)
}

// selectDevices returns the device in the command's argument, or those with the labels to which the command applies. It never returns none.
func (l labels) selectDevices(c *session.Client, applies func(*warderv1.Device) bool) ([]*warderv1.Device, error) {
	if (len(c.Args) == 0) == (len(l) == 0) {
		return nil, failure.New("give one of them", "name either a device or --label")
	}
	if len(c.Args) > 0 {
		namespace, name := input.SplitName(c.Args[0], c.Settings.Namespace)
		return []*warderv1.Device{{Namespace: namespace, Name: name}}, nil
	}
	reply, err := l.list(c, &warderv1.ListDevicesRequest{})
	count := len(reply.GetDevices())
	chosen := slices.DeleteFunc(reply.GetDevices(), func(d *warderv1.Device) bool { return !applies(d) })
	if err == nil && len(chosen) == 0 {
		err = failure.Refusal("see the labels and states with: warder device list --namespace NAMESPACE",
			"the command applies to none of the %d devices with these labels in the namespace %s", count, c.Settings.Namespace)
	}
	return chosen, err
}

func inState(states ...warderv1.DeviceState) func(*warderv1.Device) bool {
	return func(d *warderv1.Device) bool { return slices.Contains(states, d.GetState()) }
}

func anyDevice(*warderv1.Device) bool { return true }

// result is what a command has done with one device.
type result struct {
	Device string `json:"device"`
	ID     string `json:"id,omitempty"`
	State  string `json:"state,omitempty"`
	Token  string `json:"token,omitempty"`
	Error  string `json:"error,omitempty"`
}

// parallelRequests lets the cluster commit several changes at once.
const parallelRequests = 16

// forEach calls do for each device, and prints the results. One device's error does not stop the others.
func forEach(c *session.Client, devices []*warderv1.Device, do func(*warderv1.Device, *result) error) error {
	results, errs := make([]result, len(devices)), make([]error, len(devices))
	_ = c.WithProgress(func(report output.ReportFunc) error { // errs has the errors
		var group errgroup.Group
		var done atomic.Uint64
		group.SetLimit(parallelRequests)
		for i, d := range devices {
			group.Go(func() error {
				results[i] = result{Device: output.FullName(d.GetNamespace(), d.GetName()), ID: d.GetId()}
				if errs[i] = do(d, &results[i]); errs[i] != nil {
					results[i].Error = failure.Summary(errs[i])
				}
				report(&warderv1.Progress{Step: c.Cmd.Name(), Done: done.Add(1), Total: uint64(len(devices)), Unit: "devices"})
				return nil
			})
		}
		return group.Wait()
	})
	if errs = slices.DeleteFunc(errs, func(err error) bool { return err == nil }); len(devices) == 1 && len(errs) == 1 {
		return errs[0]
	}
	err := c.Show(map[string][]result{"devices": results}, func(t *output.Table) {
		for _, r := range results {
			t.Row(r.Device, r.ID, strings.TrimSpace(r.State+" "+r.Token+" "+r.Error))
		}
	})
	if len(errs) > 0 {
		return fmt.Errorf("%d of %d devices have failed; the first: %w", len(errs), len(devices), errs[0])
	}
	return err
}

func newDeviceListCmd(sess *session.Session) *cobra.Command {
	var selected labels
	var state, id, search string
	cmd := &cobra.Command{
		Use: "list", Short: "List the namespace's devices",
		Example: "  warder device list --namespace plant --label site=berlin --state expired\n  warder device list --namespace plant --search 'm3 berlin'",
		RunE: sess.Call(func(c *session.Client) (err error) {
			request := &warderv1.ListDevicesRequest{Id: id, Search: search}
			if c.Cmd.Flags().Changed("id") && id == "" {
				return failure.New("give an ID, or leave the flag out", "--id is empty")
			}
			if c.Cmd.Flags().Changed("state") {
				if request.State, err = input.ParseEnum[warderv1.DeviceState]("--state", state); err != nil {
					return err
				}
			}
			reply, err := selected.list(c, request)
			return c.ShowResponse(reply, err, func(t *output.Table) {
				t.Row("DEVICE", "ID", "MODEL", "STATE", "LAST CONTACT", "LABELS")
				for _, d := range reply.GetDevices() {
					t.Row(output.FullName(d.GetNamespace(), d.GetName()), d.GetId(), d.GetModel(), output.Enum(d.GetState()), output.Time(d.GetLastContact()), strings.Join(d.GetLabels(), " "))
				}
			})
		}),
	}
	selected.addFlag(cmd)
	cmd.Flags().StringVar(&state, "state", "", "only devices that are pending, active, expired, suspended or revoked")
	cmd.Flags().StringVar(&id, "id", "", "only the device with this ID of its maker")
	cmd.Flags().StringVar(&search, "search", "", "only devices with each of these words somewhere in their name, ID, model or labels")
	return cmd
}

func newDeviceShowCmd(sess *session.Session) *cobra.Command {
	return &cobra.Command{
		Use: "show NAME", Short: "Show a device",
		Example: "  warder device show plant/meter-7",
		RunE: sess.CallWithName(func(c *session.Client, namespace, name string) error {
			reply, err := fleetService(c).GetDevice(c.Context(), &warderv1.GetDeviceRequest{Namespace: namespace, Name: name})
			return c.ShowResponse(reply, err, func(t *output.Table) {
				d := reply.GetDevice()
				t.Row("device", output.FullName(namespace, name))
				t.Row("id", d.GetId())
				t.Row("model", d.GetModel())
				t.Rows("label", d.GetLabels())
				t.Row("profile", d.GetProfile())
				t.Row("state", output.Enum(d.GetState()))
				t.Row("last contact", output.Time(d.GetLastContact()))
				t.Row("serial", d.GetCertificateSerial())
				t.Row("valid until", output.Time(d.GetCertificateNotAfter()))
			})
		}),
	}
}
