// Package engine says what Warder needs from a kind of database server, as [Engine], and has what all kinds share. The contract suite in
// internal/e2e/rotation runs the same tests at a real server of each kind.
package engine

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"warder/daemon/core/base/problem"
	"warder/internal/wait"
)

// The errors that callers tell apart.
var (
	ErrNoUser      = problem.Internal("the server has no such user")
	ErrRefused     = problem.Internal("login refused") // because of the user or its password, and for no other reason
	ErrNoDatabase  = problem.Internal("the user cannot open the database")
	ErrNotAdmitted = problem.Internal("the server admits no such login from this node") // whatever the password is
)

// Engine is a kind of database server.
type Engine interface {
	Traits() Traits
	// Connect logs in at the primary server as the administrator, with the first of the passwords that it accepts.
	Connect(ctx context.Context, s Server, network Network, passwords ...string) (Conn, error)
	// ConnectToWriter is like Connect. But if the server is gone or has become a standby, it connects to the standby that was promoted
	// in its place. last is the server's history. [Conn.Server] then has both addresses exchanged.
	ConnectToWriter(ctx context.Context, s Server, network Network, last History, passwords ...string) (Conn, error)
	// TryLogin logs in at s.Address. It needs no administrator.
	TryLogin(ctx context.Context, s Server, network Network, name, password string) error
	// IsStandby logs in at an address as a user, and reports whether that leads to a standby or replica of s.
	IsStandby(ctx context.Context, s Server, network Network, address, name, password string) bool
	// EndingStatement returns the SQL with which a person stops a user's logins.
	EndingStatement(name string) string
}

// Traits are the constants of an [Engine].
type Traits struct {
	DefaultPort   string
	UserName      string // formats a prefix, a holder's name and a random text, within the server's limit for names
	HasStandbys   bool   // also whether clients take a list of addresses
	SendsPassword bool   // a login can disclose the password to the server
}

// History identifies the data of a primary server, and changes with each failover. It is zero if the server does not tell.
type History struct {
	System   string `json:"system"`
	Timeline uint32 `json:"timeline"`
}

// Conn is one session of an administrator. It never reconnects, so its locks cover all its statements. No statement contains a password,
// because servers log statements. A Conn is not safe for concurrent use.
type Conn interface {
	Admin
	Users
	Logins
	Unlocker
	// Server and History describe the server that the session has reached.
	Server() Server
	History() History
	// Rivals returns one session at each other server that is listed as a standby, and accepts writes. Close ends them too.
	Rivals(ctx context.Context) []Conn
	// Reset prepares the session for another request, and reports whether it can serve one. It does not release locks.
	Reset() bool
	Close()
}

// Admin manages the administrator's own account.
type Admin interface {
	// CheckAdmin returns an error if the administrator cannot create and end users.
	CheckAdmin(ctx context.Context) error
	// Obstacles returns why users could not work at this server, each with its remedy.
	Obstacles(ctx context.Context) ([]string, error)
	// Password returns the password that the server has accepted.
	Password() string
	// LockPassword keeps other sessions from changing the password.
	LockPassword(ctx context.Context) error
	// SetPassword changes the password. After an error, the server may have either password, unless refused is true.
	SetPassword(ctx context.Context, password string) (refused bool, err error)
}

// Users manages short-lived users.
type Users interface {
	// CreateUser creates a user that acts as role. The server itself stops its logins at until.
	CreateUser(ctx context.Context, name, password, role string, until time.Time) (warnings []string, err error)
	// CreateTrialUser is like CreateUser, but fails if a user of the role could outlast its end. The user may exist even then.
	// Each doubt is a fault of the role that an operator may accept, with its remedy.
	CreateTrialUser(ctx context.Context, name, password, role string, until time.Time) (doubts []string, err error)
	// OpenLogins returns the roles that can log in, and whose password a user of role could set.
	OpenLogins(ctx context.Context, role string) ([]string, error)
	// Extend moves that time, or returns [ErrNoUser].
	Extend(ctx context.Context, name string, until time.Time) error
	// Users returns the administrator's users whose names begin with prefix, each with that time.
	Users(ctx context.Context, prefix string) (map[string]time.Time, error)
	// Reconcile brings users up to date with their roles. Each warning has the form "problem; remedy".
	Reconcile(ctx context.Context, roleOfUser map[string]string) (warnings []string, err error)
	// Connected returns the users that have a session at this server.
	Connected(ctx context.Context) ([]string, error)
	// Lock stops a user's logins, and ends its sessions. Like Drop, it succeeds if the user is gone.
	Lock(ctx context.Context, name string) error
	// Drop drops a locked user, and keeps what the user has created.
	Drop(ctx context.Context, name, role string) error
}

// Logins manages the lasting users of rotated secrets. Each call can be repeated.
type Logins interface {
	// TakeOver takes a lock until the session ends. It ends the session that holds the lock, and waits until that is gone.
	TakeOver(ctx context.Context, lock string) error
	// EnableLogin creates or unlocks a user that acts as role, and does not expire. It stores the mark, which needs no escapes.
	EnableLogin(ctx context.Context, name, password, role, mark string) error
	// DisableLogin is like Lock, and also voids the password and its mark.
	DisableLogin(ctx context.Context, name string) error
	// Logins returns the users whose names begin with prefix. Unless isComplete is true, it has only those with a mark.
	Logins(ctx context.Context, prefix string) (all map[string]LoginState, isComplete bool, err error)
	// Sessions describes each session of a user, also at a standby.
	Sessions(ctx context.Context, name string) ([]string, error)
	// HandOver lets a login use what another has created, or returns why it cannot.
	HandOver(ctx context.Context, from string, to Account) error
	// Compare says what a program would lose with another login.
	Compare(ctx context.Context, present, next Account) (Comparison, error)
	// LostRights is the part of Compare that concerns privileges and limits.
	LostRights(ctx context.Context, present, next Account) (Comparison, error)
	// Settings returns the settings that the server stores for some users and roles.
	Settings(ctx context.Context, names ...string) (map[string][]Setting, error)
}

// Setting is a default for a user's sessions. An empty DBName stands for all databases.
type Setting struct{ DBName, Name, Value string }

// LoginPrefix begins the names of the logins that Warder makes. No short-lived user has it.
const LoginPrefix = "wr_"

// Account is a user as programs use it.
type Account struct{ Name, Password, Role, DBName string }

// LoginState is what a server tells the administrator about a user.
type LoginState struct {
	CanLogIn bool
	IsOwn    bool // this administrator has made it as a login
	Mark     string
}

// Some lists the first of a server's names on one line.
func Some(names []string) string {
	const most = 5
	slices.Sort(names)
	if len(names) > most {
		names = append(names[:most:most], fmt.Sprintf("and %d more", len(names)-most))
	}
	return OneLine(errors.New(strings.Join(names, ", ")))
}

// Patience is how long to wait for sessions to end, or for a standby to replay a change.
const Patience = 2 * time.Second

// Waiter waits for a server. After one wait has timed out, later ones are short.
type Waiter struct{ hasWaited bool }

// Await calls isDone until it reports true or fails. If that takes too long, the error has the text timeout.
func (w *Waiter) Await(ctx context.Context, timeout string, isDone func() (bool, error)) error {
	for began := time.Now(); ; {
		if done, err := isDone(); done || err != nil {
			return err
		}
		if waited := time.Since(began); waited > Patience || w.hasWaited && waited > Patience/20 {
			w.hasWaited = true
			return errors.New(timeout)
		}
		if err := wait.Sleep(ctx, 5*time.Millisecond); err != nil {
			return err
		}
	}
}

// OneLine returns an error's text on one line of limited length.
func OneLine(err error) string {
	return fmt.Sprintf("%.600s", strings.Join(strings.Fields(strings.ToValidUTF8(err.Error(), "?")), " "))
}
