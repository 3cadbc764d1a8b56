// Package verify checks an audit log without trusting the node that wrote it.
//
// An audit log is an append-only Merkle tree (hashed as in RFC 6962, section 2.1). Its leaves are encoded [Record] values. Every
// second, the node signs a [Checkpoint] with the size and the root hash of the tree. Every few seconds, the whole cluster stores
// an [Anchor], which is a copy of the checkpoint. [Log] recomputes the tree from the entries and compares it with the checkpoint
// and the anchors. It finds entries that were changed, removed, inserted or cut off. If the disks of all nodes were rolled back, only a [Saved]
// checkpoint shows it: one that an auditor has kept, or that a [Witness] has cosigned.
//
// The package uses no files, no network and no clock. The daemon uses it to write logs, and the command line to check them.
// docs/develop/formats.md describes the encoding in the section "Audit log". Test vectors are in testdata.
package verify
