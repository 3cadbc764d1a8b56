package config

import (
	"reflect"
	"slices"
	"strings"
)

// Reloadable lists the keys, and sections of keys, whose changes a running node applies after SIGHUP.
var Reloadable = []string{"audit.retention", "cluster.moved", "log.level"}

// Reloaded returns c with the reloadable settings of next. applied and ignored name the keys that differ, without their values.
func (c Config) Reloaded(next Config) (result Config, applied, ignored []string) {
	var compare func(key string, now, wanted reflect.Value)
	compare = func(key string, now, wanted reflect.Value) {
		switch {
		case now.Kind() == reflect.Struct:
			for i, name := range yamlKeys(now.Type()) {
				compare(joinPath(key, name), now.Field(i), wanted.Field(i))
			}
		case reflect.DeepEqual(now.Interface(), wanted.Interface()):
		case slices.ContainsFunc(Reloadable, func(section string) bool { return strings.HasPrefix(key+".", section+".") }):
			now.Set(wanted)
			applied = append(applied, key)
		default:
			ignored = append(ignored, key)
		}
	}
	if next.Backup != c.Backup && next.Audit.Retention != c.Audit.Retention { // it must not delete what the new destination should get first
		next.Audit.Retention, ignored = c.Audit.Retention, []string{"audit.retention"}
	}
	compare("", reflect.ValueOf(&c).Elem(), reflect.ValueOf(next))
	return c, applied, ignored
}
