// Package custody serves the recovery key, backups and the inventory of keys.
package custody
