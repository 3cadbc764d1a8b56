/*
 * Makes RSA key generation fast in tests. Preloaded into a process, it replaces OpenSSL's RSA_generate_key_ex, which SoftHSM
 * and swtpm call, by one that multiplies known primes. The keys protect nothing.
 * There is one key of 2,048 bits. Every other key has 3,072 bits, whatever the caller asks for.
 *
 * RSA_PRIMES  a file with one prime in hexadecimal on each line
 * RSA_COUNT   a file that grows by one byte for each key, so that all processes of a test get different keys
 */
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

/* OpenSSL's declarations: its headers may not be installed. */
typedef struct bignum_st BIGNUM;
typedef struct bignum_ctx BN_CTX;
typedef struct rsa_st RSA;
BN_CTX *BN_CTX_new(void);
void BN_CTX_free(BN_CTX *);
BIGNUM *BN_new(void);
BIGNUM *BN_dup(const BIGNUM *);
void BN_free(BIGNUM *);
int BN_hex2bn(BIGNUM **, const char *);
int BN_sub_word(BIGNUM *, unsigned long);
int BN_mul(BIGNUM *, const BIGNUM *, const BIGNUM *, BN_CTX *);
int BN_div(BIGNUM *quotient, BIGNUM *remainder, const BIGNUM *, const BIGNUM *, BN_CTX *);
BIGNUM *BN_mod_inverse(BIGNUM *, const BIGNUM *, const BIGNUM *modulus, BN_CTX *);
int RSA_set0_key(RSA *, BIGNUM *n, BIGNUM *e, BIGNUM *d);
int RSA_set0_factors(RSA *, BIGNUM *p, BIGNUM *q);
int RSA_set0_crt_params(RSA *, BIGNUM *dmp1, BIGNUM *dmq1, BIGNUM *iqmp);

#define PRIMES 48

static const char *short_primes[] = {
	"FE1C303278F6AC2EDCF429E0C98C6E0A297B366CF0557EB52A036FFB4C93E61EC81966517AEEDE18B9C0B7B6E6D7167BAE8233AFA7AE2C6F48DE25CA8221107E"
	"7CE426B91D980A836E8C58FA48A896A217BADCC9B8446F7F0DEAE373F2558D7AFD1BC97CE20A6511775D6E60AB5548F46E02E3AB1DD3DD0A468948F644CF2B73",
	"EFA8EC619FB1BC3B5BFC03ED677E7F066592586F5CE61DEB823728B574C6AF9B7C9FBD7FBF86AFF156A764568D7574BD05DFCB53E3D27A83B9A2B1E6F4F3DD05"
	"322F3FF81C71E677B7FD6039FC76FACBFC3AA33D4069734950F9DE5F1A61FEF7D27E2DFE8E98C73D6957DE30FAE1BAB9764618368C8DF10E69A74007BDDF80FF",
};

/* next returns the number of this key, from 0. */
static int next(void)
{
	int fd = open(getenv("RSA_COUNT"), O_WRONLY | O_APPEND | O_CREAT, 0600);
	int n = write(fd, "k", 1) == 1 ? (int)lseek(fd, 0, SEEK_CUR) - 1 : -1;
	close(fd);
	return n;
}

int RSA_generate_key_ex(RSA *rsa, int bits, BIGNUM *e, void *callback)
{
	char primes[PRIMES][385];
	int i, first = next(), second = 1;
	BN_CTX *ctx = BN_CTX_new();
	BIGNUM *p = NULL, *q = NULL, *n = BN_new(), *order = BN_new(), *dmp1 = BN_new(), *dmq1 = BN_new(), *d, *p1, *q1;
	FILE *file = fopen(getenv("RSA_PRIMES"), "r");

	for (i = 0; i < PRIMES; i++)
		if (!file || first < 0 || fscanf(file, "%384s", primes[i]) != 1)
			abort();
	fclose(file);
	/* Pair 0 is (0, 1); 1 and 2 are (0, 2) and (1, 2); and so on. */
	for (first %= PRIMES * (PRIMES - 1) / 2; first >= second; second++)
		first -= second;
	BN_hex2bn(&p, bits == 2048 ? short_primes[0] : primes[first]);
	BN_hex2bn(&q, bits == 2048 ? short_primes[1] : primes[second]);
	BN_mul(n, p, q, ctx);
	BN_sub_word(p1 = BN_dup(p), 1);
	BN_sub_word(q1 = BN_dup(q), 1);
	BN_mul(order, p1, q1, ctx);
	d = BN_mod_inverse(NULL, e, order, ctx);
	BN_div(NULL, dmp1, d, p1, ctx);
	BN_div(NULL, dmq1, d, q1, ctx);
	i = RSA_set0_key(rsa, n, BN_dup(e), d) && RSA_set0_factors(rsa, p, q) &&
	    RSA_set0_crt_params(rsa, dmp1, dmq1, BN_mod_inverse(NULL, q, p, ctx));
	BN_free(p1);
	BN_free(q1);
	BN_free(order);
	BN_CTX_free(ctx);
	return i;
}
