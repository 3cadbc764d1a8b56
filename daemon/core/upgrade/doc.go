// Package upgrade lets nodes of different releases work together.
//
// A feature ([version.Feature]) is a format that earlier releases do not understand. One replicated record lists the features that
// the cluster uses. A feature passes through these states:
//
//	off ── every voter supports it, and no hold forbids it ──► on ── an operator sets a hold ──► switching off ─┐
//	 ▲                                                                                                          │
//	 └────────────────────────────────── all its records are converted back ────────────────────────────────────┘
//
// Code that writes a new format first calls [Enabled] in the same transaction. A node that does not support a listed feature
// answers no caller, changes nothing, and stops. docs/upgrades.md gives the reasons, and explains how to add a feature.
package upgrade
