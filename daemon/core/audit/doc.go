// Package audit writes a node's audit log: a record of every decision, in an append-only Merkle tree on disk.
//
// [Log.Append] returns when its record is on disk. If a record cannot be written, the caller gets an error and must not answer
// its request. The log then refuses all further records, until it is opened and checked again: after a failed fsync, the
// content of the disk is unknown.
//
// The log's directory contains these files. docs/develop/formats.md, "Audit log", describes them.
//
//	<first index, 20 digits>.seg   the records, in segments of at most 64 MiB
//	mark                           how many records were acknowledged at least, and their root hash
//	hashes                         the tree's hashes; they can be rebuilt from the segments
//	start                          where the log begins, after a retention has deleted segments
//	checkpoint                     the latest signed checkpoint
//
// Records are written in groups. A group ends with a footer, which shows that the group is complete, so one fsync makes the
// whole group durable. Groups overwrite zeros that are already on disk, so that the file system need not allocate blocks for
// them. The mark follows within 50 ms.
//
// When a log is opened, everything that the mark counts must exist and match its root hash. After that, complete groups are
// kept, and one incomplete group at the end is removed: a crash has interrupted it. Anything else is reported as [Damage].
// Damage to the last 50 ms before a crash can look like an interrupted write; the anchors that the cluster stores reveal it.
//
// An attacker who controls the node can rewrite all files consistently. The anchors reveal that as well ([Log.CheckAnchors], package
// api/verify).
package audit
