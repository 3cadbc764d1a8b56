// Package custody serves the recovery key, backups and the inventory of keys. The packages below it keep the cluster's own keys, and erase
// what they have replaced.
package custody
