//go:build e2e

package e2e_test

import (
	"context"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"warder/internal/testkit/softtpm"
	"warder/internal/testkit/testcluster"
)

// deviceShell runs scripts as the operator of a cluster that has a device CA and the profile plant/meters.
type deviceShell struct {
	*testcluster.Cluster
	env []string
}

func newDeviceShell(t *testing.T) deviceShell {
	return newDeviceShellWith(t, os.Getenv(testcluster.BinaryEnv))
}

// newDeviceShellWith sets the cluster up with another program. Later scripts run the program under test.
func newDeviceShellWith(t *testing.T, program string) deviceShell {
	t.Parallel()
	hsm := testcluster.NewSoftHSMWithoutProxy(t)
	config := func(t testing.TB, n *testcluster.Node) string {
		return hsm.Config(t, n) + "backup:\n  destination: " + filepath.Join(n.Dir, "backups") + "\n"
	}
	c := testcluster.New(t, testcluster.Options{Nodes: 1, Config: config, Prepare: func(_ testing.TB, _ int, n *testcluster.Node) {
		n.API = strings.Replace(n.API, "127.0.0.1", "localhost", 1) // mbed TLS 2.28 matches no IP addresses
		n.Program = program
	}})
	source, _ := filepath.Abs("../..")
	host, port, _ := net.SplitHostPort(c.Nodes[0].API)
	s := deviceShell{c, append(os.Environ(), "WARDER_CONTEXT="+c.ContextFile(), "NODE="+c.Nodes[0].Endpoint(), "HOST="+host, "PORT="+port, "SOURCE="+source)}
	s.env = append(s.env, "SOCKET="+c.Nodes[0].Socket(), "BACKUPS="+filepath.Join(c.Nodes[0].Dir, "backups"))
	s.run(t, `WARDER_E2E_BINARY=`+program+`
		cp operator/ca.pem .
		warder device ca create plant/devices
		warder device profile put plant/meters --issuer devices --group meters
		warder device ca show plant/devices --pem >devices.pem
		warder policy put plant/meters $SOURCE/internal/tools/demo/plant.cedar`)
	return s
}

func (s deviceShell) command(ctx context.Context, script string) *exec.Cmd {
	const prelude = `warder() { "$WARDER_E2E_BINARY" "$@"; }
		enrol() { name=$1; shift; warder device enrol --enrolment-token @$name.token --out $name --endpoint $NODE --ca ca.pem "$@"; }
		refused() { if "$@"; then echo "accepted: $*"; exit 1; fi; }
		`
	shell := exec.CommandContext(ctx, "bash", "-euo", "pipefail", "-c", prelude+script)
	shell.Dir, shell.Env, shell.WaitDelay = s.Dir, s.env, time.Second
	return shell
}

// run runs a script that must succeed, and whose output must match all patterns.
func (s deviceShell) run(t *testing.T, script string, patterns ...string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
	defer cancel()
	out, err := s.command(ctx, script).CombinedOutput()
	if err != nil {
		t.Fatalf("%s\n%v:\n%s", script, err, out)
	}
	for _, pattern := range patterns {
		if !regexp.MustCompile(pattern).Match(out) {
			t.Errorf("%s\nwant %q, got:\n%s", script, pattern, out)
		}
	}
}

// start runs a program until the test ends.
func (s deviceShell) start(t *testing.T, program string) {
	t.Helper()
	running := s.command(t.Context(), "exec "+program)
	if err := running.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { running.Wait() })
}

func (s deviceShell) await(t *testing.T, script string) {
	t.Helper()
	testcluster.Eventually(t, script, time.Minute, func() error {
		if out, err := s.command(t.Context(), script).CombinedOutput(); err != nil {
			return fmt.Errorf("%w: %s", err, out)
		}
		return nil
	})
}

// TestDeviceClients runs other people's programs against one node. The page about devices runs curl and openssl.
func TestDeviceClients(t *testing.T) {
	s := newDeviceShell(t)
	t.Run("strongSwan", func(t *testing.T) {
		s.run(t, `URL=$NODE/est/plant/meters
			pki --estca --url $URL --cacert ca.pem --outform pem --caout fetched.pem
			cmp fetched.pem devices.pem; cmp fetched-root-2.pem ca.pem
			for key in first second; do pki --gen --type ecdsa --size 256 --outform pem >$key.key; pki --req --in $key.key --dn CN=any >$key.csr; done
			pki --est --url $URL --cacert ca.pem --cacert fetched.pem --in first.csr --userpass d:$(warder device token plant/swan --profile meters) --outform pem >first.pem
			pki --est --url $URL --cacert ca.pem --cacert fetched.pem --in second.csr --cert first.pem --key first.key --outform pem >second.pem
			openssl verify -CAfile devices.pem first.pem second.pem
			openssl req -new -newkey rsa:3072 -noenc -keyout large.key -subj /CN=any -outform DER -out large.csr; token=$(warder device token plant/large --profile meters)
			for _ in {1..20}; do pki --est --url $URL --cacert ca.pem --cacert fetched.pem --in large.csr --userpass d:$token >large.der; done
			diff <(openssl x509 -in second.pem -noout -pubkey) <(openssl pkey -in second.key -pubout)`)
	})
	t.Run("mbed TLS", func(t *testing.T) {
		s.run(t, `cc -Wall -Wextra -Werror -o device $SOURCE/internal/tools/demo/device.c -lmbedtls -lmbedx509 -lmbedcrypto
			warder device token plant/small --profile meters | ./device $HOST $PORT ca.pem '42.7 kWh' >small.feed
			warder feed trust -n plant --out trust.json
			warder feed verify --trust trust.json --from-start small.feed`, `device:plant/small 1 \S+ 42.7 kWh`)
	})
	t.Run("wolfSSL", func(t *testing.T) {
		s.run(t, `cc -Wall -Wextra -Werror -o wolfssl $SOURCE/internal/e2e/testdata/wolfssl-client.c -lwolfssl`)
		checkTLSLibrary(t, s, "wolfssl", `./wolfssl $PORT $minor "$@"`)
	})
	t.Run("GnuTLS", func(t *testing.T) {
		// At the end of its input, gnutls-cli closes the connection, which cancels the request. The FIFO has no end.
		s.run(t, `mkfifo gnutls.in`)
		checkTLSLibrary(t, s, "gnutls", `{ cat >&3; gnutls-cli --logfile gnutls.log --priority NORMAL:-VERS-ALL:+VERS-TLS1.$minor --x509cafile $1 \
			${2:+--x509certfile $2 --x509keyfile $3} --verify-hostname $HOST -p $PORT 127.0.0.1 <&3; } 3<>gnutls.in`)
		s.run(t, `certtool --verify --load-ca-certificate devices.pem --infile gnutls-3-second.pem`, "Verified")
	})
	t.Run("openssl base64", func(t *testing.T) {
		s.run(t, `curl -sSf --cacert ca.pem $NODE/.well-known/est/cacerts | openssl base64 -d | openssl pkcs7 -inform DER -print_certs`, "CN ?= ?devices")
	})
	t.Run("jose and cbor2", func(t *testing.T) {
		s.run(t, `warder device token plant/signer --profile meters >signer.token; enrol signer
			warder feed trust -n plant --out trust.json
			for encoding in jwt cwt; do warder feed token --context signer/context.yaml --encoding $encoding --max-uses 9 --out $encoding.json; done
			node $SOURCE/internal/e2e/clients/delegated.mjs trust.json jwt.json
			/usr/bin/python3 $SOURCE/internal/e2e/clients/delegated.py trust.json cwt.json`, "JWT device:plant/signer telemetry 9", "CWT device:plant/signer telemetry 9")
	})
	t.Run("Mosquitto", func(t *testing.T) { checkMosquitto(t, s) })
	t.Run("TPM", func(t *testing.T) { checkTPMs(t, s) })
	t.Run("PKCS#11 token", func(t *testing.T) {
		s.run(t, `mkdir element; echo "directories.tokendir = $PWD/element" >element.conf; export SOFTHSM2_CONF=$PWD/element.conf; echo 1234 >pin
			softhsm2-util --init-token --free --label element --pin 1234 --so-pin 1234
			openssl genpkey -algorithm EC -pkeyopt ec_paramgen_curve:P-256 -out element.key
			softhsm2-util --import element.key --token element --label tls --id 01 --pin 1234
			warder device token plant/secure --profile meters >secure.token
			enrol secure --key "pkcs11:token=element;object=tls?module-path=/usr/lib/softhsm/libsofthsm2.so&pin-source=$PWD/pin"
			test ! -e secure/key.pem
			warder identity renew --context secure/context.yaml`)
	})
	t.Run("build tools", func(t *testing.T) { checkBuildTools(t, s) })
}

// checkTLSLibrary enrols and renews over EST with TLS 1.2 and 1.3, and trusts only what cacerts has returned. The script send sends its input
// to the node. Its arguments are the files of the CA and optionally of the certificate and the key.
func checkTLSLibrary(t *testing.T, s deviceShell, library, send string) {
	s.run(t, `send() { `+send+`; }
		certificates() { sed '1,/^\r$/d' | base64 -d | openssl pkcs7 -inform DER -print_certs | sed -n '/BEGIN/,/END/p'; }
		request() {
			csr=$(openssl req -new -newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc -keyout $name-$2.key -subj /CN=any -outform DER | base64)
			printf 'POST /.well-known/est/plant.meters/%s HTTP/1.0\r\nAuthorization: Basic %s\r\nContent-Length: %d\r\n\r\n%s' $1 "${3-}" ${#csr} "$csr"
		}
		for minor in 2 3; do
			name=`+library+`-$minor
			password=$(printf d:%s $(warder device token plant/$name --profile meters) | base64 -w0)
			printf 'GET /.well-known/est/plant.meters/cacerts HTTP/1.0\r\n\r\n' | send ca.pem | certificates >$name-ca.pem
			request simpleenroll first $password | send $name-ca.pem | certificates >$name-first.pem
			request simplereenroll second | send $name-ca.pem $name-first.pem $name-first.key | certificates >$name-second.pem
			openssl verify -CAfile devices.pem $name-first.pem $name-second.pem
			diff <(openssl x509 -in $name-second.pem -noout -pubkey) <(openssl pkey -in $name-second.key -pubout)
			request simplereenroll third >$name.request; refused send devices.pem $name-second.pem $name-second.key <$name.request
		done`)
}

// startMosquitto starts a broker that admits the devices of plant/devices, and sets $MQTT to the options with which they publish.
func (s *deviceShell) startMosquitto(t *testing.T) {
	_, port, _ := net.SplitHostPort(testcluster.FreeAddress(t))
	s.env = append(s.env, "MQTT=-h 127.0.0.1 -p "+port+" --cafile first-device-ca.pem -V mqttv5 -q 1 -m reading")
	// The page's lines go into the configuration.
	s.run(t, `warder device profile put plant/brokers --issuer devices --server --ip 127.0.0.1
		warder device token plant/broker --profile brokers >broker.token; enrol broker
		echo 'pattern write meters/%u' >acl
		printf '%s\n' "user $(id -un)" 'pid_file broker.pid' 'acl_file acl' 'listener `+port+` 127.0.0.1' >mosquitto.conf
		sed -n '/^certfile/,/^use_identity/p' $SOURCE/docs/guides/devices.md >>mosquitto.conf
		cp broker/device-ca.pem first-device-ca.pem
		warder agent crl plant/devices --out devices.crl --once`)
	s.start(t, "/usr/sbin/mosquitto -c mosquitto.conf")
	s.await(t, publish+`test -z "$(publish broker broker 2>&1)"`)
	s.start(t, `"$WARDER_E2E_BINARY" agent crl plant/devices --out devices.crl --ca-out devices.pem --refresh 1s --exec 'kill -HUP $(cat broker.pid)'`)
}

// publish defines a function whose arguments are the directory of a device, and the name in the topic.
const publish = `publish() { mosquitto_pub $MQTT --cert $1/certificate.pem --key $1/key.pem -t meters/$2; }; `

func checkMosquitto(t *testing.T, s deviceShell) {
	s.startMosquitto(t)
	s.run(t, `warder device ca create other/devices; warder device profile put other/meters --issuer devices
		for name in one two; do warder device token plant/$name --profile meters >$name.token; enrol $name; done
		warder device token other/one --profile meters >foreign.token; enrol foreign`)
	s.await(t, publish+`test -z "$(publish one one 2>&1)"`)
	s.run(t, publish+`publish one two; refused publish foreign one; refused publish operator admin
		warder device revoke plant/one --yes`, "Not authorized")
	s.await(t, publish+`refused publish one one; publish two two`)
	s.run(t, `cp -r two stale; warder device ca create plant/second; warder device ca rotate plant/devices --to second --yes
		warder identity renew --context broker/context.yaml; kill -HUP $(cat broker.pid)
		warder identity renew --context two/context.yaml; openssl x509 -in two/certificate.pem -noout -issuer`, "second")
	s.await(t, publish+`test -z "$(publish two two 2>&1)"; publish stale two; refused publish one one`)
	s.run(t, `warder device ca rotate plant/second --to devices --yes`)
}

func checkTPMs(t *testing.T, s deviceShell) {
	maker := t.TempDir()
	s.env = append(s.env, "MAKER="+maker, "GENUINE="+softtpm.StartCertified(t, maker), "FOREIGN="+softtpm.StartCertified(t, t.TempDir()))
	s.run(t, `warder device profile put plant/attested --issuer devices --tpm-maker $MAKER/issuercert.pem
		warder device token plant/tpm --profile attested >tpm.token
		cp tpm.token soft.token; cp tpm.token other.token
		refused enrol soft
		refused enrol other --tpm=$FOREIGN
		enrol tpm --tpm=$GENUINE
		warder identity renew --context tpm/context.yaml
		refused warder identity renew --context tpm/context.yaml --out software-key
		sed "s|$GENUINE|$FOREIGN|" tpm/context.yaml >tpm/stolen.yaml
		refused warder identity renew --context tpm/stolen.yaml
		warder device token plant/plain --profile meters >plain.token; enrol plain --tpm=$FOREIGN`,
		"demands a TPM", "unknown authority", "principal +device:plant/tpm", "must keep the key", "may belong to another TPM", "principal +device:plant/plain")
	checkReplayedAttestation(t, s)
	s.run(t, `warder device profile put plant/attested --issuer devices --tpm-maker none`, `has admitted keep renewing: .*\btpm\b`)
}

// checkBuildTools signs with each kind of key. The page about firmware runs rauc with RSA.
func checkBuildTools(t *testing.T, s deviceShell) {
	s.run(t, `mkdir bundle; head -c 8192 /dev/urandom >bundle/rootfs.img
		printf '[update]\ncompatible=meter\n[image.rootfs]\nfilename=rootfs.img\n' >bundle/manifest.raucm
		printf 'Write-Output "hello"\r\n' >script.ps1
		for algorithm in ecdsa-p256-sha256 ecdsa-p384-sha384 rsa-2048-pkcs1-sha256 rsa-2048-pss-sha256; do
			key=plant/$algorithm options=(-sha256); [[ $algorithm == *pss* ]] && options+=(-sigopt rsa_padding_mode:pss -sigopt rsa_pss_saltlen:32)
			warder key create $key --algorithm $algorithm --purpose firmware --owner workload:plant/build
			curl -sSf --cacert ca.pem $NODE/keys/$key >public.pem
			sign() { warder agent sign $key --input bundle -- "$@"; }
			sign openssl dgst "${options[@]}" -engine pkcs11 -keyform engine -sign pkcs11:token=warder -out signature script.ps1
			openssl dgst "${options[@]}" -verify public.pem -signature signature script.ps1
			[[ $algorithm == *pss* ]] && continue
			warder firmware certify $key --subject CN=releases >releases.pem
			sign rauc bundle --cert pkcs11:token=warder --key pkcs11:token=warder bundle $algorithm.raucb
			rauc info --keyring releases.pem $algorithm.raucb
			refused warder firmware certify $key --subject CN=releases
			warder firmware certify $key --subject CN=releases --code-signing-only --replace >releases.pem
			sign sh -c 'osslsigncode sign -pkcs11module "$PKCS11_MODULE_PATH" -certs releases.pem -key pkcs11:token=warder -in script.ps1 -out $0' $algorithm.ps1
			osslsigncode verify -CAfile releases.pem $algorithm.ps1
		done`)
	// Debian does not ship U-Boot's verifier. Its releases up to 2022.01 accept only the longest salt.
	s.run(t, `for padding in pkcs-1.5 pss; do
			name=rsa-2048-pkcs1-sha256 options=(-sha256)
			[[ $padding == pss ]] && name=rsa-2048-pss-sha256 options+=(-sigopt rsa_padding_mode:pss -sigopt rsa_pss_saltlen:max)
			echo '/dts-v1/; / { description = "meter"; images { kernel { data = /incbin/("script.ps1"); type = "kernel"; arch = "arm"; os = "linux"; compression = "none";
				signature { algo = "sha256,rsa2048"; padding = "'$padding'"; key-name-hint = "'$name'"; }; }; }; configurations { }; };' >kernel.its
			warder agent sign plant/$name --input script.ps1 -- mkimage -f kernel.its -N pkcs11 -k token=warder kernel.itb
			printf "$(printf '\\x%s' $(fdtget -t bx kernel.itb /images/kernel/signature value))" >signature
			openssl dgst "${options[@]}" -verify <(warder key show plant/$name --public) -signature signature script.ps1
		done`)
	s.run(t, `key=plant/rsa-2048-pss-sha256; sign() { warder agent sign $key --input script.ps1 -- "$@"; }
		dgst='openssl dgst -sha256 -engine pkcs11 -keyform engine -sign pkcs11:token=warder -out signature script.ps1'
		refused sign $dgst
		refused sign true
		key=plant/ecdsa-p256-sha256; refused sign sh -c "$dgst; $dgst; true"
		sign sh -c "$dgst"; warder agent sign $key --input bundle -- $dgst
		warder firmware list $key | grep "sha256:$(cd bundle; find . -type f | LC_ALL=C sort | xargs sha256sum | sha256sum | cut -c1-64) openssl"`,
		"another mechanism", "without signing anything", "its signatures are used up")
}
