package secrets

import (
	"maps"
	"slices"

	"warder/daemon/secrets/credential"
	"warder/internal/envfields"
	"warder/internal/vaultorigin"
	"warder/keystore/kv"
)

// This file finds the fields with which "warder exec" would refuse the next start of a program that gets all fields as variables.

// harmfulFields returns the fields that a change makes unusable for a program.
func (r runningPrograms) harmfulFields(tx *kv.Tx, p program, values Replacement) []string {
	layer := envfields.Layer(p.fields)
	if layer == "" {
		return nil
	}
	var others []string
	for _, use := range p.uses {
		if use.Secret.Resource() != p.Secret && envfields.Layer(use.Fields) == layer {
			fields, _, _ := credential.Find(tx, use.Secret).Reveal(tx, 0, r.node.Clock()) // a missing secret sets no variable
			others = slices.AppendSeq(others, maps.Keys(fields))
			fields.Wipe()
		}
	}
	before := unusableFields(values.Before, others, p.fields)
	return slices.DeleteFunc(unusableFields(values.After, others, p.fields), func(name string) bool { return slices.Contains(before, name) })
}

// unusableFields returns the fields that cannot be variables beside those of other secrets, in their order.
func unusableFields(values credential.Values, others, declared []string) []string {
	own := slices.Sorted(maps.Keys(values))
	setters := map[string]int{}
	for _, field := range slices.Concat(own, others) {
		setters[envfields.Variable(field)]++
	}
	return slices.DeleteFunc(own, func(field string) bool {
		variable := envfields.Variable(field)
		if field == vaultorigin.Field || slices.Contains(declared, envfields.Chosen(variable)) {
			return true
		}
		return setters[variable] == 1 && !envfields.ChoosesCode(variable) && envfields.Fits(variable, values[field].Reveal())
	})
}
