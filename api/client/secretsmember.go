package client

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"

	warderv1 "warder/api/warder/v1"
	"warder/internal/wait"
)

// This file has the parts of a store that a supervisor of programs needs, such as "warder exec".

// ReportMember sends a request in the name of the store's consumer. The default of its program is the consumer's.
func (s *SecretStore) ReportMember(ctx context.Context, request *warderv1.ReportMemberRequest) (*warderv1.ReportMemberResponse, error) {
	id, host, program := s.usage.names()
	request.Consumer, request.Host, request.Program = id, host, cmp.Or(request.GetProgram(), program)
	return s.client.Consumers.ReportMember(WithoutToken(ctx), request)
}

// DeclareUse replaces [SecretStore.BeginSwitch] for a program that knows the oldest version that it may use.
// The store reports held as it is. The caller must not change it afterwards.
func (s *SecretStore) DeclareUse(held *warderv1.HeldSecret) {
	s.usage.mu.Lock()
	defer s.usage.mu.Unlock()
	if used, isKnown := s.usage.secrets[held.GetName()]; isKnown && held.GetTag() != nil {
		used.inUse, used.isConfirmed, used.copied = held.GetTag(), !held.GetPending(), held
		s.usage.secrets[held.GetName()] = used
	}
	wait.Wake(s.usage.changed)
}

// DeclareFields says which fields of each secret the program uses, so that operators can remove the others without a refusal.
// It counts as using all fields of a secret for which it names none. The caller must not change the lists afterwards.
func (s *SecretStore) DeclareFields(bySecret map[string][]string) {
	const maxFields, maxName = 500, 63 // of a report
	valid := maps.Clone(bySecret)
	maps.DeleteFunc(valid, func(_ string, fields []string) bool {
		return len(fields) > maxFields || slices.ContainsFunc(fields, func(name string) bool { return len(name) > maxName })
	})
	s.usage.mu.Lock()
	defer s.usage.mu.Unlock()
	if !maps.EqualFunc(s.usage.fields, valid, slices.Equal) {
		s.usage.fields = valid
		wait.Wake(s.usage.changed)
	}
}

// ReadEarlier returns an earlier version of one of the store's secrets, for a program with [ConsumerConfig].Confirms.
// The secret is then pending, until the program declares its use again. Get still returns the active version.
func (s *SecretStore) ReadEarlier(ctx context.Context, name string, version uint32) (TaggedSecret, error) {
	s.Unconfirm(name)
	s.usage.mu.Lock()
	s.usage.sequence++ // no report that was made before may replace this read
	header := fmt.Sprintf("%s/%d", s.usage.id, s.usage.sequence)
	s.usage.mu.Unlock()
	ctx = Linearizable(withHeader(ctx, consumerHeader, header))
	response, err := s.client.reveal(ctx, name, &warderv1.RevealCredentialRequest{Version: version}, nil)
	if err != nil {
		return TaggedSecret{}, fmt.Errorf("read version %d of %s: %w", version, name, err)
	}
	return TaggedSecret{SecretOf(response), response.GetTag(), response.GetCreatedAt().AsTime()}, nil
}
