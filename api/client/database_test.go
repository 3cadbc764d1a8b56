package client

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
)

// oneRole is a cluster with one database role.
type oneRole struct {
	warderv1connect.DatabaseServiceClient
	mu                    sync.Mutex
	created               int
	released              []string
	replace, onlyMoved    bool
	addresses             []string
	renewal, creationFail warderv1.Reason
}

func (c *oneRole) answer(why warderv1.Reason) (*warderv1.DatabaseLease, error) {
	if why != 0 {
		return nil, &Error{Reason: why}
	}
	return &warderv1.DatabaseLease{
		ExpiresIn: durationpb.New(time.Minute), RenewWithin: durationpb.New(5 * time.Second), Replace: c.replace, OnlyMoved: c.onlyMoved, Addresses: c.addresses,
	}, nil
}

func (c *oneRole) CreateDatabaseUser(context.Context, *warderv1.CreateDatabaseUserRequest) (*warderv1.CreateDatabaseUserResponse, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	lease, err := c.answer(c.creationFail)
	if err == nil {
		c.created++
	}
	return &warderv1.CreateDatabaseUserResponse{User: fmt.Sprint("u", c.created), Password: "p", Host: "::1", Port: 5432, Dbname: "a/b?", Lease: lease}, err
}

func (c *oneRole) RenewDatabaseUser(context.Context, *warderv1.RenewDatabaseUserRequest) (*warderv1.RenewDatabaseUserResponse, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	lease, err := c.answer(c.renewal)
	return &warderv1.RenewDatabaseUserResponse{Lease: lease}, err
}

func (c *oneRole) ReleaseDatabaseUser(_ context.Context, request *warderv1.ReleaseDatabaseUserRequest) (*warderv1.ReleaseDatabaseUserResponse, error) {
	c.released = append(c.released, request.GetUser())
	return nil, nil
}

func TestStoreKeepsADatabaseUserUnlessItIsRefused(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const name, gone, denied = "database/shop/app", warderv1.Reason_REASON_NOT_FOUND, warderv1.Reason_REASON_PERMISSION_DENIED
		const down, full = warderv1.Reason_REASON_DATABASE_UNAVAILABLE, warderv1.Reason_REASON_LIMIT_REACHED
		cluster := &oneRole{}
		store, err := NewSecretStore(t.Context(), &Client{Databases: cluster}, SecretStoreConfig{Names: []string{name}, Spread: -1})
		if err != nil {
			t.Fatal(err)
		}
		ctx, stop := context.WithCancel(t.Context())
		var running sync.WaitGroup
		running.Go(func() { store.Run(ctx, nil) })
		time.Sleep(time.Millisecond)
		for i, step := range []struct {
			replace           bool
			renewal, creation warderv1.Reason
			want              string
		}{
			{want: "u1"}, {renewal: down, want: "u1"}, {replace: true, creation: full, want: "u1"}, {replace: true, want: "u2"},
			{renewal: gone, creation: down, want: "u2"}, {renewal: gone, want: "u3"}, {replace: true, want: "u4"},
		} {
			cluster.mu.Lock()
			cluster.replace, cluster.renewal, cluster.creationFail = step.replace, step.renewal, step.creation
			cluster.mu.Unlock()
			time.Sleep(5 * time.Second) // less than Refresh
			if got, err := store.Get(name); got.Fields["DATABASE_URL"] != "postgresql://"+step.want+":p@[::1]:5432/a%2Fb%3F" {
				t.Errorf("step %d: got %v, %v, want the user %s", i, got.Fields, err, step.want)
			}
		}
		stop()
		running.Wait()
		if err := store.ReleaseDatabaseUsers(t.Context()); err != nil || fmt.Sprint(cluster.released) != "[u1 u3 u4]" {
			t.Errorf("released %v, %v", cluster.released, err)
		}
		store.refresh(t.Context(), store.names())
		cluster.renewal = denied
		store.refresh(t.Context(), store.names())
		if _, err := store.Get(name); !errors.Is(err, ErrPermissionDenied) {
			t.Errorf("after a refusal: %v", err)
		}
	})
}

func TestStoreKnowsWhichVersionsOfAUserStillWork(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const name = "database/shop/app"
		cluster := &oneRole{addresses: []string{"a:1"}}
		store, err := NewSecretStore(t.Context(), &Client{Databases: cluster}, SecretStoreConfig{Names: []string{name}})
		if err != nil {
			t.Fatal(err)
		}
		defer store.Close()
		want := func(link string, version uint32, previous time.Duration) {
			t.Helper()
			store.refresh(t.Context(), store.names())
			got, err := store.Get(name)
			left := store.UsableFor(t.Context(), name, version-1)
			if link = "postgresql://" + link; got.Fields["DATABASE_URL"] != link || got.Version != version || left != previous {
				t.Errorf("got version %d, %v, %v, and the previous one works for %s; want %d, %s and %s", got.Version, got.Fields, err, left, version, link, previous)
			}
		}
		cluster.replace = true
		want("u2:p@a:1/a%2Fb%3F", 2, time.Minute)
		cluster.onlyMoved, cluster.addresses = true, []string{"b:2"}
		want("u2:p@b:2/a%2Fb%3F", 3, 0)
		want("u2:p@b:2/a%2Fb%3F", 3, 0)
		if left := store.UsableFor(t.Context(), name, 1); left != 0 {
			t.Errorf("an earlier user works for %s at the former address", left)
		}
		cluster.renewal, cluster.addresses = warderv1.Reason_REASON_NOT_FOUND, []string{"a:1", "[::1]:2"}
		want("u3:p@a:1,[::1]:2/a%2Fb%3F?target_session_attrs=read-write", 4, 0)
	})
}

func TestSlowCallbackDelaysNoRenewal(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cluster := &oneRole{replace: true}
		store, err := NewSecretStore(t.Context(), &Client{Databases: cluster}, SecretStoreConfig{Names: []string{"database/shop/app"}, Spread: -1})
		if err != nil {
			t.Fatal(err)
		}
		ctx, stop := context.WithTimeout(t.Context(), time.Minute+time.Second)
		defer stop()
		store.Run(ctx, func() { <-ctx.Done() })
		if cluster.created != 13 {
			t.Errorf("the store has got %d users, want one at the start and one every five seconds", cluster.created)
		}
	})
}
