// The parts of the console's calls that the page uses. api/warder/v1 and the Go files of the console define them.
// Times are RFC 3339. Amounts and 64-bit numbers are decimal strings.

/** What an element can contain. */
export type Content = Node | string | number | false | null | undefined | Content[];

export interface Principal { kind: string; namespace: string; name: string }
export interface Named { namespace: string; name: string }
export interface Report {
  message: string; reason?: string; incident?: string; approval?: string; policies?: string[]; next?: string; effects?: string[]; change?: string;
  isOutage?: boolean;
  /** The page sets these two. `isLost` means that the console's own answer has not arrived. */
  isLost?: boolean; earlierRejection?: EarlierRejection;
}
export interface Operator { identity: string; notAfter: string; namespace: string; cluster: string }

export interface Scope { namespace?: string; credential?: string; broker?: string; symbol?: string; identity?: Principal }
export interface Halt { scope?: Scope; reduceOnly: boolean; reason: string; haltedBy?: Principal; haltedAt: string; byLossLimit: boolean; byDrawdown?: boolean; byAlert?: string }
export interface Status {
  version: string; role: string; sealed: boolean; leaderId: string; startedAt: string; problems: string[]; warnings: string[];
  listedWarnings: string[];
  hsm?: { tokenLabel: string; software: boolean; healthy: boolean; detail: string };
  endingCertificates: { principal: Principal; notAfter: string }[]; moreEndingCertificates: number;
}
export interface NodeStatus { id: string; address: string; status?: Status; error?: string }

export interface Rate { kind: string; limit: string; used?: string }
export type Bound = "maxPosition" | "maxOrderValue" | "maxDailyLoss" | "maxDrawdown" | "maxEquity" | "maxPriceDeviation" | "maxLeverage" | "maxCancelRatio" | "approveAbove";
export interface Limit extends Named, Partial<Record<Bound, string>> {
  identity?: Principal; revision: string; currency?: string; symbols: string[]; rates: Rate[];
  markets?: string[]; marginModes?: string[]; tradingHours?: string; noMarketOrders?: boolean; noBorrowing?: boolean; noRepeats?: boolean;
  noAccountModes?: boolean; observe?: boolean; deadMan?: string;
  withoutQuorum?: string; sellInDoubt?: boolean; allowSlippage?: boolean; boundMarketEntries?: boolean;
  symbolLimits?: { symbol: string; maxQuantity: string; minPrice: string; maxPrice: string; maxPosition: string; lowestPrice: string }[];
  ordersSent?: string; cancelsSent?: string;
}
export interface Account {
  readAt?: string; loss: string; lossSince?: string; drawdown?: string; equity?: { value: string }; lossHistory: { readAt: string; loss: string }[];
  worstCase?: { summary: string; nextStep: string; otherCoins: string };
  positions: { symbol: string; market: string; side: string; value: string; unknownOutcomeValue: string }[];
  spotPositionsOfBots: (Account["positions"][number] & { identity: Principal })[];
  coins: Coins[];
}
export interface Coins { identity?: Principal; symbol: string; quantity: string; unconfirmedValue: string; unconfirmedQuantity: string }
export interface Count { allowed: number; refused: number; failed: number; unclear: number }
export interface Order { time: string; request: string; what: string; refusal: string; why: string; outcome: string; result: string }
export interface BotStatus { identity: Principal; credential: string; state: string; title: string; reason: string; nextStep: string; notes: string[] }
export interface DailyResult { date: string; result: string; since: string; until: string; equity: string }
export interface Journal { days: DailyResult[]; equity: { readAt: string; equity: string; afterGap: boolean }[]; notRecorded: string }
export interface Fills {
  fills: { seenAt: string; identity?: Principal; symbol: string; market: string; side: string; quantity: string; price: string; orderId: string }[];
  notCovered: string[];
}
export interface ClosedPosition {
  symbol: string; market: string; side: string; quantity: string; remaining: string; inDoubt: string; orders: string; outcome: string; notes: string[];
}
export interface Closing { halt?: Halt; results: { complete: boolean; positions: ClosedPosition[]; problems: string[]; notCovered: string[] }[] }
export interface Orders {
  bots: (Count & { identity: string; credential: string; last?: string; waiting: number })[]; warnings: string[];
  firstMinute: number; minutes: Count[]; orders: Order[]; leases: Record<string, string>;
}

export interface EarlierRejection { rejectedBy: Principal; rejectedAt: string; reason: string }
export interface Approval {
  hash: string; state: string; requester: Principal; method: string; action: string; resource?: Named & { type: string }; content: string;
  demands: { policy: string; count: number; approvedBy: Principal[] }[];
  expiresAt: string; rejectedBy?: Principal; rejectionReason: string; breakGlassReason: string; earlierRejection?: EarlierRejection;
  entry?: { symbol: string; market: string; side: string; value: string; highestValue: string; currency: string };
}
export interface Alert {
  namespace: string; id: string; kind: string; state: string; summary: string; identity?: Principal; credential: string; symbol: string;
  raisedAt: string; lastSeenAt: string; count: number; response: string; outcome: string;
  evidence: { nodeId: string; requestId: string; time: string }[]; acknowledgedBy?: Principal; note: string;
}
export interface Version { number: number; state: string; createdAt: string; retiredAt?: string; destroyAt?: string; expiresAt?: string; fieldNames?: string[] }
export interface Versioned extends Named { versions: Version[]; activeVersion: number }
export interface Credential extends Versioned { profile: string; environment: string; description: string; owner: string; revision: string; expiresAt?: string }
export interface ListedSecret { credential: Credential; mayRead: boolean; restorableUntil?: string }
export interface SecretVersion {
  version: Version; storedBy: string; keptId: string; restorableUntil?: string; deleted: boolean; restored: boolean; givenIn: number[];
}
export interface SecretHistory { credential?: Credential; versions: SecretVersion[]; callerActions: string[] }
/** The value is in base64. */
export interface SecretField { name: string; value: string }
export interface StoredSecret { credential: Credential; warnings: string[] }
export interface Consumer {
  identity?: Principal; id: string; host: string; program: string; state: string; version: number; since?: string; blocks: boolean; detail: string;
}
export interface Source extends Named {
  settings: { fields: string[]; databaseRole: string }; step: string; summary: string; waitsFor: string[]; remedy: string; failure?: string;
  formerLoginStatement: string; formerLoginHolders: string[];
}
export interface Consumers {
  consumers: Consumer[]; total: number; blocking: number; doubts: string[]; activeVersion: number; allClear: boolean; source?: Source;
  failure?: string; remedy?: string; warnings?: string[];
}
export interface Key extends Versioned { algorithm: string; custody: string; purpose: string; owner?: Principal }
export interface Signer extends Named {
  settings: { issuerUrl: string; ssh: boolean }; warning: string;
  keys: { id: string; state: string; createdAt: string; unconfirmed: boolean }[];
}
export interface RotationFailure { time: string; message: string }
export interface RotationStatus {
  exchangeKeys: (Named & {
    acceptedAt?: string; mayWithdraw?: boolean; expiresAt?: string; due: boolean; failure?: RotationFailure; refusedRotation?: RotationFailure;
  })[];
  schedules: (Named & { every?: string; nextAt?: string; due: boolean; failure?: RotationFailure })[];
  oldVersionReaders: (Named & { reader: Principal; version: number })[];
  omitted: number; doubts: string[]; sources?: Source[]; consumers?: (Named & Consumer)[];
}
export interface Device extends Named { id: string; model: string; labels: string[]; state: string; lastContact?: string; certificateNotAfter?: string }
export interface Identity { principal: Principal; groups: string[]; state: string }
export interface Coverage { since: string; until: string; requests: number; nodes: string[]; gaps: string[] }
export interface ReviewedObject { kind: string; name: string; storedAt?: string; keepBecause?: string }
export interface SecretUser { identity: string; action: string; may: string; permits: string[]; requests: number; lastAt?: string }
export interface AuditRecord {
  time: string; node: string; request: string; identity: string; action: string; resource: string; decision: string;
  reason: string; why: string; advice: string; policies: string[]; method: string; address: string; facts: string[];
}
export interface Explanation {
  decision: string; errors: string[]; lacksToken: boolean;
  findings: { policy: string; applies: boolean; requires: boolean; forbids: boolean; parts: string[] }[];
}
export interface Factors { hasKey: boolean; hasApp: boolean; nonce: string; challenge: string }
export interface Shape { class: string; path?: string; x?: string; y?: string; text?: string }
export interface Paged { nextPageToken: string }

/** The result of each call, by the call's name. */
export interface Results {
  open: { key: string };
  operator: Operator;
  factors: Factors;
  nodes: { nodes: NodeStatus[] };
  secrets: Paged & { secrets: ListedSecret[]; total: number; needsFurtherSteps: boolean };
  revealField: { field: SecretField; version: number };
  createSecret: StoredSecret;
  updateSecret: StoredSecret;
  deleteSecret: { restorableUntil?: string; warnings: string[] };
  parseEnv: { fields: SecretField[] };
  approval: { approval: Approval; policyChanges: Named[] };
  trading: { isUnused: boolean };
  orders: Orders;
  searchAudit: { records: AuditRecord[]; older: string; missing: string };
  exportAudit: { csv: string; count: number; missing: string };
  explainDenial: Explanation;
  review: { resource: string; unused?: ReviewedObject[]; kept?: ReviewedObject[]; users?: SecretUser[]; coverage: Coverage };
  replay: { lines: { text: string; isWarning: boolean }[] | null };
  chart: { width: number; height: number; shapes: Shape[] };
  AcknowledgeAlert: { alert: Alert };
  AnnotateSecret: { credential: Credential };
  Approve: { approval: Approval };
  AssignCoins: { coins: Coins; warnings: string[] };
  ClosePositions: Closing;
  DeleteLimit: { remaining: Limit[] };
  GetAccount: Account;
  GetAlert: { alert: Alert };
  GetBackupStatus: { schedule?: { every: string; keep: string }; destination: string; verifiedTime?: string; warnings: string[] };
  GetKey: { key: Key };
  GetLimit: { limit: Limit };
  GetRecoveryWindow: { window?: string };
  GetResults: Journal;
  GetRotationStatus: RotationStatus;
  GetSecretHistory: SecretHistory;
  GetSource: { source: Source };
  HaltTrading: { halt: Halt; warnings: string[] };
  ListAlerts: Paged & { alerts: Alert[] };
  ListApprovals: Paged & { approvals: Approval[] };
  ListBots: { bots: { name: string; credential: string }[] };
  ListBotStatuses: { bots: BotStatus[] };
  ListConsumers: Consumers;
  ListCredentials: Paged & { credentials: Credential[]; otherNamespaces: string[] };
  ListDeviceCAs: { cas: (Named & { notAfter?: string })[] };
  ListDevices: Paged & { devices: Device[]; otherNamespaces: string[] };
  ListFills: Fills;
  ListHalts: { halts: Halt[] };
  ListIdentities: Paged & { identities: Identity[] };
  ListKeys: Paged & { keys: Key[]; otherNamespaces: string[] };
  ListLimits: { limits: Limit[] };
  ListOwnActions: { actions: string[]; productsOff?: string[] };
  ListSecretReaders: Paged & { readers: Pick<SecretUser, "identity" | "may" | "permits">[] };
  ListSigners: { signers: Signer[] };
  ProveFactor: object;
  Reject: { approval: Approval };
  RestoreSecret: StoredSecret;
  ResumeTrading: { halt?: Halt; remaining: Halt[]; warnings?: string[] };
  RevokeLease: { owner: string; onlyWithin: string };
  RotateKey: { key: Key };
  SetDeviceState: { device: Device };
  SetLimit: { limit: Limit; warnings: string[] };
}
