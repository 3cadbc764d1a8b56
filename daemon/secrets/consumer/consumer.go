package consumer

import (
	"cmp"
	"slices"
	"time"

	"warder/daemon/core/base/identity"
	"warder/daemon/secrets/credential"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

const consumerPrefix = "secret-consumer"

// Reads beyond these limits count for their identity.
const (
	maxConsumers   = 100_000
	maxPerIdentity = 10_000
	maxUses        = 256 // of one consumer
)

const defaultMaxAge = 24 * time.Hour

// Key names a consumer. It includes the identity, so that nobody can report for another.
type Key struct {
	Identity identity.Principal `json:"identity"`
	ID       string             `json:"id"`
}

// RecordKey returns the key of the consumer's record.
func (k Key) RecordKey() kv.Key { return kv.K(consumerPrefix, k.Identity.String(), k.ID) }

// Report is what a consumer says about itself. warder.v1.ReportUseRequest describes the fields.
type Report struct {
	Key
	Sequence    uint64        `json:"sequence,omitempty"`
	Host        string        `json:"host,omitempty"`
	Program     string        `json:"program,omitempty"`
	Destination string        `json:"destination,omitempty"`
	MaxAge      time.Duration `json:"max_age,omitempty"`
	Expires     bool          `json:"expires,omitempty"`
	HasEnded    bool          `json:"ended,omitempty"`
	Uses        []Use         `json:"uses,omitempty"`
	// SignIn is how the sender of the report had signed in.
	SignIn identity.SignInSource `json:"sign_in,omitzero"`
}

// Use is the oldest version of a secret that a consumer may use.
type Use struct {
	Secret    credential.Handle `json:"secret"`
	Version   Version           `json:"version"`
	Since     time.Time         `json:"since"`
	IsPending bool              `json:"pending,omitempty"`
	Doubt     string            `json:"doubt,omitempty"` // why the consumer cannot verify a pending use, or else take the active version
	// Read is the number of a read that no report covers yet, or 0.
	Read uint64 `json:"read,omitempty"`
	// Fields are those that the program uses. None means all.
	Fields []string `json:"fields,omitempty"`
	Handover
}

// record is a consumer's last report, with its later reads. It outlasts the consumer's end, because a node may store a read late.
type record struct {
	Report
	// SilentSince is when the consumer has ended, or when the leader has missed it. No node has confirmed its values since.
	SilentSince time.Time `json:"silent_since,omitzero"`
	// IsOutdated means that Uses differs from the last report.
	IsOutdated bool `json:"outdated,omitempty"`
}

// update changes a consumer's record, which is empty if there is none. change reports whether there is something to store.
func update(tx *kv.Tx, key Key, change func(c *record, exists bool) bool) error {
	c := record{Key: key}
	exists, err := kvjson.Find(tx, key.RecordKey(), &c)
	if err != nil || !change(&c, exists) {
		return err
	}
	return kvjson.Put(tx, key.RecordKey(), c)
}

func (r *Report) useOf(h credential.Handle) *Use {
	if i := slices.IndexFunc(r.Uses, func(u Use) bool { return u.Secret == h }); i >= 0 {
		return &r.Uses[i]
	}
	return nil
}

// addRead adds a read that the last report may not cover, and reports whether the record has changed.
func (c *record) addRead(read Read) bool {
	isBack := c.isSilent() && !c.HasEnded && read.Time.After(c.SilentSince)
	if isBack {
		c.SilentSince = time.Time{}
	}
	if read.Sequence <= c.Sequence {
		return isBack
	}
	return c.add(Use{Secret: read.Secret, Version: read.Version, Since: read.Time, Read: read.Sequence}) || isBack
}

// add merges a use that comes from a read, and reports whether the record has changed.
func (c *record) add(read Use) bool {
	switch known := c.useOf(read.Secret); {
	case known == nil:
		c.Uses = append(c.Uses, read)
	case read.Version.compare(known.Version) < 0:
		known.Version, known.Since, known.Read = read.Version, read.Since, max(known.Read, read.Read)
	case read.Read > known.Read:
		known.Read = read.Read
	default:
		return false
	}
	c.IsOutdated = true
	return true
}

// addReport replaces all that is older than a report, and reports whether the record has changed.
func (c *record) addReport(report Report, now time.Time) bool {
	if report.Sequence <= c.Sequence {
		return false
	}
	before := *c
	*c = record{Report: report}
	c.Uses = slices.Clone(report.Uses)
	if c.HasEnded {
		c.SilentSince = now
	}
	for i, use := range c.Uses {
		c.Uses[i].Since = now
		if known := before.useOf(use.Secret); known != nil && known.Version == use.Version {
			c.Uses[i].Since = known.Since
		}
	}
	for _, use := range before.Uses {
		if use.Read > report.Sequence {
			c.add(use)
		}
	}
	return true
}

// drop removes the uses that match, and reports whether there were any.
func (c *record) drop(matches func(Use) bool) bool {
	before := len(c.Uses)
	c.Uses, c.IsOutdated = slices.DeleteFunc(c.Uses, matches), true
	return len(c.Uses) < before
}

func (c *record) isSilent() bool { return !c.SilentSince.IsZero() }

func (c *record) isSilentFor(d time.Duration, now time.Time) bool {
	return c.isSilent() && now.Sub(c.SilentSince) >= d
}

func (c *record) isPastMaxAge(now time.Time) bool {
	return c.isSilentFor(cmp.Or(c.MaxAge, defaultMaxAge), now)
}
