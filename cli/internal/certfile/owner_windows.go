package certfile

import "io/fs"

// isOwn is false, because Windows has neither Unix's owners nor its modes. A file gets the permissions of its folder.
func isOwn(fs.FileInfo) bool { return false }
