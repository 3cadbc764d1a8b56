package database

import (
	"testing"
	"time"

	"warder/daemon/secrets/database/engine"
	"warder/internal/testkit/ruletest"
)

type loggedIn struct {
	engine.Conn
	as Database
}

func (c loggedIn) Server() engine.Server { return c.as.Server }
func (c loggedIn) Password() string      { return c.as.Password }

func TestWhichRequestMayTakeOverAConnection(t *testing.T) {
	serves := func(age time.Duration, change func(*Database)) bool {
		d := Database{Address: "db:5432", DBName: "shop", Admin: "warder", TLS: engine.VerifyFull, Password: "first"}
		conn := &sharedConn{loggedIn{as: d}, time.Now().Add(-age)}
		change(&d)
		return conn.serves(d)
	}
	const young = -time.Hour // even if the machine stalls
	ruletest.Equal(t, "the same settings", serves(young, func(*Database) {}), true)
	ruletest.Equal(t, "a revocation", serves(young, func(d *Database) { d.SpareDBName = "postgres" }), true)
	ruletest.Equal(t, "an old login", serves(maxSharing, func(*Database) {}), false)
	ruletest.Equal(t, "another password", serves(young, func(d *Database) { d.Password = "second" }), false)
	ruletest.Equal(t, "another address", serves(young, func(d *Database) { d.Address = "other:5432" }), false)
	ruletest.Equal(t, "another CA", serves(young, func(d *Database) { d.CA = "other" }), false)
	ruletest.Equal(t, "a new standby", serves(young, func(d *Database) { d.Standbys = []string{"standby:5432"} }), false)
}
