/* Sends standard input to a node with wolfSSL, and prints the response. It connects to loopback, and verifies the node as "localhost".
   Arguments: the port, the minor version of TLS, and the files of the CA and optionally of the certificate and the key. */
#include <arpa/inet.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <wolfssl/options.h>
#include <wolfssl/ssl.h>

static WOLFSSL *ssl;

static void check(const char *step, int result)
{
	if (result != WOLFSSL_SUCCESS) {
		fprintf(stderr, "%s: error %d\n", step, ssl ? wolfSSL_get_error(ssl, result) : result);
		exit(1);
	}
}

int main(int argc, char **argv)
{
	struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
	char text[16384];
	WOLFSSL_CTX *context;
	int n, connection = socket(AF_INET, SOCK_STREAM, 0);

	if (argc != 4 && argc != 6)
		return 2;
	check("start", wolfSSL_Init());
	context = wolfSSL_CTX_new(atoi(argv[2]) == 2 ? wolfTLSv1_2_client_method() : wolfTLSv1_3_client_method());
	wolfSSL_CTX_set_verify(context, WOLFSSL_VERIFY_PEER, NULL); /* Debian's build verifies nothing by default */
	check("load the CA", wolfSSL_CTX_load_verify_locations(context, argv[3], NULL));
	if (argc == 6) {
		check("load the certificate", wolfSSL_CTX_use_certificate_chain_file(context, argv[4]));
		check("load the key", wolfSSL_CTX_use_PrivateKey_file(context, argv[5], WOLFSSL_FILETYPE_PEM));
	}
	address.sin_port = htons(atoi(argv[1]));
	check("connect", connect(connection, (struct sockaddr *)&address, sizeof address) == 0);
	ssl = wolfSSL_new(context);
	check("set the socket", wolfSSL_set_fd(ssl, connection));
	check("set the name", wolfSSL_check_domain_name(ssl, "localhost"));
	check("handshake", wolfSSL_connect(ssl));
	n = fread(text, 1, sizeof text, stdin);
	check("send", wolfSSL_write(ssl, text, n) == n);
	while ((n = wolfSSL_read(ssl, text, sizeof text)) > 0)
		fwrite(text, 1, n, stdout);
	return 0;
}
