package database

import (
	"context"
	"reflect"
	"time"

	"warder/daemon/secrets/database/engine"
)

// maxSharing is how long after its login a connection may still pass to another request. Only a login notices that an address leads to
// another server now, or that the server refuses the administrator.
const maxSharing = 2 * time.Second

// slots limits a node's connections to one database. A request that ends can pass its slot to a waiting one together with its
// connection, which saves a login. No connection is ever idle, so none takes the place that a server has left for another node.
type slots struct {
	taken  chan struct{}
	passed chan *sharedConn // has no buffer, so only a waiting request receives
}

// sharedConn is a connection with the time of its login.
type sharedConn struct {
	engine.Conn
	opened time.Time
}

// serves reports whether a new login for d would have the same server, settings and password.
func (c *sharedConn) serves(d Database) bool {
	own := c.Server()
	own.SpareDBName = d.SpareDBName // it only matters during a login
	return reflect.DeepEqual(own, d.Server) && c.Password() == d.Password && time.Since(c.opened) < maxSharing
}

func (s *Store) slotsOf(id ID) *slots {
	stored, _ := s.slots.LoadOrStore(id, &slots{make(chan struct{}, maxConnections), make(chan *sharedConn)})
	return stored.(*slots)
}

// take waits for a slot. It returns the connection that comes with it, or nil.
func (s *slots) take(ctx context.Context) (*sharedConn, error) {
	select {
	case s.taken <- struct{}{}:
		return nil, nil
	case conn := <-s.passed:
		return conn, nil
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// takeEmpty waits for a slot, for a caller that logs in by itself.
func (s *slots) takeEmpty(ctx context.Context) error {
	conn, err := s.take(ctx)
	if conn != nil {
		conn.Close()
	}
	return err
}

func (s *slots) free() { <-s.taken }

// pass gives a slot and its connection to a waiting request, and reports whether there was one.
func (s *slots) pass(conn *sharedConn) bool {
	select {
	case s.passed <- conn:
		return true
	default:
		return false
	}
}

// withConn calls use with a new connection of the administrator. If there is none, the error has the given kind. After a failover, it
// first updates d and its record.
func (s *Store) withConn(ctx context.Context, d *Database, kind error, use func(engine.Conn) error) error {
	slots := s.slotsOf(d.ID)
	if err := slots.takeEmpty(ctx); err != nil {
		return err
	}
	defer slots.free()
	conn, err := s.connect(ctx, *d)
	if err != nil {
		return serverError(kind, err)
	}
	defer conn.Close()
	return s.followAndUse(ctx, conn, d, use)
}

// withSharedConn is like [Store.withConn], but other requests may use the connection before and afterwards. So use must take no lock
// that lasts as long as the session.
func (s *Store) withSharedConn(ctx context.Context, d *Database, kind error, use func(engine.Conn) error) error {
	slots := s.slotsOf(d.ID)
	conn, err := slots.take(ctx)
	if err != nil {
		return err
	}
	isPassed := false
	defer func() {
		if !isPassed {
			conn.close()
			slots.free()
		}
	}()
	if conn == nil || !conn.serves(*d) {
		conn.close()
		if conn, err = s.connectToShare(ctx, *d); err != nil {
			return serverError(kind, err)
		}
	}
	hasFailedOver := conn.History() != d.History // following a failover can take such locks
	if err := s.followAndUse(ctx, conn, d, use); err != nil || hasFailedOver {
		return err
	}
	isPassed = conn.Reset() && slots.pass(conn)
	return nil
}

func (s *Store) connectToShare(ctx context.Context, d Database) (*sharedConn, error) {
	conn, err := s.connect(ctx, d)
	if err != nil {
		return nil, err
	}
	return &sharedConn{conn, time.Now()}, nil
}

// close does nothing for nil.
func (c *sharedConn) close() {
	if c != nil {
		c.Close()
	}
}

func (s *Store) followAndUse(ctx context.Context, conn engine.Conn, d *Database, use func(engine.Conn) error) error {
	if !d.isPinned && conn.History() != d.History {
		adopted, err := s.adopt(ctx, conn, *d)
		if err != nil {
			return err
		}
		*d = adopted
	}
	return use(conn)
}
