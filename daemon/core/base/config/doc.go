// Package config reads the daemon's configuration file. The file is YAML; [Config] documents every key.
//
// Unknown keys, wrong types, durations without a unit, anchors, aliases and tags are errors. [Parse] reports all errors together, with
// their lines and how to correct them. The messages never repeat a value, because somebody may have written a secret into the file.
package config
