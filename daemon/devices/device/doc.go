// Package device keeps signing keys and enrolment tokens. The packages below it build on them: ca issues the certificates of devices, fleet
// enrols and lists devices, est speaks their protocol, delegation lets them sign offline, and firmware signs their images.
//
// A signing key has one algorithm, one custody level and one purpose, which never change. It has versions, of which the newest signs.
// There are two custody levels:
//
//   - "hsm": the private key exists only inside the members' HSMs. It is generated there, stored encrypted with a key that never leaves
//     the HSMs, and decrypted by an HSM for each signature.
//   - "sealed": the private key is stored encrypted with a data key, and used in this process.
package device
