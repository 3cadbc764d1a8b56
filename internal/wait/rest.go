package wait

// Rest lets a loop wait for its work. The zero value is ready for use, by one goroutine.
type Rest struct {
	inputs any // of the last step, if that left nothing to do
}

// Do calls step, unless the last step left nothing to do and had equal inputs. inputs is a comparable value that changes whenever there
// may be new work, such as a count of changes. With nil, step always runs.
func (r *Rest) Do(inputs any, step func() (isDone bool)) {
	if inputs != nil && inputs == r.inputs {
		return
	}
	r.inputs = nil
	if step() {
		r.inputs = inputs
	}
}
