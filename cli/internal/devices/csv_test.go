package devices

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"warder/internal/testkit/usertexttest"
)

func keepAll(string) bool { return true }

func describeInventory(file []byte) string {
	v, err := parseInventory(file, "", keepAll)
	if err != nil {
		return "error: " + err.Error()
	}
	var parts []string
	for _, r := range v.rows {
		parts = append(parts, strings.TrimSpace(fmt.Sprintf("%d %s%s %v %s", r.line, r.entry.GetName(), r.entry.GetId(), r.entry.GetLabels(), r.problem)))
	}
	return strings.Join(append(parts, v.notices...), "|")
}

func TestSpreadsheets(t *testing.T) {
	// In each pattern, * stands for any text within a part.
	for text, want := range map[string]string{
		"sep=|\nid|site\nA|x,y;z\n":                                                "3 A [site=x,y;z]",
		"\"sep=;\"\nid;a,b,c\nA;1\n":                                               "3 A [a-b-c=1]",
		"id, site\nA, \"x, y\"\n":                                                  "2 A [site=x, y]",
		"Batch 7, May;\n;\nid;site\nA;x\nBatch 7, May;\nB;y\n":                     `4 A [site=x]|6 B [site=y]|skipped "Batch 7, May" above*|skipped line 5*title`,
		"id;site\nA;x\n\uFEFFsep=;\n\uFEFFID;Site\nsite;id\ny;B\n":                 "2 A [site=x]|6 B [site=y]|skipped line 4*headings|skipped line 5*headings",
		"id,n\nA,1\nBerlin Total,1\nTotal:,1\nSumme (1),\n":                        "2 A [n=1]|skipped line 3*total*|skipped line 4*|skipped line 5*",
		"site,id\nx,A\nTotal,1\nGrand Total,\n":                                    "2 A [site=x]|skipped line 3*|skipped line 4*",
		"name\na\ntotal\n":                                                         "2 a []|skipped line 3*",
		"owner,id\nTotal,A\nTotal,70\nx,TOTAL-1\nx,SUM7\n":                         "2 A [owner=Total]|3 70 [owner=Total]|4 TOTAL-1 [owner=x]|5 SUM7 [owner=x]",
		"sn,country\nA,SN\n":                                                       "2 A [country=SN]",
		"asset,system\nA,Mac\nB,Linux\n":                                           "error: name the column*asset, system*",
		"id\n1.23E+11\n1.23E+11\n1.5E12\n1E5\n":                                    "2 *rounded the ID to 1.23E+11*|3 *rounded the ID to 1.23E+11*|4 *rounded*|5 1E5 []",
		"id;imei\nA;3,5E+14\n":                                                     `2 A [imei=3,5E+14]|line 2: *rounded "imei" to 3,5E+14`,
		"id,site\n--,----\nA,x\n":                                                  "3 A [site=x]|skipped line 2*no letter*",
		"id,site\nA,Page 1 of 2\nPage 1 of 2\nPAGE2,x\n,Seite 2/2\nPage 3,May\n":   "2 A [site=Page 1 of 2]|4 PAGE2 [site=x]|skipped line 3*page number*|skipped line 5*|skipped line 6*",
		"id,n\n=\"00123\",=\"0,7\"\n\"=\"\"04\"\"\", =\"\" \nB,\"a,=\"\"b\"\"\"\n": `2 00123 [n=0,7]|3 04 []|4 B [n=a,="b"]`,
		"site\tid\nx\t=\"007\"":                                                    "2 007 [site=x]",
		"id\nTotal\n":                                                              "error: it has headings, but no device",
	} {
		for form, file := range usertexttest.Saved(text) {
			checkInventory(t, form, file, want)
		}
	}
	checkInventory(t, "Windows-1252", []byte("id;site\r\nA;K\xf6ln \x80\r\n"), `2 A [site=Köln €]|*read as Windows-1252: if "A;Köln €" is wrong*`)
	for _, mixed := range []string{"id,site\nA,K\xf6ln\nB,Köln\n", "\uFEFFid,site\nA,K\xf6ln\n", "id,site\nA,\x81\n"} {
		checkInventory(t, "no known encoding", []byte(mixed), "error: line 2 is not text*CSV UTF-8*")
	}
}

func TestWideAndDecomposedHeadings(t *testing.T) {
	var wide strings.Builder
	for i := range 200_000 {
		fmt.Fprint(&wide, ",c", i)
	}
	checkInventory(t, "decomposed", []byte("id,Gro\u0308ße\nA,1\nID,Größe\n"), "2 A [größe=1]|skipped line 3*headings")
	checkInventory(t, "empty columns", []byte("id,site"+strings.Repeat(",", 16_382)+"\nA,x\n"), "2 A [site=x]")
	for _, title := range []string{"", "Batch 7\n"} {
		if got := describeInventory([]byte(title + "id" + wide.String() + "\nA\n")); !strings.Contains(got, "more than 1024 columns") {
			t.Errorf("200,000 columns: got %.200s", got)
		}
	}
}

func checkInventory(t *testing.T, form string, file []byte, want string) {
	t.Helper()
	pattern := "^" + strings.ReplaceAll(regexp.QuoteMeta(want), `\*`, `[^|]*`) + "$"
	if got := describeInventory(file); !regexp.MustCompile(pattern).MatchString(got) {
		t.Errorf("%s %q:\ngot  %s\nwant %s", form, file, got, want)
	}
}
