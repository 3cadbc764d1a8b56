//go:build e2e

package rotation_test

import (
	"testing"
	"time"
)

func TestCaseEachKindOfRightIsComparedInPostgreSQL(t *testing.T) {
	withRole(t, "postgresql postgresql-16.4", func(f *caseFixture) {
		f.putLegacy()
		f.sql("CREATE DATABASE other")
		f.server.postgres.SQL(f.T, "other", "CREATE TABLE far (id int)", "GRANT SELECT ON far TO legacy")
		f.sql("ALTER DATABASE shop OWNER TO postgres", "GRANT USAGE ON SCHEMA public TO app", "CREATE ROLE team ROLE legacy",
			"CREATE TABLE logs (id int, text text)", "GRANT SELECT, INSERT, DELETE ON logs TO app", "GRANT UPDATE (id) ON logs TO app",
			"GRANT TRUNCATE, REFERENCES, TRIGGER, UPDATE (text) ON logs TO team", "GRANT SELECT ON logs TO legacy WITH GRANT OPTION",
			"GRANT CREATE ON DATABASE shop TO legacy", "ALTER ROLE legacy CREATEDB REPLICATION CREATEROLE CONNECTION LIMIT 9",
			"GRANT pg_monitor TO legacy", "GRANT SET ON PARAMETER log_statement TO legacy",
			"GRANT CREATE ON TABLESPACE pg_default TO legacy",
			"CREATE TYPE mood AS ENUM ()", "REVOKE USAGE ON TYPE mood FROM PUBLIC", "GRANT USAGE ON TYPE mood TO team",
			"CREATE FOREIGN DATA WRAPPER files", "CREATE SERVER remote FOREIGN DATA WRAPPER files",
			"GRANT USAGE ON FOREIGN SERVER remote TO team", "CREATE USER MAPPING FOR legacy SERVER remote",
			"SELECT lo_create(7)", "GRANT SELECT ON LARGE OBJECT 7 TO team")
		f.Fails(setSource, "!has failed", "!(INSERT|DELETE) on|logs.id",
			"TRUNCATE on public.logs", "REFERENCES on public.logs", "TRIGGER on public.logs", "UPDATE on public.logs.text",
			"SELECT WITH GRANT OPTION on public.logs", "CREATE on database shop", "CREATE on tablespace pg_default",
			"CREATEDB", "REPLICATION", "CREATEROLE", "CONNECTION LIMIT 9", "membership in pg_monitor", "SET on parameter log_statement",
			"USAGE on type public.mood", "USAGE on server remote", "user mapping on server remote", "SELECT on large object 7",
			"grants on objects in database other")
		f.sql("ALTER ROLE app CREATEDB REPLICATION", "GRANT TRUNCATE ON logs TO app")
		f.Fails(setSource, "!CREATEDB|TRUNCATE", "REPLICATION")
		f.Warder(setSource + "--no-check")
		f.as(f.rotateWith("--accept-losses"), "CREATE DATABASE made", "TRUNCATE logs")
	})
}

func TestCaseEachKindOfRightIsComparedInMySQL(t *testing.T) {
	withRole(t, "mysql mariadb", func(f *caseFixture) {
		f.putLegacy()
		f.sql("REVOKE DROP ON shop.* FROM app", "CREATE DATABASE more_logs", "CREATE TABLE more_logs.logs (id int, `a, b` int)",
			"CREATE PROCEDURE more_logs.tidy() DO 0", "GRANT SELECT ON `more%`.* TO app", "GRANT UPDATE (id) ON more_logs.logs TO app",
			"GRANT SELECT, INSERT, UPDATE (id, `a, b`) ON more_logs.logs TO legacy WITH GRANT OPTION",
			"GRANT EXECUTE ON PROCEDURE more_logs.tidy TO legacy", "GRANT REPLICATION SLAVE, PROCESS ON *.* TO legacy",
			"CREATE ROLE team", "GRANT team TO legacy", "ALTER USER legacy WITH MAX_USER_CONNECTIONS 9")
		f.Fails(setSource, "!has failed", `!(SELECT|ALTER) on|logs\.id`, `DROP on shop\.\*`, "INSERT on more_logs.logs",
			"UPDATE on more_logs.logs.a, b", "GRANT OPTION on more_logs.logs", "EXECUTE on more_logs.tidy", `REPLICATION SLAVE on \*`,
			"PROCESS on", "membership in team", "MAX_USER_CONNECTIONS 9")
	})
}

func TestCaseRightsOfOneRotatedLogin(t *testing.T) {
	withRole(t, "postgresql mysql mariadb", func(f *caseFixture) {
		f.rotateFirst()
		login := f.rotate("!warning").name
		f.sql(f.server.pick("CREATE TABLE extra (id int)", "CREATE DATABASE extra"),
			"GRANT INSERT ON "+f.server.pick("extra", "extra.*")+" TO "+login,
			"ALTER USER "+login+f.server.pick(" CONNECTION LIMIT 9", " WITH MAX_USER_CONNECTIONS 9"))
		f.Fails("rotation start shop/db --timeout 3m", login+".*INSERT on .*extra.*--accept-losses")
		f.Await(status, "rotation +failed at")
		f.rotateWith("--accept-losses", "warning .*"+login+".*INSERT on .*extra", "warning .*"+login+".* 9")
	})
}

func TestCaseSettingOfOneRotatedLogin(t *testing.T) {
	withRole(t, "postgresql", func(f *caseFixture) {
		const warderStatus = "status --format json"
		first := f.rotateFirst()
		for _, change := range []string{"SET work_mem = '7MB'", "SET work_mem = '8MB'", "RESET work_mem", "SET lock_timeout = '9s'"} {
			f.sql("ALTER ROLE app " + change)
			time.Sleep(twoChecks)
			f.Warder(warderStatus, "!work_mem|lock_timeout")
		}

		f.sql("ALTER ROLE " + first.name + " SET statement_timeout = '5s'")
		time.Sleep(10 * twoChecks)
		notice := "statement_timeout of the login " + first.name
		f.Warder(warderStatus, notice, `ALTER ROLE app SET statement_timeout`)
		f.Warder(status, notice+".*ALTER ROLE app SET statement_timeout")
		f.sql("ALTER ROLE app SET statement_timeout = '5s'")
		time.Sleep(twoChecks)
		f.Warder(warderStatus, "!statement_timeout")
		f.want(f.as(first, "SHOW statement_timeout"), "^5s$")

		f.sql("ALTER ROLE " + first.name + " SET lock_timeout = '1s'") // the role has another value
		f.rotate()
		f.rotate()
		time.Sleep(twoChecks)
		f.Warder(warderStatus, "lock_timeout of the login "+first.name)
		f.ClockOffset.Add(int64(7 * 24 * time.Hour))
		time.Sleep(twoChecks)
		f.Warder(warderStatus, "!lock_timeout")
	})
}

func TestCasePasswordPluginIsNamed(t *testing.T) {
	withRole(t, "mariadb", func(f *caseFixture) {
		const advice = "simple_password_check.*strict_password_validation=OFF"
		first := f.rotateFirst()
		f.sql("INSTALL SONAME 'simple_password_check'")
		f.Fails("database rotate shop/main", advice, "!login refused|keeps both")
		time.Sleep(twoChecks)
		f.Warder(databases, "!refuse")
		f.Fails(putRole, advice)
		f.Fails("rotation start shop/db --timeout 3m", advice)
		f.Check(f.server.serves(first))
		f.sql("SET GLOBAL strict_password_validation = OFF")
		f.Warder("database rotate shop/main")
		f.Check(f.server.refuses(account{"warder", adminPassword}))
	})
}
