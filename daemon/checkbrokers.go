package daemon

import (
	"encoding/json"
	"fmt"

	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/catalog"
)

// CheckBrokerProfiles tests the built-in broker profiles with test vectors in JSON, see [broker.Vector]. It returns the number of vectors,
// and an error for each vector that fails.
func CheckBrokerProfiles(text []byte) (total int, failures []error, err error) {
	var vectors []broker.Vector
	if err := json.Unmarshal(text, &vectors); err != nil {
		return 0, nil, fmt.Errorf("the file must have a JSON array of test vectors: %w", err)
	}
	profiles, err := catalog.Builtin()
	if err != nil {
		return 0, nil, err
	}
	for i, v := range vectors {
		if _, err := profiles.CheckVector(v); err != nil {
			failures = append(failures, fmt.Errorf("vector %d, %s %s: %w", i, v.Broker, v.Variant, err))
		}
	}
	return len(vectors), failures, nil
}
