/* Sends a request to a node with mbed TLS, and prints the response.
   Arguments: host, port, and the files of the CA, the certificate and the key. */
#include <mbedtls/ctr_drbg.h>
#include <mbedtls/entropy.h>
#include <mbedtls/net_sockets.h>
#include <mbedtls/ssl.h>
#include <stdio.h>
#include <stdlib.h>

static void check(const char *step, int result)
{
	if (result != 0) {
		printf("%s: error -0x%04x\n", step, -result);
		exit(1);
	}
}

int main(int argc, char **argv)
{
	static const unsigned char request[] = "POST /warder.v1.ClusterService/ListMembers HTTP/1.0\r\nContent-Type: application/json\r\nContent-Length: 2\r\n\r\n{}";
	mbedtls_entropy_context entropy;
	mbedtls_ctr_drbg_context random;
	mbedtls_x509_crt ca, certificate;
	mbedtls_pk_context key;
	mbedtls_net_context net;
	mbedtls_ssl_config config;
	mbedtls_ssl_context ssl;
	unsigned char answer[1024];
	int n;

	if (argc != 6)
		return 2;
	mbedtls_entropy_init(&entropy);
	mbedtls_ctr_drbg_init(&random);
	mbedtls_x509_crt_init(&ca);
	mbedtls_x509_crt_init(&certificate);
	mbedtls_pk_init(&key);
	mbedtls_net_init(&net);
	mbedtls_ssl_config_init(&config);
	mbedtls_ssl_init(&ssl);
	check("seed", mbedtls_ctr_drbg_seed(&random, mbedtls_entropy_func, &entropy, NULL, 0));
	check("load the CA", mbedtls_x509_crt_parse_file(&ca, argv[3]));
	check("load the certificate", mbedtls_x509_crt_parse_file(&certificate, argv[4]));
	check("load the key", mbedtls_pk_parse_keyfile(&key, argv[5], NULL));
	check("configure", mbedtls_ssl_config_defaults(&config, MBEDTLS_SSL_IS_CLIENT, MBEDTLS_SSL_TRANSPORT_STREAM, MBEDTLS_SSL_PRESET_DEFAULT));
	mbedtls_ssl_conf_authmode(&config, MBEDTLS_SSL_VERIFY_REQUIRED);
	mbedtls_ssl_conf_ca_chain(&config, &ca, NULL);
	mbedtls_ssl_conf_rng(&config, mbedtls_ctr_drbg_random, &random);
	check("set the certificate", mbedtls_ssl_conf_own_cert(&config, &certificate, &key));
	check("set up", mbedtls_ssl_setup(&ssl, &config));
	check("set the name", mbedtls_ssl_set_hostname(&ssl, argv[1]));
	check("connect", mbedtls_net_connect(&net, argv[1], argv[2], MBEDTLS_NET_PROTO_TCP));
	mbedtls_ssl_set_bio(&ssl, &net, mbedtls_net_send, mbedtls_net_recv, NULL);
	check("handshake", mbedtls_ssl_handshake(&ssl));
	check("send", mbedtls_ssl_write(&ssl, request, sizeof request - 1) != sizeof request - 1);
	while ((n = mbedtls_ssl_read(&ssl, answer, sizeof answer)) > 0)
		fwrite(answer, 1, n, stdout);
	return 0;
}
