// Package console tests "warder console": headless Chromium uses each of its actions against a cluster of three nodes.
// The browser's steps are in ../clients/console.mjs.
//
// With a directory in WARDER_SCREENSHOTS, the test saves a picture of each page: light, dark and narrow.
package console
