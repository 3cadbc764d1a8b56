package keyring

import "sync/atomic"

// Holder holds a node's open keyring. The zero Holder has none, which means that the node is sealed. A Holder is safe for concurrent use.
type Holder struct{ current atomic.Pointer[Keyring] }

// Keyring returns the keyring, or [ErrSealed].
func (h *Holder) Keyring() (*Keyring, error) {
	k := h.current.Load()
	if k == nil {
		return nil, ErrSealed
	}
	return k, nil
}

// Set replaces the node's keyring.
func (h *Holder) Set(k *Keyring) { h.current.Store(k) }

// Clear removes the keyring, which seals the node.
func (h *Holder) Clear() { h.current.Store(nil) }

// Derive calls [Keyring.Derive] of the node's keyring, or returns [ErrSealed].
func (h *Holder) Derive(label string) ([32]byte, error) {
	k, err := h.Keyring()
	if err != nil {
		return [32]byte{}, err
	}
	return k.Derive(label), nil
}

// DeriveFunc is [Holder.Derive], for code that must not get the data keys.
type DeriveFunc func(label string) ([32]byte, error)
