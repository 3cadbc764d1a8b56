package gateway

// maxSpare is how many goroutines wait for messages.
const maxSpare = 8

// GoWithMessage is like [Links.Go] for the task of one message. Some goroutines stay for the next messages of any link, because a new one would
// have to grow its stack first. One that this call begins stays at most until closed.
func (s *Links) GoWithMessage(closed <-chan struct{}, task func()) {
	select {
	case s.spare <- task:
	default:
		s.Go(func() {
			for next := task; next != nil; next = s.awaitNextTask(closed) {
				next()
			}
		})
	}
}

// awaitNextTask returns nil if enough goroutines wait already.
func (s *Links) awaitNextTask(closed <-chan struct{}) func() {
	defer s.spareCount.Add(-1)
	if s.spareCount.Add(1) > maxSpare {
		return nil
	}
	select {
	case task := <-s.spare:
		return task
	case <-closed:
		return nil
	}
}
