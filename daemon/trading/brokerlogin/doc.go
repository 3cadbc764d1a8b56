// Package brokerlogin keeps the logins of credentials whose broker wants tokens instead of signatures. The recipes are part of the profiles:
// see daemon/exchange/broker/LOGINS.md.
//
// A login is one encrypted record beside its credential, so a renewal changes neither the credential's versions nor its revision.
// The gateway gets tokens from [Keeper.Session], which returns only stored ones. Each node runs [Keeper.Run], which renews them:
//
//  1. A node stores a claim in the record. Only one node's claim succeeds.
//  2. That node sends the request, once.
//  3. It stores the answer, and keeps trying until a leader accepts it.
//
// A broker can accept each refresh token once, and can end the whole login after a second use. So for a login that only a person can
// begin, the rules are stricter until a refresh has shown that the broker does not rotate:
//
//   - The leader lets the followers go first. The leader's death then loses nothing, and a follower's death causes no election.
//   - No node takes over another node's claim, because that node may still have the answer.
//   - If the answer is certainly lost, the token is tried again only after the access token has expired. Nothing is left to lose then.
//
// If the node that has the answer dies before it has stored it, the login is lost. [Keeper.List] then says that a person must log in.
package brokerlogin
