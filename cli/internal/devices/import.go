package devices

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/spf13/cobra"
	"google.golang.org/protobuf/proto"

	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/command"
	"warder/cli/internal/failure"
	"warder/cli/internal/output"
	"warder/cli/internal/session"
	"warder/internal/slicesx"
)

// The limits of an inventory file and of one request.
const (
	maxInventory   = 64 << 20
	maxBatch       = 200
	maxBatchBytes  = 256 << 10
	maxEntryLabels = 64
)

type importOptions struct {
	profile, idColumn   string
	labels, keptColumns []string
	dryRun              bool
}

// importReport is the output of "warder device import".
type importReport struct {
	DryRun   bool           `json:"dryRun"`
	IDColumn string         `json:"idColumn,omitempty"`
	Counts   map[string]int `json:"counts"`
	Rows     []importedRow  `json:"rows"`
	Notices  []string       `json:"notices,omitempty"`
}

type importedRow struct {
	Line    int    `json:"line"`
	Name    string `json:"name,omitempty"`
	ID      string `json:"id,omitempty"`
	Outcome string `json:"outcome"`
	Problem string `json:"problem,omitempty"`
}

func newDeviceImportCmd(sess *session.Session) *cobra.Command {
	var o importOptions
	cmd := &cobra.Command{
		Use: "import FILE", Short: "Add devices to the inventory from a CSV file, or change their entries",
		Long: `Add devices to the namespace's inventory, or change their entries. The file needs a line with headings:

  id, serial, serial number or mac    the maker's own ID
  name                                the name in Warder; the default is made from the ID
  model, profile                      the device's model, and the profile of its certificate
  labels                              key=value, with spaces between them; "key=" removes one

If the file has other columns, name those to keep with --keep-column, or give --keep-column none. "Install date" becomes the
label install-date. Labels are not secret. The cells of all other columns stay on this machine, even if they are keys or passwords.

Commas, semicolons or tabs can separate the columns. The file can be in UTF-8, UTF-16 or Windows-1252.

An empty cell changes nothing. The command applies the valid lines and lists the others.
You can repeat it. With --format json, it reports every line.`,
		Example: "  warder device import batch-7.csv --namespace plant --profile meters --keep-column site --dry-run",
		RunE:    sess.Call(func(c *session.Client) error { return importDevices(c, o) }),
	}
	cmd.Flags().StringVar(&o.profile, "profile", "", "profile of the devices whose line names none")
	cmd.Flags().StringArrayVar(&o.labels, "label", nil, "label for all devices, as key=value; may be repeated")
	cmd.Flags().StringVar(&o.idColumn, "id-column", "", "heading of the column with the maker's ID")
	cmd.Flags().StringSliceVar(&o.keptColumns, "keep-column", nil,
		"`heading` of a further column that becomes a label, or none; may be repeated")
	cmd.Flags().BoolVar(&o.dryRun, "dry-run", false, "check the file against the inventory, and change nothing")
	return cmd
}

// readInventory parses the command's file. It refuses to guess which of the unknown columns may leave the machine.
func readInventory(c *session.Client, o importOptions) (file inventory, _ error) {
	text, err := c.ReadLongFile("inventory", c.Args[0], maxInventory)
	if err != nil {
		return file, err
	}
	kept := slicesx.Map(o.keptColumns, toKey)
	if file, err = parseInventory(text, o.idColumn, func(key string) bool { return slices.Contains(kept, key) }); err != nil {
		return file, failure.New("see warder device import --help; nothing was imported", "inventory %s: %w", c.Args[0], err)
	}
	others := slicesx.JoinFirst(file.others, maxNamed, "see the file")
	if len(kept) == 0 && len(file.others) > 0 {
		return file, failure.New("name those that may become labels, which are not secret, with --keep-column NAME, or give --keep-column none",
			"nothing was imported: inventory %s has further columns: %s", c.Args[0], others)
	}
	for _, key := range kept {
		if key != command.None && !isKnownColumn(key) && !slices.Contains(file.others, key) {
			return file, failure.New("its further columns are: "+cmp.Or(others, "none"),
				"nothing was imported: inventory %s has no column %q for --keep-column", c.Args[0], key)
		}
	}
	return file, nil
}

func importDevices(c *session.Client, o importOptions) error {
	profile, err := nameIn(c.Settings.Namespace, "--profile", o.profile)
	if err != nil {
		return err
	}
	file, err := readInventory(c, o)
	if err != nil {
		return err
	}
	rows := file.rows
	report := importReport{DryRun: o.dryRun, IDColumn: file.idHeading, Notices: file.notices, Counts: map[string]int{"created": 0, "updated": 0, "unchanged": 0, "refused": 0}}
	var valid []int
	for i, r := range rows {
		r.entry.Profile, r.entry.Labels = cmp.Or(r.entry.GetProfile(), profile), slices.Concat(o.labels, r.entry.GetLabels())
		if len(r.entry.GetLabels()) > maxEntryLabels {
			r.problem = "it has too many labels"
		}
		if report.Rows = append(report.Rows, importedRow{r.line, r.entry.GetName(), r.entry.GetId(), "refused", r.problem}); r.problem == "" {
			valid = append(valid, i)
		}
	}
	err = c.WithProgress(func(progress output.ReportFunc) error {
		for done := 0; done < len(valid); {
			request := &warderv1.ImportDevicesRequest{Namespace: c.Settings.Namespace, DryRun: o.dryRun}
			for size := 0; done+len(request.Entries) < len(valid) && len(request.Entries) < maxBatch && size < maxBatchBytes; {
				entry := rows[valid[done+len(request.Entries)]].entry
				request.Entries, size = append(request.Entries, entry), size+proto.Size(entry)
			}
			reply, err := fleetService(c).ImportDevices(c.Context(), request)
			if err != nil || len(reply.GetResults()) != len(request.Entries) {
				return fmt.Errorf("the import has stopped at line %d, and can be repeated: %w", rows[valid[done]].line, err)
			}
			for _, result := range reply.GetResults() {
				r := &report.Rows[valid[done]]
				r.Name, r.Outcome, r.Problem, done = cmp.Or(result.GetName(), r.Name), output.Enum(result.GetOutcome()), result.GetProblem(), done+1
			}
			progress(&warderv1.Progress{Step: "importing", Done: uint64(done), Total: uint64(len(valid)), Unit: "devices"})
		}
		return nil
	})
	if err != nil {
		return err
	}
	return report.show(c)
}

func (report importReport) show(c *session.Client) error {
	for _, r := range report.Rows {
		report.Counts[r.Outcome]++
	}
	err := c.Show(report, func(t *output.Table) {
		for _, r := range report.Rows {
			if r.Problem != "" {
				t.Row(fmt.Sprintf("line %d", r.Line), cmp.Or(r.ID, r.Name), r.Problem)
			}
		}
		for _, notice := range report.Notices {
			t.AppendText(output.Safe(notice) + "\n")
		}
		n := report.Counts
		t.AppendText(fmt.Sprintf("%d created, %d updated, %d unchanged, %d refused\n", n["created"], n["updated"], n["unchanged"], n["refused"]))
		if report.IDColumn != "" {
			t.AppendText(fmt.Sprintf("the IDs are from the column %q\n", report.IDColumn))
		}
		if report.DryRun {
			t.AppendText("this was a dry run: nothing has changed\n")
		}
	})
	if refused := report.Counts["refused"]; refused > 0 {
		return failure.Refusal("correct them, and import the file again", "%d of %d lines are refused", refused, len(report.Rows))
	}
	return err
}
