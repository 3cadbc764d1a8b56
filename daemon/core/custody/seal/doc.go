// Package seal encrypts the cluster's keyring to the members' HSMs and decides which nodes can open it.
//
// The keyring contains the data keys. It is sealed to one root key for each member; the private root key is in that member's HSM.
// Each node runs a [Keeper], which opens the sealed keyring, keeps the result in memory, and opens every later version. For each
// version, a node writes a [KeyringConfirmation]. A rotation removes an old key only after every voter has confirmed the new one.
//
// If [Recovery] is set up, every version is also sealed to the recovery key, which opens it without an HSM. A [Drill] tests
// the shares of that key. After a restore, [ReplaceMembers] makes the restoring node the only member.
//
// The package also admits and evicts members: it owns join tokens, a node's identity on disk ([NodeIdentity]), and the custody
// key, which the members' HSMs share. No other package reads or writes the records whose keys begin with "seal".
package seal
