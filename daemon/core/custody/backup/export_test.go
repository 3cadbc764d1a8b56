package backup

import "context"

// CreateIfDue is one round of [Service.Run].
func (s *Service) CreateIfDue(ctx context.Context) {
	if status, err := s.Status(ctx); err == nil {
		s.createIfDue(ctx, status)
	}
}
