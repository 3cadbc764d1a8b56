package stubreceiver

import (
	"encoding/json"
	"net/http"
	"slices"
	"time"
)

type update struct {
	ID      int64          `json:"update_id"`
	Message map[string]any `json:"message"`
}

// Say writes a user's message in the Telegram chat.
func (s *Server) Say(user int64, text string, at time.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()
	message := map[string]any{"from": map[string]any{"id": user}, "chat": map[string]any{"id": -42}, "date": at.Unix(), "text": text}
	s.updates = append(s.updates, update{ID: 100 + int64(len(s.updates)), Message: message})
	close(s.news)
	s.news = make(chan struct{})
}

// serveUpdates is Telegram's getUpdates. Refuse knows it as the type "updates".
func (s *Server) serveUpdates(w http.ResponseWriter, r *http.Request) {
	var request struct{ Offset, Timeout int64 }
	if json.NewDecoder(r.Body).Decode(&request) != nil {
		http.Error(w, "invalid request", http.StatusBadRequest)
		return
	}
	for hasWaited := false; ; hasWaited = true {
		s.mu.Lock()
		for i := range s.updates {
			if s.updates[i].ID < request.Offset {
				s.updates[i].Message = nil // it is confirmed
			}
		}
		waiting := slices.DeleteFunc(append([]update{}, s.updates...), func(u update) bool { return u.Message == nil })
		news, refuse := s.news, s.refusals["updates"]
		s.mu.Unlock()
		if refuse != nil {
			refuse(w, r)
			return
		}
		if len(waiting) > 0 || hasWaited {
			_ = json.NewEncoder(w).Encode(map[string]any{"ok": true, "result": waiting})
			return
		}
		select {
		case <-news:
		case <-s.ended:
		case <-r.Context().Done():
		case <-time.After(time.Duration(request.Timeout) * time.Second):
		}
	}
}

// serveName is Telegram's getMe. Refuse knows it as the type "name".
func (s *Server) serveName(w http.ResponseWriter, r *http.Request) {
	s.mu.Lock()
	refuse := s.refusals["name"]
	s.mu.Unlock()
	if refuse != nil {
		refuse(w, r)
		return
	}
	_ = json.NewEncoder(w).Encode(map[string]any{"ok": true, "result": map[string]any{"id": 123, "is_bot": true, "username": "Warder_bot"}})
}
