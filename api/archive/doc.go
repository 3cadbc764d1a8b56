// Package archive defines how backups are stored. Nodes write this format, and the command line copies and checks it.
//
// A backup is a signed [Manifest] and a few parts. Each part is a stream of bytes, split into encrypted and signed files:
//
//	manifests/ID.json            written last: a backup exists when its manifest exists
//	data/ID/state-000000         the whole state; only in a full backup
//	data/ID/changes-000000       the Raft entries since the previous backup
//	audit/ID/NODE-000000         a node's audit records since the previous backup
//	expired/ID.json              the manifest of an expired backup; only its audit records are kept
//
// Anybody can check that a backup is complete and undamaged. Reading it, and knowing who made it, requires its [Key].
// docs/develop/formats.md, "Backup", describes every byte.
package archive
