# The tests of dynamic secrets and rotation at real servers; needs micromamba.
# The simulated years need about an hour of processor time.
SUITE_FLAGS := -parallel 3 -timeout 120m

$(BIN)/pgbouncer:
	internal/tools/fetch-program $@

$(BIN)/simple_password_check.so:
	internal/tools/fetch-program $@ mariadb-server

# Install MySQL, PgBouncer, drivers for Node.js, Java and Python, Valkey, moto and two older servers.
e2e-setup: deps-test deps-mariadb $(BIN)/pgbouncer $(BIN)/simple_password_check.so internal/e2e/clients/postgres/node_modules/.package-lock.json
	@internal/tools/install-packages libc-ares2 libevent-2.1-7 gunicorn python3-psycopg2 python3-pymysql default-jdk-headless libpostgresql-jdbc-java libmariadb-java \
		python3-sqlalchemy haproxy
	@internal/tools/install-programs $(BIN)/postgres16 postgresql=16.4
	@internal/tools/install-programs $(BIN)/mysql57 mysql=5.7.20
	@internal/tools/install-programs $(BIN)/rotation mysql-server=9.6.0 mysql-client=9.6.0 valkey-server=9.1.0 moto=5.1.22
