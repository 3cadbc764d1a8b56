package devices

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/spf13/cobra"
	"golang.org/x/sync/errgroup"
	"google.golang.org/protobuf/types/known/timestamppb"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/failure"
	"warder/cli/internal/input"
	"warder/cli/internal/output"
	"warder/cli/internal/pages"
	"warder/cli/internal/session"
	"warder/internal/slicesx"
)

// selector has the flags that select devices.
type selector struct {
	labels     []string
	admittedBy string
}

func (s *selector) addFlags(cmd *cobra.Command) {
	cmd.Flags().StringArrayVar(&s.labels, "label", nil, "the namespace's devices with this label, as key=value; if repeated, those with all")
	cmd.Flags().StringVar(&s.admittedBy, "admitted-by", "",
		"the namespace's devices that a maker's CA has admitted: its `fingerprint`, or token, or unknown")
}

func (s *selector) isSet() bool { return len(s.labels) > 0 || s.admittedBy != "" }

// list returns the namespace's devices that match the flags and the request.
func (s *selector) list(c *session.Client, request *warderv1.ListDevicesRequest) (*warderv1.ListDevicesResponse, error) {
	return s.listIn(c, c.Settings.Namespace, request)
}

func (s *selector) listIn(
	c *session.Client, namespace string, request *warderv1.ListDevicesRequest,
) (*warderv1.ListDevicesResponse, error) {
	for _, label := range s.labels {
		if key, value, _ := strings.Cut(label, "="); key == "" || value == "" {
			return nil, failure.New("write it as in --label site=berlin", "--label %q lacks its key or its value", label)
		}
	}
	request.Namespace, request.Labels, request.AdmittedBy = namespace, s.labels, s.admittedBy
	return pages.FetchAll(client.Linearizable(c.Context()), fleetService(c).ListDevices, request)
}

// batch has the selected devices to which a command applies, and the others.
type batch struct {
	chosen, skipped []*warderv1.Device
}

// selectDevices returns the device in the command's argument, or those that match the flags.
func (s *selector) selectDevices(c *session.Client, applies func(*warderv1.Device) bool) (b batch, _ error) {
	if (len(c.Args) > 0) == s.isSet() {
		return b, failure.New("give one of them", "name either a device or --label")
	}
	if len(c.Args) > 0 {
		namespace, name := input.SplitName(c.Args[0], c.Settings.Namespace)
		return batch{chosen: []*warderv1.Device{{Namespace: namespace, Name: name}}}, nil
	}
	reply, err := s.list(c, &warderv1.ListDevicesRequest{})
	for _, d := range reply.GetDevices() {
		if applies(d) {
			b.chosen = append(b.chosen, d)
		} else {
			b.skipped = append(b.skipped, d)
		}
	}
	return b, err
}

// checkNotEmpty refuses a batch in which the command has nothing to do.
func (b batch) checkNotEmpty(c *session.Client) error {
	if len(b.chosen) > 0 {
		return nil
	}
	return failure.Refusal("see the labels and states with: warder device list --namespace NAMESPACE",
		"the command applies to none of the %d selected devices in the namespace %s", len(b.skipped), c.Settings.Namespace)
}

// describe names the chosen device, or counts them.
func (b batch) describe() string {
	if len(b.chosen) == 1 {
		return fullName(b.chosen[0])
	}
	return output.Count(len(b.chosen), "device")
}

// maxNamed is how many devices one notice names.
const maxNamed = 20

// saySkipped names the skipped devices by their state.
func (b batch) saySkipped(c *session.Client) {
	byState := map[string][]string{}
	for _, d := range b.skipped {
		state := output.Enum(d.GetState())
		byState[state] = append(byState[state], fullName(d))
	}
	for _, state := range slices.Sorted(maps.Keys(byState)) {
		c.Noticef("skipped, because %s: %s", state, slicesx.JoinFirst(byState[state], maxNamed, "--format json has all"))
	}
}

func fullName(d *warderv1.Device) string { return output.FullName(d.GetNamespace(), d.GetName()) }

func inState(states ...warderv1.DeviceState) func(*warderv1.Device) bool {
	return func(d *warderv1.Device) bool { return slices.Contains(states, d.GetState()) }
}

func anyDevice(*warderv1.Device) bool { return true }

// result is what a command has done with one device.
type result struct {
	Device     string   `json:"device"`
	ID         string   `json:"id,omitempty"`
	State      string   `json:"state,omitempty"`
	Token      string   `json:"token,omitempty"`
	KeptGroups []string `json:"keptGroups,omitempty"`
	Error      string   `json:"error,omitempty"`

	missedTokensExpire *timestamppb.Timestamp // see [checkNoTokenMissed]
	missedCertificates []string               // see [checkNoCertificateMissed]
}

// parallelRequests lets the cluster commit several changes at once.
const parallelRequests = 16

// runEach calls do for each device, and returns the errors of those that have failed. One device's error does not stop the others.
func runEach(c *session.Client, devices []*warderv1.Device, do func(*warderv1.Device, *result) error) ([]result, []error) {
	results, errs := make([]result, len(devices)), make([]error, len(devices))
	_ = c.WithProgress(func(report output.ReportFunc) error { // errs has the errors
		var group errgroup.Group
		var done atomic.Uint64
		group.SetLimit(parallelRequests)
		for i, d := range devices {
			group.Go(func() error {
				results[i] = result{Device: fullName(d), ID: d.GetId()}
				if errs[i] = do(d, &results[i]); errs[i] != nil {
					results[i].Error = failure.Summary(errs[i])
				}
				report(&warderv1.Progress{Step: c.Cmd.Name(), Done: done.Add(1), Total: uint64(len(devices)), Unit: "devices"})
				return nil
			})
		}
		return group.Wait()
	})
	return results, slices.DeleteFunc(errs, func(err error) bool { return err == nil })
}

// run calls do for each chosen device, and prints the results.
func (b batch) run(c *session.Client, do func(*warderv1.Device, *result) error) error {
	results, errs := runEach(c, b.chosen, do)
	if len(b.chosen) == 1 && len(errs) == 1 {
		return errs[0]
	}
	report := map[string][]result{"devices": results}
	for _, d := range b.skipped {
		report["skipped"] = append(report["skipped"], result{Device: fullName(d), ID: d.GetId(), State: output.Enum(d.GetState())})
	}
	for _, r := range results {
		sayKeptGroups(c, r.Device, r.KeptGroups)
	}
	err := c.Show(report, func(t *output.Table) {
		for _, r := range results {
			t.Row(r.Device, r.ID, strings.TrimSpace(r.State+" "+r.Token+" "+r.Error))
		}
	})
	if len(errs) > 0 {
		return fmt.Errorf("%d of %d devices have failed; the first: %w", len(errs), len(b.chosen), errs[0])
	}
	if err != nil {
		return err
	}
	if err := checkNoTokenMissed(results); err != nil {
		return err
	}
	for _, r := range results {
		if err := checkNoCertificateMissed(r.missedCertificates); err != nil {
			return err
		}
	}
	return nil
}
