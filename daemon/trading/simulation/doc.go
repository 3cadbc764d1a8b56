// Package simulation has only tests. They run the real trading controls of one to three nodes against an exchange that knows the truth, in
// one process and in virtual time.
//
// A history is a list of plain steps, drawn from a seed: bots trade, prices move, answers get lost, the owner withdraws, nodes crash. After
// each step, the rules of rules_test.go compare what the nodes have admitted with the truth. A history that breaks a rule is shrunk to a
// short scenario. Save that in testdata, and TestScenarios replays it.
//
// docs/develop/testing.md has the commands.
package simulation
