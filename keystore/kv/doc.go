// Package kv is Warder's state machine. It stores encrypted records in a Badger database and changes them in transactions.
//
// [DB] reads and changes records. It encrypts the changes of a transaction as one [Batch] and proposes the batch to a
// replicated [Log]. The log passes the batches to the [Store] of every member. The store applies them without keys, clock or
// randomness, so all members get the same rows, even if they are sealed.
//
// Records have a [Key] of several parts. On disk, in the log and in snapshots, each part is blinded, and the key itself is
// encrypted together with the value. Without keys, one can see the number and sizes of records, which records share a prefix,
// revisions, counters and watermarks.
//
// The store detects damage when it opens. It keeps a running hash of all rows, and a separate mark file with a hash that it
// must have reached. DESIGN.md gives the reasons; docs/develop/formats.md describes the encodings.
package kv
