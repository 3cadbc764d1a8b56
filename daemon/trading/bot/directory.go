package bot

import (
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/base/identity"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

// Added is a bot that "warder bot add" has created.
type Added struct {
	Record
	// PolicyName is zero if somebody has deleted the bot's policy.
	PolicyName identity.Name
}

// Directory says which workloads are bots.
type Directory struct {
	records    map[identity.Principal]Record
	policies   *policy.Set
	unrecorded unrecorded
}

// ReadDirectory reads the records of all bots.
func ReadDirectory(tx *kv.Tx, policies *policy.Set) (*Directory, error) {
	records, err := kvjson.List[Record](tx, kv.K(recordPrefix))
	if err != nil {
		return nil, err
	}
	d := &Directory{records: map[identity.Principal]Record{}, policies: policies, unrecorded: newUnrecorded(policies)}
	for _, r := range records {
		d.records[r.Principal] = r
	}
	return d, nil
}

// FindEver returns the bot that an identity is, or was until its removal.
func (d *Directory) FindEver(who *registry.Identity) (Added, bool) {
	record, isRecorded := d.records[who.Principal]
	if !isRecorded {
		return d.unrecorded.find(who)
	}
	added := Added{Record: record}
	if name := policyName(who.Principal); d.policies.Has(who.Principal.Namespace, name) {
		added.PolicyName = name
	}
	return added, true
}

// Find returns the bot that an identity is. A removed bot is disabled, and has no policy.
func (d *Directory) Find(who *registry.Identity) (Added, bool) {
	added, isBot := d.FindEver(who)
	isRemoved := who.State != registry.Enabled && added.PolicyName.IsZero()
	return added, isBot && !isRemoved
}

// List returns the bots of a namespace, sorted by name.
func (d *Directory) List(identities *registry.Registry, namespace identity.Name) (bots []Added) {
	for _, who := range identities.List(namespace, identity.Workload) {
		if b, isBot := d.Find(&who); isBot {
			bots = append(bots, b)
		}
	}
	return bots
}
