package policy

import "encoding/binary"

const (
	// maxCachedAttributes is the most context attributes that a cached request can have, apart from signatures with a key.
	// Other requests with more attributes are orders, which are hardly ever the same.
	maxCachedAttributes = 4
	// maxCacheKey is the largest size of a cache key, in bytes.
	maxCacheKey = 512
)

// cacheKey appends the encoded request to buffer. Different requests have different keys, because every part is preceded by its
// length, and the attributes have the order of the action table. cacheKey returns nil if the decision must not be cached or the
// request does not match the action table.
func cacheKey(buffer []byte, r Request) []byte {
	spec, ok := actionSpecs()[r.Action]
	if !ok || len(r.Context) > maxCachedAttributes && r.Action != KeySign || r.Action == CredentialWrite { // each credential is usually written once
		return nil
	}
	key := append(buffer, byte(r.Principal.Kind), 0)
	if r.Loosens != nil && *r.Loosens {
		key[len(key)-1] = 'y'
	} else if r.Loosens != nil {
		key[len(key)-1] = 'n'
	}
	if r.Destroys != nil && *r.Destroys != spec.MayDestroy {
		key[len(key)-1] |= 0x80
	}
	if r.isAboveCeiling() {
		return nil
	}
	for _, part := range []string{
		r.Principal.Namespace.String(), r.Principal.Name.String(), string(r.Action),
		string(r.Resource.Type), r.Resource.Namespace.String(), r.Resource.Name.String(),
	} {
		key = appendLengthPrefixed(key, part)
	}
	key = binary.AppendUvarint(key, uint64(len(r.Groups)))
	for _, group := range r.Groups {
		key = appendLengthPrefixed(key, group.String())
	}
	mapped := r.mappedGroups()
	key = binary.AppendUvarint(key, uint64(len(mapped)))
	for _, group := range mapped {
		key = appendLengthPrefixed(appendLengthPrefixed(key, group.Namespace.String()), group.Name.String())
	}
	return spec.appendAttributes(key, r.Context)
}

func (s ActionSpec) appendAttributes(key []byte, context map[string]any) []byte {
	found := 0
	for i, a := range s.Context {
		value, ok := context[a.Name]
		if !ok {
			continue
		}
		found++
		key = append(key, byte(i))
		switch value := value.(type) {
		case string:
			key = appendLengthPrefixed(append(key, 's'), value)
		case int64:
			key = binary.BigEndian.AppendUint64(append(key, 'i'), uint64(value))
		case bool:
			key = append(key, 'b', 0)
			if value {
				key[len(key)-1] = 1
			}
		default:
			return nil
		}
	}
	if found != len(context) || len(key) > maxCacheKey {
		return nil
	}
	return key
}

func appendLengthPrefixed(key []byte, part string) []byte {
	return append(binary.BigEndian.AppendUint32(key, uint32(len(part))), part...)
}
