// Package upgrade lets nodes of different releases work together, and migrates older clusters.
//
// A feature ([version.Feature]) is a format that earlier releases do not understand. One replicated record lists the features that
// the cluster uses. A feature switches on when every voter supports it and is ready, unless a hold forbids it. It never switches off.
//
//	not migrated ── the required features switch on, in one write ──► migrated ── the release's own feature ──► upgraded
//
// This program writes the formats of the required features without asking. So until they are on, a node runs no job, and serves only
// what operators need to get there: see [Manager.IsMigrated]. No record needs a conversion, so the migration only writes their names.
//
// Code that writes a format of the release in progress first calls [Enabled] in the same transaction. A node that does not support a
// listed feature answers no caller, changes nothing, and stops. docs/operate/upgrade.md gives the reasons.
package upgrade
