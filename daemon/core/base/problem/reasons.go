package problem

import warderv1 "warder/api/warder/v1"

// Short names of the API's reasons. docs/reference/errors.md says what each one means.
const (
	Unauthenticated        = warderv1.Reason_REASON_UNAUTHENTICATED
	CertificateExpired     = warderv1.Reason_REASON_CERTIFICATE_EXPIRED
	CertificateNotYetValid = warderv1.Reason_REASON_CERTIFICATE_NOT_YET_VALID
	CertificateUnknown     = warderv1.Reason_REASON_CERTIFICATE_UNKNOWN
	CertificateWrongKey    = warderv1.Reason_REASON_CERTIFICATE_WRONG_KEY
	IdentityDisabled       = warderv1.Reason_REASON_IDENTITY_DISABLED
	TokenInvalid           = warderv1.Reason_REASON_TOKEN_INVALID
	TokenExpired           = warderv1.Reason_REASON_TOKEN_EXPIRED
	TokenNotBound          = warderv1.Reason_REASON_TOKEN_NOT_BOUND
	TokenRevoked           = warderv1.Reason_REASON_TOKEN_REVOKED
	TokenScope             = warderv1.Reason_REASON_TOKEN_SCOPE
	TokenUsedUp            = warderv1.Reason_REASON_TOKEN_USED_UP
	LeaseInvalid           = warderv1.Reason_REASON_LEASE_INVALID
	LeaseExpired           = warderv1.Reason_REASON_LEASE_EXPIRED
	LeaseRevoked           = warderv1.Reason_REASON_LEASE_REVOKED
	SessionEnded           = warderv1.Reason_REASON_SESSION_ENDED
	FactorRefused          = warderv1.Reason_REASON_FACTOR_REFUSED
	FactorLocked           = warderv1.Reason_REASON_FACTOR_LOCKED
	PermissionDenied       = warderv1.Reason_REASON_PERMISSION_DENIED
	NamespaceForeign       = warderv1.Reason_REASON_NAMESPACE_FOREIGN
	RightsNotHeld          = warderv1.Reason_REASON_RIGHTS_NOT_HELD
	SignatureTooBroad      = warderv1.Reason_REASON_SIGNATURE_TOO_BROAD
	LimitExceeded          = warderv1.Reason_REASON_LIMIT_EXCEEDED
	TradingHalted          = warderv1.Reason_REASON_TRADING_HALTED
	SecondFactorRequired   = warderv1.Reason_REASON_SECOND_FACTOR_REQUIRED
	ApprovalRequired       = warderv1.Reason_REASON_APPROVAL_REQUIRED
	NotFound               = warderv1.Reason_REASON_NOT_FOUND
	AlreadyExists          = warderv1.Reason_REASON_ALREADY_EXISTS
	Conflict               = warderv1.Reason_REASON_CONFLICT
	InvalidArgument        = warderv1.Reason_REASON_INVALID_ARGUMENT
	TooLarge               = warderv1.Reason_REASON_TOO_LARGE
	LimitReached           = warderv1.Reason_REASON_LIMIT_REACHED
	KeyDestroyed           = warderv1.Reason_REASON_KEY_DESTROYED
	CustodyUnsupported     = warderv1.Reason_REASON_CUSTODY_UNSUPPORTED
	EndpointUnknown        = warderv1.Reason_REASON_ENDPOINT_UNKNOWN
	IllegalState           = warderv1.Reason_REASON_ILLEGAL_STATE
	MethodUnknown          = warderv1.Reason_REASON_METHOD_UNKNOWN
	LastAdministrator      = warderv1.Reason_REASON_LAST_ADMINISTRATOR
	BackupUnusable         = warderv1.Reason_REASON_BACKUP_UNUSABLE
	ProductOff             = warderv1.Reason_REASON_PRODUCT_OFF
	IssuerUnavailable      = warderv1.Reason_REASON_ISSUER_UNAVAILABLE
	BackupStorage          = warderv1.Reason_REASON_BACKUP_STORAGE
	Sealed                 = warderv1.Reason_REASON_SEALED
	Uninitialised          = warderv1.Reason_REASON_UNINITIALISED
	AlreadyInitialised     = warderv1.Reason_REASON_ALREADY_INITIALISED
	Stale                  = warderv1.Reason_REASON_STALE
	NoLeader               = warderv1.Reason_REASON_NO_LEADER
	OutcomeUnknown         = warderv1.Reason_REASON_OUTCOME_UNKNOWN
	Overloaded             = warderv1.Reason_REASON_OVERLOADED
	RateLimited            = warderv1.Reason_REASON_RATE_LIMITED
	HSMUnavailable         = warderv1.Reason_REASON_HSM_UNAVAILABLE
	DatabaseUnavailable    = warderv1.Reason_REASON_DATABASE_UNAVAILABLE
	StorageFull            = warderv1.Reason_REASON_STORAGE_FULL
	AuditUnavailable       = warderv1.Reason_REASON_AUDIT_UNAVAILABLE
	ShuttingDown           = warderv1.Reason_REASON_SHUTTING_DOWN
	DeadlineExceeded       = warderv1.Reason_REASON_DEADLINE_EXCEEDED
	Canceled               = warderv1.Reason_REASON_CANCELED
)
