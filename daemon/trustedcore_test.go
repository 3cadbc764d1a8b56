package daemon_test

import (
	"reflect"
	"slices"
	"testing"

	"warder/daemon/core"
	"warder/daemon/core/feature"
	"warder/daemon/core/seal"
	"warder/hsm"
	"warder/keystore/keyring"
)

// pathsToKeys returns the exported fields and methods that lead from a value of this type to the keyring, the seal, the HSM or node.json.
func pathsToKeys(from reflect.Type, path string, seen map[reflect.Type]bool) (paths []string) {
	if slices.Contains([]reflect.Type{
		reflect.TypeFor[keyring.Holder](), reflect.TypeFor[keyring.Keyring](), reflect.TypeFor[seal.Keeper](),
		reflect.TypeFor[seal.NodeIdentity](), reflect.TypeFor[hsm.Token](),
	}, from) {
		return []string{path}
	}
	if seen[from] {
		return nil
	}
	seen[from] = true
	follow := func(to reflect.Type, step string) { paths = append(paths, pathsToKeys(to, path+step, seen)...) }
	switch from.Kind() {
	case reflect.Pointer, reflect.Slice, reflect.Array, reflect.Map, reflect.Chan:
		follow(from.Elem(), "")
	case reflect.Func:
		for result := range from.Outs() {
			follow(result, "()")
		}
	case reflect.Struct:
		for field := range from.Fields() {
			if field.IsExported() {
				follow(field.Type, "."+field.Name)
			}
		}
	default:
	}
	for method := range from.Methods() {
		follow(method.Type, "."+method.Name)
	}
	return paths
}

func TestLayeringGivesOnlyCoreTheKeyringAndTheSeal(t *testing.T) {
	for _, given := range []reflect.Type{reflect.TypeFor[*feature.Node](), reflect.TypeFor[seal.Custody]()} {
		for _, path := range pathsToKeys(given, given.String(), map[reflect.Type]bool{}) {
			t.Errorf("a product can use %s", path)
		}
	}
	if len(pathsToKeys(reflect.TypeFor[core.Node](), "", map[reflect.Type]bool{})) < 3 {
		t.Error("the test no longer finds what core can use")
	}
}
