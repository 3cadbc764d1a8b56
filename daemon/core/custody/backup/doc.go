// Package backup makes, verifies and restores backups. Package api/archive defines their format.
//
// A member's [Service] makes a backup in three steps:
//
//  1. It writes the backup to a spool folder on the node's disk (create.go).
//  2. It uploads the files that the destination lacks (destination.go), or sends them to a caller (export.go). After an
//     interruption, it continues from the spool folder.
//  3. It reads the backup back from the destination (verify.go). It restores a full or small backup into a sandbox, and decrypts every
//     record (sandbox.go).
//
// A full backup contains a snapshot of the state. An incremental backup contains only the Raft entries since the previous one.
// Applying an entry needs no keys and gives the same result everywhere. So a restore can stop after any entry, and can compare its
// state hash with the manifest.
//
// A node without a cluster uses a [Restorer]. It fills the same kind of sandbox, which then becomes the node's state.
package backup
