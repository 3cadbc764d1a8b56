package certfile

import "io/fs"

// ownerOf returns nil, because Windows has neither Unix's owners nor its modes. A file gets the permissions of its folder.
func ownerOf(fs.FileInfo) *Owner { return nil }
