// Package testnode runs complete nodes in a test's own process, each with a software token. The tests of the products share it.
//
// [Start] returns a [Node] that a test calls through the API. [NewOperatorFixture] returns a [Fixture] that it uses through the command line:
//
//	testnode.Test(t, func(t *testing.T) {
//		f := testnode.NewOperatorFixture(t)
//		f.PutSecret("one")
//		f.Warder("credential list", "one +static")
//	})
//
// In [Test], the nodes run in virtual time, and reach only the test's own network. Benchmarks run them on loopback.
//
// For nodes in processes of their own, with SoftHSM, see package testcluster.
package testnode
