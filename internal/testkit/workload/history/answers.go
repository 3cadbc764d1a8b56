package history

import (
	"fmt"
	"maps"
	"slices"
)

// CheckAuditCoverage compares the audit logs with the responses that clients received. Each request that a node answered must have
// exactly one record in that node's log; requests are identified by their ID. Requests of unknown callers are left out,
// because their records are combined. recorded counts the records of each request ID in each node's log. Nodes without a log
// are skipped.
func CheckAuditCoverage(answered map[string][]string, recorded map[string]map[string]int) []error {
	var violations []error
	for _, node := range slices.Sorted(maps.Keys(answered)) {
		log, found := recorded[node]
		if !found {
			continue
		}
		for _, id := range answered[node] {
			if log[id] != 1 {
				violations = append(violations, fmt.Errorf("request %s was answered by node %s, but has %d records in its audit log", id, node, log[id]))
			}
			for _, other := range slices.Sorted(maps.Keys(recorded)) {
				if other != node && recorded[other][id] > 0 {
					violations = append(violations, fmt.Errorf("request %s was answered by node %s, but is recorded by node %s", id, node, other))
				}
			}
		}
	}
	return violations
}
