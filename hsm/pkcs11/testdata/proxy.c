/*
 * A PKCS#11 module for tests. It passes all calls to another module, and can make them fail.
 *
 * PROXY_MODULE  the other module
 * PROXY_CALLS   a file to which each call appends the name of its function
 * PROXY_IMITATE a product whose documented refusals the module adds: yubihsm, kms, cloudhsm, luna, opensc or nethsm;
 *               opensc-0.23 or tpm; or nolabels, which keeps no key's label; or few-writers, which allows two read/write
 *               sessions; or pkcs7, which has NSS's padded key wrap only under its name of PKCS #11 3.1
 * PROXY_USER    with cloudhsm: the user, who sees only its own private keys, but all public ones
 * PROXY_FAULTS  a file with one fault on each line. It is read at each call, so it may change while the module runs:
 *
 *   FUNCTION rv 0x30            the function returns this code and does nothing
 *   FUNCTION sleep 250          the function waits 250 ms before it starts
 *   FUNCTION wait 0             the function waits until the file of faults is deleted
 *   FUNCTION hang 0             the function never returns
 *   FUNCTION crash 0            the function crashes with SIGSEGV
 *   FUNCTION drop 0             all sessions are closed before the function starts, as if the token was reset
 *   FUNCTION mech 0x210a        the function returns CKR_MECHANISM_INVALID for this mechanism
 *   FUNCTION ignore 1           the function ignores the template and makes the new key extractable; 2: not sensitive
 *   C_GenerateKeyPair late 0x30 the key pair is generated, and the function returns this code
 *   C_GetAttributeValue leak 1  all keys are reported as extractable; 2: as not sensitive
 *   FUNCTION expire 0           with yubihsm: the login ends, and the module notices that only when its last session is closed
 *   C_GetTokenInfo flags 2      the token reports these flags besides its own
 *   C_GetTokenInfo swap 1       the token reports another serial number; 2: another label
 *
 * If FUNCTION begins with '!', the fault occurs once. The call that has the fault removes the file.
 */
#include <ctype.h>
#include <dlfcn.h>
#include <fcntl.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "pkcs11go.h"

static CK_FUNCTION_LIST_PTR real;
static CK_FUNCTION_LIST ours;
static CK_SLOT_ID slot;
static _Atomic int sessions, expired;

/*
 * running is read-locked during each call, and write-locked while "drop" closes all sessions. SoftHSM crashes if a session is closed
 * while another thread uses it. A crash during a login destroys the token, because SoftHSM then rewrites the token's file.
 */
static pthread_rwlock_t running = PTHREAD_RWLOCK_INITIALIZER;

static void record(const char *name)
{
	char line[64];
	const char *path = getenv("PROXY_CALLS");
	int n = snprintf(line, sizeof line, "%s\n", name), fd = path ? open(path, O_WRONLY | O_APPEND | O_CREAT, 0600) : -1;
	if (fd >= 0) {
		if (write(fd, line, n) != n)
			abort();
		close(fd);
	}
}

/* lie says how to falsify the answer of a function. */
struct lie {
	int leak, flags, swap, ignore, late;
};

/* spoil weakens the protection in the template of a private or secret key, as lie says. */
static void spoil(struct lie lie, CK_ATTRIBUTE_PTR t, CK_ULONG n)
{
	CK_ULONG i;
	for (i = 0; i < n; i++) {
		if (lie.ignore == 1 && t[i].type == CKA_EXTRACTABLE)
			*(CK_BBOOL *)t[i].pValue = CK_TRUE;
		if (lie.ignore == 2 && t[i].type == CKA_SENSITIVE)
			*(CK_BBOOL *)t[i].pValue = CK_FALSE;
	}
}

/* fault acts on the first line for this function; it says whether the call ends here, with *rv. */
static int fault(const char *name, CK_MECHANISM_TYPE mechanism, struct lie *lie, CK_RV *rv)
{
	char function[64], kind[16];
	unsigned long value;
	const char *path = getenv("PROXY_FAULTS");
	FILE *f = path ? fopen(path, "r") : NULL;
	int found = 0;

	record(name);
	while (f && !found && fscanf(f, "%63s %15s %li", function, kind, (long *)&value) == 3) {
		int once = function[0] == '!';
		if (strcmp(function + once, name) != 0 || (strcmp(kind, "mech") == 0 && value != mechanism))
			continue;
		if (once && unlink(path) != 0)
			continue;
		found = 1;
	}
	if (f)
		fclose(f);
	if (found && strcmp(kind, "expire") == 0)
		expired = 1;
	*rv = CKR_SESSION_CLOSED;
	if (expired && !strstr("C_GetTokenInfo C_OpenSession C_CloseSession C_Login", name))
		return 1;
	if (!found)
		return 0;
	*rv = CKR_MECHANISM_INVALID;
	if (lie && strcmp(kind, "flags") == 0)
		lie->flags = value;
	if (lie && strcmp(kind, "swap") == 0)
		lie->swap = value;
	if (lie && strcmp(kind, "ignore") == 0)
		lie->ignore = value;
	if (lie && strcmp(kind, "late") == 0)
		lie->late = value;
	if (lie && strcmp(kind, "leak") == 0)
		lie->leak = value;
	if (strcmp(kind, "rv") == 0)
		*rv = value;
	else if (strcmp(kind, "hang") == 0)
		for (;;)
			pause();
	else if (strcmp(kind, "wait") == 0)
		while (access(path, F_OK) == 0)
			usleep(1000);
	else if (strcmp(kind, "crash") == 0)
		raise(SIGSEGV);
	else if (strcmp(kind, "sleep") == 0)
		usleep(value * 1000);
	else if (strcmp(kind, "drop") == 0) {
		pthread_rwlock_wrlock(&running);
		real->C_CloseAllSessions(slot);
		pthread_rwlock_unlock(&running);
	}
	return strcmp(kind, "rv") == 0 || strcmp(kind, "mech") == 0;
}

static int imitates(const char *product)
{
	const char *name = getenv("PROXY_IMITATE");
	return name && strcmp(name, product) == 0;
}

static int is_opensc(void)
{
	return imitates("opensc") || imitates("opensc-0.23");
}

static CK_ATTRIBUTE_PTR find(CK_ATTRIBUTE_TYPE type, CK_ATTRIBUTE_PTR t, CK_ULONG n)
{
	for (; n > 0; n--, t++)
		if (t->type == type)
			return t;
	return NULL;
}

/* place applies the imitated product's rule for keys that are to end with their session. */
static CK_RV place(CK_ATTRIBUTE_PTR t, CK_ULONG n)
{
	CK_ATTRIBUTE_PTR token = find(CKA_TOKEN, t, n);
	if (token && imitates("kms"))
		return CKR_TEMPLATE_INCONSISTENT;
	if (token && (is_opensc() || imitates("nethsm")))
		*(CK_BBOOL *)token->pValue = CK_TRUE;
	return token && !*(CK_BBOOL *)token->pValue && imitates("yubihsm") ? CKR_ATTRIBUTE_VALUE_INVALID : CKR_OK;
}

/* A NetHSM keeps one name for a key, and takes it from CKA_ID if the template has one. */
static void rename_key(CK_ATTRIBUTE_PTR t, CK_ULONG n)
{
	CK_ATTRIBUTE_PTR label = find(CKA_LABEL, t, n), id = find(CKA_ID, t, n);
	if (label && id && imitates("nethsm"))
		*label = (CK_ATTRIBUTE){CKA_LABEL, id->pValue, id->ulValueLen};
	if (label && imitates("nolabels"))
		label->ulValueLen = 0;
}

/* owner returns the attribute that marks the private keys of a CloudHSM's user. */
static CK_ATTRIBUTE owner(void)
{
	char *user = getenv("PROXY_USER");
	return (CK_ATTRIBUTE){CKA_SUBJECT, user ? user : "user", strlen(user ? user : "user")};
}

/* is_taken reports whether any user has an object with this attribute. */
static int is_taken(CK_SESSION_HANDLE s, CK_ATTRIBUTE_PTR attribute)
{
	CK_OBJECT_HANDLE found;
	CK_ULONG count = 0;
	real->C_FindObjectsInit(s, attribute, 1);
	real->C_FindObjects(s, &found, 1, &count);
	real->C_FindObjectsFinal(s);
	return count != 0;
}

/* kms_generate accepts what Cloud KMS accepts: no public template, an algorithm, and a valid name that no key has. */
static CK_RV kms_generate(CK_SESSION_HANDLE s, CK_MECHANISM_PTR m, CK_ULONG n, CK_ATTRIBUTE_PTR b, CK_ULONG o, CK_OBJECT_HANDLE_PTR p, CK_OBJECT_HANDLE_PTR q)
{
	static CK_BBOOL yes = CK_TRUE, no = CK_FALSE;
	static CK_ULONG bits = 3072;
	static CK_BYTE exponent[] = {1, 0, 1}, p256[] = {6, 8, 0x2a, 0x86, 0x48, 0xce, 0x3d, 3, 1, 7};
	CK_ATTRIBUTE_PTR label = find(CKA_LABEL, b, o), algorithm = find(0x8001E101, b, o);
	CK_ULONG i, rsa = m->mechanism == CKM_RSA_PKCS_KEY_PAIR_GEN;
	if (n != 0 || o != 2 || !label || !algorithm || *(CK_ULONG *)algorithm->pValue != (rsa ? 9 : 12))
		return CKR_TEMPLATE_INCONSISTENT;
	for (i = 0; i < label->ulValueLen; i++)
		if (i == 63 || !(isalnum(((CK_BYTE_PTR)label->pValue)[i]) || strchr("_-", ((char *)label->pValue)[i])))
			return CKR_ATTRIBUTE_VALUE_INVALID;
	if (is_taken(s, label))
		return CKR_ARGUMENTS_BAD;
	CK_ATTRIBUTE id = {CKA_ID, label->pValue, label->ulValueLen}, token = {CKA_TOKEN, &yes, 1};
	CK_ATTRIBUTE size = {CKA_MODULUS_BITS, &bits, sizeof bits}, curve = {CKA_EC_PARAMS, p256, sizeof p256};
	CK_ATTRIBUTE public[] = {*label, id, token, rsa ? size : curve, {CKA_PUBLIC_EXPONENT, exponent, 3}};
	CK_ATTRIBUTE private[] = {*label, id, token, {CKA_SENSITIVE, &yes, 1}, {CKA_EXTRACTABLE, &no, 1}, {CKA_DECRYPT, rsa ? &yes : &no, 1}, {CKA_SIGN, rsa ? &no : &yes, 1}};
	return real->C_GenerateKeyPair(s, m, public, rsa ? 5 : 4, private, 7, p, q);
}

#define PASS(name, arguments)                                          \
	{                                                              \
		CK_RV result;                                          \
		pthread_rwlock_rdlock(&running);                       \
		result = real->name arguments;                         \
		pthread_rwlock_unlock(&running);                       \
		return result;                                         \
	}
#define CALL(name, mechanism, arguments)                               \
	{                                                              \
		CK_RV rv;                                              \
		if (fault(#name, mechanism, NULL, &rv))                \
			return rv;                                     \
		PASS(name, arguments)                                  \
	}
#define MAKE(name, mechanism, template, count, arguments)              \
	{                                                              \
		CK_RV rv;                                              \
		struct lie lie = {0};                                  \
		if (fault(#name, mechanism, &lie, &rv))                \
			return rv;                                     \
		spoil(lie, template, count);                           \
		if ((rv = place(template, count)) != CKR_OK)           \
			return rv;                                     \
		if (lie.late && real->name arguments == CKR_OK)        \
			return lie.late;                               \
		PASS(name, arguments)                                  \
	}
#define NONE ((CK_MECHANISM_TYPE)-1)

static CK_RV p_Initialize(CK_VOID_PTR a) CALL(C_Initialize, NONE, (a))
static CK_RV p_GetSlotList(CK_BBOOL p, CK_SLOT_ID_PTR l, CK_ULONG_PTR n) CALL(C_GetSlotList, NONE, (p, l, n))
static CK_RV login(CK_SESSION_HANDLE s, CK_USER_TYPE u, CK_UTF8CHAR_PTR p, CK_ULONG n) CALL(C_Login, NONE, (s, u, p, n))
static CK_RV close_session(CK_SESSION_HANDLE s) CALL(C_CloseSession, NONE, (s))
static CK_RV search(CK_SESSION_HANDLE s, CK_ATTRIBUTE_PTR t, CK_ULONG n) CALL(C_FindObjectsInit, NONE, (s, t, n))
static CK_RV p_FindObjects(CK_SESSION_HANDLE s, CK_OBJECT_HANDLE_PTR o, CK_ULONG m, CK_ULONG_PTR n) PASS(C_FindObjects, (s, o, m, n))
static CK_RV p_FindObjectsFinal(CK_SESSION_HANDLE s) PASS(C_FindObjectsFinal, (s))
static CK_RV p_CreateObject(CK_SESSION_HANDLE s, CK_ATTRIBUTE_PTR t, CK_ULONG n, CK_OBJECT_HANDLE_PTR o) PASS(C_CreateObject, (s, t, n, o))
static CK_RV p_DestroyObject(CK_SESSION_HANDLE s, CK_OBJECT_HANDLE o) PASS(C_DestroyObject, (s, o))
static CK_RV p_DecryptInit(CK_SESSION_HANDLE s, CK_MECHANISM_PTR m, CK_OBJECT_HANDLE k) CALL(C_DecryptInit, m->mechanism, (s, m, k))
static CK_RV p_Decrypt(CK_SESSION_HANDLE s, CK_BYTE_PTR c, CK_ULONG n, CK_BYTE_PTR p, CK_ULONG_PTR o) CALL(C_Decrypt, NONE, (s, c, n, p, o))
static CK_RV p_SignInit(CK_SESSION_HANDLE s, CK_MECHANISM_PTR m, CK_OBJECT_HANDLE k) CALL(C_SignInit, m->mechanism, (s, m, k))
static CK_RV p_Sign(CK_SESSION_HANDLE s, CK_BYTE_PTR d, CK_ULONG n, CK_BYTE_PTR g, CK_ULONG_PTR o) CALL(C_Sign, NONE, (s, d, n, g, o))
static CK_RV p_GenerateKey(CK_SESSION_HANDLE s, CK_MECHANISM_PTR m, CK_ATTRIBUTE_PTR t, CK_ULONG n, CK_OBJECT_HANDLE_PTR k) MAKE(C_GenerateKey, m->mechanism, t, n, (s, m, t, n, k))
static CK_RV generate_pair(CK_SESSION_HANDLE s, CK_MECHANISM_PTR m, CK_ATTRIBUTE_PTR a, CK_ULONG n, CK_ATTRIBUTE_PTR b, CK_ULONG o, CK_OBJECT_HANDLE_PTR p, CK_OBJECT_HANDLE_PTR q) MAKE(C_GenerateKeyPair, m->mechanism, b, o, (s, m, a, n, b, o, p, q))
static CK_RV wrap(CK_SESSION_HANDLE s, CK_MECHANISM_PTR m, CK_OBJECT_HANDLE w, CK_OBJECT_HANDLE k, CK_BYTE_PTR o, CK_ULONG_PTR n) CALL(C_WrapKey, m->mechanism, (s, m, w, k, o, n))
static CK_RV unwrap(CK_SESSION_HANDLE s, CK_MECHANISM_PTR m, CK_OBJECT_HANDLE w, CK_BYTE_PTR b, CK_ULONG n, CK_ATTRIBUTE_PTR t, CK_ULONG c, CK_OBJECT_HANDLE_PTR k) MAKE(C_UnwrapKey, m->mechanism, t, c, (s, m, w, b, n, t, c, k))

/* A YubiHSM's module refuses a password of less than 8 characters, which follows the 4 digits of a key's ID. */
static CK_RV p_Login(CK_SESSION_HANDLE s, CK_USER_TYPE u, CK_UTF8CHAR_PTR p, CK_ULONG n)
{
	return imitates("yubihsm") && n < 4 + 8 ? CKR_ARGUMENTS_BAD : login(s, u, p, n);
}

/* A TPM's handles outlast a logout, and those of SoftHSM do not. */
static CK_RV p_Logout(CK_SESSION_HANDLE s)
{
	return imitates("tpm") ? CKR_OK : real->C_Logout(s);
}

static CK_RV p_CloseSession(CK_SESSION_HANDLE s)
{
	CK_RV rv = close_session(s);
	if (rv == CKR_OK && --sessions == 0)
		expired = 0;
	return rv;
}

/* cloudhsm_generate refuses an ID that any user's key has. */
static CK_RV cloudhsm_generate(CK_SESSION_HANDLE s, CK_MECHANISM_PTR m, CK_ATTRIBUTE_PTR a, CK_ULONG n, CK_ATTRIBUTE_PTR b, CK_ULONG o, CK_OBJECT_HANDLE_PTR p, CK_OBJECT_HANDLE_PTR q)
{
	CK_ATTRIBUTE_PTR id = find(CKA_ID, b, o);
	CK_ATTRIBUTE owned[o + 1];
	if (id && is_taken(s, id))
		return CKR_ATTRIBUTE_VALUE_INVALID;
	memcpy(owned, b, o * sizeof *b);
	owned[o] = owner();
	return generate_pair(s, m, a, n, owned, o + 1, p, q);
}

static CK_RV p_GenerateKeyPair(CK_SESSION_HANDLE s, CK_MECHANISM_PTR m, CK_ATTRIBUTE_PTR a, CK_ULONG n, CK_ATTRIBUTE_PTR b, CK_ULONG o, CK_OBJECT_HANDLE_PTR p, CK_OBJECT_HANDLE_PTR q)
{
	place(a, n);
	rename_key(a, n);
	rename_key(b, o);
	if (imitates("cloudhsm"))
		return cloudhsm_generate(s, m, a, n, b, o, p, q);
	return imitates("kms") ? kms_generate(s, m, n, b, o, p, q) : generate_pair(s, m, a, n, b, o, p, q);
}

/* A YubiHSM searches by capabilities, and takes a key for ECDH for one that decrypts. So the type of the key does not narrow such a search. */
static CK_RV p_FindObjectsInit(CK_SESSION_HANDLE s, CK_ATTRIBUTE_PTR t, CK_ULONG n)
{
	CK_ATTRIBUTE_PTR type = find(CKA_KEY_TYPE, t, n), decrypt = find(CKA_DECRYPT, t, n), class = find(CKA_CLASS, t, n);
	CK_ATTRIBUTE wider[n + 1];
	CK_ULONG i;
	for (i = 0; i < n; i++)
		wider[i] = imitates("yubihsm") && decrypt && t + i == type ? *decrypt : t[i];
	if (imitates("cloudhsm") && class && *(CK_OBJECT_CLASS *)class->pValue == CKO_PRIVATE_KEY)
		wider[n++] = owner();
	return search(s, wider, n);
}

static CK_RV p_GetInfo(CK_INFO_PTR info)
{
	CK_RV rv = real->C_GetInfo(info);
	if (is_opensc()) {
		memcpy(info->manufacturerID, "OpenSC Project                  ", 32);
		info->libraryVersion = (CK_VERSION){0, imitates("opensc") ? 26 : 23};
	}
	if (imitates("tpm"))
		memcpy(info->manufacturerID, "tpm2-software.github.io         ", 32);
	return rv;
}

/* rename_wrap returns the mechanism that the other module gets. It may be in *own. */
static CK_MECHANISM_PTR rename_wrap(CK_MECHANISM_PTR m, CK_MECHANISM *own)
{
	if (!imitates("pkcs7"))
		return m;
	*own = (CK_MECHANISM){m->mechanism == 0x210C ? CKM_AES_KEY_WRAP_PAD : m->mechanism == CKM_RSA_PKCS_OAEP ? m->mechanism : 0x7FFFFFFF, m->pParameter, m->ulParameterLen};
	return own;
}

static CK_RV p_UnwrapKey(CK_SESSION_HANDLE s, CK_MECHANISM_PTR m, CK_OBJECT_HANDLE w, CK_BYTE_PTR b, CK_ULONG n, CK_ATTRIBUTE_PTR t, CK_ULONG c, CK_OBJECT_HANDLE_PTR k)
{
	CK_MECHANISM own;
	return unwrap(s, rename_wrap(m, &own), w, b, n, t, c, k);
}

static CK_RV p_WrapKey(CK_SESSION_HANDLE s, CK_MECHANISM_PTR m, CK_OBJECT_HANDLE w, CK_OBJECT_HANDLE k, CK_BYTE_PTR o, CK_ULONG_PTR n)
{
	CK_OBJECT_CLASS class = CKO_SECRET_KEY;
	CK_ATTRIBUTE t = {CKA_CLASS, &class, sizeof class};
	CK_MECHANISM own;
	if (imitates("cloudhsm") && m->mechanism == CKM_AES_KEY_WRAP_PAD)
		return CKR_MECHANISM_INVALID;
	if (imitates("luna") && real->C_GetAttributeValue(s, k, &t, 1) == CKR_OK && class == CKO_PRIVATE_KEY)
		return CKR_KEY_NOT_WRAPPABLE;
	return wrap(s, rename_wrap(m, &own), w, k, o, n);
}

static CK_RV p_OpenSession(CK_SLOT_ID i, CK_FLAGS f, CK_VOID_PTR a, CK_NOTIFY n, CK_SESSION_HANDLE_PTR s)
{
	CK_RV rv;
	slot = i;
	if (fault("C_OpenSession", NONE, NULL, &rv))
		return rv;
	sessions++;
	PASS(C_OpenSession, (i, f, a, n, s))
}

static CK_RV p_GetTokenInfo(CK_SLOT_ID i, CK_TOKEN_INFO_PTR t)
{
	CK_RV rv;
	struct lie lie = {0};
	if (fault("C_GetTokenInfo", NONE, &lie, &rv))
		return rv;
	rv = real->C_GetTokenInfo(i, t);
	t->flags |= lie.flags;
	if (imitates("few-writers"))
		t->ulMaxRwSessionCount = 2;
	if (imitates("kms")) {
		memcpy(t->manufacturerID, "Google                          ", 32);
		memcpy(t->model, "Cloud KMS Token ", 16);
	}
	if (imitates("yubihsm"))
		memcpy(t->model, "YubiHSM         ", 16);
	if (lie.swap == 1)
		t->serialNumber[0] ^= 1;
	if (lie.swap == 2)
		t->label[0] ^= 1;
	return rv;
}

static CK_RV p_GetAttributeValue(CK_SESSION_HANDLE s, CK_OBJECT_HANDLE o, CK_ATTRIBUTE_PTR t, CK_ULONG n)
{
	CK_RV rv;
	struct lie lie = {0};
	CK_ULONG i;
	if (fault("C_GetAttributeValue", NONE, &lie, &rv))
		return rv;
	pthread_rwlock_rdlock(&running);
	rv = real->C_GetAttributeValue(s, o, t, n);
	pthread_rwlock_unlock(&running);
	for (i = 0; i < n; i++) {
		if (lie.leak == 1 && t[i].type == CKA_EXTRACTABLE && t[i].pValue)
			*(CK_BBOOL *)t[i].pValue = CK_TRUE;
		if ((lie.leak == 2 || imitates("opensc-0.23")) && t[i].type == CKA_SENSITIVE && t[i].pValue)
			*(CK_BBOOL *)t[i].pValue = CK_FALSE;
	}
	return rv;
}

CK_RV C_GetFunctionList(CK_FUNCTION_LIST_PTR_PTR list)
{
	CK_C_GetFunctionList get;
	const char *path = getenv("PROXY_MODULE");
	void *library = path ? dlopen(path, RTLD_NOW) : NULL;
	if (!library || !(get = (CK_C_GetFunctionList)dlsym(library, "C_GetFunctionList")) || get(&real) != CKR_OK)
		return CKR_GENERAL_ERROR;
	ours = *real;
	ours.C_Initialize = p_Initialize;
	ours.C_GetInfo = p_GetInfo;
	ours.C_GetSlotList = p_GetSlotList;
	ours.C_GetTokenInfo = p_GetTokenInfo;
	ours.C_OpenSession = p_OpenSession;
	ours.C_CloseSession = p_CloseSession;
	ours.C_Login = p_Login;
	ours.C_Logout = p_Logout;
	ours.C_FindObjectsInit = p_FindObjectsInit;
	ours.C_FindObjects = p_FindObjects;
	ours.C_FindObjectsFinal = p_FindObjectsFinal;
	ours.C_CreateObject = p_CreateObject;
	ours.C_DestroyObject = p_DestroyObject;
	ours.C_GetAttributeValue = p_GetAttributeValue;
	ours.C_DecryptInit = p_DecryptInit;
	ours.C_Decrypt = p_Decrypt;
	ours.C_SignInit = p_SignInit;
	ours.C_Sign = p_Sign;
	ours.C_GenerateKey = p_GenerateKey;
	ours.C_GenerateKeyPair = p_GenerateKeyPair;
	ours.C_WrapKey = p_WrapKey;
	ours.C_UnwrapKey = p_UnwrapKey;
	*list = &ours;
	return CKR_OK;
}
