openapi: 3.1.0
info:
  title: Warder
  version: v1
  description: |
    Each request needs mutual TLS with the caller's certificate. For secrets and keys, workloads and devices also need
    a token from TokenService/IssueToken. RPCs whose response is a stream need a client for Connect or gRPC.
  license:
    name: Apache-2.0
    identifier: Apache-2.0
security:
  - certificate: []
  - certificate: []
    token: []
components:
  securitySchemes:
    certificate:
      type: mutualTLS
    token:
      type: http
      scheme: bearer
  schemas:
    connect-protocol-version:
      type: number
      title: Connect-Protocol-Version
      enum:
        - 1
      description: Define the version of the Connect protocol
      const: 1
    connect-timeout-header:
      type: number
      title: Connect-Timeout-Ms
      description: Define the timeout, in ms
    connect.error:
      type: object
      properties:
        code:
          type: string
          examples:
            - not_found
          enum:
            - canceled
            - unknown
            - invalid_argument
            - deadline_exceeded
            - not_found
            - already_exists
            - permission_denied
            - resource_exhausted
            - failed_precondition
            - aborted
            - out_of_range
            - unimplemented
            - internal
            - unavailable
            - data_loss
            - unauthenticated
          description: The status code, which should be an enum value of [google.rpc.Code][google.rpc.Code].
        message:
          type: string
          description: A developer-facing error message, which should be in English. Any user-facing error message should be localized and sent in the [google.rpc.Status.details][google.rpc.Status.details] field, or localized by the client.
        details:
          type: array
          items:
            $ref: '#/components/schemas/connect.error_details.Any'
          description: A list of messages that carry the error details. There is no limit on the number of messages.
      title: Connect Error
      additionalProperties: true
      description: 'Error type returned by Connect: https://connectrpc.com/docs/go/errors/#http-representation'
    connect.error_details.Any:
      type: object
      properties:
        type:
          type: string
          description: 'A URL that acts as a globally unique identifier for the type of the serialized message. For example: `type.googleapis.com/google.rpc.ErrorInfo`. This is used to determine the schema of the data in the `value` field and is the discriminator for the `debug` field.'
        value:
          type: string
          format: binary
          description: The Protobuf message, serialized as bytes and base64-encoded. The specific message type is identified by the `type` field.
        debug:
          oneOf:
            - type: object
              title: Any
              additionalProperties: true
              description: Detailed error information.
          discriminator:
            propertyName: type
          title: Debug
          description: Deserialized error detail payload. The 'type' field indicates the schema. This field is for easier debugging and should not be relied upon for application logic.
      additionalProperties: true
      description: Contains an arbitrary serialized message along with a @type that describes the type of the serialized message, with an additional debug field for ConnectRPC error details.
    google.protobuf.Duration:
      type: string
      pattern: '^-?[0-9]+(\.[0-9]{1,9})?s$'
      description: Seconds, such as "300s".
    google.protobuf.Timestamp:
      type: string
      format: date-time
      description: A time in RFC 3339.
    warder.v1.ACMEAccount:
      type: object
      properties:
        id:
          type: string
          title: id
          description: The ID of the key that has created the account.
        principal:
          title: principal
          $ref: '#/components/schemas/warder.v1.Principal'
        profile:
          type: string
          title: profile
        status:
          type: string
          title: status
          description: '"valid", "deactivated" by its client, or "revoked" with its workload.'
        createdAt:
          title: created_at
          $ref: '#/components/schemas/google.protobuf.Timestamp'
        certificates:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.ACMECertificate'
          title: certificates
      title: ACMEAccount
      additionalProperties: false
    warder.v1.ACMECertificate:
      type: object
      properties:
        serial:
          type: string
          title: serial
          description: In hexadecimal.
        names:
          type: array
          items:
            type: string
          title: names
          description: DNS names, wildcards and IP addresses.
        ca:
          type: string
          title: ca
        notAfter:
          title: not_after
          $ref: '#/components/schemas/google.protobuf.Timestamp'
      title: ACMECertificate
      additionalProperties: false
    warder.v1.AccountEquity:
      type: object
      properties:
        value:
          type: string
          title: value
          description: In dollars. Empty if it is not known.
        readAt:
          title: read_at
          $ref: '#/components/schemas/google.protobuf.Timestamp'
        includesSpot:
          type: boolean
          title: includes_spot
          description: True if it has all coins or shares of a unified account.
        debtCanExceed:
          type: boolean
          title: debt_can_exceed
          description: True if the owner can come to owe more than the account holds, as at a stock broker.
        error:
          type: string
          title: error
          description: 'For people: why the value is not known.'
      title: AccountEquity
      additionalProperties: false
      description: AccountEquity is what the wallets hold that back a bot's positions, with the results of the open ones.
    warder.v1.AccountLink:
      type: object
      properties:
        account:
          type: string
          title: account
        principal:
          title: principal
          $ref: '#/components/schemas/warder.v1.Principal'
        audiences:
          type: array
          items:
            type: string
          title: audiences
          description: See LinkAccountRequest.
      title: AccountLink
      additionalProperties: false
    warder.v1.AccountPosition:
      type: object
      properties:
        symbol:
          type: string
          title: symbol
        market:
          type: string
          title: market
          description: spot, margin or futures.
        side:
          type: string
          title: side
          description: buy for a long position, sell for a short one.
        value:
          type: string
          title: value
          description: The value of the position and of the orders that can increase it, in the symbol's quote currency.
        identity:
          title: identity
          description: Set only in spot_positions_of_bots.
          $ref: '#/components/schemas/warder.v1.Principal'
        unknownOutcomeValue:
          type: string
          title: unknown_outcome_value
          description: The part of value for orders that may or may not have reached the exchange. It includes what a failed node had reserved for orders.
      title: AccountPosition
      additionalProperties: false
    warder.v1.AcknowledgeAlertRequest:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        id:
          type: string
          title: id
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        note:
          type: string
          title: note
          maxLength: 256
          description: One line in any language. It may be empty.
      title: AcknowledgeAlertRequest
      additionalProperties: false
    warder.v1.AcknowledgeAlertResponse:
      type: object
      properties:
        alert:
          title: alert
          $ref: '#/components/schemas/warder.v1.Alert'
      title: AcknowledgeAlertResponse
      additionalProperties: false
    warder.v1.AcknowledgeAuditLossRequest:
      type: object
      properties:
        origin:
          type: string
          title: origin
          minLength: 1
          description: |
            The origin of the lost log, as in AuditAnchor.
            string.max_bytes = 128
        entries:
          type:
            - integer
            - string
          title: entries
          format: int64
          description: The number of entries that the log had when the cluster last anchored it.
        reason:
          type: string
          title: reason
          pattern: ^\P{Cc}+$
          description: |
            Why the log was lost, on one line.
            string.max_bytes = 500
        unanchored:
          type: boolean
          title: unanchored
          description: The cluster has no anchor of the log, for example because it was restored from an older backup. entries is what an auditor has seen.
      title: AcknowledgeAuditLossRequest
      additionalProperties: false
    warder.v1.AcknowledgeAuditLossResponse:
      type: object
      properties:
        acknowledgement:
          title: acknowledgement
          $ref: '#/components/schemas/warder.v1.AuditAcknowledgement'
      title: AcknowledgeAuditLossResponse
      additionalProperties: false
    warder.v1.AcknowledgeRestoreRequest:
      type: object
      title: AcknowledgeRestoreRequest
      additionalProperties: false
    warder.v1.AcknowledgeRestoreResponse:
      type: object
      properties:
        lostUntil:
          title: lost_until
          description: When the lost period ended. If the cluster has never lost changes, the request fails with ILLEGAL_STATE.
          $ref: '#/components/schemas/google.protobuf.Timestamp'
      title: AcknowledgeRestoreResponse
      additionalProperties: false
    warder.v1.ActivateSignerKeyRequest:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        name:
          type: string
          title: name
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        keyId:
          type: string
          title: key_id
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
      title: ActivateSignerKeyRequest
      additionalProperties: false
    warder.v1.ActivateSignerKeyResponse:
      type: object
      properties:
        signer:
          title: signer
          $ref: '#/components/schemas/warder.v1.Signer'
      title: ActivateSignerKeyResponse
      additionalProperties: false
    warder.v1.AddBotRequest:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        name:
          type: string
          title: name
          maxLength: 59
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        sharedCredential:
          type: string
          title: shared_credential
          maxLength: 63
          description: |-
            A stored credential of the namespace that the bot shares with others. The limit then applies only to the bot.
             If it is empty, the credential has the bot's name, and the limit applies to all who use it.
        profile:
          type: string
          title: profile
          maxLength: 74
          description: A new key, as in PutCredentialRequest. Without fields, the credential must exist.
        environment:
          type: string
          title: environment
          maxLength: 63
        fields:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.SecretField'
          title: fields
          maxItems: 16
        limit:
          title: limit
          description: A new limit, such as that of PlanBot. If it is absent, the limit must exist.
          $ref: '#/components/schemas/warder.v1.TradingLimit'
        adopt:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.AdoptedCoins'
          title: adopt
          maxItems: 500
          description: The coins that the bot has bought before.
        orders:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.SeenOrder'
          title: orders
          maxItems: 4000
          description: The bot's open spot orders, from the response to PlanBot. They may have ended since.
        realMoney:
          type: boolean
          title: real_money
          description: 'At an exchange of binary options: permit real accounts too, and not only demo accounts.'
        forModel:
          type: boolean
          title: for_model
          description: True if the bot is a tool of a language model.
        csr:
          type: string
          title: csr
          maxLength: 8192
          format: byte
          description: As in IssueCertificateRequest. It may be empty only if the bot has a certificate.
        ttl:
          title: ttl
          description: |
            duration.gte = 1m0s
            duration.gte_lt = 1m0s
            duration.gte_lt_exclusive = 1m0s
            duration.gte_lte = 1m0s
            duration.gte_lte_exclusive = 1m0s
            duration.lte = 8784h0m0s
          $ref: '#/components/schemas/google.protobuf.Duration'
      title: AddBotRequest
      additionalProperties: false
    warder.v1.AddBotResponse:
      type: object
      properties:
        certificate:
          title: certificate
          description: Absent if the request has no csr.
          $ref: '#/components/schemas/warder.v1.Certificate'
        orders:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.OpenSpotOrder'
          title: orders
          description: The orders that the bot has got.
        warnings:
          type: array
          items:
            type: string
          title: warnings
      title: AddBotResponse
      additionalProperties: false
    warder.v1.AddFactorRequest:
      type: object
      allOf:
        - properties:
            token:
              type: string
              title: token
              maxLength: 128
            name:
              type: string
              title: name
              maxLength: 63
              pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
              description: If the name is empty, the factor is named after its kind.
        - oneOf:
            - type: object
              properties:
                app:
                  title: app
                  $ref: '#/components/schemas/warder.v1.AuthenticatorApp'
              title: app
              required:
                - app
            - type: object
              properties:
                registration:
                  type: string
                  title: registration
                  maxLength: 16384
                  format: byte
                  description: The security key's response (WebAuthn Level 3, RegistrationResponseJSON).
              title: registration
              required:
                - registration
      title: AddFactorRequest
      additionalProperties: false
    warder.v1.AddFactorResponse:
      type: object
      properties:
        factor:
          title: factor
          $ref: '#/components/schemas/warder.v1.Factor'
        password:
          type: string
          title: password
          description: 'For an authenticator app: the password that must accompany each code. Nodes store only its hash.'
      title: AddFactorResponse
      additionalProperties: false
    warder.v1.AddIssuerRequest:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        name:
          type: string
          title: name
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        settings:
          title: settings
          $ref: '#/components/schemas/warder.v1.IssuerSettings'
        replace:
          type: boolean
          title: replace
          description: |-
            If the issuer exists, replace its settings in one transaction. That also needs the action issuer.remove, and ends the sessions
             that the new settings may not admit.
      title: AddIssuerRequest
      required:
        - settings
      additionalProperties: false
    warder.v1.AddIssuerResponse:
      type: object
      properties:
        issuer:
          title: issuer
          $ref: '#/components/schemas/warder.v1.Issuer'
      title: AddIssuerResponse
      additionalProperties: false
    warder.v1.AddSecretIDRequest:
      type: object
      allOf:
        - properties:
            namespace:
              type: string
              title: namespace
              maxLength: 63
              pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
              description: The namespace and the name of the issuer.
            name:
              type: string
              title: name
              maxLength: 63
              pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
            secret:
              type: string
              title: secret
              description: |
                A secret that a program already has, of at least 36 characters. It needs ttl or never_expires. If it is empty, the node generates one.
                string.max_bytes = 1024
        - oneOf:
            - type: object
              properties:
                neverExpires:
                  type: boolean
                  title: never_expires
              title: never_expires
              required:
                - neverExpires
            - type: object
              properties:
                ttl:
                  title: ttl
                  description: |
                    duration.gte = 1m0s
                    duration.gte_lt = 1m0s
                    duration.gte_lt_exclusive = 1m0s
                    duration.gte_lte = 1m0s
                    duration.gte_lte_exclusive = 1m0s
                    duration.lte = 87600h0m0s
                  $ref: '#/components/schemas/google.protobuf.Duration'
              title: ttl
              required:
                - ttl
      title: AddSecretIDRequest
      additionalProperties: false
    warder.v1.AddSecretIDResponse:
      type: object
      properties:
        secretId:
          title: secret_id
          $ref: '#/components/schemas/warder.v1.SecretID'
        roleId:
          type: string
          title: role_id
          description: What programs send as role_id.
        secret:
          type: string
          title: secret
          description: What programs send as secret_id; empty unless the node has generated it.
      title: AddSecretIDResponse
      additionalProperties: false
    warder.v1.AdoptedCoins:
      type: object
      properties:
        symbol:
          type: string
          title: symbol
          description: |
            One of the bot's spot symbols, in any spelling.
            string.max_bytes = 64
        quantity:
          type: string
          title: quantity
          description: |
            string.max_bytes = 64
      title: AdoptedCoins
      additionalProperties: false
    warder.v1.Alert:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
        id:
          type: string
          title: id
        kind:
          type: string
          title: kind
          description: For example "order-rate". GetAlertSettings lists the kinds.
        state:
          title: state
          $ref: '#/components/schemas/warder.v1.AlertState'
        summary:
          type: string
          title: summary
          description: 'One sentence: what was seen, and what was usual. It can contain text that a bot has chosen, such as a symbol.'
        identity:
          title: identity
          description: Whom the alert is about. It is absent in an alert about an account or a price.
          $ref: '#/components/schemas/warder.v1.Principal'
        credential:
          type: string
          title: credential
          description: The "namespace/name" of the credential, if the alert is about one.
        symbol:
          type: string
          title: symbol
        raisedAt:
          title: raised_at
          $ref: '#/components/schemas/google.protobuf.Timestamp'
        lastSeenAt:
          title: last_seen_at
          $ref: '#/components/schemas/google.protobuf.Timestamp'
        count:
          type: integer
          title: count
          description: How often nodes have reported it.
        response:
          title: response
          description: The response that was configured when the alert was raised.
          $ref: '#/components/schemas/warder.v1.AlertResponse'
        outcome:
          type: string
          title: outcome
          description: What a throttle, halt or suspension has done, or why it was left out.
        evidence:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.AlertEvidence'
          title: evidence
        acknowledgedBy:
          title: acknowledged_by
          $ref: '#/components/schemas/warder.v1.Principal'
        acknowledgedAt:
          title: acknowledged_at
          $ref: '#/components/schemas/google.protobuf.Timestamp'
        note:
          type: string
          title: note
      title: Alert
      additionalProperties: false
      description: Alert is something that was allowed or refused correctly, but that should not happen.
    warder.v1.AlertEvidence:
      type: object
      properties:
        nodeId:
          type: string
          title: node_id
        requestId:
          type: string
          title: request_id
        time:
          title: time
          $ref: '#/components/schemas/google.protobuf.Timestamp'
      title: AlertEvidence
      additionalProperties: false
      description: AlertEvidence names an audit record. AuditService.SearchAudit on that node finds it by request_id.
    warder.v1.AlertKind:
      type: object
      properties:
        name:
          type: string
          title: name
        description:
          type: string
          title: description
        response:
          title: response
          description: The response where no rule names the identity.
          $ref: '#/components/schemas/warder.v1.AlertResponse'
      title: AlertKind
      additionalProperties: false
      description: AlertKind describes a kind of alert.
    warder.v1.AlertMute:
      type: object
      properties:
        kind:
          type: string
          title: kind
        identity:
          title: identity
          description: If it is absent, the mute is for the whole namespace.
          $ref: '#/components/schemas/warder.v1.Principal'
        until:
          title: until
          $ref: '#/components/schemas/google.protobuf.Timestamp'
        mutedBy:
          title: muted_by
          $ref: '#/components/schemas/warder.v1.Principal'
      title: AlertMute
      additionalProperties: false
      description: AlertMute silences a kind of alert.
    warder.v1.AlertResponse:
      type: string
      title: AlertResponse
      enum:
        - ALERT_RESPONSE_UNSPECIFIED
        - ALERT_RESPONSE_RECORD
        - ALERT_RESPONSE_NOTIFY
        - ALERT_RESPONSE_THROTTLE
        - ALERT_RESPONSE_HALT
        - ALERT_RESPONSE_SUSPEND
      description: AlertResponse is what the cluster does about an alert. Each response after NOTIFY also notifies.
    warder.v1.AlertRule:
      type: object
      properties:
        kind:
          type: string
          title: kind
        identity:
          title: identity
          description: If it is absent, the rule is for the whole namespace.
          $ref: '#/components/schemas/warder.v1.Principal'
        response:
          title: response
          $ref: '#/components/schemas/warder.v1.AlertResponse'
      title: AlertRule
      additionalProperties: false
      description: AlertRule sets the response to a kind of alert.
    warder.v1.AlertState:
      type: string
      title: AlertState
      enum:
        - ALERT_STATE_UNSPECIFIED
        - ALERT_STATE_OPEN
        - ALERT_STATE_ACKNOWLEDGED
        - ALERT_STATE_MUTED
    warder.v1.AnnotateSecretRequest:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        name:
          type: string
          title: name
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        metadata:
          title: metadata
          $ref: '#/components/schemas/warder.v1.SecretMetadata'
        ifRevision:
          type:
            - integer
            - string
            - "null"
          title: if_revision
          format: int64
          description: If set, the request fails with CONFLICT if somebody has changed the credential since this revision. 0 means that it must not exist.
        notSecret:
          type:
            - string
            - "null"
          title: not_secret
          description: |
            If set, the fields that need no new value after a leak, separated by commas. It replaces the earlier list.
            string.max_bytes = 2048
      title: AnnotateSecretRequest
      required:
        - metadata
      additionalProperties: false
    warder.v1.AnnotateSecretResponse:
      type: object
      properties:
        credential:
          title: credential
          $ref: '#/components/schemas/warder.v1.Credential'
      title: AnnotateSecretResponse
      additionalProperties: false
    warder.v1.AnnotateVaultSecretRequest:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        name:
          type: string
          title: name
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        mount:
          type: string
          title: mount
          description: |
            Such as "secret".
            string.max_bytes = 1024
            string.min_bytes = 1
        path:
          type: string
          title: path
          description: |
            Below the mount, such as "prod/db".
            string.max_bytes = 3071
            string.min_bytes = 1
        casRequired:
          type:
            - boolean
            - "null"
          title: cas_required
          description: Absent leaves the setting as it is.
        labels:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.VaultLabel'
          title: labels
          maxItems: 128
          description: A label with an empty value is removed. A path has at most 64.
        replaceLabels:
          type: boolean
          title: replace_labels
          description: Remove all other labels.
        mustExist:
          type: boolean
          title: must_exist
          description: Fail with NOT_FOUND if the path is new.
      title: AnnotateVaultSecretRequest
      additionalProperties: false
    warder.v1.AnnotateVaultSecretResponse:
      type: object
      title: AnnotateVaultSecretResponse
      additionalProperties: false
    warder.v1.AnswerShape:
      type: object
      properties:
        request:
          type: string
          title: request
          description: The method, the host and the path.
        status:
          type: integer
          title: status
          description: As in HTTP. 0 if there was no answer.
        code:
          type: string
          title: code
          description: The exchange's code for the outcome, if it is a short number.
        fields:
          type: array
          items:
            type: string
          title: fields
          description: 'Each path in the answer with its types, such as "/result/list/[]/qty: decimal text".'
      title: AnswerShape
      additionalProperties: false
      description: AnswerShape describes an answer of an exchange without its values. Names keep only the usual words of trading APIs; others become *.
    warder.v1.ApplyPlanRequest:
      type: object
      properties:
        steps:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.PlanStep'
          title: steps
          maxItems: 1000
          minItems: 1
      title: ApplyPlanRequest
      additionalProperties: false
    warder.v1.ApplyPlanResponse:
      type: object
      properties:
        step:
          type: integer
          title: step
          description: The index of a step that is done, from 0.
        warnings:
          type: array
          items:
            type: string
          title: warnings
          description: The warnings in the response to the step's request.
      title: ApplyPlanResponse
      additionalProperties: false
    warder.v1.ApplyRestoreRequest:
      type: object
      properties:
        planId:
          type: string
          title: plan_id
          description: |
            string.max_bytes = 64
        recoveryKey:
          type: string
          title: recovery_key
          maxLength: 32
          format: byte
          description: As in PlanRestoreRequest. The node does not keep the key between requests.
      title: ApplyRestoreRequest
      additionalProperties: false
    warder.v1.ApplyRestoreResponse:
      type: object
      properties:
        progress:
          title: progress
          $ref: '#/components/schemas/warder.v1.Progress'
        endpoint:
          type: string
          title: endpoint
          description: 'Set in the last message: the address at which callers reach the node, as https://host:port.'
      title: ApplyRestoreResponse
      additionalProperties: false
    warder.v1.Approval:
      type: object
      properties:
        hash:
          type: string
          title: hash
          description: Identifies the request and covers its whole content, including secrets. Only the cluster can compute it.
        state:
          title: state
          $ref: '#/components/schemas/warder.v1.ApprovalState'
        requester:
          title: requester
          $ref: '#/components/schemas/warder.v1.Principal'
        method:
          type: string
          title: method
          description: For example "warder.v1.PolicyService/PutPolicy".
        action:
          type: string
          title: action
        resource:
          title: resource
          $ref: '#/components/schemas/warder.v1.Resource'
        content:
          type: string
          title: content
          description: The request's fields without secrets, as lines of printable ASCII. Only GetApproval sets it.
        demands:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.ApprovalDemand'
          title: demands
        expiresAt:
          title: expires_at
          $ref: '#/components/schemas/google.protobuf.Timestamp'
        rejectedBy:
          title: rejected_by
          $ref: '#/components/schemas/warder.v1.Principal'
        rejectionReason:
          type: string
          title: rejection_reason
        breakGlassReason:
          type: string
          title: break_glass_reason
          description: Empty unless the requester has used break-glass.
        earlierRejection:
          title: earlier_rejection
          description: Set if an approver has rejected the same request before, and the requester has sent it again.
          $ref: '#/components/schemas/warder.v1.EarlierRejection'
        entry:
          title: entry
          description: Set if a bot asks to send an entry beyond approve_above of its limit. One operator with limit.write on the credential approves it.
          $ref: '#/components/schemas/warder.v1.EntryForApproval'
      title: Approval
      additionalProperties: false
      description: Approval is a request that needs approval by others.
    warder.v1.ApprovalDemand:
      type: object
      properties:
        policy:
          type: string
          title: policy
          description: The policy's "namespace/name". It is empty for an entry.
        count:
          type: integer
          title: count
        approvedBy:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.Principal'
          title: approved_by
          description: The operators whose approvals count now.
      title: ApprovalDemand
      additionalProperties: false
      description: ApprovalDemand is a number of approvals that one policy demands.
    warder.v1.ApprovalState:
      type: string
      title: ApprovalState
      enum:
        - APPROVAL_STATE_UNSPECIFIED
        - APPROVAL_STATE_PENDING
        - APPROVAL_STATE_APPROVED
        - APPROVAL_STATE_REJECTED
        - APPROVAL_STATE_USED
        - APPROVAL_STATE_EXPIRED
    warder.v1.ApproveRequest:
      type: object
      properties:
        hash:
          type: string
          title: hash
          pattern: ^[0-9a-f]{32}$
      title: ApproveRequest
      additionalProperties: false
    warder.v1.ApproveResponse:
      type: object
      properties:
        approval:
          title: approval
          $ref: '#/components/schemas/warder.v1.Approval'
      title: ApproveResponse
      additionalProperties: false
    warder.v1.AssetBalance:
      type: object
      properties:
        asset:
          type: string
          title: asset
        quantity:
          type: string
          title: quantity
          description: With the part that open orders lock; negative for a short position.
        symbol:
          type: string
          title: symbol
          description: The first of the bot's spot symbols with this asset.
        inOpenSales:
          type: string
          title: in_open_sales
          description: How much of the quantity the open orders for the bot's symbols sell, such as stops. Empty for nothing.
        adopted:
          type: string
          title: adopted
          description: How much of the quantity the request adopts. Empty for nothing.
      title: AssetBalance
      additionalProperties: false
    warder.v1.AssignCoinsRequest:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
          description: The credential.
        name:
          type: string
          title: name
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        identity:
          title: identity
          $ref: '#/components/schemas/warder.v1.Principal'
        symbol:
          type: string
          title: symbol
          description: |
            As the broker writes it, or in another usual spelling.
            string.max_bytes = 64
            string.min_bytes = 1
        quantity:
          type: string
          title: quantity
          description: |
            The bot's own coins from now on, such as "0.5" or "0".
            string.max_bytes = 32
            string.min_bytes = 1
        orders:
          type: array
          items:
            type: string
            description: |
              string.max_bytes = 128
          title: orders
          maxItems: 2000
          description: |-
            The symbol's open orders that the bot gets too: "all", "none", or their IDs.
             It is required if the bot has credit from before 0.10.0, and Warder does not know an open order of the symbol.
      title: AssignCoinsRequest
      required:
        - identity
      additionalProperties: false
    warder.v1.AssignCoinsResponse:
      type: object
      properties:
        coins:
          title: coins
          $ref: '#/components/schemas/warder.v1.OwnCoins'
        previousQuantity:
          type: string
          title: previous_quantity
          description: The quantity before the call.
        warnings:
          type: array
          items:
            type: string
          title: warnings
          description: 'What the caller may not expect, in sentences for people: for example, that earlier fills can count a second time.'
        orders:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.OpenSpotOrder'
          title: orders
          description: The open orders of the symbol, without those of other bots. The bot has got those with adopted.
      title: AssignCoinsResponse
      additionalProperties: false
    warder.v1.AssignOrdersRequest:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
          description: The credential.
        name:
          type: string
          title: name
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        identity:
          title: identity
          $ref: '#/components/schemas/warder.v1.Principal'
        select:
          type: array
          items:
            type: string
            description: |
              string.max_bytes = 128
          title: select
          maxItems: 2000
          description: Selects among the open orders in the bot's symbols that belong to no bot. Each is "all", a symbol, or the ID of an order.
        orders:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.SeenOrder'
          title: orders
          maxItems: 4000
          description: Orders from the answer to PlanBot, instead of select. They may have ended since.
      title: AssignOrdersRequest
      required:
        - identity
      additionalProperties: false
    warder.v1.AssignOrdersResponse:
      type: object
      properties:
        orders:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.OpenSpotOrder'
          title: orders
          description: The orders that the bot has got.
        coins:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.OwnCoins'
          title: coins
          description: The bot's own coins afterwards.
        warnings:
          type: array
          items:
            type: string
          title: warnings
          description: 'For people: the selected orders that the bot has not got, and those that were filled meanwhile.'
      title: AssignOrdersResponse
      additionalProperties: false
    warder.v1.AuditAcknowledgement:
      type: object
      properties:
        nodeId:
          type: string
          title: node_id
        origin:
          type: string
          title: origin
          description: The log's origin, as in AuditAnchor.
        entries:
          type:
            - integer
            - string
          title: entries
          format: int64
          description: How many entries of the log the acknowledgement covers.
        acknowledgedAt:
          title: acknowledged_at
          $ref: '#/components/schemas/google.protobuf.Timestamp'
        acknowledgedBy:
          title: acknowledged_by
          $ref: '#/components/schemas/warder.v1.Principal'
        reason:
          type: string
          title: reason
      title: AuditAcknowledgement
      additionalProperties: false
      description: AuditAcknowledgement records that an operator knows about a lost audit log.
    warder.v1.AuditAnchor:
      type: object
      properties:
        nodeId:
          type: string
          title: node_id
        size:
          type:
            - integer
            - string
          title: size
          format: int64
        rootHash:
          type: string
          title: root_hash
          format: byte
          description: The root hash of the log at that size, 32 bytes.
        anchoredAt:
          title: anchored_at
          $ref: '#/components/schemas/google.protobuf.Timestamp'
        checkpoint:
          type: string
          title: checkpoint
          format: byte
          description: The signed checkpoint; empty if the cluster stores only its root hash.
        origin:
          type: string
          title: origin
          description: 'The log''s name: "warder/audit/<node>/<log id>". If a node starts a new log, that log has a new name.'
      title: AuditAnchor
      additionalProperties: false
    warder.v1.AuditDeletion:
      type: object
      properties:
        origin:
          type: string
          title: origin
          description: The log's origin, as in AuditAnchor.
        entries:
          type:
            - integer
            - string
          title: entries
          format: int64
          description: The number of deleted entries, including those of earlier deletions.
        until:
          title: until
          description: The latest time of a deleted entry.
          $ref: '#/components/schemas/google.protobuf.Timestamp'
        deletedAt:
          title: deleted_at
          $ref: '#/components/schemas/google.protobuf.Timestamp'
        retention:
          type: string
          title: retention
          description: The node's settings, such as "max_age 90d".
        archived:
          type: boolean
          title: archived
          description: Whether the node had verified a copy of the last deleted entries in the backups.
      title: AuditDeletion
      additionalProperties: false
      description: AuditDeletion records that a node's retention has deleted the beginning of its log.
    warder.v1.AuditMode:
      type: string
      title: AuditMode
      enum:
        - AUDIT_MODE_UNSPECIFIED
        - AUDIT_MODE_ENFORCED
        - AUDIT_MODE_FAILED
        - AUDIT_MODE_RELAXED
      description: AuditMode says whether the node writes its audit records to disk before it answers.
    warder.v1.AuditRecord:
      type: object
      properties:
        time:
          title: time
          $ref: '#/components/schemas/google.protobuf.Timestamp'
        nodeId:
          type: string
          title: node_id
        requestId:
          type: string
          title: request_id
        principal:
          title: principal
          $ref: '#/components/schemas/warder.v1.Principal'
        authentication:
          type: string
          title: authentication
          description: 'How the caller authenticated: "mtls", "token", "socket" or "none".'
        remoteAddress:
          type: string
          title: remote_address
        method:
          type: string
          title: method
          description: The RPC, for example "/warder.v1.CredentialService/SignWithCredential".
        action:
          type: string
          title: action
        resource:
          title: resource
          $ref: '#/components/schemas/warder.v1.Resource'
        decision:
          title: decision
          $ref: '#/components/schemas/warder.v1.Decision'
        policies:
          type: array
          items:
            type: string
          title: policies
        reason:
          title: reason
          description: Why the request was refused; unspecified if it was allowed.
          $ref: '#/components/schemas/warder.v1.Reason'
        tokenId:
          type: string
          title: token_id
        context:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.ContextAttribute'
          title: context
        certificateSha256:
          type: string
          title: certificate_sha256
          format: byte
          description: SHA-256 of the caller's certificate; empty without one.
        brokerMethod:
          type: string
          title: broker_method
          description: |-
            The HTTP method and path of the broker request that the caller wanted signed. Its query and body are never
             recorded.
        brokerPath:
          type: string
          title: broker_path
        count:
          type:
            - integer
            - string
          title: count
          format: int64
          description: |-
            Several refusals of unauthenticated callers can share one record. count is their number, time is the time of the
             last, and request_id is the id of the first. In the record of a single request, count is 0.
        firstTime:
          title: first_time
          description: The time of the first refusal, if count is not 0.
          $ref: '#/components/schemas/google.protobuf.Timestamp'
      title: AuditRecord
      additionalProperties: false
      description: AuditRecord describes the decision about one request.
    warder.v1.AuditWitness:
      type: object
      properties:
        name:
          type: string
          title: name
          description: The name in the witness's key.
        checkpoint:
          type: string
          title: checkpoint
          format: byte
          description: The last checkpoint that it has cosigned since the node started, with the cosignature (C2SP tlog-cosignature).
        refusal:
          type: string
          title: refusal
          description: Why it refuses the log; empty if it does not.
        outage:
          type: string
          title: outage
          description: Why the last attempt got no answer; empty if it got one.
      title: AuditWitness
      additionalProperties: false
      description: AuditWitness says what a witness (C2SP tlog-witness) has answered to a node.
    warder.v1.AuthenticatorApp:
      type: object
      properties:
        secret:
          type: string
          title: secret
          maxLength: 20
          minLength: 20
          format: byte
          description: Random bytes that the client has generated.
        code:
          type: string
          title: code
          maxLength: 16
          description: The code that the app shows now.
      title: AuthenticatorApp
      additionalProperties: false
    warder.v1.AutomaticStep:
      type: string
      title: AutomaticStep
      enum:
        - AUTOMATIC_STEP_UNSPECIFIED
        - AUTOMATIC_STEP_WAIT
        - AUTOMATIC_STEP_ROTATE_DATA
        - AUTOMATIC_STEP_DROP_TOKEN_KEYS
        - AUTOMATIC_STEP_ROTATE_AUTHORITY
        - AUTOMATIC_STEP_ROTATE_SOURCE
        - AUTOMATIC_STEP_ROTATE_DATABASE
        - AUTOMATIC_STEP_ROTATE_KEY
    warder.v1.Backup:
      type: object
      properties:
        id:
          type: string
          title: id
        time:
          title: time
          $ref: '#/components/schemas/google.protobuf.Timestamp'
        full:
          type: boolean
          title: full
          description: False if the backup contains only the changes since an earlier one.
        sizeBytes:
          type:
            - integer
            - string
          title: size_bytes
          format: int64
        stateIndex:
          type:
            - integer
            - string
          title: state_index
          format: int64
          description: The last log entry that the backup includes, and the hash of the state after it.
        stateHash:
          type: string
          title: state_hash
          format: byte
        clusterId:
          type: string
          title: cluster_id
        clusterName:
          type: string
          title: cluster_name
        version:
          type: string
          title: version
          description: The version of Warder that made the backup.
        recoveryKeyId:
          type: string
          title: recovery_key_id
          description: Identifies the shares that open the backup.
        problems:
          type: array
          items:
            type: string
          title: problems
          description: What is wrong with the backup. If the manifest is unreadable, only id and problems are set.
      title: Backup
      additionalProperties: false
      description: Backup summarizes a manifest.
    warder.v1.BackupSchedule:
      type: object
      properties:
        every:
          title: every
          description: |
            The time between two backups: one minute to 30 days.
            duration.gte = 1m0s
            duration.gte_lt = 1m0s
            duration.gte_lt_exclusive = 1m0s
            duration.gte_lte = 1m0s
            duration.gte_lte_exclusive = 1m0s
            duration.lte = 720h0m0s
          $ref: '#/components/schemas/google.protobuf.Duration'
        keep:
          title: keep
          description: |
            How long backups are kept: one day to 100 years. Their audit records are never deleted.
            duration.gte = 24h0m0s
            duration.gte_lt = 24h0m0s
            duration.gte_lt_exclusive = 24h0m0s
            duration.gte_lte = 24h0m0s
            duration.gte_lte_exclusive = 24h0m0s
            duration.lte = 876000h0m0s
          $ref: '#/components/schemas/google.protobuf.Duration'
      title: BackupSchedule
      required:
        - every
        - keep
      additionalProperties: false
    warder.v1.BeginBrokerLoginRequest:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
          description: The credential.
        name:
          type: string
          title: name
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        redirectUrl:
          type: string
          title: redirect_url
          maxLength: 1024
          description: The address that the application has registered at the broker. Empty means the profile's default.
      title: BeginBrokerLoginRequest
      additionalProperties: false
    warder.v1.BeginBrokerLoginResponse:
      type: object
      properties:
        authorizationUrl:
          type: string
          title: authorization_url
          description: The page that the person opens. It contains the client's ID. Empty if the cluster has logged in by itself.
        redirectUrl:
          type: string
          title: redirect_url
          description: Where the browser goes afterwards, with the parameters code and state.
        state:
          type: string
          title: state
        logins:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.BrokerLogin'
          title: logins
          description: Set if the cluster has logged in by itself.
      title: BeginBrokerLoginResponse
      additionalProperties: false
    warder.v1.Bot:
      type: object
      properties:
        name:
          type: string
          title: name
          description: The name of its workload.
        credential:
          type: string
          title: credential
        policy:
          type: string
          title: policy
          description: The policy that lets it trade. Empty if it has none.
        sharesCredential:
          type: boolean
          title: shares_credential
          description: True if the bot was added with a credential that is not its own.
      title: Bot
      additionalProperties: false
      description: Bot names the objects of a bot. All are in the namespace of the request.
    warder.v1.BotBounds:
      type: object
      properties:
        currency:
          type: string
          title: currency
        position:
          type: string
          title: position
          description: The value of the long positions and entries, and of the short ones, at which entries stop.
        turnover:
          type: string
          title: turnover
          description: The value of the entries of one day in UTC.
        dailyLoss:
          type: string
          title: daily_loss
          description: The loss in a day at which entries stop. Open positions can lose more.
        drawdown:
          type: string
          title: drawdown
          description: The drawdown at which entries stop. Open positions can lose more.
        entriesAfterLoss:
          type: string
          title: entries_after_loss
          description: The value of the entries that can still pass after the exchange's answers have stated such a loss.
        badPrices:
          type: string
          title: bad_prices
          description: 'About what limit orders at bad prices can lose in a day: twice the price collar, times the turnover.'
        unboundedMarketEntries:
          type: array
          items:
            type: string
          title: unbounded_market_entries
          description: The allowed symbols and patterns in which a market entry has no bound on its price. One such entry can cost all free cash.
        allMarketEntriesUnbounded:
          type: boolean
          title: all_market_entries_unbounded
          description: True if the bot can send market entries in any symbol without a bound on their price.
        maxEquity:
          type: string
          title: max_equity
          description: The equity in dollars above which entries in futures and margin stop.
        maxPriceDeviation:
          type: string
          title: max_price_deviation
          description: The price collar, in per cent.
      title: BotBounds
      additionalProperties: false
      description: BotBounds are the numbers that a bot's enforced limits guarantee together. An empty amount means that nothing bounds it.
    warder.v1.BotStatus:
      type: object
      properties:
        identity:
          title: identity
          $ref: '#/components/schemas/warder.v1.Principal'
        credential:
          type: string
          title: credential
          description: As namespace/name.
        state:
          type: string
          title: state
          description: One of trading, idle, offline, failing, blocked and halted.
        title:
          type: string
          title: title
          description: The state for people, such as "failing at the exchange".
        reason:
          type: string
          title: reason
          description: One sentence. It can contain text that a bot has chosen, such as a symbol.
        nextStep:
          type: string
          title: next_step
          description: Empty if there is nothing to do.
        notes:
          type: array
          items:
            type: string
          title: notes
          description: What else applies to the bot, such as a dead key while it is offline. Each is one sentence.
        limitNotEnforced:
          type: boolean
          title: limit_not_enforced
          description: True if one of the bot's limits only observes.
        unopenedStream:
          type: string
          title: unopened_stream
          description: The note about a bot whose WebSocket does not reach its agent, or empty.
      title: BotStatus
      additionalProperties: false
      description: BotStatus is the state of a workload that trades with a credential.
    warder.v1.BreakGlassRequest:
      type: object
      properties:
        hash:
          type: string
          title: hash
          pattern: ^[0-9a-f]{32}$
        reason:
          type: string
          title: reason
          maxLength: 128
          description: One line in any language, for the approvers and the audit log. It must not be empty.
      title: BreakGlassRequest
      additionalProperties: false
    warder.v1.BreakGlassResponse:
      type: object
      properties:
        approval:
          title: approval
          $ref: '#/components/schemas/warder.v1.Approval'
      title: BreakGlassResponse
      additionalProperties: false
    warder.v1.Broker:
      type: object
      properties:
        name:
          type: string
          title: name
          description: The profile's name, for example "binance".
        title:
          type: string
          title: title
        hosts:
          type: array
          items:
            type: string
          title: hosts
        version:
          type: integer
          title: version
          description: The stored version, or 0 for a built-in profile.
        experimentalNote:
          type: string
          title: experimental_note
          description: 'Set if the broker''s interface is unofficial: what users must know about that.'
        takesStakes:
          type: boolean
          title: takes_stakes
          description: True for a broker of binary options. An order's value is its stake, and policies see whether the account is demo or real.
        loginGrant:
          type: string
          title: login_grant
          description: 'Set if the broker wants a login: "authorization_code", which needs a person, "client_credentials" or "password".'
        unknownOutcome:
          title: unknown_outcome
          description: Absent if the broker has no form of its own.
          $ref: '#/components/schemas/warder.v1.UnknownOutcome'
        environments:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.BrokerEnvironment'
          title: environments
          description: The first is the default.
        keyFields:
          type: array
          items:
            type: string
          title: key_fields
          description: The fields of a credential. Alternatives are joined by "|", as in "secret|rsa_key".
        leaseKeyTypes:
          type: array
          items:
            type: string
          title: lease_key_types
          description: 'The types of keys that a lease can have: "hmac", "ed25519" or "ecdsa". The first is the default. Empty if the broker has no alternative keys.'
        keylessUrls:
          type: array
          items:
            type: string
          title: keyless_urls
          description: The hosts and paths of requests that have a signature but no API key, as in "api.hyperliquid.xyz/exchange". The agent adds a lease to them.
        websockets:
          type: array
          items:
            type: string
          title: websockets
          description: |-
            The broker's WebSockets. One on which bots can log in is a host with the pattern of a path, as in "fstream.binance.com/ws/*".
             A host alone has only public channels.
        fixGateways:
          type: array
          items:
            type: string
          title: fix_gateways
          description: The host:port of each FIX gateway, except one whose address is in the credential.
        onlyFix:
          type: boolean
          title: only_fix
          description: True if bots can trade only over FIX.
        sampleUrl:
          type: string
          title: sample_url
          description: The URL of a GET request that only reads, for benchmarks. It may be empty.
        signaturePlaces:
          type: array
          items:
            type: string
          title: signature_places
          description: |-
            Where a request or a WebSocket message has its signature or secret: "header:NAME", "query:NAME", "form:NAME", "param:NAME" or "json:/POINTER".
             "json:/POINTER if /POINTER=TEXT" applies only to messages that have that text at the second pointer.
        isService:
          type: boolean
          title: is_service
          description: True for a service that takes no orders, such as the API of a language model.
      title: Broker
      additionalProperties: false
    warder.v1.BrokerEnvironment:
      type: object
      properties:
        name:
          type: string
          title: name
        hosts:
          type: array
          items:
            type: string
          title: hosts
        headers:
          type: array
          items:
            type: string
          title: headers
          description: 'The headers that select the environment at a host that serves several, each as "name: value".'
      title: BrokerEnvironment
      additionalProperties: false
      description: BrokerEnvironment is an installation of a broker with its own accounts and keys, such as a regional site or a demo.
    warder.v1.BrokerLogin:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
          description: The credential.
        name:
          type: string
          title: name
        profile:
          type: string
          title: profile
        recipe:
          type: string
          title: recipe
        host:
          type: string
          title: host
          description: The host that has issued the tokens.
        grant:
          type: string
          title: grant
          description: '"authorization_code", "client_credentials" or "password".'
        state:
          title: state
          $ref: '#/components/schemas/warder.v1.BrokerLoginState'
        beganAt:
          title: began_at
          $ref: '#/components/schemas/google.protobuf.Timestamp'
        renewedAt:
          title: renewed_at
          $ref: '#/components/schemas/google.protobuf.Timestamp'
        tokenExpiresAt:
          title: token_expires_at
          $ref: '#/components/schemas/google.protobuf.Timestamp'
        endsAt:
          title: ends_at
          description: When a person must have logged in again. Absent if the broker sets no such limit.
          $ref: '#/components/schemas/google.protobuf.Timestamp'
        warning:
          type: string
          title: warning
          description: The problem and its remedy, as in the status. Empty if there is none.
      title: BrokerLogin
      additionalProperties: false
      description: BrokerLogin describes a login without its tokens. A credential has one for each recipe of its profile that is in use.
    warder.v1.BrokerLoginState:
      type: string
      title: BrokerLoginState
      enum:
        - BROKER_LOGIN_STATE_UNSPECIFIED
        - BROKER_LOGIN_STATE_WORKING
        - BROKER_LOGIN_STATE_UNUSED
        - BROKER_LOGIN_STATE_ENDING
        - BROKER_LOGIN_STATE_FAILING
        - BROKER_LOGIN_STATE_NEEDS_PERSON
    warder.v1.BrokerStatus:
      type: object
      properties:
        host:
          type: string
          title: host
        rateLimitLeft:
          type:
            - number
            - "null"
          title: rate_limit_left
          format: double
          description: How much is left of the host's most used rate limit, from 0 to 1. Absent if the node knows no limit.
        clockOffset:
          title: clock_offset
          description: How far the node's clock is ahead of the broker's, in whole seconds. Brokers refuse requests with a wrong timestamp.
          $ref: '#/components/schemas/google.protobuf.Duration'
      title: BrokerStatus
      additionalProperties: false
      description: BrokerStatus is what a node knows about a broker from its responses.
    warder.v1.CancelOpenOrdersRequest:
      type: object
      properties:
        scope:
          title: scope
          description: Absent for all credentials. It cannot have an identity, because brokers do not know whose order it is.
          $ref: '#/components/schemas/warder.v1.HaltScope'
      title: CancelOpenOrdersRequest
      additionalProperties: false
    warder.v1.CancelOpenOrdersResponse:
      type: object
      properties:
        results:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.OpenOrdersResult'
          title: results
          description: One result for each credential with which orders can be placed, sorted by name.
      title: CancelOpenOrdersResponse
      additionalProperties: false
    warder.v1.Certificate:
      type: object
      properties:
        chainPem:
          type: string
          title: chain_pem
          description: The certificate and its chain, the leaf first.
        caCertificatePem:
          type: string
          title: ca_certificate_pem
        notBefore:
          title: not_before
          $ref: '#/components/schemas/google.protobuf.Timestamp'
        notAfter:
          title: not_after
          $ref: '#/components/schemas/google.protobuf.Timestamp'
        serial:
          type: string
          title: serial
        spiffeId:
          type: string
          title: spiffe_id
        deviceCaPem:
          type: string
          title: device_ca_pem
          description: 'For a device with a profile: the certificates of the device CAs with which it verifies its servers and other devices.'
      title: Certificate
      additionalProperties: false
      description: Certificate is an issued certificate, with the certificates that lead to the cluster's CA.
    warder.v1.CertifyKeyRequest:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        name:
          type: string
          title: name
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        subject:
          type: string
          title: subject
          description: |
            Such as "CN=Acme firmware,O=Acme".
            string.max_bytes = 1024
        notBefore:
          title: not_before
          description: The default is 1970, so that a device without a clock accepts the certificate.
          $ref: '#/components/schemas/google.protobuf.Timestamp'
        notAfter:
          title: not_after
          description: The default is the year 9999 (RFC 5280, section 4.1.2.5).
          $ref: '#/components/schemas/google.protobuf.Timestamp'
        codeSigningOnly:
          type: boolean
          title: code_signing_only
          description: Limit the certificate to the extended usage codeSigning.
        request:
          type: boolean
          title: request
          description: Store nothing, and return a certificate request for another CA.
        chainPem:
          type: string
          title: chain_pem
          description: |
            Store this certificate of another CA, with its issuers, instead of a self-signed one.
            string.max_bytes = 65536
        replace:
          type: boolean
          title: replace
          description: Replace a certificate that the version has already.
        keyVersion:
          type: integer
          title: key_version
          description: As in SignImageRequest.
      title: CertifyKeyRequest
      additionalProperties: false
    warder.v1.CertifyKeyResponse:
      type: object
      properties:
        pem:
          type: string
          title: pem
          description: The certificates, or the request.
      title: CertifyKeyResponse
      additionalProperties: false
    warder.v1.ChallengeTPMRequest:
      type: object
      properties:
        token:
          type: string
          title: token
          minLength: 16
          description: |
            string.max_bytes = 4096
        tpm:
          title: tpm
          $ref: '#/components/schemas/warder.v1.TPMKeys'
      title: ChallengeTPMRequest
      required:
        - tpm
      additionalProperties: false
    warder.v1.ChallengeTPMResponse:
      type: object
      properties:
        credentialBlob:
          type: string
          title: credential_blob
          format: byte
        encryptedSecret:
          type: string
          title: encrypted_secret
          format: byte
      title: ChallengeTPMResponse
      additionalProperties: false
      description: The arguments of TPM2_ActivateCredential, without their sizes.
    warder.v1.ChangeRotationRequest:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        name:
          type: string
          title: name
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        change:
          not:
            enum:
              - ROTATION_CHANGE_UNSPECIFIED
          title: change
          $ref: '#/components/schemas/warder.v1.RotationChange'
      title: ChangeRotationRequest
      additionalProperties: false
    warder.v1.ChangeRotationResponse:
      type: object
      properties:
        source:
          title: source
          $ref: '#/components/schemas/warder.v1.Source'
      title: ChangeRotationResponse
      additionalProperties: false
    warder.v1.Check:
      type: string
      title: Check
      enum:
        - CHECK_UNSPECIFIED
        - CHECK_SERVICE
        - CHECK_QUORUM
        - CHECK_CLOCK
        - CHECK_DISK
        - CHECK_HSM
        - CHECK_CERTIFICATES
        - CHECK_VERSIONS
        - CHECK_BACKUPS
        - CHECK_RULES
        - CHECK_KEYS
      description: Check is the subject of a finding.
    warder.v1.CheckBotRequest:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
          description: The credential.
        name:
          type: string
          title: name
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        identity:
          title: identity
          description: The bot. It must be in the credential's namespace.
          $ref: '#/components/schemas/warder.v1.Principal'
        withShapes:
          type: boolean
          title: with_shapes
          description: True to get the shapes of the exchange's answers.
      title: CheckBotRequest
      required:
        - identity
      additionalProperties: false
    warder.v1.CheckBotResponse:
      type: object
      properties:
        exchange:
          type: string
          title: exchange
          description: The name of the credential's profile.
        environment:
          type: string
          title: environment
        items:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.CheckItem'
          title: items
        rateLimitPercent:
          type:
            - number
            - "null"
          title: rate_limit_percent
          format: double
          description: |-
            How many per cent of the fullest published rate limit the regular readings use together, while the bot trades.
             Absent if the profile states no such limits.
        rateLimit:
          type: string
          title: rate_limit
          description: That limit, for people.
      title: CheckBotResponse
      additionalProperties: false
    warder.v1.CheckChangeRequest:
      type: object
      properties:
        method:
          type: string
          title: method
          maxLength: 128
          minLength: 1
          description: The path of an RPC, such as "/warder.v1.RiskService/SetLimit".
        request:
          type: string
          title: request
          maxLength: 500000
          format: byte
          description: Its request in protobuf's binary format.
      title: CheckChangeRequest
      additionalProperties: false
    warder.v1.CheckChangeResponse:
      type: object
      properties:
        effects:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.Effect'
          title: effects
          description: Empty if the request neither loosens nor interrupts anything.
        secondFactorWithin:
          title: second_factor_within
          description: Set if the request needs a second factor that is at most this old.
          $ref: '#/components/schemas/google.protobuf.Duration'
        change:
          type: string
          title: change
          description: 'Set if the request needs a second factor of its own: the ID for ProveFactorRequest.changes.'
        approvals:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.ApprovalDemand'
          title: approvals
          description: The approvals that the request needs.
      title: CheckChangeResponse
      additionalProperties: false
    warder.v1.CheckCredentialRequest:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        name:
          type: string
          title: name
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
      title: CheckCredentialRequest
      additionalProperties: false
    warder.v1.CheckCredentialResponse:
      type: object
      properties:
        key:
          title: key
          $ref: '#/components/schemas/warder.v1.ExchangeKey'
      title: CheckCredentialResponse
      additionalProperties: false
    warder.v1.CheckItem:
      type: object
      properties:
        name:
          type: string
          title: name
          description: Such as "key" or "open orders".
        result:
          title: result
          $ref: '#/components/schemas/warder.v1.CheckResult'
        detail:
          type: string
          title: detail
          description: 'For people: what was found, or the cause and the next step.'
        requests:
          type: integer
          title: requests
          description: How many requests the node has sent for the item.
        intervalSeconds:
          type: integer
          title: interval_seconds
          description: The time between two such readings while the bot trades. 0 if they are not regular.
        rateLimitPercent:
          type:
            - number
            - "null"
          title: rate_limit_percent
          format: double
          description: As in CheckBotResponse, for this item alone.
        answers:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.AnswerShape'
          title: answers
      title: CheckItem
      additionalProperties: false
      description: CheckItem is one line of a checklist.
    warder.v1.CheckPlanRequest:
      type: object
      properties:
        steps:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.PlanStep'
          title: steps
          maxItems: 1000
          description: Without steps, a caller with plan.check gets one response, which only names the deployer.
      title: CheckPlanRequest
      additionalProperties: false
    warder.v1.CheckPlanResponse:
      type: object
      properties:
        step:
          type: integer
          title: step
          description: The step's index in the request, from 0.
        effects:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.Effect'
          title: effects
        problem:
          type: string
          title: problem
          description: Why the node would refuse the step, or why the step would lock the caller out; empty if it has no problem.
        error:
          title: error
          description: The reason and the hint of the problem.
          $ref: '#/components/schemas/warder.v1.ErrorInfo'
        approvals:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.ApprovalDemand'
          title: approvals
          description: The approvals that the plan needs because of this step.
        needsSecondFactor:
          type: boolean
          title: needs_second_factor
          description: Whether the plan needs a second factor because of this step.
        unchecked:
          type: array
          items:
            type: string
          title: unchecked
          description: The checks that the node has left out for a caller with plan.check.
        deployer:
          title: deployer
          description: 'For a caller with plan.check: the workload that may apply the plan, as which the node has rehearsed the step.'
          $ref: '#/components/schemas/warder.v1.Principal'
      title: CheckPlanResponse
      additionalProperties: false
    warder.v1.CheckResult:
      type: string
      title: CheckResult
      enum:
        - CHECK_RESULT_UNSPECIFIED
        - CHECK_RESULT_OK
        - CHECK_RESULT_WARNING
        - CHECK_RESULT_FAILED
        - CHECK_RESULT_SKIPPED
    warder.v1.CheckSessionRequest:
      type: object
      title: CheckSessionRequest
      additionalProperties: false
    warder.v1.CheckSessionResponse:
      type: object
      properties:
        ttl:
          title: ttl
          description: How long the caller's session or certificate still lasts.
          $ref: '#/components/schemas/google.protobuf.Duration'
      title: CheckSessionResponse
      additionalProperties: false
    warder.v1.ClaimCondition:
      type: object
      properties:
        claim:
          type: string
          title: claim
          description: |
            The name of a claim, or a JSON pointer such as /kubernetes.io/namespace (RFC 6901).
            string.max_bytes = 128
        values:
          type: array
          items:
            type: string
            description: |
              string.max_bytes = 255
          title: values
          maxItems: 16
          description: A * at the end of a value matches any text.
      title: ClaimCondition
      additionalProperties: false
      description: ClaimCondition demands that a claim has one of the values. If the claim is a list, one element must have it.
    warder.v1.ClaimRotationStepRequest:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        name:
          type: string
          title: name
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        timeout:
          title: timeout
          description: |
            For so long, and five seconds more, nobody gets another step unless the caller has reported.
            duration.gte = 1s
            duration.gte_lt = 1s
            duration.gte_lt_exclusive = 1s
            duration.gte_lte = 1s
            duration.gte_lte_exclusive = 1s
            duration.lte = 10m0s
          $ref: '#/components/schemas/google.protobuf.Duration'
      title: ClaimRotationStepRequest
      additionalProperties: false
    warder.v1.ClaimRotationStepResponse:
      type: object
      properties:
        attempt:
          type: string
          title: attempt
          description: Identifies the claim in the report.
        rotation:
          type: string
          title: rotation
          description: The same for all steps of a rotation.
        step:
          type: string
          title: step
          description: '"create", "test" or "revoke".'
        active:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.SecretField'
          title: active
          description: All fields of the active version.
        value:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.SecretField'
          title: value
          description: What to test or revoke.
        password:
          type: string
          title: password
          description: For "create".
        removeOrphans:
          type: boolean
          title: remove_orphans
          description: 'For "create": Warder has given programs no working value but the active one.'
      title: ClaimRotationStepResponse
      additionalProperties: false
      description: It is empty if no step is due.
    warder.v1.ClientHints:
      type: object
      properties:
        noCcxt:
          type: boolean
          title: no_ccxt
          description: True if ccxt does not support the broker.
        ccxtFuturesClass:
          type: string
          title: ccxt_futures_class
          description: The class of ccxt for a bot that trades only futures, unless it is the class for spot.
        freqtradeSpot:
          type: string
          title: freqtrade_spot
          description: A further member of freqtrade's "exchange" object, for a bot that trades spot.
        lines:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.ClientLines'
          title: lines
          description: If set, these replace the usual lines.
        mcpServer:
          type: array
          items:
            type: string
          title: mcp_server
          description: The command that starts the exchange's own MCP server, with its arguments. It may be empty.
      title: ClientHints
      additionalProperties: false
      description: ClientHints says how the settings of client libraries for a broker differ from the usual ones.
    warder.v1.ClientLines:
      type: object
      properties:
        name:
          type: string
          title: name
          description: The library's name for programs, and that for people.
        title:
          type: string
          title: title
        text:
          type: string
          title: text
          description: '{api_key} stands for the lease''s API key. {https} and {wss} stand for what replaces "https://" and "wss://" in the broker''s URLs.'
      title: ClientLines
      additionalProperties: false
      description: ClientLines is what a user enters in the code or the settings of one library.
    warder.v1.CloseOutcome:
      type: string
      title: CloseOutcome
      enum:
        - CLOSE_OUTCOME_UNSPECIFIED
        - CLOSE_OUTCOME_PLANNED
        - CLOSE_OUTCOME_CLOSED
        - CLOSE_OUTCOME_DUST
        - CLOSE_OUTCOME_IN_DOUBT
        - CLOSE_OUTCOME_FAILED
        - CLOSE_OUTCOME_OUTSIDE_LIMIT
    warder.v1.ClosePositionsRequest:
      type: object
      properties:
        scope:
          title: scope
          description: Absent for all credentials. An identity needs a credential.
          $ref: '#/components/schemas/warder.v1.HaltScope'
        dryRun:
          type: boolean
          title: dry_run
          description: True if the node shall only say what it would do.
        reason:
          type: string
          title: reason
          description: |
            As in HaltTradingRequest.
            string.max_bytes = 4096
      title: ClosePositionsRequest
      additionalProperties: false
    warder.v1.ClosePositionsResponse:
      type: object
      properties:
        halt:
          title: halt
          description: The halt of the scope. Absent after a dry run.
          $ref: '#/components/schemas/warder.v1.Halt'
        results:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.CloseResult'
          title: results
          description: One result for each credential with which orders can be placed, sorted by name.
      title: ClosePositionsResponse
      additionalProperties: false
    warder.v1.CloseResult:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
        name:
          type: string
          title: name
        complete:
          type: boolean
          title: complete
          description: True if nothing but dust remains. After a dry run, true if nothing is known to fail.
        positions:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.ClosedPosition'
          title: positions
        problems:
          type: array
          items:
            type: string
          title: problems
          description: Why there may be further positions or orders, in sentences for people.
        notCovered:
          type: array
          items:
            type: string
          title: not_covered
          description: The kinds of orders and positions at this broker about which the result says nothing.
      title: CloseResult
      additionalProperties: false
      description: CloseResult says what became of the positions of one credential.
    warder.v1.ClosedPosition:
      type: object
      properties:
        symbol:
          type: string
          title: symbol
        market:
          type: string
          title: market
          description: spot, margin or futures.
        side:
          type: string
          title: side
          description: buy for a long position, sell for a short one. Empty if there are only orders.
        identity:
          title: identity
          description: The bot whose spot coins these are. Absent for futures and margin, where a position is the account's.
          $ref: '#/components/schemas/warder.v1.Principal'
        quantity:
          type: string
          title: quantity
          description: The size before closing.
        remaining:
          type: string
          title: remaining
          description: The size afterwards, if no order of unknown outcome was filled.
        inDoubt:
          type: string
          title: in_doubt
          description: The quantity of the orders of unknown outcome. Empty if there are none.
        orders:
          type:
            - integer
            - string
          title: orders
          format: int64
          description: How many orders were canceled, or would be.
        outcome:
          title: outcome
          $ref: '#/components/schemas/warder.v1.CloseOutcome'
        notes:
          type: array
          items:
            type: string
          title: notes
          description: Sentences for people, such as the broker's answer, and what became of the stops.
      title: ClosedPosition
      additionalProperties: false
      description: ClosedPosition is a position, or a symbol with open orders. Quantities are decimal numbers in the broker's unit for the symbol.
    warder.v1.ClusterFeature:
      type: object
      properties:
        name:
          type: string
          title: name
        release:
          type: string
          title: release
          description: The first release that supports the feature.
        reversible:
          type: boolean
          title: reversible
          description: 'Always false: a feature never switches off.'
        switchingOff:
          type: boolean
          title: switching_off
          description: Always false.
      title: ClusterFeature
      additionalProperties: false
      description: ClusterFeature is a stored format or a part of the protocol between nodes that the cluster has switched on.
    warder.v1.ConfirmDelegationKeyRequest:
      type: object
      properties:
        version:
          type: integer
          title: version
          description: 0 means all unconfirmed versions.
      title: ConfirmDelegationKeyRequest
      additionalProperties: false
    warder.v1.ConfirmDelegationKeyResponse:
      type: object
      properties:
        version:
          type: integer
          title: version
          description: The version that signs.
      title: ConfirmDelegationKeyResponse
      additionalProperties: false
    warder.v1.ConfirmDeviceCARequest:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        name:
          type: string
          title: name
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
      title: ConfirmDeviceCARequest
      additionalProperties: false
    warder.v1.ConfirmDeviceCAResponse:
      type: object
      properties:
        ca:
          title: ca
          $ref: '#/components/schemas/warder.v1.DeviceCA'
      title: ConfirmDeviceCAResponse
      additionalProperties: false
    warder.v1.ConfirmInvitationRequest:
      type: object
      properties:
        token:
          type: string
          title: token
          maxLength: 128
        proof:
          title: proof
          $ref: '#/components/schemas/warder.v1.FactorProof'
      title: ConfirmInvitationRequest
      required:
        - proof
      additionalProperties: false
    warder.v1.ConfirmInvitationResponse:
      type: object
      title: ConfirmInvitationResponse
      additionalProperties: false
    warder.v1.ConfirmKeyRequest:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        name:
          type: string
          title: name
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        version:
          type: integer
          title: version
          description: 0 means all unconfirmed versions.
      title: ConfirmKeyRequest
      additionalProperties: false
    warder.v1.ConfirmKeyResponse:
      type: object
      properties:
        key:
          title: key
          $ref: '#/components/schemas/warder.v1.Key'
      title: ConfirmKeyResponse
      additionalProperties: false
    warder.v1.ConfirmSignerRequest:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        name:
          type: string
          title: name
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
      title: ConfirmSignerRequest
      additionalProperties: false
    warder.v1.ConfirmSignerResponse:
      type: object
      properties:
        signer:
          title: signer
          $ref: '#/components/schemas/warder.v1.Signer'
      title: ConfirmSignerResponse
      additionalProperties: false
    warder.v1.Consumer:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
        name:
          type: string
          title: name
        identity:
          title: identity
          $ref: '#/components/schemas/warder.v1.Principal'
        id:
          type: string
          title: id
          description: Empty for the reads of an identity that no report covers.
        host:
          type: string
          title: host
          description: As the consumer has reported them.
        program:
          type: string
          title: program
        state:
          title: state
          $ref: '#/components/schemas/warder.v1.ConsumerState'
        version:
          type: integer
          title: version
          description: It can be that of a deleted secret with the same name.
        since:
          title: since
          description: When it began to use that version.
          $ref: '#/components/schemas/google.protobuf.Timestamp'
        blocks:
          type: boolean
          title: blocks
          description: It may still use an old version. A person's read never blocks.
        detail:
          type: string
          title: detail
          description: Explains the state to people. May be empty.
        untested:
          type: boolean
          title: untested
          description: It is supervised and has the active version, but no probe has tested that.
      title: Consumer
      additionalProperties: false
      description: Consumer is one program's use of one secret.
    warder.v1.ConsumerState:
      type: string
      title: ConsumerState
      enum:
        - CONSUMER_STATE_UNSPECIFIED
        - CONSUMER_STATE_CURRENT
        - CONSUMER_STATE_OLD
        - CONSUMER_STATE_SILENT
        - CONSUMER_STATE_UNKNOWN
        - CONSUMER_STATE_FAILED
        - CONSUMER_STATE_DOWN
    warder.v1.ContextAttribute:
      type: object
      allOf:
        - properties:
            name:
              type: string
              title: name
              maxLength: 63
              pattern: ^[a-z][a-z0-9_]*$
        - oneOf:
            - type: object
              properties:
                boolValue:
                  type: boolean
                  title: bool_value
              title: bool_value
              required:
                - boolValue
            - type: object
              properties:
                intValue:
                  type:
                    - integer
                    - string
                  title: int_value
                  format: int64
              title: int_value
              required:
                - intValue
            - type: object
              properties:
                stringValue:
                  type: string
                  title: string_value
                  maxLength: 1024
              title: string_value
              required:
                - stringValue
      title: ContextAttribute
      additionalProperties: false
      description: ContextAttribute is an attribute of a request that policies can use as context.NAME.
    warder.v1.CopySource:
      type: object
      properties:
        secret:
          type: string
          title: secret
          maxLength: 127
          description: As "namespace/name".
        tag:
          type: string
          title: tag
          maxLength: 64
          format: byte
          description: RevealCredentialResponse.tag, which proves that the caller has read the version.
        presentTag:
          type: string
          title: present_tag
          maxLength: 64
          format: byte
          description: 'If the request''s own secret already has the fields: the tag of that version. The request then only records the copy.'
      title: CopySource
      additionalProperties: false
      description: |-
        CopySource says from which secret a caller has read the fields that it stores. Destroying such a value in one of the two secrets
         then names the other.
    warder.v1.CountDependentDevicesRequest:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
          description: Empty for the whole cluster, which needs the right to read the devices of the namespace "system".
      title: CountDependentDevicesRequest
      additionalProperties: false
    warder.v1.CountDependentDevicesResponse:
      type: object
      properties:
        cas:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.DeviceCount'
          title: cas
          description: 'For a namespace: the devices that have a valid certificate from each CA, or get their next one from it.'
        profiles:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.DeviceCount'
          title: profiles
          description: 'For a namespace: the devices of each profile.'
        enrolled:
          type:
            - integer
            - string
          title: enrolled
          format: int64
          description: 'For the cluster: the devices that have enrolled. They verify the nodes with the cluster''s CA.'
        ofClusterCa:
          type:
            - integer
            - string
          title: of_cluster_ca
          format: int64
          description: 'For the cluster: those of them that have a valid certificate from the cluster''s CA.'
        tokenHolders:
          type:
            - integer
            - string
          title: token_holders
          format: int64
          description: 'For the cluster: the devices that have got a delegated token.'
      title: CountDependentDevicesResponse
      additionalProperties: false
      description: Revoked devices do not count.
    warder.v1.CreateACMEKeyRequest:
      type: object
      properties:
        principal:
          title: principal
          description: A workload.
          $ref: '#/components/schemas/warder.v1.Principal'
        profile:
          type: string
          title: profile
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
          description: A profile of the workload's namespace that allows ACME.
        ttl:
          title: ttl
          description: |
            How long the key can be used: 10 seconds to 30 days. The account does not expire.
            duration.gte = 10s
            duration.gte_lt = 10s
            duration.gte_lt_exclusive = 10s
            duration.gte_lte = 10s
            duration.gte_lte_exclusive = 10s
            duration.lte = 720h0m0s
          $ref: '#/components/schemas/google.protobuf.Duration'
      title: CreateACMEKeyRequest
      required:
        - principal
        - ttl
      additionalProperties: false
    warder.v1.CreateACMEKeyResponse:
      type: object
      properties:
        directoryUrl:
          type: string
          title: directory_url
          description: At the address that the answering node advertises.
        keyId:
          type: string
          title: key_id
        hmacKey:
          type: string
          title: hmac_key
          description: In base64url.
        expiresAt:
          title: expires_at
          $ref: '#/components/schemas/google.protobuf.Timestamp'
      title: CreateACMEKeyResponse
      additionalProperties: false
    warder.v1.CreateBackupRequest:
      type: object
      properties:
        full:
          type: boolean
          title: full
          description: Save the whole state, even if the changes since the previous backup would be enough.
      title: CreateBackupRequest
      additionalProperties: false
    warder.v1.CreateBackupResponse:
      type: object
      properties:
        progress:
          title: progress
          $ref: '#/components/schemas/warder.v1.Progress'
        result:
          title: result
          description: Set in the last message.
          $ref: '#/components/schemas/warder.v1.VerifiedBackup'
      title: CreateBackupResponse
      additionalProperties: false
    warder.v1.CreateDatabaseUserRequest:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        name:
          type: string
          title: name
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
          description: The name of the DatabaseRole.
        program:
          type: string
          title: program
          description: |
            Optional: a text that stays the same when the caller's program starts again, and that no other running program has.
            string.max_bytes = 32
        start:
          type: string
          title: start
          description: |
            A text that differs for each start of that program. At the role's max_users, a user of an earlier start is ended to make room.
            string.max_bytes = 32
      title: CreateDatabaseUserRequest
      additionalProperties: false
    warder.v1.CreateDatabaseUserResponse:
      type: object
      properties:
        user:
          type: string
          title: user
        password:
          type: string
          title: password
        host:
          type: string
          title: host
        port:
          type: integer
          title: port
        dbname:
          type: string
          title: dbname
        lease:
          title: lease
          $ref: '#/components/schemas/warder.v1.DatabaseLease'
        engine:
          title: engine
          $ref: '#/components/schemas/warder.v1.DatabaseEngine'
        tls:
          type: string
          title: tls
          description: How the holder must protect its connections, as in libpq's sslmode; empty if the role does not say.
        caCertificatePem:
          type: string
          title: ca_certificate_pem
          description: For the modes that verify the server. Empty means the system's CA certificates.
      title: CreateDatabaseUserResponse
      additionalProperties: false
    warder.v1.CreateDeviceCARequest:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        name:
          type: string
          title: name
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        subject:
          type: string
          title: subject
          description: |
            Such as "CN=Acme meters,O=Acme".
            string.max_bytes = 1024
        algorithm:
          not:
            enum:
              - KEY_ALGORITHM_UNSPECIFIED
          title: algorithm
          $ref: '#/components/schemas/warder.v1.KeyAlgorithm'
        custody:
          not:
            enum:
              - KEY_CUSTODY_UNSPECIFIED
          title: custody
          $ref: '#/components/schemas/warder.v1.KeyCustody'
        lifetime:
          title: lifetime
          description: |
            Of a self-signed certificate: a day to 100 years.
            duration.gte = 24h0m0s
            duration.gte_lt = 24h0m0s
            duration.gte_lt_exclusive = 24h0m0s
            duration.gte_lte = 24h0m0s
            duration.gte_lte_exclusive = 24h0m0s
            duration.lte = 878400h0m0s
          $ref: '#/components/schemas/google.protobuf.Duration'
        crlLifetime:
          title: crl_lifetime
          description: |
            How long each revocation list is valid: 7 days to 10 years. A new list appears every day.
            duration.gte = 168h0m0s
            duration.gte_lt = 168h0m0s
            duration.gte_lt_exclusive = 168h0m0s
            duration.gte_lte = 168h0m0s
            duration.gte_lte_exclusive = 168h0m0s
            duration.lte = 87840h0m0s
          $ref: '#/components/schemas/google.protobuf.Duration'
        external:
          type: boolean
          title: external
          description: Another CA signs this one, so make no self-signed certificate.
        forServices:
          type: boolean
          title: for_services
          description: The CA takes only profiles with services, and works while the product devices is off. This cannot be changed.
      title: CreateDeviceCARequest
      required:
        - lifetime
        - crlLifetime
      additionalProperties: false
    warder.v1.CreateDeviceCAResponse:
      type: object
      properties:
        ca:
          title: ca
          $ref: '#/components/schemas/warder.v1.DeviceCA'
      title: CreateDeviceCAResponse
      additionalProperties: false
    warder.v1.CreateEncryptionKeyRequest:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        name:
          type: string
          title: name
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        versions:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.ImportedKeyVersion'
          title: versions
          maxItems: 1000
          description: |-
            Existing versions, in ascending order; the last becomes active. Without them, the cluster generates version 1.
             An import may be repeated with further versions, if it includes the key's newest one. That also needs the action key.rotate.
      title: CreateEncryptionKeyRequest
      additionalProperties: false
    warder.v1.CreateEncryptionKeyResponse:
      type: object
      properties:
        key:
          title: key
          $ref: '#/components/schemas/warder.v1.Key'
      title: CreateEncryptionKeyResponse
      additionalProperties: false
    warder.v1.CreateEnrolmentTokenRequest:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        name:
          type: string
          title: name
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        ttl:
          title: ttl
          description: |
            duration.gte = 10s
            duration.gte_lt = 10s
            duration.gte_lt_exclusive = 10s
            duration.gte_lte = 10s
            duration.gte_lte_exclusive = 10s
            duration.lte = 720h0m0s
          $ref: '#/components/schemas/google.protobuf.Duration'
        groups:
          type: array
          items:
            type: string
            maxLength: 63
            pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
          title: groups
          maxItems: 64
          uniqueItems: true
        profile:
          type: string
          title: profile
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
          description: The profile of the device's certificate. The default is the one in the inventory. Without any, the cluster's own CA issues it.
        reEnrol:
          type: boolean
          title: re_enrol
          description: Also accept a device that has a valid certificate. Its certificates are revoked when the token is used.
        revokeEarlier:
          type: boolean
          title: revoke_earlier
          description: End the device's unused tokens.
        keepReadings:
          type: boolean
          title: keep_readings
          description: When the token is used, leave the device's delegated tokens valid, so that its earlier readings still verify.
        dropGroups:
          type: boolean
          title: drop_groups
          description: Remove the device at once from the groups that are not from its profile, and end its unused tokens, which have those groups.
      title: CreateEnrolmentTokenRequest
      required:
        - ttl
      additionalProperties: false
    warder.v1.CreateEnrolmentTokenResponse:
      type: object
      properties:
        token:
          type: string
          title: token
        expiresAt:
          title: expires_at
          $ref: '#/components/schemas/google.protobuf.Timestamp'
        lacksProfile:
          type: boolean
          title: lacks_profile
          description: The token has no profile, although its namespace has some. The cluster's own CA will issue the certificate.
        keptGroups:
          type: array
          items:
            type: string
          title: kept_groups
          description: The groups from the device's earlier life that the token passes on, although neither the request nor the profile names them.
        warnings:
          type: array
          items:
            type: string
          title: warnings
          description: 'With re_enrol: as in SetDeviceStateResponse.'
      title: CreateEnrolmentTokenResponse
      additionalProperties: false
    warder.v1.CreateIdentityRequest:
      type: object
      properties:
        principal:
          title: principal
          $ref: '#/components/schemas/warder.v1.Principal'
        groups:
          type: array
          items:
            type: string
            maxLength: 63
            pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
          title: groups
          maxItems: 64
          uniqueItems: true
        csr:
          type: string
          title: csr
          maxLength: 8192
          format: byte
          description: A certificate request (PKCS#10, DER). If it is empty, no certificate is issued.
        ttl:
          title: ttl
          description: |
            The validity period of the certificate; absent means the server's default.
            duration.gte = 1m0s
            duration.gte_lt = 1m0s
            duration.gte_lt_exclusive = 1m0s
            duration.gte_lte = 1m0s
            duration.gte_lte_exclusive = 1m0s
            duration.lte = 8784h0m0s
          $ref: '#/components/schemas/google.protobuf.Duration'
      title: CreateIdentityRequest
      required:
        - principal
      additionalProperties: false
    warder.v1.CreateIdentityResponse:
      type: object
      properties:
        identity:
          title: identity
          $ref: '#/components/schemas/warder.v1.Identity'
        certificate:
          title: certificate
          description: Absent if the request had no csr.
          $ref: '#/components/schemas/warder.v1.Certificate'
      title: CreateIdentityResponse
      additionalProperties: false
    warder.v1.CreateInvitationRequest:
      type: object
      properties:
        principal:
          title: principal
          $ref: '#/components/schemas/warder.v1.Principal'
        ttl:
          title: ttl
          description: |
            duration.gte = 1m0s
            duration.gte_lt = 1m0s
            duration.gte_lt_exclusive = 1m0s
            duration.gte_lte = 1m0s
            duration.gte_lte_exclusive = 1m0s
            duration.lte = 168h0m0s
          $ref: '#/components/schemas/google.protobuf.Duration'
      title: CreateInvitationRequest
      required:
        - principal
        - ttl
      additionalProperties: false
    warder.v1.CreateInvitationResponse:
      type: object
      properties:
        token:
          type: string
          title: token
          description: The invitation. It is a secret.
        expiresAt:
          title: expires_at
          $ref: '#/components/schemas/google.protobuf.Timestamp'
        confirmed:
          type: boolean
          title: confirmed
          description: True on a node's local socket. All other callers must call ConfirmInvitation.
      title: CreateInvitationResponse
      additionalProperties: false
    warder.v1.CreateJoinTokenRequest:
      type: object
      properties:
        nodeId:
          type: string
          title: node_id
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        hsmFingerprint:
          type: string
          title: hsm_fingerprint
          pattern: ^sha256:[0-9a-f]{64}$
          description: SHA-256 of the joining node's key in its HSM (SubjectPublicKeyInfo), as "sha256:" and hex.
        ttl:
          title: ttl
          description: |
            duration.gte = 10s
            duration.gte_lt = 10s
            duration.gte_lt_exclusive = 10s
            duration.gte_lte = 10s
            duration.gte_lte_exclusive = 10s
            duration.lte = 24h0m0s
          $ref: '#/components/schemas/google.protobuf.Duration'
        acceptWeakerKey:
          type: boolean
          title: accept_weaker_key
          description: Admit the node even if its root key is smaller than that of every member.
      title: CreateJoinTokenRequest
      required:
        - ttl
      additionalProperties: false
    warder.v1.CreateJoinTokenResponse:
      type: object
      properties:
        token:
          type: string
          title: token
        expiresAt:
          title: expires_at
          $ref: '#/components/schemas/google.protobuf.Timestamp'
      title: CreateJoinTokenResponse
      additionalProperties: false
    warder.v1.CreateKeyRequest:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        name:
          type: string
          title: name
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        algorithm:
          not:
            enum:
              - KEY_ALGORITHM_UNSPECIFIED
          title: algorithm
          $ref: '#/components/schemas/warder.v1.KeyAlgorithm'
        custody:
          not:
            enum:
              - KEY_CUSTODY_UNSPECIFIED
          title: custody
          $ref: '#/components/schemas/warder.v1.KeyCustody'
        purpose:
          not:
            enum:
              - KEY_PURPOSE_UNSPECIFIED
          title: purpose
          $ref: '#/components/schemas/warder.v1.KeyPurpose'
        owner:
          title: owner
          description: Must be in the key's namespace.
          $ref: '#/components/schemas/warder.v1.Principal'
        shared:
          type: boolean
          title: shared
          description: 'Do not enforce the owner: the policies alone decide who signs.'
        privateKey:
          type: string
          title: private_key
          maxLength: 4096
          format: byte
          description: 'An existing private key to import, in PKCS #8 and DER. Without it, the cluster generates the key.'
      title: CreateKeyRequest
      required:
        - owner
      additionalProperties: false
    warder.v1.CreateKeyResponse:
      type: object
      properties:
        key:
          title: key
          $ref: '#/components/schemas/warder.v1.Key'
        ownerUnknown:
          type: boolean
          title: owner_unknown
          description: No identity has the owner's name yet.
      title: CreateKeyResponse
      additionalProperties: false
    warder.v1.CreateLeaseRequest:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
          description: The credential.
        name:
          type: string
          title: name
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        ttl:
          title: ttl
          description: |
            How long the lease is valid, a minute to 30 days.
            duration.gte = 1m0s
            duration.gte_lt = 1m0s
            duration.gte_lt_exclusive = 1m0s
            duration.gte_lte = 1m0s
            duration.gte_lte_exclusive = 1m0s
            duration.lte = 720h0m0s
          $ref: '#/components/schemas/google.protobuf.Duration'
        classes:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.EndpointClass'
          title: classes
          maxItems: 7
          uniqueItems: true
          description: The classes of requests that the lease allows. Empty means all classes that the policies permit.
        keyType:
          type: string
          title: key_type
          maxLength: 20
          description: 'The type of the lease''s key: one of the broker''s lease_key_types. Empty means the default. The credential''s key can have another type.'
      title: CreateLeaseRequest
      required:
        - ttl
      additionalProperties: false
    warder.v1.CreateLeaseResponse:
      type: object
      properties:
        id:
          type: string
          title: id
        fields:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.SecretField'
          title: fields
          description: The key pair. The fields have the names of the credential's profile, for example api_key and secret.
        expiresAt:
          title: expires_at
          $ref: '#/components/schemas/google.protobuf.Timestamp'
        profile:
          type: string
          title: profile
          description: The broker's profile, for example "binance".
        profileVersion:
          type: integer
          title: profile_version
          description: See Credential.profile_version.
        clientHints:
          title: client_hints
          $ref: '#/components/schemas/warder.v1.ClientHints'
      title: CreateLeaseResponse
      additionalProperties: false
    warder.v1.CreateSigningGrantRequest:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        name:
          type: string
          title: name
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        input:
          type: string
          title: input
          maxLength: 71
          pattern: ^sha256:[0-9a-f]{64}$
          description: 'The SHA-256 of the command''s input, and the command. They are for the approvers: the cluster cannot check them.'
        command:
          type: string
          title: command
          description: |
            string.max_bytes = 4096
        signatures:
          type: integer
          title: signatures
          maximum: 1000
          minimum: 1
        ttl:
          title: ttl
          description: |
            A minute to 4 hours.
            duration.gte = 1m0s
            duration.gte_lt = 1m0s
            duration.gte_lt_exclusive = 1m0s
            duration.gte_lte = 1m0s
            duration.gte_lte_exclusive = 1m0s
            duration.lte = 4h0m0s
          $ref: '#/components/schemas/google.protobuf.Duration'
        keyVersion:
          type: integer
          title: key_version
          description: As in SignImageRequest.
        refuseToGuessVersion:
          type: boolean
          title: refuse_to_guess_version
      title: CreateSigningGrantRequest
      required:
        - ttl
      additionalProperties: false
    warder.v1.CreateSigningGrantResponse:
      type: object
      properties:
        id:
          type: string
          title: id
        expiresAt:
          title: expires_at
          $ref: '#/components/schemas/google.protobuf.Timestamp'
        version:
          type: integer
          title: version
          description: The only version of the key that signs under this grant.
        warnings:
          type: array
          items:
            type: string
          title: warnings
      title: CreateSigningGrantResponse
      additionalProperties: false
    warder.v1.Credential:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
        name:
          type: string
          title: name
        profile:
          type: string
          title: profile
          description: The broker's profile, for example "binance".
        profileVersion:
          type: integer
          title: profile_version
          description: The stored version of the profile that the credential is pinned to, or 0 for the built-in profile.
        versions:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.CredentialVersion'
          title: versions
        activeVersion:
          type: integer
          title: active_version
        createdAt:
          title: created_at
          $ref: '#/components/schemas/google.protobuf.Timestamp'
        revision:
          type:
            - integer
            - string
          title: revision
          format: int64
        environment:
          type: string
          title: environment
          description: |-
            The broker's environment that the key is for, for example "demo". Requests to other environments are refused.
             If it is empty, each node finds out where the key works.
        experimentalNote:
          type: string
          title: experimental_note
          description: See Broker.experimental_note.
        description:
          type: string
          title: description
          description: See SecretMetadata.
        owner:
          type: string
          title: owner
        expiresAt:
          title: expires_at
          description: That of the active version.
          $ref: '#/components/schemas/google.protobuf.Timestamp'
      title: Credential
      additionalProperties: false
    warder.v1.CredentialVersion:
      type: object
      properties:
        number:
          type: integer
          title: number
        state:
          title: state
          $ref: '#/components/schemas/warder.v1.VersionState'
        createdAt:
          title: created_at
          $ref: '#/components/schemas/google.protobuf.Timestamp'
        retiredAt:
          title: retired_at
          description: When the version stopped being active; absent while it is active.
          $ref: '#/components/schemas/google.protobuf.Timestamp'
        destroyAt:
          title: destroy_at
          description: When the version's secret was or will be destroyed; absent if no time is set.
          $ref: '#/components/schemas/google.protobuf.Timestamp'
        fieldNames:
          type: array
          items:
            type: string
          title: field_names
          description: The names of the fields, without their values.
        expiresAt:
          title: expires_at
          description: 'For the profile "static": when the value expires. Warder reminds of that, and never refuses a read for it.'
          $ref: '#/components/schemas/google.protobuf.Timestamp'
      title: CredentialVersion
      additionalProperties: false
    warder.v1.DailyResult:
      type: object
      properties:
        date:
          type: string
          title: date
          description: In UTC, such as "2026-03-02".
        result:
          type: string
          title: result
          description: Negative for a loss.
        since:
          title: since
          description: The readings between which the result was counted. The first is usually the last one of the day before.
          $ref: '#/components/schemas/google.protobuf.Timestamp'
        until:
          title: until
          $ref: '#/components/schemas/google.protobuf.Timestamp'
        equity:
          type: string
          title: equity
          description: At until.
      title: DailyResult
      additionalProperties: false
      description: DailyResult is what an account has gained on one day, as the daily loss limit counts it. Deposits and withdrawals do not count.
    warder.v1.Database:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
        name:
          type: string
          title: name
        address:
          type: string
          title: address
        standbys:
          type: array
          items:
            type: string
          title: standbys
        dbname:
          type: string
          title: dbname
        admin:
          type: string
          title: admin
        tls:
          title: tls
          $ref: '#/components/schemas/warder.v1.DatabaseTls'
        ownCa:
          type: boolean
          title: own_ca
          description: Whether the database has its own CA certificates in place of the system's.
        rotatedAt:
          title: rotated_at
          description: When Warder last replaced the password; absent while the password is one that a caller has given.
          $ref: '#/components/schemas/google.protobuf.Timestamp'
        failure:
          type: string
          title: failure
          description: Why the leader's last check of the database failed; empty if it succeeded.
        warnings:
          type: array
          items:
            type: string
          title: warnings
          description: What else needs a person, such as a second server that accepts writes.
        failedOverAt:
          title: failed_over_at
          description: When Warder last made a promoted standby the address.
          $ref: '#/components/schemas/google.protobuf.Timestamp'
        engine:
          title: engine
          $ref: '#/components/schemas/warder.v1.DatabaseEngine'
      title: Database
      additionalProperties: false
      description: Database is a server with its administrator.
    warder.v1.DatabaseEngine:
      type: string
      title: DatabaseEngine
      enum:
        - DATABASE_ENGINE_UNSPECIFIED
        - DATABASE_ENGINE_POSTGRESQL
        - DATABASE_ENGINE_MYSQL
      description: DatabaseEngine is a kind of server.
    warder.v1.DatabaseLease:
      type: object
      properties:
        expiresIn:
          title: expires_in
          $ref: '#/components/schemas/google.protobuf.Duration'
        renewWithin:
          title: renew_within
          description: The longest pause before the next RenewDatabaseUser that keeps DatabaseRole.survives_outage true.
          $ref: '#/components/schemas/google.protobuf.Duration'
        replace:
          type: boolean
          title: replace
          description: 'The user cannot be extended far enough, or its address has changed: create another one now. This one works until it expires.'
        addresses:
          type: array
          items:
            type: string
          title: addresses
          description: Where the user connects now, as HOST:PORT. Of several, the holder uses the one that accepts writes.
        onlyMoved:
          type: boolean
          title: only_moved
          description: Only the address has changed. A holder that takes the new addresses can ignore replace.
        createdAt:
          title: created_at
          $ref: '#/components/schemas/google.protobuf.Timestamp'
      title: DatabaseLease
      additionalProperties: false
      description: DatabaseLease says how long a user lasts, without relying on the caller's clock.
    warder.v1.DatabaseRole:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
        name:
          type: string
          title: name
        database:
          type: string
          title: database
        role:
          type: string
          title: role
        dbname:
          type: string
          title: dbname
        ttl:
          title: ttl
          $ref: '#/components/schemas/google.protobuf.Duration'
        maxTtl:
          title: max_ttl
          $ref: '#/components/schemas/google.protobuf.Duration'
        maxUsers:
          type: integer
          title: max_users
        survivesOutage:
          title: survives_outage
          description: The longest outage of Warder after which a user that the agent or the client's store renews can still log in.
          $ref: '#/components/schemas/google.protobuf.Duration'
        addresses:
          type: array
          items:
            type: string
          title: addresses
        tls:
          type: string
          title: tls
          description: As in PutDatabaseRoleRequest; never empty.
        allowLogin:
          type: boolean
          title: allow_login
        noCheck:
          type: boolean
          title: no_check
          description: 'The role has addresses, and has not passed the trial there: it was stored with no_check, or before release 0.10.0.'
      title: DatabaseRole
      additionalProperties: false
      description: DatabaseRole says which rights users get, and for how long.
    warder.v1.DatabaseTls:
      type: string
      title: DatabaseTls
      enum:
        - DATABASE_TLS_UNSPECIFIED
        - DATABASE_TLS_VERIFY_FULL
        - DATABASE_TLS_VERIFY_CA
        - DATABASE_TLS_DISABLE
      description: DatabaseTls says how a node protects its connections to a database.
    warder.v1.DatabaseUser:
      type: object
      properties:
        user:
          type: string
          title: user
          description: The user's name in the server.
        namespace:
          type: string
          title: namespace
        database:
          type: string
          title: database
        role:
          type: string
          title: role
          description: The name of the DatabaseRole, and who got the user. Both are absent for a user that the cluster did not know, as after a restore.
        holder:
          title: holder
          $ref: '#/components/schemas/warder.v1.Principal'
        state:
          title: state
          $ref: '#/components/schemas/warder.v1.DatabaseUserState'
        createdAt:
          title: created_at
          $ref: '#/components/schemas/google.protobuf.Timestamp'
        expiresAt:
          title: expires_at
          $ref: '#/components/schemas/google.protobuf.Timestamp'
        failure:
          type: string
          title: failure
          description: Why the last attempt to end the user failed. The leader tries again.
      title: DatabaseUser
      additionalProperties: false
    warder.v1.DatabaseUserState:
      type: string
      title: DatabaseUserState
      enum:
        - DATABASE_USER_STATE_UNSPECIFIED
        - DATABASE_USER_STATE_CREATING
        - DATABASE_USER_STATE_ACTIVE
        - DATABASE_USER_STATE_ENDING
        - DATABASE_USER_STATE_LOCKED
    warder.v1.Decision:
      type: string
      title: Decision
      enum:
        - DECISION_UNSPECIFIED
        - DECISION_ALLOW
        - DECISION_DENY
    warder.v1.DecryptRequest:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        name:
          type: string
          title: name
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        ciphertext:
          type: string
          title: ciphertext
          description: |
            string.max_bytes = 1400000
        associatedData:
          type: string
          title: associated_data
          maxLength: 65536
          format: byte
          description: As it was given for the encryption.
      title: DecryptRequest
      additionalProperties: false
    warder.v1.DecryptResponse:
      type: object
      properties:
        plaintext:
          type: string
          title: plaintext
          format: byte
        keyVersion:
          type: integer
          title: key_version
      title: DecryptResponse
      additionalProperties: false
    warder.v1.DelegatedTokenFormat:
      type: string
      title: DelegatedTokenFormat
      enum:
        - DELEGATED_TOKEN_FORMAT_UNSPECIFIED
        - DELEGATED_TOKEN_FORMAT_JWT
        - DELEGATED_TOKEN_FORMAT_CWT
    warder.v1.DeleteCredentialRequest:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        name:
          type: string
          title: name
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        destroy:
          type: boolean
          title: destroy
          description: Keep nothing for the recovery window, and destroy what is kept under this name. The credential may be deleted already.
        ifRevision:
          type:
            - integer
            - string
            - "null"
          title: if_revision
          format: int64
          description: If set, the request fails with CONFLICT if somebody has changed the credential since this revision. 0 means that it must not exist.
        ifVault:
          title: if_vault
          $ref: '#/components/schemas/warder.v1.VaultCondition'
        refuseIfHeld:
          type: boolean
          title: refuse_if_held
          description: 'With destroy: see DestroyCredentialVersionRequest.'
      title: DeleteCredentialRequest
      additionalProperties: false
    warder.v1.DeleteCredentialResponse:
      type: object
      properties:
        restorableUntil:
          title: restorable_until
          description: Until when RestoreSecret can undo the deletion. Absent if it cannot.
          $ref: '#/components/schemas/google.protobuf.Timestamp'
        warnings:
          type: array
          items:
            type: string
          title: warnings
          description: What still works at the secret's source.
        ending:
          title: ending
          description: With destroy.
          $ref: '#/components/schemas/warder.v1.Ending'
      title: DeleteCredentialResponse
      additionalProperties: false
    warder.v1.DeleteDatabaseRequest:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        name:
          type: string
          title: name
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        abandonUsers:
          type: boolean
          title: abandon_users
          description: Forget the users that are not dropped yet, as for a server that no longer exists.
      title: DeleteDatabaseRequest
      additionalProperties: false
    warder.v1.DeleteDatabaseResponse:
      type: object
      properties:
        abandonedUsers:
          type: array
          items:
            type: string
          title: abandoned_users
          description: The users that may still exist in the server.
      title: DeleteDatabaseResponse
      additionalProperties: false
    warder.v1.DeleteDatabaseRoleRequest:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        name:
          type: string
          title: name
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
      title: DeleteDatabaseRoleRequest
      additionalProperties: false
    warder.v1.DeleteDatabaseRoleResponse:
      type: object
      properties:
        dropped:
          type: integer
          title: dropped
        unfinished:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.DatabaseUser'
          title: unfinished
          description: The users that are not dropped yet, at most 1,000. The leader goes on with them.
      title: DeleteDatabaseRoleResponse
      additionalProperties: false
    warder.v1.DeleteDeviceCARequest:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        name:
          type: string
          title: name
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        stolen:
          type: boolean
          title: stolen
          description: Do not wait for the expiry of certificates whose holders have renewed at another CA.
      title: DeleteDeviceCARequest
      additionalProperties: false
    warder.v1.DeleteDeviceCAResponse:
      type: object
      title: DeleteDeviceCAResponse
      additionalProperties: false
    warder.v1.DeleteDeviceProfileRequest:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        name:
          type: string
          title: name
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
      title: DeleteDeviceProfileRequest
      additionalProperties: false
    warder.v1.DeleteDeviceProfileResponse:
      type: object
      title: DeleteDeviceProfileResponse
      additionalProperties: false
    warder.v1.DeleteDeviceRequest:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        name:
          type: string
          title: name
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
      title: DeleteDeviceRequest
      additionalProperties: false
    warder.v1.DeleteDeviceResponse:
      type: object
      properties:
        warnings:
          type: array
          items:
            type: string
          title: warnings
          description: As in SetDeviceStateResponse.
      title: DeleteDeviceResponse
      additionalProperties: false
    warder.v1.DeleteExchangeProfileRequest:
      type: object
      properties:
        name:
          type: string
          title: name
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        version:
          type: integer
          title: version
          description: 0 deletes all versions.
      title: DeleteExchangeProfileRequest
      additionalProperties: false
    warder.v1.DeleteExchangeProfileResponse:
      type: object
      properties:
        versions:
          type: array
          items:
            type: integer
          title: versions
      title: DeleteExchangeProfileResponse
      additionalProperties: false
    warder.v1.DeleteLimitRequest:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
          description: The credential.
        name:
          type: string
          title: name
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        identity:
          title: identity
          description: As in TradingLimit.
          $ref: '#/components/schemas/warder.v1.Principal'
      title: DeleteLimitRequest
      additionalProperties: false
    warder.v1.DeleteLimitResponse:
      type: object
      properties:
        remaining:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.TradingLimit'
          title: remaining
          description: The credential's other limits, which still apply.
      title: DeleteLimitResponse
      additionalProperties: false
    warder.v1.DeletePolicyRequest:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        name:
          type: string
          title: name
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        expectedRevision:
          type:
            - integer
            - string
            - "null"
          title: expected_revision
          format: int64
          description: If set, the request fails with CONFLICT unless the stored policy has this revision.
        isGrant:
          type: boolean
          title: is_grant
          description: The caller knows that the policy is a grant. With expected_revision, the kinds of grants that are new in 0.10.0 need that.
      title: DeletePolicyRequest
      additionalProperties: false
    warder.v1.DeletePolicyResponse:
      type: object
      title: DeletePolicyResponse
      additionalProperties: false
    warder.v1.DeleteReceiverRequest:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        name:
          type: string
          title: name
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
      title: DeleteReceiverRequest
      additionalProperties: false
    warder.v1.DeleteReceiverResponse:
      type: object
      title: DeleteReceiverResponse
      additionalProperties: false
    warder.v1.DeleteSignerRequest:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        name:
          type: string
          title: name
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
      title: DeleteSignerRequest
      additionalProperties: false
    warder.v1.DeleteSignerResponse:
      type: object
      title: DeleteSignerResponse
      additionalProperties: false
    warder.v1.DeleteSourceRequest:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        name:
          type: string
          title: name
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
      title: DeleteSourceRequest
      additionalProperties: false
    warder.v1.DeleteSourceResponse:
      type: object
      properties:
        warnings:
          type: array
          items:
            type: string
          title: warnings
          description: The source is removed, but a program's unfinished rotation has left values that somebody must revoke.
      title: DeleteSourceResponse
      additionalProperties: false
    warder.v1.DeleteVaultSecretRequest:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        name:
          type: string
          title: name
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        vaultPath:
          type: string
          title: vault_path
          description: |
            Such as "secret/prod/db".
            string.max_bytes = 4096
            string.min_bytes = 1
        deletion:
          not:
            enum:
              - VAULT_DELETION_UNSPECIFIED
          title: deletion
          $ref: '#/components/schemas/warder.v1.VaultDeletion'
        versions:
          type: array
          items:
            type: integer
          title: versions
          maxItems: 1000
          description: Unknown numbers are ignored.
      title: DeleteVaultSecretRequest
      additionalProperties: false
    warder.v1.DeleteVaultSecretResponse:
      type: object
      title: DeleteVaultSecretResponse
      additionalProperties: false
    warder.v1.Dependent:
      type: object
      properties:
        program:
          type: string
          title: program
          description: |
            string.max_bytes = 255
        host:
          type: string
          title: host
          description: |
            string.max_bytes = 255
        state:
          title: state
          description: With regard to the consumer's version. Each state but CURRENT blocks.
          $ref: '#/components/schemas/warder.v1.ConsumerState'
        version:
          type: integer
          title: version
          description: 'For people: the oldest version that it may use, or 0 if that is unknown.'
        detail:
          type: string
          title: detail
          description: |
            For people. It must contain no secret.
            string.max_bytes = 255
      title: Dependent
      additionalProperties: false
      description: Dependent is a program for which a consumer reports, such as a Deployment. It is listed with that consumer's ID.
    warder.v1.DestroyCredentialVersionRequest:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        name:
          type: string
          title: name
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        version:
          type: integer
          title: version
          description: Set either this or kept_id.
        keptId:
          type: string
          title: kept_id
          maxLength: 32
          description: See SecretVersion.kept_id.
        refuseIfHeld:
          type: boolean
          title: refuse_if_held
          description: 'Fail with ILLEGAL_STATE, and change nothing, if something would still have an ended value: see Ending.holders.'
        withSharingVersions:
          type: boolean
          title: with_sharing_versions
          description: Also destroy the other versions that have an ended value beside a value of their own. Otherwise they are holders.
      title: DestroyCredentialVersionRequest
      additionalProperties: false
    warder.v1.DestroyCredentialVersionResponse:
      type: object
      properties:
        credential:
          title: credential
          $ref: '#/components/schemas/warder.v1.Credential'
        warnings:
          type: array
          items:
            type: string
          title: warnings
          description: 'For people: the same as Ending.holders.'
        ending:
          title: ending
          $ref: '#/components/schemas/warder.v1.Ending'
      title: DestroyCredentialVersionResponse
      additionalProperties: false
    warder.v1.DestroyKeyVersionRequest:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        name:
          type: string
          title: name
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        version:
          type: integer
          title: version
          minimum: 1
      title: DestroyKeyVersionRequest
      additionalProperties: false
    warder.v1.DestroyKeyVersionResponse:
      type: object
      properties:
        key:
          title: key
          $ref: '#/components/schemas/warder.v1.Key'
      title: DestroyKeyVersionResponse
      additionalProperties: false
    warder.v1.Device:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
        name:
          type: string
          title: name
        id:
          type: string
          title: id
          description: The maker's own ID, such as a serial number or a MAC address.
        model:
          type: string
          title: model
        labels:
          type: array
          items:
            type: string
          title: labels
          description: Each has the form key=value.
        profile:
          type: string
          title: profile
        state:
          title: state
          $ref: '#/components/schemas/warder.v1.DeviceState'
        lastContact:
          title: last_contact
          description: When the device last called a node. It can be an hour behind.
          $ref: '#/components/schemas/google.protobuf.Timestamp'
        certificateNotAfter:
          title: certificate_not_after
          $ref: '#/components/schemas/google.protobuf.Timestamp'
        certificateSerial:
          type: string
          title: certificate_serial
          description: Of the certificate from the device's last enrolment, or from its last renewal at a device CA.
        hasEnrolled:
          type: boolean
          title: has_enrolled
          description: The device has had a certificate at some time, so it cannot be deleted.
        admittedBy:
          type: string
          title: admitted_by
          description: |-
            What vouched for its latest enrolment: "token", the fingerprint of a manufacturer's or a TPM maker's CA, or "unknown" if a release
             before 0.8.0 has enrolled it. Empty if it has not enrolled, or is revoked.
        problem:
          type: string
          title: problem
          description: 'For people: why servers refuse the device although it is active, and what to do.'
        mayHaveReadings:
          type: boolean
          title: may_have_readings
          description: The device has got a delegated token that is not revoked, or a restore may have lost the record of one.
      title: Device
      additionalProperties: false
    warder.v1.DeviceCA:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
        name:
          type: string
          title: name
        subject:
          type: string
          title: subject
        algorithm:
          title: algorithm
          $ref: '#/components/schemas/warder.v1.KeyAlgorithm'
        custody:
          title: custody
          $ref: '#/components/schemas/warder.v1.KeyCustody'
        chainPem:
          type: string
          title: chain_pem
          description: The CA's certificate, followed by its issuers. Empty while the CA waits for its certificate.
        requestPem:
          type: string
          title: request_pem
          description: A certificate request for the CA's key.
        notAfter:
          title: not_after
          description: When the first certificate of the chain expires.
          $ref: '#/components/schemas/google.protobuf.Timestamp'
        crlLifetime:
          title: crl_lifetime
          $ref: '#/components/schemas/google.protobuf.Duration'
        forServices:
          type: boolean
          title: for_services
          description: The CA takes only profiles with services, so it never has devices.
      title: DeviceCA
      additionalProperties: false
    warder.v1.DeviceCount:
      type: object
      properties:
        name:
          type: string
          title: name
        devices:
          type:
            - integer
            - string
          title: devices
          format: int64
      title: DeviceCount
      additionalProperties: false
    warder.v1.DeviceEntry:
      type: object
      properties:
        name:
          type: string
          title: name
          description: |
            The default is the name of the device with this ID, or a new name made from the ID.
            string.max_bytes = 1024
        id:
          type: string
          title: id
          description: |
            string.max_bytes = 1024
        model:
          type: string
          title: model
          description: |
            string.max_bytes = 1024
        labels:
          type: array
          items:
            type: string
            description: |
              string.max_bytes = 1024
          title: labels
          maxItems: 64
          description: '"key=value" sets a label, and "key=" removes it.'
        profile:
          type: string
          title: profile
          description: |
            string.max_bytes = 1024
      title: DeviceEntry
      additionalProperties: false
      description: DeviceEntry describes a device for the inventory. An empty field keeps its stored value.
    warder.v1.DeviceProfile:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        name:
          type: string
          title: name
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        ca:
          type: string
          title: ca
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
          description: A CA of the same namespace.
        subject:
          type: string
          title: subject
          description: |
            Such as "CN={name},O=Acme". It can contain {name}, {namespace}, {id} and {model}.
            string.max_bytes = 1024
        dnsNames:
          type: array
          items:
            type: string
            description: |
              string.max_bytes = 253
          title: dns_names
          maxItems: 16
          description: Each can contain {name} and {namespace}.
        server:
          type: boolean
          title: server
          description: The certificate is for TLS servers too, and not only for clients.
        lifetime:
          title: lifetime
          description: |
            A minute to 100 years. A certificate never outlives its CA's chain.
            duration.gte = 1m0s
            duration.gte_lt = 1m0s
            duration.gte_lt_exclusive = 1m0s
            duration.gte_lte = 1m0s
            duration.gte_lte_exclusive = 1m0s
            duration.lte = 878400h0m0s
          $ref: '#/components/schemas/google.protobuf.Duration'
        renewAfterExpiry:
          title: renew_after_expiry
          description: |
            How long after its expiry a device can renew its latest certificate over EST.
            duration.gte = 0s
            duration.gte_lt = 0s
            duration.gte_lt_exclusive = 0s
            duration.gte_lte = 0s
            duration.gte_lte_exclusive = 0s
            duration.lte = 878400h0m0s
          $ref: '#/components/schemas/google.protobuf.Duration'
        groups:
          type: array
          items:
            type: string
            maxLength: 63
            pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
          title: groups
          maxItems: 64
          uniqueItems: true
          description: Each device joins these groups when it enrols. When it renews, it gets the changes since.
        manufacturersPem:
          type: string
          title: manufacturers_pem
          description: |
            Devices with a certificate from one of these CAs can enrol over EST without a token.
            string.max_bytes = 65536
        listedOnly:
          type: boolean
          title: listed_only
          description: A manufacturer's certificate admits only devices that the inventory lists with this profile.
        tpmMakersPem:
          type: string
          title: tpm_makers_pem
          description: |
            The device's key must be in a TPM whose endorsement certificate is from one of these CAs.
            string.max_bytes = 65536
        crlUrl:
          type: string
          title: crl_url
          description: |
            The address of the revocation list, for the certificates.
            string.max_bytes = 255
        ipAddresses:
          type: array
          items:
            type: string
            description: |
              string.max_bytes = 64
          title: ip_addresses
          maxItems: 16
          description: IPv4 or IPv6 addresses, for a server that devices reach without a name.
        acme:
          type: boolean
          title: acme
          description: Workloads can order certificates for servers over ACME, for the names that policies permit. It needs server.
        services:
          title: services
          description: |-
            If set, the profile is for CertificateService, and no device can have it. Its lifetime is then the longest that a caller gets, and the
             requested common name replaces that of its subject. Of the other fields, only ca, server and crl_url may be set.
          $ref: '#/components/schemas/warder.v1.ServiceRules'
      title: DeviceProfile
      required:
        - lifetime
      additionalProperties: false
      description: DeviceProfile says who may enrol, and what the certificate contains. Nothing but the key comes from the device's request.
    warder.v1.DeviceState:
      type: string
      title: DeviceState
      enum:
        - DEVICE_STATE_UNSPECIFIED
        - DEVICE_STATE_PENDING
        - DEVICE_STATE_ACTIVE
        - DEVICE_STATE_EXPIRED
        - DEVICE_STATE_SUSPENDED
        - DEVICE_STATE_REVOKED
    warder.v1.DiagnoseRequest:
      type: object
      title: DiagnoseRequest
      additionalProperties: false
    warder.v1.DiagnoseResponse:
      type: object
      properties:
        nodeId:
          type: string
          title: node_id
        version:
          type: string
          title: version
        now:
          title: now
          description: The time on the node's clock.
          $ref: '#/components/schemas/google.protobuf.Timestamp'
        findings:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.Finding'
          title: findings
          description: A check that the node could not run has no finding.
        members:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.Member'
          title: members
          description: The cluster's members as the node last knew them; empty if the node cannot read them.
      title: DiagnoseResponse
      additionalProperties: false
    warder.v1.DisableIdentityRequest:
      type: object
      properties:
        principal:
          title: principal
          $ref: '#/components/schemas/warder.v1.Principal'
        prune:
          type: boolean
          title: prune
          description: The reason is only that the identity has no file. If it is an active workload, a later plan may enable it again.
      title: DisableIdentityRequest
      required:
        - principal
      additionalProperties: false
    warder.v1.DisableIdentityResponse:
      type: object
      properties:
        identity:
          title: identity
          $ref: '#/components/schemas/warder.v1.Identity'
        warnings:
          type: array
          items:
            type: string
          title: warnings
          description: |-
            Names each node that may go on passing the exits of bots, because it lacks this change. For a device, also as in
             SetDeviceStateResponse.
        samePerson:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.Principal'
          title: same_person
          description: The further identities that have the same account, and are disabled too.
      title: DisableIdentityResponse
      additionalProperties: false
    warder.v1.Drill:
      type: object
      properties:
        number:
          type:
            - integer
            - string
          title: number
          format: int64
        keyringEpoch:
          type:
            - integer
            - string
          title: keyring_epoch
          format: int64
        startedAt:
          title: started_at
          $ref: '#/components/schemas/google.protobuf.Timestamp'
      title: Drill
      additionalProperties: false
      description: Drill identifies a started drill. The caller sends it back unchanged, to any node.
    warder.v1.DropOldAuthorityRequest:
      type: object
      title: DropOldAuthorityRequest
      additionalProperties: false
    warder.v1.DropOldAuthorityResponse:
      type: object
      properties:
        rotation:
          title: rotation
          $ref: '#/components/schemas/warder.v1.RotationStatus'
      title: DropOldAuthorityResponse
      additionalProperties: false
    warder.v1.DropSignerKeyRequest:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        name:
          type: string
          title: name
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        keyId:
          type: string
          title: key_id
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
      title: DropSignerKeyRequest
      additionalProperties: false
    warder.v1.DropSignerKeyResponse:
      type: object
      properties:
        signer:
          title: signer
          $ref: '#/components/schemas/warder.v1.Signer'
      title: DropSignerKeyResponse
      additionalProperties: false
    warder.v1.EarlierRejection:
      type: object
      properties:
        rejectedBy:
          title: rejected_by
          $ref: '#/components/schemas/warder.v1.Principal'
        rejectedAt:
          title: rejected_at
          $ref: '#/components/schemas/google.protobuf.Timestamp'
        reason:
          type: string
          title: reason
      title: EarlierRejection
      additionalProperties: false
      description: EarlierRejection is the rejection of a request that its requester has repeated.
    warder.v1.Effect:
      type: object
      properties:
        kind:
          title: kind
          $ref: '#/components/schemas/warder.v1.EffectKind'
        text:
          type: string
          title: text
          description: For people, such as "raises max position from 1000 to 50000".
        needsAcceptance:
          type: boolean
          title: needs_acceptance
          description: A wrong or old file easily has this effect, so "warder apply" needs --accept-risks.
        stopsPrograms:
          type: boolean
          title: stops_programs
          description: A program that runs now would lose a secret or a key version that it uses, so commands need --stop-programs.
      title: Effect
      additionalProperties: false
      description: Effect is one thing that a change does, as the node judges it.
    warder.v1.EffectKind:
      type: string
      title: EffectKind
      enum:
        - EFFECT_KIND_UNSPECIFIED
        - EFFECT_KIND_LOOSENS
        - EFFECT_KIND_INTERRUPTS
      description: EffectKind says why an effect of a change deserves attention.
    warder.v1.EnableIdentityRequest:
      type: object
      properties:
        principal:
          title: principal
          $ref: '#/components/schemas/warder.v1.Principal'
      title: EnableIdentityRequest
      required:
        - principal
      additionalProperties: false
    warder.v1.EnableIdentityResponse:
      type: object
      properties:
        identity:
          title: identity
          $ref: '#/components/schemas/warder.v1.Identity'
      title: EnableIdentityResponse
      additionalProperties: false
    warder.v1.EncryptRequest:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        name:
          type: string
          title: name
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        plaintext:
          type: string
          title: plaintext
          maxLength: 1048576
          format: byte
          description: It may be empty.
        associatedData:
          type: string
          title: associated_data
          maxLength: 65536
          format: byte
          description: Decryption needs the same bytes, such as a row's ID. The ciphertext does not contain them.
        keyVersion:
          type: integer
          title: key_version
          description: The default is the active version.
      title: EncryptRequest
      additionalProperties: false
    warder.v1.EncryptResponse:
      type: object
      properties:
        ciphertext:
          type: string
          title: ciphertext
        keyVersion:
          type: integer
          title: key_version
      title: EncryptResponse
      additionalProperties: false
    warder.v1.EndBrokerLoginRequest:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
          description: The credential.
        name:
          type: string
          title: name
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
      title: EndBrokerLoginRequest
      additionalProperties: false
    warder.v1.EndBrokerLoginResponse:
      type: object
      properties:
        hadLogin:
          type: boolean
          title: had_login
        logins:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.BrokerLogin'
          title: logins
      title: EndBrokerLoginResponse
      additionalProperties: false
    warder.v1.EndGrantRequest:
      type: object
      properties:
        grant:
          title: grant
          description: Its ends_at is ignored.
          $ref: '#/components/schemas/warder.v1.RoleGrant'
      title: EndGrantRequest
      required:
        - grant
      additionalProperties: false
    warder.v1.EndGrantResponse:
      type: object
      properties:
        deleted:
          type: array
          items:
            type: string
          title: deleted
          description: The deleted policies, as NAMESPACE/NAME.
        remainingPermits:
          type: array
          items:
            type: string
          title: remaining_permits
          description: 'For an identity: the permits that still give it the role''s main action.'
        action:
          type: string
          title: action
          description: That action, such as "credential.reveal".
      title: EndGrantResponse
      additionalProperties: false
    warder.v1.EndSessionRequest:
      type: object
      title: EndSessionRequest
      additionalProperties: false
    warder.v1.EndSessionResponse:
      type: object
      title: EndSessionResponse
      additionalProperties: false
    warder.v1.Ending:
      type: object
      properties:
        alsoDestroyed:
          type: array
          items:
            type: integer
          title: also_destroyed
          description: The other versions under the same name that had one of the values, and are destroyed too.
        holders:
          type: array
          items:
            type: string
          title: holders
          description: 'For people: what still has one of the values, such as a copy in another secret, and how to end it there.'
        noValueEnded:
          type: boolean
          title: no_value_ended
          description: No value has ended, because the active version has them all.
      title: Ending
      additionalProperties: false
      description: Ending says what has become of the values that a request has destroyed. Backups are not changed.
    warder.v1.EndingCertificate:
      type: object
      properties:
        principal:
          title: principal
          $ref: '#/components/schemas/warder.v1.Principal'
        notAfter:
          title: not_after
          $ref: '#/components/schemas/google.protobuf.Timestamp'
      title: EndingCertificate
      additionalProperties: false
      description: EndingCertificate is an identity whose certificate was not renewed in time.
    warder.v1.EndpointClass:
      type: string
      title: EndpointClass
      enum:
        - ENDPOINT_CLASS_UNSPECIFIED
        - ENDPOINT_CLASS_READ
        - ENDPOINT_CLASS_TRADE
        - ENDPOINT_CLASS_CANCEL
        - ENDPOINT_CLASS_TRANSFER
        - ENDPOINT_CLASS_WITHDRAW
        - ENDPOINT_CLASS_KEY_MANAGEMENT
        - ENDPOINT_CLASS_TOKEN
      description: EndpointClass is the kind of operation that a broker's endpoint performs.
    warder.v1.EnrolDeviceRequest:
      type: object
      properties:
        token:
          type: string
          title: token
          minLength: 16
          description: |
            string.max_bytes = 4096
        csr:
          type: string
          title: csr
          maxLength: 8192
          minLength: 64
          format: byte
          description: A certificate request (PKCS#10, DER). Its signature proves that the device has the private key.
        tpm:
          title: tpm
          description: Needed if the device's profile demands a TPM.
          $ref: '#/components/schemas/warder.v1.TPMKeys'
        tpmSecret:
          type: string
          title: tpm_secret
          maxLength: 64
          format: byte
          description: The result of TPM2_ActivateCredential for the response of ChallengeTPM.
      title: EnrolDeviceRequest
      additionalProperties: false
    warder.v1.EnrolDeviceResponse:
      type: object
      properties:
        certificate:
          title: certificate
          $ref: '#/components/schemas/warder.v1.Certificate'
        principal:
          title: principal
          $ref: '#/components/schemas/warder.v1.Principal'
      title: EnrolDeviceResponse
      additionalProperties: false
    warder.v1.EntryForApproval:
      type: object
      properties:
        symbol:
          type: string
          title: symbol
          description: As the bot has written it.
        market:
          type: string
          title: market
          description: spot, margin, futures or options. Empty if the exchange's profile does not say.
        side:
          type: string
          title: side
          description: buy or sell. Empty if the order does not say.
        value:
          type: string
          title: value
        highestValue:
          type: string
          title: highest_value
          description: The largest value that the approval admits.
        currency:
          type: string
          title: currency
      title: EntryForApproval
      additionalProperties: false
      description: EntryForApproval is an order that can increase a position. Its approval admits one such order.
    warder.v1.EquityPoint:
      type: object
      properties:
        readAt:
          title: read_at
          $ref: '#/components/schemas/google.protobuf.Timestamp'
        equity:
          type: string
          title: equity
          description: For futures and margin, the account's equity. For spot, the value of the bots' coins plus the result of their trades.
        afterGap:
          type: boolean
          title: after_gap
          description: True if readings are missing before this point.
      title: EquityPoint
      additionalProperties: false
    warder.v1.ErrorCause:
      type: string
      title: ErrorCause
      enum:
        - ERROR_CAUSE_UNSPECIFIED
        - ERROR_CAUSE_UNKNOWN_CREDENTIAL
        - ERROR_CAUSE_UNKNOWN_SYMBOL
        - ERROR_CAUSE_UNKNOWN_DATABASE_ROLE
        - ERROR_CAUSE_LOST_EXIT
        - ERROR_CAUSE_OTHER_VAULT_PATH
        - ERROR_CAUSE_OTHER_VAULT_VERSION
      description: ErrorCause is more specific than a Reason. Most errors have none, and new causes may be added.
    warder.v1.ErrorInfo:
      type: object
      properties:
        reason:
          title: reason
          $ref: '#/components/schemas/warder.v1.Reason'
        incidentId:
          type: string
          title: incident_id
          description: The id of the request in the server's log and in the audit log.
        hint:
          type: string
          title: hint
          description: What the caller can do about the error.
        retryAfter:
          title: retry_after
          description: How long to wait before the next attempt; absent if waiting does not help.
          $ref: '#/components/schemas/google.protobuf.Duration'
        policies:
          type: array
          items:
            type: string
          title: policies
          description: The policies that denied the request. Only operators receive them.
        field:
          type: string
          title: field
          description: The path of the invalid field, for example "grants[0].actions"; empty if no field is invalid.
        approval:
          type: string
          title: approval
          description: 'With APPROVAL_REQUIRED: the hash of the request, for ApprovalService.'
        nonce:
          type: string
          title: nonce
          format: byte
          description: 'For SignInWithFactor without a proof: the nonce for the FactorProof of a security key.'
        effects:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.Effect'
          title: effects
          description: 'With SECOND_FACTOR_REQUIRED: what the request would do. Show it before you ask for the factor.'
        change:
          type: string
          title: change
          description: 'With SECOND_FACTOR_REQUIRED, if a policy demands a factor for each change: the ID for ProveFactorRequest.changes.'
        cause:
          title: cause
          description: Tells some errors of one reason apart.
          $ref: '#/components/schemas/warder.v1.ErrorCause'
        leader:
          type: string
          title: leader
          description: 'With NO_LEADER, if only the leader can serve the request and the node knows it: its endpoint, as https://HOST:PORT#NODE.'
      title: ErrorInfo
      additionalProperties: false
      description: ErrorInfo is part of every error, as a Connect error detail.
    warder.v1.ExchangeKey:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
        name:
          type: string
          title: name
        version:
          type: integer
          title: version
        acceptedAt:
          title: accepted_at
          description: When the exchange last accepted the key; absent if it never has. The next five fields are from that answer.
          $ref: '#/components/schemas/google.protobuf.Timestamp'
        environment:
          type: string
          title: environment
        mayWithdraw:
          type:
            - boolean
            - "null"
          title: may_withdraw
          description: Absent if the exchange does not say.
        permissions:
          type: string
          title: permissions
          description: In the exchange's words; empty if it does not say.
        addresses:
          type: string
          title: addresses
          description: |-
            The addresses from which the key works, "any", or "restricted" if the exchange does not list them. Empty if it
             does not say.
        expiresAt:
          title: expires_at
          description: Absent if the exchange names no end.
          $ref: '#/components/schemas/google.protobuf.Timestamp'
        due:
          type: boolean
          title: due
          description: The key ends within 14 days, or has ended.
        failure:
          title: failure
          description: The last check of this version.
          $ref: '#/components/schemas/warder.v1.RotationFailure'
        refusedRotation:
          title: refused_rotation
          description: A new key has failed its check since this version was stored.
          $ref: '#/components/schemas/warder.v1.RotationFailure'
      title: ExchangeKey
      additionalProperties: false
      description: ExchangeKey is what an exchange has said about the active version of a credential.
    warder.v1.ExchangeProfile:
      type: object
      properties:
        name:
          type: string
          title: name
        version:
          type: integer
          title: version
          description: 0 for a built-in profile.
        isAddition:
          type: boolean
          title: is_addition
          description: True if the file adds to the built-in profile with this name.
        digest:
          type: string
          title: digest
          description: SHA-256 of the file, in hexadecimal. The audit log has it too.
        storedAt:
          title: stored_at
          $ref: '#/components/schemas/google.protobuf.Timestamp'
        storedBy:
          type: string
          title: stored_by
          description: The operator, as in "operator:system/alice".
        credentials:
          type: array
          items:
            type: string
          title: credentials
          description: The credentials that are pinned to a stored version and that the caller may read, as "namespace/name". At most 100.
        exchange:
          title: exchange
          description: Absent if the node cannot compile the file.
          $ref: '#/components/schemas/warder.v1.Broker'
        problems:
          type: array
          items:
            type: string
          title: problems
          description: The parts of the file that do not apply with this release, and why.
      title: ExchangeProfile
      additionalProperties: false
      description: ExchangeProfile is one version of a profile.
    warder.v1.ExchangeProofRequest:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
          description: The namespace and the name of the issuer.
        name:
          type: string
          title: name
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        proof:
          type: string
          title: proof
          description: |
            A JWT, or an X.509-SVID in PEM that is followed by its intermediate certificates.
            string.max_bytes = 16384
        csr:
          type: string
          title: csr
          maxLength: 8192
          minLength: 64
          format: byte
          description: |-
            A certificate request (PKCS#10, DER). With an X.509-SVID, it must be for the SVID's own key. If a person's ID token
             has a nonce, that must be the SHA-256 of the request's SubjectPublicKeyInfo, in lower-case hex.
      title: ExchangeProofRequest
      additionalProperties: false
    warder.v1.ExchangeProofResponse:
      type: object
      properties:
        certificate:
          title: certificate
          $ref: '#/components/schemas/warder.v1.Certificate'
        principal:
          title: principal
          $ref: '#/components/schemas/warder.v1.Principal'
        mappedGroups:
          type: array
          items:
            type: string
          title: mapped_groups
          description: The session's groups from the provider, as "namespace/name".
        endpoints:
          type: array
          items:
            type: string
          title: endpoints
          description: The members' addresses for callers, as https://host:port.
      title: ExchangeProofResponse
      additionalProperties: false
    warder.v1.ExpiringSecret:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
        name:
          type: string
          title: name
        version:
          type: integer
          title: version
        expiresAt:
          title: expires_at
          $ref: '#/components/schemas/google.protobuf.Timestamp'
      title: ExpiringSecret
      additionalProperties: false
      description: ExpiringSecret is a secret whose active version expires within 14 days, or has expired.
    warder.v1.ExportBackupRequest:
      type: object
      properties:
        full:
          type: boolean
          title: full
          description: As in CreateBackupRequest.
        previousManifest:
          type: string
          title: previous_manifest
          maxLength: 262144
          format: byte
          description: The manifest of the caller's newest backup; empty if the caller has none.
        resumeId:
          type: string
          title: resume_id
          description: |
            The ID of an interrupted export. If the node still has it, the node sends it again without its first resume_after_files files.
            string.max_bytes = 64
        resumeAfterFiles:
          type: integer
          title: resume_after_files
          maximum: 1048576
      title: ExportBackupRequest
      additionalProperties: false
    warder.v1.ExportBackupResponse:
      type: object
      properties:
        progress:
          title: progress
          $ref: '#/components/schemas/warder.v1.Progress'
        manifest:
          type: string
          title: manifest
          format: byte
        file:
          type: string
          title: file
          format: byte
      title: ExportBackupResponse
      additionalProperties: false
      description: ExportBackupResponse contains progress, or the manifest, or one file.
    warder.v1.ExportSignerRequest:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        name:
          type: string
          title: name
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
      title: ExportSignerRequest
      additionalProperties: false
    warder.v1.ExportSignerResponse:
      type: object
      properties:
        discovery:
          type: string
          title: discovery
          description: 'For tokens: what belongs at ISSUER_URL/.well-known/openid-configuration, and at ISSUER_URL/jwks.json.'
        jwks:
          type: string
          title: jwks
        sshKeys:
          type: string
          title: ssh_keys
          description: 'For SSH: the content of sshd''s TrustedUserCAKeys.'
        settings:
          title: settings
          $ref: '#/components/schemas/warder.v1.SignerSettings'
      title: ExportSignerResponse
      additionalProperties: false
    warder.v1.ExposedKey:
      type: object
      properties:
        kind:
          type: string
          title: kind
          description: The name of its KeyKind.
        name:
          type: string
          title: name
          description: Such as "namespace/name". It is empty for the cluster's own keys.
        part:
          type: string
          title: part
          description: A secret's field, a key's version or ID, or a user's name. It can be empty.
        state:
          title: state
          $ref: '#/components/schemas/warder.v1.ExposureState'
        createdAt:
          title: created_at
          description: When it was created, if that is known.
          $ref: '#/components/schemas/google.protobuf.Timestamp'
        next:
          type: string
          title: next
          description: 'For people: the next step. It can be empty.'
        affected:
          type: array
          items:
            type: string
          title: affected
          description: Whom the next step would cut off, or whom it waits for. After 20 names, one entry counts the rest.
        blocked:
          type: boolean
          title: blocked
          description: An earlier kind must be replaced first, because the intruder could get the new material too.
        automatic:
          title: automatic
          description: The next step, if it needs no person.
          $ref: '#/components/schemas/warder.v1.AutomaticStep'
      title: ExposedKey
      additionalProperties: false
      description: ExposedKey is key material that a removed node had, or that its intruder could get afterwards.
    warder.v1.Exposure:
      type: object
      properties:
        kind:
          type: string
          title: kind
          description: Such as "secret", "database user" or "SSH certificate".
        name:
          type: string
          title: name
          description: '"namespace/name" of the secret, or of what has issued the thing.'
        part:
          type: string
          title: part
          description: A secret's field, a user's name, a token's audience, an SSH certificate's principals, or a serial number. It can be empty.
        state:
          title: state
          $ref: '#/components/schemas/warder.v1.ExposureState'
        next:
          type: string
          title: next
          description: 'For people: what ends it. It can be empty.'
        lastAt:
          title: last_at
          description: When the identity last read, stored or got it.
          $ref: '#/components/schemas/google.protobuf.Timestamp'
        expiresAt:
          title: expires_at
          description: When it expires at the latest. It is absent if it does not.
          $ref: '#/components/schemas/google.protobuf.Timestamp'
        rotatable:
          type: boolean
          title: rotatable
          description: A rotation at the secret's source ends it.
      title: Exposure
      additionalProperties: false
      description: Exposure is one thing that an identity knows or holds. Kind, name and part identify it.
    warder.v1.ExposureState:
      type: string
      title: ExposureState
      enum:
        - EXPOSURE_STATE_UNSPECIFIED
        - EXPOSURE_STATE_REVOKED
        - EXPOSURE_STATE_REPLACED
        - EXPOSURE_STATE_DELETED
        - EXPOSURE_STATE_ISSUED
        - EXPOSURE_STATE_EXPOSED
        - EXPOSURE_STATE_UNKNOWN
        - EXPOSURE_STATE_PERMANENT
        - EXPOSURE_STATE_NOT_SECRET
      description: ExposureState says whether something that an identity knows still works. If nodes differ, the highest number counts.
    warder.v1.Factor:
      type: object
      properties:
        name:
          type: string
          title: name
        kind:
          title: kind
          $ref: '#/components/schemas/warder.v1.FactorKind'
        createdAt:
          title: created_at
          $ref: '#/components/schemas/google.protobuf.Timestamp'
        lastUsedAt:
          title: last_used_at
          $ref: '#/components/schemas/google.protobuf.Timestamp'
        wrongCodes:
          type: integer
          title: wrong_codes
          description: How many wrong codes came with the right password since the last right code.
        lockedUntil:
          title: locked_until
          description: Absent unless the factor is locked.
          $ref: '#/components/schemas/google.protobuf.Timestamp'
      title: Factor
      additionalProperties: false
    warder.v1.FactorKind:
      type: string
      title: FactorKind
      enum:
        - FACTOR_KIND_UNSPECIFIED
        - FACTOR_KIND_SECURITY_KEY
        - FACTOR_KIND_TOTP
    warder.v1.FactorProof:
      type: object
      properties:
        nonce:
          type: string
          title: nonce
          maxLength: 64
          format: byte
          description: From any node of the cluster; valid for five minutes.
        assertion:
          type: string
          title: assertion
          maxLength: 16384
          format: byte
          description: The security key's response (WebAuthn Level 3, AuthenticationResponseJSON).
        password:
          type: string
          title: password
          maxLength: 128
          description: From AddFactorResponse.
        code:
          type: string
          title: code
          maxLength: 16
          description: Exactly six digits.
      title: FactorProof
      additionalProperties: false
      description: FactorProof contains either nonce and assertion, or password and code. It works once.
    warder.v1.FederateTokenRequest:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        name:
          type: string
          title: name
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        audience:
          type: string
          title: audience
          maxLength: 256
          pattern: ^[!-~]+$
        ttl:
          title: ttl
          description: |
            The default is 15 minutes.
            duration.gte = 5s
            duration.gte_lt = 5s
            duration.gte_lt_exclusive = 5s
            duration.gte_lte = 5s
            duration.gte_lte_exclusive = 5s
            duration.lte = 1h0m0s
          $ref: '#/components/schemas/google.protobuf.Duration'
      title: FederateTokenRequest
      additionalProperties: false
    warder.v1.FederateTokenResponse:
      type: object
      properties:
        token:
          type: string
          title: token
        expiresAt:
          title: expires_at
          description: Never later than the end of the caller's certificate or sign-in.
          $ref: '#/components/schemas/google.protobuf.Timestamp'
        expiresIn:
          title: expires_in
          $ref: '#/components/schemas/google.protobuf.Duration'
        warnings:
          type: array
          items:
            type: string
            deprecated: true
          title: warnings
          description: Always empty.
          deprecated: true
      title: FederateTokenResponse
      additionalProperties: false
    warder.v1.Finding:
      type: object
      properties:
        check:
          title: check
          $ref: '#/components/schemas/warder.v1.Check'
        severity:
          title: severity
          $ref: '#/components/schemas/warder.v1.Severity'
        message:
          type: string
          title: message
          description: What the check found or measured.
        remedy:
          type: string
          title: remedy
          description: What an operator should do; empty if the severity is OK.
        notable:
          type: boolean
          title: notable
          description: A person should read the message even though the severity is OK, because the node cannot judge it.
      title: Finding
      additionalProperties: false
      description: Finding is one result of a check.
    warder.v1.FinishBrokerLoginRequest:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
          description: The credential.
        name:
          type: string
          title: name
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        redirectUrl:
          type: string
          title: redirect_url
          maxLength: 1024
          description: As in BeginBrokerLoginResponse.
        state:
          type: string
          title: state
          maxLength: 256
          minLength: 1
          description: The parameters of the address to which the browser was sent.
        code:
          type: string
          title: code
          maxLength: 4096
          minLength: 1
      title: FinishBrokerLoginRequest
      additionalProperties: false
    warder.v1.FinishBrokerLoginResponse:
      type: object
      properties:
        logins:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.BrokerLogin'
          title: logins
      title: FinishBrokerLoginResponse
      additionalProperties: false
    warder.v1.FinishDrillRequest:
      type: object
      properties:
        drill:
          title: drill
          $ref: '#/components/schemas/warder.v1.Drill'
        proof:
          type: string
          title: proof
          maxLength: 256
          format: byte
          description: The answer to the challenge. A caller that cannot answer sends none, so that the audit log records the failure.
      title: FinishDrillRequest
      required:
        - drill
      additionalProperties: false
    warder.v1.FinishDrillResponse:
      type: object
      properties:
        recovery:
          title: recovery
          $ref: '#/components/schemas/warder.v1.Recovery'
      title: FinishDrillResponse
      additionalProperties: false
    warder.v1.ForgetConsumersRequest:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        name:
          type: string
          title: name
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        consumer:
          type: string
          title: consumer
          minLength: 1
          description: |
            A consumer's ID, or an identity such as workload:shop/web for its unreported reads. Or "silent", "unknown", "failed"
             or "down", for all that block in this state.
            string.max_bytes = 160
      title: ForgetConsumersRequest
      additionalProperties: false
    warder.v1.ForgetConsumersResponse:
      type: object
      properties:
        forgotten:
          type: integer
          title: forgotten
        running:
          type: integer
          title: running
          description: So many of them were heard lately. If they are still running, they report again.
        warnings:
          type: array
          items:
            type: string
            deprecated: true
          title: warnings
          description: Always empty.
          deprecated: true
      title: ForgetConsumersResponse
      additionalProperties: false
    warder.v1.ForgetMissingReadsRequest:
      type: object
      properties:
        node:
          type: string
          title: node
          description: |
            Empty for the reads that a restore has lost.
            string.max_bytes = 63
      title: ForgetMissingReadsRequest
      additionalProperties: false
    warder.v1.ForgetMissingReadsResponse:
      type: object
      title: ForgetMissingReadsResponse
      additionalProperties: false
    warder.v1.GenerateDataKeyRequest:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        name:
          type: string
          title: name
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        associatedData:
          type: string
          title: associated_data
          maxLength: 65536
          format: byte
          description: As in EncryptRequest.
      title: GenerateDataKeyRequest
      additionalProperties: false
    warder.v1.GenerateDataKeyResponse:
      type: object
      properties:
        plaintext:
          type: string
          title: plaintext
          format: byte
          description: 32 random bytes. Use them, and do not store them.
        ciphertext:
          type: string
          title: ciphertext
          description: Store this beside the data. Decrypt returns the key.
        keyVersion:
          type: integer
          title: key_version
      title: GenerateDataKeyResponse
      additionalProperties: false
    warder.v1.GetAccountRequest:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
          description: The credential.
        name:
          type: string
          title: name
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        refresh:
          type: boolean
          title: refresh
          description: True if the node shall read the account from the broker first, unless the last reading is only seconds old.
        withLossHistory:
          type: boolean
          title: with_loss_history
          description: True if the response shall have loss_history.
        equityFor:
          title: equity_for
          description: If set, the node reads the equity that this bot can reach in the markets of its limits, and states its worst_case.
          $ref: '#/components/schemas/warder.v1.Principal'
      title: GetAccountRequest
      additionalProperties: false
    warder.v1.GetAccountResponse:
      type: object
      properties:
        readAt:
          title: read_at
          description: When the last reading of the account began. Absent if there was none.
          $ref: '#/components/schemas/google.protobuf.Timestamp'
        readingIntervalSeconds:
          type:
            - integer
            - string
          title: reading_interval_seconds
          format: int64
          description: The time between two readings while bots trade, in seconds.
        refreshError:
          type: string
          title: refresh_error
          description: Why the account could not be read again, if refresh was set.
        positions:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.AccountPosition'
          title: positions
          description: What counts against a position limit, for each symbol and side.
        coins:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.OwnCoins'
          title: coins
        loss:
          type: string
          title: loss
          description: The loss since loss_since; negative for a gain. Empty without a daily loss limit.
        lossSince:
          title: loss_since
          $ref: '#/components/schemas/google.protobuf.Timestamp'
        spotPositionsOfBots:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.AccountPosition'
          title: spot_positions_of_bots
          description: Each bot's part of the spot positions. A limit for one identity counts these, and all positions in other markets.
        lossHistory:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.LossSample'
          title: loss_history
          description: The first reading of each minute since loss_since, the oldest first. For the time before the node's start, one of each 5 minutes.
        drawdown:
          type: string
          title: drawdown
          description: The peak minus the result, and 0 above the peak. Empty if Warder does not count the result.
        result:
          type: string
          title: result
          description: The gains minus the losses of all days since Warder began to count. Transfers do not change it.
        peak:
          type: string
          title: peak
          description: The highest result at a midnight in UTC, since an operator last reset the peak.
        notices:
          type: array
          items:
            type: string
          title: notices
          description: 'For people: what has happened in the account without the bots, such as a split or a sale by hand, and the command that helps.'
        reviewGaps:
          type: array
          items:
            type: string
          title: review_gaps
          description: What the reviews of the account do not find within two minutes, in sentences for people.
        equity:
          title: equity
          description: 'With equity_for: that bot''s. Otherwise it is from the last reading, and absent unless a limit has max_equity.'
          $ref: '#/components/schemas/warder.v1.AccountEquity'
        worstCase:
          title: worst_case
          description: Set if the request has equity_for.
          $ref: '#/components/schemas/warder.v1.WorstCase'
        unassignedSymbols:
          type: array
          items:
            type: string
          title: unassigned_symbols
          description: The symbols that somebody has bought since a restored backup. The bots may have more coins there than Warder counts.
      title: GetAccountResponse
      additionalProperties: false
    warder.v1.GetAlertRequest:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        id:
          type: string
          title: id
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
      title: GetAlertRequest
      additionalProperties: false
    warder.v1.GetAlertResponse:
      type: object
      properties:
        alert:
          title: alert
          $ref: '#/components/schemas/warder.v1.Alert'
      title: GetAlertResponse
      additionalProperties: false
    warder.v1.GetAlertSettingsRequest:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
      title: GetAlertSettingsRequest
      additionalProperties: false
    warder.v1.GetAlertSettingsResponse:
      type: object
      properties:
        kinds:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.AlertKind'
          title: kinds
        rules:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.AlertRule'
          title: rules
        mutes:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.AlertMute'
          title: mutes
        decoys:
          type: array
          items:
            type: string
          title: decoys
          description: The names of the decoys. Only callers who may configure alerts get them.
      title: GetAlertSettingsResponse
      additionalProperties: false
    warder.v1.GetAllowanceRequest:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
          description: The credential.
        name:
          type: string
          title: name
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
      title: GetAllowanceRequest
      additionalProperties: false
    warder.v1.GetAllowanceResponse:
      type: object
      properties:
        credential:
          type: string
          title: credential
          description: As NAMESPACE/NAME.
        may:
          type: array
          items:
            type: string
          title: may
          description: The classes of requests that a policy could permit, such as "read", "trade" and "cancel".
        halts:
          type: array
          items:
            type: string
          title: halts
          description: The halts that apply to some or all orders of the caller, in sentences.
        limits:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.LimitAllowance'
          title: limits
          description: The enforced limits. An order must fit each of them.
        coins:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.OwnCoins'
          title: coins
          description: The spot coins that the caller may sell.
        approval:
          title: approval
          description: The caller's latest request for the approval of an entry.
          $ref: '#/components/schemas/warder.v1.Approval'
      title: GetAllowanceResponse
      additionalProperties: false
    warder.v1.GetApprovalRequest:
      type: object
      properties:
        hash:
          type: string
          title: hash
          pattern: ^[0-9a-f]{32}$
      title: GetApprovalRequest
      additionalProperties: false
    warder.v1.GetApprovalResponse:
      type: object
      properties:
        approval:
          title: approval
          $ref: '#/components/schemas/warder.v1.Approval'
        policyChanges:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.PolicyChange'
          title: policy_changes
          description: The policies that the request stores or deletes, for ReviewService.ReplayPolicies.
      title: GetApprovalResponse
      additionalProperties: false
    warder.v1.GetAuditCheckpointRequest:
      type: object
      properties:
        cosign:
          type: boolean
          title: cosign
          description: Ask the node's witnesses for new cosignatures first. That takes up to 5 seconds.
      title: GetAuditCheckpointRequest
      additionalProperties: false
    warder.v1.GetAuditCheckpointResponse:
      type: object
      properties:
        nodeId:
          type: string
          title: node_id
        checkpoint:
          type: string
          title: checkpoint
          format: byte
          description: 'A signed note (C2SP signed-note): origin, size and root hash, with the signature.'
        publicKey:
          type: string
          title: public_key
          format: byte
          description: The Ed25519 key that verifies the checkpoint, 32 bytes. Compare it with Member.audit_public_key.
        anchors:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.AuditAnchor'
          title: anchors
          description: This node's anchors in the replicated state, the newest last.
        firstIndex:
          type:
            - integer
            - string
          title: first_index
          format: int64
          description: The index of the log's first entry. The node's retention has deleted the earlier ones.
        startHashes:
          type: array
          items:
            type: string
            format: byte
          title: start_hashes
          description: The hashes of the complete subtrees that cover the deleted entries, the largest first.
        witnesses:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.AuditWitness'
          title: witnesses
          description: The last answer of each witness in the node's configuration.
      title: GetAuditCheckpointResponse
      additionalProperties: false
    warder.v1.GetBackupStatusRequest:
      type: object
      title: GetBackupStatusRequest
      additionalProperties: false
    warder.v1.GetBackupStatusResponse:
      type: object
      properties:
        schedule:
          title: schedule
          description: Absent if no backups are scheduled.
          $ref: '#/components/schemas/warder.v1.BackupSchedule'
        destination:
          type: string
          title: destination
          description: The destination of the node that answers; empty if it has none.
        verifiedId:
          type: string
          title: verified_id
          description: The newest backup that was verified, and when it was made.
        verifiedTime:
          title: verified_time
          $ref: '#/components/schemas/google.protobuf.Timestamp'
        warnings:
          type: array
          items:
            type: string
          title: warnings
        rehearsal:
          type: boolean
          title: rehearsal
          description: As in GetStatusResponse.
      title: GetBackupStatusResponse
      additionalProperties: false
    warder.v1.GetCredentialRequest:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        name:
          type: string
          title: name
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
      title: GetCredentialRequest
      additionalProperties: false
    warder.v1.GetCredentialResponse:
      type: object
      properties:
        credential:
          title: credential
          $ref: '#/components/schemas/warder.v1.Credential'
      title: GetCredentialResponse
      additionalProperties: false
    warder.v1.GetDebugDataRequest:
      type: object
      title: GetDebugDataRequest
      additionalProperties: false
    warder.v1.GetDebugDataResponse:
      type: object
      properties:
        build:
          type: string
          title: build
          format: byte
          description: The versions of Go and of all modules, and the build settings, as text.
        configuration:
          type: string
          title: configuration
          format: byte
          description: The configuration with its defaults, as YAML. Values that could be secret are replaced.
        metrics:
          type: string
          title: metrics
          format: byte
          description: The metrics in the text format of Prometheus; empty if the node belongs to no cluster.
        log:
          type: string
          title: log
          format: byte
          description: The newest log lines since the node started, at most 1 MiB.
        goroutines:
          type: string
          title: goroutines
          format: byte
          description: The stacks of all goroutines as text, without the arguments of functions.
        heapProfile:
          type: string
          title: heap_profile
          format: byte
          description: A heap profile for "go tool pprof". It says where memory was allocated, not what the memory contains.
      title: GetDebugDataResponse
      additionalProperties: false
    warder.v1.GetDeviceRequest:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        name:
          type: string
          title: name
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
      title: GetDeviceRequest
      additionalProperties: false
    warder.v1.GetDeviceResponse:
      type: object
      properties:
        device:
          title: device
          $ref: '#/components/schemas/warder.v1.Device'
      title: GetDeviceResponse
      additionalProperties: false
    warder.v1.GetEndpointKeyRequest:
      type: object
      title: GetEndpointKeyRequest
      additionalProperties: false
    warder.v1.GetEndpointKeyResponse:
      type: object
      properties:
        key:
          type: string
          title: key
          format: byte
          description: 32 bytes.
      title: GetEndpointKeyResponse
      additionalProperties: false
    warder.v1.GetExchangeProfileRequest:
      type: object
      properties:
        profile:
          type: string
          title: profile
          maxLength: 74
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*(@[a-z0-9]+)?$
          description: As in PutCredentialRequest.
      title: GetExchangeProfileRequest
      additionalProperties: false
    warder.v1.GetExchangeProfileResponse:
      type: object
      properties:
        profile:
          title: profile
          $ref: '#/components/schemas/warder.v1.ExchangeProfile'
        file:
          type: string
          title: file
      title: GetExchangeProfileResponse
      additionalProperties: false
    warder.v1.GetIdentityRequest:
      type: object
      properties:
        principal:
          title: principal
          $ref: '#/components/schemas/warder.v1.Principal'
      title: GetIdentityRequest
      required:
        - principal
      additionalProperties: false
    warder.v1.GetIdentityResponse:
      type: object
      properties:
        identity:
          title: identity
          $ref: '#/components/schemas/warder.v1.Identity'
      title: GetIdentityResponse
      additionalProperties: false
    warder.v1.GetInvitationRequest:
      type: object
      properties:
        token:
          type: string
          title: token
          maxLength: 128
      title: GetInvitationRequest
      additionalProperties: false
    warder.v1.GetInvitationResponse:
      type: object
      properties:
        principal:
          title: principal
          $ref: '#/components/schemas/warder.v1.Principal'
        trustDomain:
          type: string
          title: trust_domain
      title: GetInvitationResponse
      additionalProperties: false
    warder.v1.GetIssuerRequest:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        name:
          type: string
          title: name
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
      title: GetIssuerRequest
      additionalProperties: false
    warder.v1.GetIssuerResponse:
      type: object
      properties:
        issuer:
          title: issuer
          $ref: '#/components/schemas/warder.v1.Issuer'
        links:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.AccountLink'
          title: links
        refusals:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.RefusedProof'
          title: refusals
          description: For each check, the last proof that failed it since this node started.
        withoutProvider:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.OtherSignIn'
          title: without_provider
          description: 'For people: the enabled operators who can sign in without this provider.'
      title: GetIssuerResponse
      additionalProperties: false
    warder.v1.GetKeyRequest:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        name:
          type: string
          title: name
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
      title: GetKeyRequest
      additionalProperties: false
    warder.v1.GetKeyResponse:
      type: object
      properties:
        key:
          title: key
          $ref: '#/components/schemas/warder.v1.Key'
      title: GetKeyResponse
      additionalProperties: false
    warder.v1.GetLimitRequest:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
          description: The credential.
        name:
          type: string
          title: name
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        identity:
          title: identity
          description: As in TradingLimit.
          $ref: '#/components/schemas/warder.v1.Principal'
      title: GetLimitRequest
      additionalProperties: false
    warder.v1.GetLimitResponse:
      type: object
      properties:
        limit:
          title: limit
          $ref: '#/components/schemas/warder.v1.TradingLimit'
        notLimited:
          type: array
          items:
            type: string
          title: not_limited
          description: The important things that this limit leaves open, in words for people. An identity's limit is judged with the credential's.
      title: GetLimitResponse
      additionalProperties: false
    warder.v1.GetNodeExposureRequest:
      type: object
      properties:
        nodeId:
          type: string
          title: node_id
          maxLength: 63
          description: A node that was removed within 400 days. Without it, the responses only describe the kinds.
      title: GetNodeExposureRequest
      additionalProperties: false
    warder.v1.GetNodeExposureResponse:
      type: object
      properties:
        kind:
          title: kind
          $ref: '#/components/schemas/warder.v1.KeyKind'
        keys:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.ExposedKey'
          title: keys
        removedAt:
          title: removed_at
          $ref: '#/components/schemas/google.protobuf.Timestamp'
      title: GetNodeExposureResponse
      additionalProperties: false
    warder.v1.GetPolicyRequest:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        name:
          type: string
          title: name
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
      title: GetPolicyRequest
      additionalProperties: false
    warder.v1.GetPolicyResponse:
      type: object
      properties:
        policy:
          title: policy
          $ref: '#/components/schemas/warder.v1.Policy'
      title: GetPolicyResponse
      additionalProperties: false
    warder.v1.GetPolicySchemaRequest:
      type: object
      title: GetPolicySchemaRequest
      additionalProperties: false
    warder.v1.GetPolicySchemaResponse:
      type: object
      properties:
        cedar:
          type: string
          title: cedar
          description: The schema in Cedar's syntax, with comments.
      title: GetPolicySchemaResponse
      additionalProperties: false
    warder.v1.GetRecoveryRequest:
      type: object
      title: GetRecoveryRequest
      additionalProperties: false
    warder.v1.GetRecoveryResponse:
      type: object
      properties:
        recovery:
          title: recovery
          description: Not set if recovery is not set up.
          $ref: '#/components/schemas/warder.v1.Recovery'
      title: GetRecoveryResponse
      additionalProperties: false
    warder.v1.GetRecoveryWindowRequest:
      type: object
      title: GetRecoveryWindowRequest
      additionalProperties: false
    warder.v1.GetRecoveryWindowResponse:
      type: object
      properties:
        window:
          title: window
          description: 0 means that nothing is kept.
          $ref: '#/components/schemas/google.protobuf.Duration'
      title: GetRecoveryWindowResponse
      additionalProperties: false
    warder.v1.GetResultsRequest:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
          description: The credential.
        name:
          type: string
          title: name
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
      title: GetResultsRequest
      additionalProperties: false
    warder.v1.GetResultsResponse:
      type: object
      properties:
        days:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.DailyResult'
          title: days
          description: The oldest first. A day without readings is absent.
        equity:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.EquityPoint'
          title: equity
          description: 'The oldest first: one for each 5 minutes of today and yesterday, for each hour of the week before, and for each 6 hours before that.'
        notRecorded:
          type: string
          title: not_recorded
          description: 'For people: why Warder records nothing at present. Empty if it does.'
      title: GetResultsResponse
      additionalProperties: false
    warder.v1.GetRotationRequest:
      type: object
      properties:
        rotationId:
          type: string
          title: rotation_id
          maxLength: 64
          description: Empty means the latest rotation.
        kind:
          title: kind
          description: |-
            ROTATION_KIND_AUTHORITY asks for the latest rotation of the authority. Any other value asks for the latest rotation of the
             root keys or the data key.
          $ref: '#/components/schemas/warder.v1.RotationKind'
      title: GetRotationRequest
      additionalProperties: false
    warder.v1.GetRotationResponse:
      type: object
      properties:
        rotation:
          title: rotation
          $ref: '#/components/schemas/warder.v1.RotationStatus'
      title: GetRotationResponse
      additionalProperties: false
    warder.v1.GetRotationStatusRequest:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
          description: 'Optional: only this namespace.'
      title: GetRotationStatusRequest
      additionalProperties: false
    warder.v1.GetRotationStatusResponse:
      type: object
      properties:
        exchangeKeys:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.ExchangeKey'
          title: exchange_keys
        schedules:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.KeySchedule'
          title: schedules
        oldVersionReaders:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.OldVersionReader'
          title: old_version_readers
        omitted:
          type: integer
          title: omitted
          description: The number of entries that did not fit into their lists, except consumers.
        consumers:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.Consumer'
          title: consumers
          description: The programs that report their use, and all other readers of old versions.
        omittedConsumers:
          type: integer
          title: omitted_consumers
        doubts:
          type: array
          items:
            type: string
          title: doubts
          description: Why consumers and readers may be missing, each with the next step.
        sources:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.Source'
          title: sources
        databaseSchedules:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.KeySchedule'
          title: database_schedules
          description: For the passwords of databases' administrators.
        expiringSecrets:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.ExpiringSecret'
          title: expiring_secrets
          description: The earliest comes first.
      title: GetRotationStatusResponse
      additionalProperties: false
      description: Each list has at most 1,000 entries. Those that are due or have failed come first.
    warder.v1.GetSecretHistoryRequest:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        name:
          type: string
          title: name
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
      title: GetSecretHistoryRequest
      additionalProperties: false
    warder.v1.GetSecretHistoryResponse:
      type: object
      properties:
        credential:
          title: credential
          description: Without its versions. Absent if the secret is deleted.
          $ref: '#/components/schemas/warder.v1.Credential'
        versions:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.SecretVersion'
          title: versions
          description: The newest first.
        callerActions:
          type: array
          items:
            type: string
          title: caller_actions
          description: |-
            Those of credential.read, .reveal, .rotate, .delete and .restore that the policies may permit the caller on this secret, perhaps
             after further steps. Empty from a node before release 0.10.0.
      title: GetSecretHistoryResponse
      additionalProperties: false
    warder.v1.GetSourceRequest:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        name:
          type: string
          title: name
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
      title: GetSourceRequest
      additionalProperties: false
    warder.v1.GetSourceResponse:
      type: object
      properties:
        source:
          title: source
          $ref: '#/components/schemas/warder.v1.Source'
      title: GetSourceResponse
      additionalProperties: false
    warder.v1.GetStatusRequest:
      type: object
      title: GetStatusRequest
      additionalProperties: false
    warder.v1.GetStatusResponse:
      type: object
      properties:
        nodeId:
          type: string
          title: node_id
        clusterId:
          type: string
          title: cluster_id
        clusterName:
          type: string
          title: cluster_name
        trustDomain:
          type: string
          title: trust_domain
        version:
          type: string
          title: version
        initialised:
          type: boolean
          title: initialised
        sealed:
          type: boolean
          title: sealed
        role:
          title: role
          $ref: '#/components/schemas/warder.v1.NodeRole'
        leaderId:
          type: string
          title: leader_id
          description: The leader's node id; empty if the cluster has no leader.
        members:
          type: integer
          title: members
        appliedIndex:
          type:
            - integer
            - string
          title: applied_index
          format: int64
        staleness:
          title: staleness
          description: |-
            The time since a leader last confirmed that the node was up to date. Absent if that has not happened since the node
             started.
          $ref: '#/components/schemas/google.protobuf.Duration'
        hsm:
          title: hsm
          $ref: '#/components/schemas/warder.v1.HsmStatus'
        keyring:
          title: keyring
          $ref: '#/components/schemas/warder.v1.KeyringStatus'
        auditMode:
          title: audit_mode
          $ref: '#/components/schemas/warder.v1.AuditMode'
        devMode:
          type: boolean
          title: dev_mode
          description: True for a development node, which keeps its keys in plain files. Do not use it in production.
        startedAt:
          title: started_at
          $ref: '#/components/schemas/google.protobuf.Timestamp'
        now:
          title: now
          $ref: '#/components/schemas/google.protobuf.Timestamp'
        problems:
          type: array
          items:
            type: string
          title: problems
          description: The reasons why the node cannot serve requests; empty if it can.
        commitment:
          type: string
          title: commitment
          format: byte
          description: The same value as in InitClusterResponse; empty if the node belongs to no cluster.
        stateIndex:
          type:
            - integer
            - string
          title: state_index
          format: int64
          description: |-
            The index of the last log entry that the node applied, and the hash (32 bytes) of the whole state after that entry.
             If two nodes have different hashes at the same index, the state of one of them is wrong.
        stateHash:
          type: string
          title: state_hash
          format: byte
        endingCertificates:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.EndingCertificate'
          title: ending_certificates
          description: |-
            Identities whose newest certificate expires soon or expired recently, sorted by expiry time. The list has only
             identities that the caller may list, and at most 20.
        moreEndingCertificates:
          type: integer
          title: more_ending_certificates
          description: The number of such identities that did not fit into ending_certificates.
        recoveredOperators:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.RecoveredOperator'
          title: recovered_operators
          description: |-
            Operators that got a certificate over a node's local socket in the last 30 days, the latest first, at most 20.
             Empty for callers who may not list the identities of the namespace system.
        warnings:
          type: array
          items:
            type: string
          title: warnings
          description: Problems that do not stop the node from serving requests, but that an operator should fix.
        halts:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.Halt'
          title: halts
          description: The halts that concern the caller's namespace, at most 20.
        brokers:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.BrokerStatus'
          title: brokers
          description: The brokers that the node has sent requests to since it started, sorted by host.
        recovery:
          title: recovery
          description: Not set if recovery is not set up, the node is sealed, or the caller lacks the permission cluster.read.
          $ref: '#/components/schemas/warder.v1.Recovery'
        bots:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.BotStatus'
          title: bots
          description: The bots whose limits the caller may list, those that need attention first, at most 20. Empty while the node is out of date.
        moreBots:
          type: integer
          title: more_bots
          description: The number of such bots that did not fit.
        local:
          title: local
          description: Set only on the local unix socket.
          $ref: '#/components/schemas/warder.v1.LocalStatus'
        tradingUnused:
          type: boolean
          title: trading_unused
          description: True if the node is up to date, and the cluster has neither a halt nor a credential that bots can use.
        productsOff:
          type: array
          items:
            type: string
          title: products_off
          description: 'The products that are turned off: "trading" and "devices".'
        listedWarnings:
          type: array
          items:
            type: string
          title: listed_warnings
          description: 'Those of the warnings that a list of their own shows too: open alerts, and secrets that expire.'
        rehearsal:
          type: boolean
          title: rehearsal
          description: The cluster is a copy that was restored as a rehearsal. It connects only to its peers and its seal, and stores no backups.
      title: GetStatusResponse
      additionalProperties: false
    warder.v1.GetUpgradeStatusRequest:
      type: object
      title: GetUpgradeStatusRequest
      additionalProperties: false
    warder.v1.GetUpgradeStatusResponse:
      type: object
      properties:
        nodes:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.NodeBuild'
          title: nodes
        features:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.ClusterFeature'
          title: features
        hold:
          type: string
          title: hold
          description: The release at which the formats are held; empty if there is no hold.
        refusedRequests:
          type: array
          items:
            type: string
          title: refused_requests
          description: Describes requests of the last 30 days that the feature of release 0.10.0 would refuse. The feature waits while there are any.
        searchingNodes:
          type: array
          items:
            type: string
          title: searching_nodes
          description: The nodes that are still searching their audit logs for such requests. The feature waits for them too.
      title: GetUpgradeStatusResponse
      additionalProperties: false
    warder.v1.GetVaultSecretRequest:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        name:
          type: string
          title: name
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        vaultPath:
          type: string
          title: vault_path
          description: |
            Such as "secret/prod/db". If it is empty, the credential must exist, and may have any path or none.
            string.max_bytes = 4096
      title: GetVaultSecretRequest
      additionalProperties: false
    warder.v1.GetVaultSecretResponse:
      type: object
      properties:
        versions:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.VaultVersion'
          title: versions
          description: The oldest first. The last one is the current version. Empty if the path has only metadata.
        labels:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.VaultLabel'
          title: labels
        casRequired:
          type: boolean
          title: cas_required
          description: Each write must name the version that it replaces.
        createdAt:
          title: created_at
          $ref: '#/components/schemas/google.protobuf.Timestamp'
      title: GetVaultSecretResponse
      additionalProperties: false
    warder.v1.Grant:
      type: object
      properties:
        actions:
          type: array
          items:
            type: string
            maxLength: 63
            pattern: ^[a-z]+(-[a-z]+)*[.][a-z]+(-[a-z]+)*$
          title: actions
          maxItems: 16
          minItems: 1
          uniqueItems: true
          description: For example "credential.sign".
        resource:
          title: resource
          $ref: '#/components/schemas/warder.v1.Resource'
      title: Grant
      required:
        - resource
      additionalProperties: false
      description: Grant allows some actions on one resource (RFC 9396).
    warder.v1.GroupMapping:
      type: object
      properties:
        from:
          type: string
          title: from
          description: |
            The provider's group, exactly as the claim has it.
            string.max_bytes = 255
        to:
          type: string
          title: to
          maxLength: 127
          description: Warder's group as "namespace/name". The namespace cannot be "system".
      title: GroupMapping
      additionalProperties: false
      description: GroupMapping gives a group to the sessions of the people who are in one of the provider's groups.
    warder.v1.Halt:
      type: object
      properties:
        scope:
          title: scope
          $ref: '#/components/schemas/warder.v1.HaltScope'
        reduceOnly:
          type: boolean
          title: reduce_only
          description: True if orders that can only reduce a position are still allowed.
        reason:
          type: string
          title: reason
        haltedBy:
          title: halted_by
          $ref: '#/components/schemas/warder.v1.Principal'
        haltedAt:
          title: halted_at
          $ref: '#/components/schemas/google.protobuf.Timestamp'
        byLossLimit:
          type: boolean
          title: by_loss_limit
          description: True if the credential's daily loss limit or its maximum drawdown was reached. After a resume, the day's loss is counted anew.
        byAlert:
          type: string
          title: by_alert
          description: The ID of the alert to which the halt is the response, or empty.
        onlyThisNode:
          type: boolean
          title: only_this_node
          description: True if root has stored the halt on a node without quorum, and the other nodes do not have it yet.
        byDrawdown:
          type: boolean
          title: by_drawdown
          description: 'With by_loss_limit: true if the maximum drawdown was reached. Only a resume with reset_peak counts the drawdown anew.'
      title: Halt
      additionalProperties: false
    warder.v1.HaltScope:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
          description: The namespace of the credentials.
        credential:
          type: string
          title: credential
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
          description: The name of one credential. It needs a namespace.
        broker:
          type: string
          title: broker
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
          description: The name of a broker's profile, for example "binance".
        symbol:
          type: string
          title: symbol
          description: |
            A symbol in the notation of any broker. BTC-USDT also matches btc_usdt, and the futures of that pair. It cannot be a list.
            string.max_bytes = 64
        identity:
          title: identity
          description: Whose requests the halt applies to.
          $ref: '#/components/schemas/warder.v1.Principal'
      title: HaltScope
      additionalProperties: false
      description: HaltScope says what a halt applies to. Empty fields match everything.
    warder.v1.HaltTradingRequest:
      type: object
      properties:
        scope:
          title: scope
          description: Absent for all trading.
          $ref: '#/components/schemas/warder.v1.HaltScope'
        reduceOnly:
          type: boolean
          title: reduce_only
          description: Allow orders that can only reduce a position. The broker's profile must be able to tell.
        reason:
          type: string
          title: reason
          description: |
            Why trading is halted, in any language. It is stored as one line of at most 500 bytes. Callers whose orders are refused see it.
            string.max_bytes = 262144
      title: HaltTradingRequest
      additionalProperties: false
    warder.v1.HaltTradingResponse:
      type: object
      properties:
        halt:
          title: halt
          $ref: '#/components/schemas/warder.v1.Halt'
        credentials:
          type: array
          items:
            type: string
          title: credentials
          description: The credentials that the halt applies to at present, as NAMESPACE/NAME, sorted.
        symbols:
          type: array
          items:
            type: string
          title: symbols
          description: The symbols that the scope's symbol was found to match, as limits and brokers write them. There can be more.
        warnings:
          type: array
          items:
            type: string
          title: warnings
          description: What the caller may not expect, in sentences for people.
      title: HaltTradingResponse
      additionalProperties: false
    warder.v1.HeldSecret:
      type: object
      properties:
        name:
          type: string
          title: name
          description: |
            As namespace/name.
            string.max_bytes = 127
        tag:
          type: string
          title: tag
          maxLength: 64
          format: byte
          description: From RevealCredentialResponse.
        pending:
          type: boolean
          title: pending
          description: 'In a report: the program has not taken any version from this consumer yet, or is trying a later one.'
        copies:
          type: array
          items:
            type: string
            description: |
              string.max_bytes = 64
          title: copies
          maxItems: 256
          description: |-
            In a report: identifies the places where the consumer keeps this version for other programs. Only a consumer with
             all of them takes the secret over.
        dependents:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.Dependent'
          title: dependents
          maxItems: 256
          description: 'In a report: the programs that read those copies.'
        detail:
          type: string
          title: detail
          description: |
            In a report: why the consumer cannot verify that its program has this version. It must contain no secret. Without
             pending, it says why the program cannot take the active version.
            string.max_bytes = 255
        fields:
          type: array
          items:
            type: string
            maxLength: 63
          title: fields
          maxItems: 500
          description: 'In a report: the fields that the program uses. None means all. Commands refuse to remove one of them.'
      title: HeldSecret
      additionalProperties: false
      description: HeldSecret is a version that a read has returned to the caller.
    warder.v1.HsmStatus:
      type: object
      properties:
        module:
          type: string
          title: module
        tokenLabel:
          type: string
          title: token_label
        serial:
          type: string
          title: serial
        oaepHash:
          title: oaep_hash
          $ref: '#/components/schemas/warder.v1.OaepHash'
        software:
          type: boolean
          title: software
          description: True if the keys are in files instead of an HSM. Do not use such a node in production.
        healthy:
          type: boolean
          title: healthy
        custodyCapable:
          type: boolean
          title: custody_capable
          description: True if the HSM can hold device keys (custody hsm).
        rootKeyFingerprint:
          type: string
          title: root_key_fingerprint
          description: SHA-256 of the root key's SubjectPublicKeyInfo, as "sha256:" and hex.
        detail:
          type: string
          title: detail
        nodeKeyFingerprint:
          type: string
          title: node_key_fingerprint
          description: SHA-256 of the node key's SubjectPublicKeyInfo, as "sha256:" and hex. An operator needs it to create a join token.
        sealType:
          type: string
          title: seal_type
          description: How the node decrypts the keyring, such as "pkcs11-oaep-sha256" or "aws-kms".
        rootKeyBits:
          type: integer
          title: root_key_bits
          description: The size of the node's root key. Until the node has opened the keyring, the size of the keys that it generates.
        credentials:
          type: string
          title: credentials
          description: Whose credentials the node uses at a cloud's key service, and where it has found them. It contains no secret.
        awaitsKey:
          type: boolean
          title: awaits_key
          description: True while the node waits until a cloud has made its new node key usable. That can take minutes.
      title: HsmStatus
      additionalProperties: false
      description: HsmStatus describes the node's own hardware security module.
    warder.v1.HttpHeader:
      type: object
      properties:
        name:
          type: string
          title: name
          maxLength: 128
          pattern: ^[!#$%&'*+.^_`|~0-9A-Za-z-]+$
          description: A token as in RFC 9110, section 5.6.2.
        value:
          type: string
          title: value
          maxLength: 8192
          pattern: ^[\t\x20-\x7e]*$
      title: HttpHeader
      additionalProperties: false
      description: HttpHeader is one header. Several headers may have the same name.
    warder.v1.HttpMethod:
      type: string
      title: HttpMethod
      enum:
        - HTTP_METHOD_UNSPECIFIED
        - HTTP_METHOD_GET
        - HTTP_METHOD_POST
        - HTTP_METHOD_PUT
        - HTTP_METHOD_PATCH
        - HTTP_METHOD_DELETE
    warder.v1.HttpRequest:
      type: object
      properties:
        method:
          not:
            enum:
              - HTTP_METHOD_UNSPECIFIED
          title: method
          $ref: '#/components/schemas/warder.v1.HttpMethod'
        url:
          type: string
          title: url
          description: |
            string.max_bytes = 16384
            string.prefix = "https://"
        headers:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.HttpHeader'
          title: headers
          maxItems: 64
        body:
          type: string
          title: body
          maxLength: 262144
          format: byte
      title: HttpRequest
      additionalProperties: false
      description: HttpRequest is a request to a broker, exactly as it is sent.
    warder.v1.Identity:
      type: object
      properties:
        principal:
          title: principal
          $ref: '#/components/schemas/warder.v1.Principal'
        groups:
          type: array
          items:
            type: string
          title: groups
        state:
          title: state
          $ref: '#/components/schemas/warder.v1.IdentityState'
        epoch:
          type:
            - integer
            - string
          title: epoch
          format: int64
          description: The number of times that the identity was revoked, plus one. Tokens from an earlier epoch are invalid.
        keyFingerprints:
          type: array
          items:
            type: string
          title: key_fingerprints
          description: SHA-256 of the SubjectPublicKeyInfo of each registered key, as "sha256:" and hex.
        createdAt:
          title: created_at
          $ref: '#/components/schemas/google.protobuf.Timestamp'
        revision:
          type:
            - integer
            - string
          title: revision
          format: int64
        spiffeId:
          type: string
          title: spiffe_id
          description: spiffe://<trust domain>/ns/<namespace>/<kind>/<name>
        certificateNotAfter:
          title: certificate_not_after
          description: When the identity's newest certificate expires; absent if the identity has no certificate.
          $ref: '#/components/schemas/google.protobuf.Timestamp'
        createdByIssuer:
          type: string
          title: created_by_issuer
          description: The issuer that has created the operator at its first sign-in, as "namespace/name"; empty for a registered identity.
        providerOnly:
          type: boolean
          title: provider_only
          description: The operator signs in only at an identity provider.
        lastMappedGroups:
          type: array
          items:
            type: string
          title: last_mapped_groups
          description: The groups of the last sign-in at an identity provider, as "namespace/name". Each session has its own.
        pruned:
          type: boolean
          title: pruned
          description: The workload is disabled only because its file was missing, so a plan may enable it.
      title: Identity
      additionalProperties: false
    warder.v1.IdentityState:
      type: string
      title: IdentityState
      enum:
        - IDENTITY_STATE_UNSPECIFIED
        - IDENTITY_STATE_ACTIVE
        - IDENTITY_STATE_DISABLED
    warder.v1.ImageScheme:
      type: string
      title: ImageScheme
      enum:
        - IMAGE_SCHEME_UNSPECIFIED
        - IMAGE_SCHEME_SHA384
        - IMAGE_SCHEME_SHA512
        - IMAGE_SCHEME_PURE
      description: ImageScheme says what the boot loader verifies.
    warder.v1.ImportDevicesRequest:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        entries:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.DeviceEntry'
          title: entries
          maxItems: 200
          minItems: 1
        dryRun:
          type: boolean
          title: dry_run
          description: Change nothing.
      title: ImportDevicesRequest
      additionalProperties: false
    warder.v1.ImportDevicesResponse:
      type: object
      properties:
        results:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.ImportedDevice'
          title: results
          description: One for each entry, in their order.
      title: ImportDevicesResponse
      additionalProperties: false
    warder.v1.ImportOutcome:
      type: string
      title: ImportOutcome
      enum:
        - IMPORT_OUTCOME_UNSPECIFIED
        - IMPORT_OUTCOME_CREATED
        - IMPORT_OUTCOME_UPDATED
        - IMPORT_OUTCOME_UNCHANGED
        - IMPORT_OUTCOME_REFUSED
    warder.v1.ImportedDevice:
      type: object
      properties:
        name:
          type: string
          title: name
        outcome:
          title: outcome
          $ref: '#/components/schemas/warder.v1.ImportOutcome'
        problem:
          type: string
          title: problem
          description: Why the entry was refused.
      title: ImportedDevice
      additionalProperties: false
    warder.v1.ImportedKeyVersion:
      type: object
      properties:
        number:
          type: integer
          title: number
          maximum: 1000000000
          minimum: 1
        key:
          type: string
          title: key
          maxLength: 32
          minLength: 32
          format: byte
      title: ImportedKeyVersion
      additionalProperties: false
    warder.v1.InitClusterRequest:
      type: object
      properties:
        clusterName:
          type: string
          title: cluster_name
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        trustDomain:
          type: string
          title: trust_domain
          maxLength: 255
          pattern: ^[a-z0-9]([a-z0-9._-]*[a-z0-9])?$
          description: 'The SPIFFE trust domain: lower-case letters, digits, dots, dashes and underscores (SPIFFE-ID, section 2.1).'
        operatorNamespace:
          type: string
          title: operator_namespace
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
          description: The namespace and the name of the first operator.
        operatorName:
          type: string
          title: operator_name
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        operatorCsr:
          type: string
          title: operator_csr
          maxLength: 8192
          minLength: 64
          format: byte
          description: The operator's certificate request (PKCS#10, DER). Only its key is used.
        productsOff:
          type: array
          items:
            type: string
            maxLength: 63
          title: products_off
          maxItems: 8
          description: 'The products that the cluster starts without: "trading" and "devices".'
      title: InitClusterRequest
      additionalProperties: false
    warder.v1.InitClusterResponse:
      type: object
      properties:
        clusterId:
          type: string
          title: cluster_id
        caCertificatePem:
          type: string
          title: ca_certificate_pem
        operatorCertificatePem:
          type: string
          title: operator_certificate_pem
        commitment:
          type: string
          title: commitment
          format: byte
          description: A fingerprint of the cluster's keyring, 32 bytes. It never changes. Save it, and compare it when a node joins.
        endpoint:
          type: string
          title: endpoint
          description: The address at which callers reach this node, as https://host:port.
      title: InitClusterResponse
      additionalProperties: false
    warder.v1.InspectBotRequest:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
          description: The credential.
        name:
          type: string
          title: name
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        identity:
          title: identity
          description: The bot. It must be in the credential's namespace.
          $ref: '#/components/schemas/warder.v1.Principal'
      title: InspectBotRequest
      required:
        - identity
      additionalProperties: false
    warder.v1.InspectBotResponse:
      type: object
      properties:
        classes:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.EndpointClass'
          title: classes
          description: The classes of requests that a policy could permit the bot, with a lease or as signed requests.
        mayReveal:
          type: boolean
          title: may_reveal
          description: True if a policy could permit the bot to read the key itself.
        otherCredentials:
          type: array
          items:
            type: string
          title: other_credentials
          description: The other credentials of the namespace that a policy could permit the bot to use, as namespace/name.
        otherUsers:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.Principal'
          title: other_users
          description: |-
            The other identities of this namespace and of system that a policy could permit to use the credential. Its administrators are left out,
             and so are disabled identities without a certificate.
        sameKey:
          type: array
          items:
            type: string
          title: same_key
          description: The other credentials with the same API key, as namespace/name. One that the caller may not read is "".
        halts:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.Halt'
          title: halts
          description: The halts that apply to some or all orders of the bot.
        controls:
          type: array
          items:
            type: string
          title: controls
          description: |-
            Those of these flags of "warder limit set" that work at the broker in the bot's markets: --max-position, --max-daily-loss,
             --max-drawdown, --max-equity, --max-price-deviation, --max-leverage, --markets, --no-borrowing.
        takesStakes:
          type: boolean
          title: takes_stakes
          description: See Broker.takes_stakes.
        mayUseRealMoney:
          type: boolean
          title: may_use_real_money
          description: 'With takes_stakes: true if a policy could permit the bot to trade in a real account.'
        nodes:
          type: integer
          title: nodes
          description: The number of the cluster's nodes. Each of them can pass sales without quorum.
        ownersCoins:
          title: owners_coins
          $ref: '#/components/schemas/warder.v1.OwnersCoinsAtRisk'
        bounds:
          title: bounds
          $ref: '#/components/schemas/warder.v1.BotBounds'
      title: InspectBotResponse
      additionalProperties: false
    warder.v1.InspectTokenRequest:
      type: object
      properties:
        token:
          type: string
          title: token
          minLength: 16
          description: |
            string.max_bytes = 16384
      title: InspectTokenRequest
      additionalProperties: false
    warder.v1.InspectTokenResponse:
      type: object
      properties:
        id:
          type: string
          title: id
        principal:
          title: principal
          $ref: '#/components/schemas/warder.v1.Principal'
        grants:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.Grant'
          title: grants
        issuedAt:
          title: issued_at
          $ref: '#/components/schemas/google.protobuf.Timestamp'
        expiresAt:
          title: expires_at
          $ref: '#/components/schemas/google.protobuf.Timestamp'
        maxUses:
          type: integer
          title: max_uses
        epoch:
          type:
            - integer
            - string
          title: epoch
          format: int64
        certificateSha256:
          type: string
          title: certificate_sha256
          format: byte
          description: SHA-256 of the certificate that the token is bound to (RFC 8705, section 3.1).
        active:
          type: boolean
          title: active
          description: True if the token is valid now for the holder of that certificate.
        inactiveReason:
          title: inactive_reason
          description: Why the token is not valid; unspecified if active is true.
          $ref: '#/components/schemas/warder.v1.Reason'
      title: InspectTokenResponse
      additionalProperties: false
    warder.v1.InstallDeviceCARequest:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        name:
          type: string
          title: name
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        chainPem:
          type: string
          title: chain_pem
          description: |
            The CA's certificate and its issuers up to the root, in any order.
            string.max_bytes = 65536
      title: InstallDeviceCARequest
      additionalProperties: false
    warder.v1.InstallDeviceCAResponse:
      type: object
      properties:
        ca:
          title: ca
          $ref: '#/components/schemas/warder.v1.DeviceCA'
        warnings:
          type: array
          items:
            type: string
            deprecated: true
          title: warnings
          description: Always empty.
          deprecated: true
      title: InstallDeviceCAResponse
      additionalProperties: false
    warder.v1.IssueCertificateRequest:
      type: object
      properties:
        principal:
          title: principal
          $ref: '#/components/schemas/warder.v1.Principal'
        csr:
          type: string
          title: csr
          maxLength: 8192
          minLength: 64
          format: byte
          description: A certificate request (PKCS#10, DER). The server checks its signature and uses only its key.
        ttl:
          title: ttl
          description: |
            The validity period of the certificate; absent means the server's default.
            duration.gte = 1m0s
            duration.gte_lt = 1m0s
            duration.gte_lt_exclusive = 1m0s
            duration.gte_lte = 1m0s
            duration.gte_lte_exclusive = 1m0s
            duration.lte = 8784h0m0s
          $ref: '#/components/schemas/google.protobuf.Duration'
      title: IssueCertificateRequest
      required:
        - principal
      additionalProperties: false
    warder.v1.IssueCertificateResponse:
      type: object
      properties:
        certificate:
          title: certificate
          $ref: '#/components/schemas/warder.v1.Certificate'
      title: IssueCertificateResponse
      additionalProperties: false
    warder.v1.IssueDelegatedTokenRequest:
      type: object
      properties:
        csr:
          type: string
          title: csr
          maxLength: 8192
          minLength: 64
          format: byte
          description: A certificate request (PKCS#10, DER) for a P-256 or Ed25519 key. Its signature proves that the caller has the key.
        purpose:
          not:
            enum:
              - KEY_PURPOSE_UNSPECIFIED
          title: purpose
          $ref: '#/components/schemas/warder.v1.KeyPurpose'
        ttl:
          title: ttl
          description: |
            A minute to 30 days.
            duration.gte = 1m0s
            duration.gte_lt = 1m0s
            duration.gte_lt_exclusive = 1m0s
            duration.gte_lte = 1m0s
            duration.gte_lte_exclusive = 1m0s
            duration.lte = 720h0m0s
          $ref: '#/components/schemas/google.protobuf.Duration'
        format:
          not:
            enum:
              - DELEGATED_TOKEN_FORMAT_UNSPECIFIED
          title: format
          $ref: '#/components/schemas/warder.v1.DelegatedTokenFormat'
        maxUses:
          type: integer
          title: max_uses
          description: How many signatures a verifier accepts; 0 means any number.
      title: IssueDelegatedTokenRequest
      required:
        - ttl
      additionalProperties: false
    warder.v1.IssueDelegatedTokenResponse:
      type: object
      properties:
        token:
          type: string
          title: token
          description: A JWT, or a CWT in base64url without padding.
        id:
          type: string
          title: id
          description: TokenService.RevokeToken accepts it.
        expiresAt:
          title: expires_at
          $ref: '#/components/schemas/google.protobuf.Timestamp'
      title: IssueDelegatedTokenResponse
      additionalProperties: false
    warder.v1.IssueOperatorCertificateRequest:
      type: object
      properties:
        name:
          type: string
          title: name
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
          description: The operator's name in the namespace system. If no such operator is registered, one is created in the group admins.
        csr:
          type: string
          title: csr
          maxLength: 8192
          minLength: 64
          format: byte
          description: A certificate request (PKCS#10, DER). The server checks its signature and uses only its key.
      title: IssueOperatorCertificateRequest
      additionalProperties: false
    warder.v1.IssueOperatorCertificateResponse:
      type: object
      properties:
        identity:
          title: identity
          $ref: '#/components/schemas/warder.v1.Identity'
        certificate:
          title: certificate
          $ref: '#/components/schemas/warder.v1.Certificate'
        endpoints:
          type: array
          items:
            type: string
          title: endpoints
          description: The addresses at which callers reach the cluster's nodes, each as https://host:port.
      title: IssueOperatorCertificateResponse
      additionalProperties: false
    warder.v1.IssueServiceCertificateRequest:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        name:
          type: string
          title: name
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
          description: The profile.
        publicKey:
          type: string
          title: public_key
          maxLength: 4096
          format: byte
          description: 'A SubjectPublicKeyInfo in DER: EC P-256 or P-384, Ed25519, or RSA with 2048 to 4096 bits.'
        commonName:
          type: string
          title: common_name
          description: |
            A DNS name, a wildcard or an IP address. Most verifiers ignore it, so repeat it below. The request needs at least one name.
            string.max_bytes = 128
        dnsNames:
          type: array
          items:
            type: string
            description: |
              string.max_bytes = 128
          title: dns_names
          maxItems: 64
          description: DNS names and wildcards.
        ipAddresses:
          type: array
          items:
            type: string
            description: |
              string.max_bytes = 64
          title: ip_addresses
          maxItems: 16
        lifetime:
          title: lifetime
          description: |
            If it is absent or 0, the profile decides. A certificate never outlives its CA's chain.
            duration.gte = 0s
            duration.gte_lt = 0s
            duration.gte_lt_exclusive = 0s
            duration.gte_lte = 0s
            duration.gte_lte_exclusive = 0s
            duration.lte = 878400h0m0s
          $ref: '#/components/schemas/google.protobuf.Duration'
        mayShorten:
          type: boolean
          title: may_shorten
          description: Shorten a lifetime that the profile does not allow, instead of refusing it.
      title: IssueServiceCertificateRequest
      additionalProperties: false
    warder.v1.IssueServiceCertificateResponse:
      type: object
      properties:
        certificate:
          title: certificate
          $ref: '#/components/schemas/warder.v1.ServiceCertificate'
        chain:
          type: array
          items:
            type: string
            format: byte
          title: chain
          description: The certificate, followed by its issuers including the root, each in DER.
        warnings:
          type: array
          items:
            type: string
          title: warnings
          description: 'For people: the lifetime is shorter than requested.'
      title: IssueServiceCertificateResponse
      additionalProperties: false
    warder.v1.IssueTokenRequest:
      type: object
      properties:
        grants:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.Grant'
          title: grants
          maxItems: 16
          minItems: 1
        ttl:
          title: ttl
          description: |
            The lifetime of the token, 5 seconds to an hour.
            duration.gte = 5s
            duration.gte_lt = 5s
            duration.gte_lt_exclusive = 5s
            duration.gte_lte = 5s
            duration.gte_lte_exclusive = 5s
            duration.lte = 1h0m0s
          $ref: '#/components/schemas/google.protobuf.Duration'
        maxUses:
          type: integer
          title: max_uses
          maximum: 1000000
          description: How often the token may be used; 0 means any number of times until it expires.
      title: IssueTokenRequest
      required:
        - ttl
      additionalProperties: false
    warder.v1.IssueTokenResponse:
      type: object
      properties:
        token:
          type: string
          title: token
          description: A JWT (RFC 7519), signed with EdDSA (RFC 8037).
        id:
          type: string
          title: id
        expiresAt:
          title: expires_at
          $ref: '#/components/schemas/google.protobuf.Timestamp'
      title: IssueTokenResponse
      additionalProperties: false
    warder.v1.Issuer:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
        name:
          type: string
          title: name
        settings:
          title: settings
          $ref: '#/components/schemas/warder.v1.IssuerSettings'
        addedBy:
          title: added_by
          $ref: '#/components/schemas/warder.v1.Principal'
        addedAt:
          title: added_at
          $ref: '#/components/schemas/google.protobuf.Timestamp'
        removing:
          type: boolean
          title: removing
          description: RemoveIssuer has not finished. The issuer accepts no proofs, but it may still have sessions.
      title: Issuer
      additionalProperties: false
    warder.v1.IssuerSettings:
      type: object
      properties:
        preset:
          type: string
          title: preset
          maxLength: 32
          description: |-
            "kubernetes", "github-actions", "gitlab", "aws", "google", "azure", "spiffe-jwt", "spiffe-x509", "jwt" for other
             workloads, "approle" for the secret IDs of Vault's clients, or "oidc" for people.
        url:
          type: string
          title: url
          description: |
            The claim "iss" of the tokens, or spiffe://<trust domain>. Some presets have a default.
            string.max_bytes = 512
        audience:
          type: string
          title: audience
          description: |
            The claim "aud" of the tokens. For people it is the client ID. For workloads the default is https://<trust domain>,
             with the trust domain of the Warder cluster.
            string.max_bytes = 255
        conditions:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.ClaimCondition'
          title: conditions
          maxItems: 16
          description: A proof must meet all conditions.
        identity:
          title: identity
          description: |-
            The workload or device that accepted proofs sign in as. It is in the issuer's namespace. Absent for people,
             and for an issuer that the workloads of its namespace share by links.
          $ref: '#/components/schemas/warder.v1.Principal'
        keys:
          type: string
          title: keys
          description: |
            A JWK set, a SPIFFE bundle, or CA certificates in PEM. Without keys and keys_url, the node uses OIDC discovery once.
            string.max_bytes = 32768
        keysUrl:
          type: string
          title: keys_url
          description: |
            The address of a JWK set or a SPIFFE bundle endpoint.
            string.max_bytes = 512
        caCertificatePem:
          type: string
          title: ca_certificate_pem
          description: |
            The authorities of the issuer's HTTPS servers; empty means those of the system.
            string.max_bytes = 8192
        ttl:
          title: ttl
          description: |
            The validity period of the certificates; absent means the preset's default.
            duration.gte = 1m0s
            duration.gte_lt = 1m0s
            duration.gte_lt_exclusive = 1m0s
            duration.gte_lte = 1m0s
            duration.gte_lte_exclusive = 1m0s
            duration.lte = 24h0m0s
          $ref: '#/components/schemas/google.protobuf.Duration'
        singleUse:
          type:
            - boolean
            - "null"
          title: single_use
          description: Whether a token works only for the first key that it is used with; absent means the preset's default.
        accountClaim:
          type: string
          title: account_claim
          maxLength: 16
          description: 'For people: the claim that names an account. It is "email" (the default), "sub" or "oid".'
        publicClientSecret:
          type: string
          title: public_client_secret
          description: |
            For people: the client secret that some providers demand even from native apps. Nodes publish it (RFC 8252, section 8.5).
            string.max_bytes = 255
        groupsClaim:
          type: string
          title: groups_claim
          description: |
            For people: the claim that lists their groups at the provider, written like ClaimCondition.claim. Empty means "groups".
            string.max_bytes = 128
        scopes:
          type: array
          items:
            type: string
            pattern: ^[!#-\[\]-~]+$
            description: |
              string.max_bytes = 255
          title: scopes
          maxItems: 16
          description: 'For people: further OAuth scopes that clients request, such as "groups".'
        groups:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.GroupMapping'
          title: groups
          maxItems: 256
          description: 'For people: the groups that a session gets. The caller needs the rights to add a member to each. Other groups of the provider are ignored.'
        peopleNamespace:
          type: string
          title: people_namespace
          maxLength: 63
          description: |-
            For people: the namespace in which the first sign-in with a mapped group creates an operator. It cannot be "system".
             If it is empty, only linked accounts sign in.
        providerOnly:
          type: boolean
          title: provider_only
          description: 'For people: linked operators sign in only here. They lose their certificates, and their factors count only as second factors.'
        roleId:
          type: string
          title: role_id
          description: |
            For the preset "approle": what programs send as role_id. Empty means the issuer's name.
            string.max_bytes = 255
        maxTtl:
          title: max_ttl
          description: |
            At an endpoint: the age up to which renewals extend a session. It is at least ttl. Absent means ttl, or no limit if periodic is set.
            duration.gte = 1m0s
            duration.gte_lt = 1m0s
            duration.gte_lt_exclusive = 1m0s
            duration.gte_lte = 1m0s
            duration.gte_lte_exclusive = 1m0s
            duration.lte = 87600h0m0s
          $ref: '#/components/schemas/google.protobuf.Duration'
        periodic:
          type: boolean
          title: periodic
          description: 'For the preset "approle": each renewal gives a session ttl again, whatever it asks for, until its secret ID expires.'
        noChildTokens:
          type: boolean
          title: no_child_tokens
          description: 'At an endpoint: refuse auth/token/create, as Vault does unless a policy allows it.'
      title: IssuerSettings
      additionalProperties: false
      description: IssuerSettings say which proofs an issuer's registration accepts, and what they get.
    warder.v1.JoinClusterRequest:
      type: object
      properties:
        token:
          type: string
          title: token
          minLength: 16
          description: |
            string.max_bytes = 4096
        nodeId:
          type: string
          title: node_id
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        clusterAddress:
          type: string
          title: cluster_address
          minLength: 3
          description: |
            host:port
            string.max_bytes = 262
        csr:
          type: string
          title: csr
          maxLength: 8192
          minLength: 64
          format: byte
          description: The certificate request for the node's TLS key (PKCS#10, DER).
        rootKey:
          type: string
          title: root_key
          maxLength: 2048
          minLength: 32
          format: byte
          description: The HSM's root key (RSA, DER SubjectPublicKeyInfo). The cluster encrypts the keyring with it for this node.
        rootKeyHash:
          not:
            enum:
              - OAEP_HASH_UNSPECIFIED
          title: root_key_hash
          $ref: '#/components/schemas/warder.v1.OaepHash'
        nodeKey:
          type: string
          title: node_key
          maxLength: 2048
          minLength: 32
          format: byte
          description: The HSM's identity key (EC P-256, DER SubjectPublicKeyInfo).
        transportKey:
          type: string
          title: transport_key
          maxLength: 2048
          format: byte
          description: |-
            The HSM key (RSA, DER SubjectPublicKeyInfo) with which the cluster sends the custody key to this HSM; empty if the HSM
             cannot hold device keys.
        auditPublicKey:
          type: string
          title: audit_public_key
          maxLength: 32
          minLength: 32
          format: byte
          description: The Ed25519 key of the node's audit log, 32 bytes.
        apiAddress:
          type: string
          title: api_address
          minLength: 1
          description: |
            The address for callers, as https://host:port.
            string.max_bytes = 270
        signature:
          type: string
          title: signature
          maxLength: 128
          minLength: 8
          format: byte
          description: The ECDSA signature of the transcript with node_key (ASN.1 DER).
        features:
          type: array
          items:
            type: string
            description: |
              string.max_bytes = 64
          title: features
          maxItems: 500
          description: The features that the node's program supports. The cluster refuses a node that lacks a feature in use.
      title: JoinClusterRequest
      additionalProperties: false
      description: |-
        JoinClusterRequest describes the joining node. The node signs a transcript: the SHA-256 of "warder join v1" and fields 1 to 10,
         each with its length before it as a big-endian u32. root_key_hash is included as "SHA-1" or "SHA-256". The request cannot be
         replayed, because the token works only once.
    warder.v1.JoinClusterResponse:
      type: object
      properties:
        clusterId:
          type: string
          title: cluster_id
        clusterName:
          type: string
          title: cluster_name
        trustDomain:
          type: string
          title: trust_domain
        caCertificatePem:
          type: string
          title: ca_certificate_pem
        nodeCertificatePem:
          type: string
          title: node_certificate_pem
        members:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.Member'
          title: members
        commitment:
          type: string
          title: commitment
          format: byte
          description: The same value as in InitClusterResponse.
        proofsRequired:
          type: boolean
          title: proofs_required
          description: The node must accept a leader only if that proves its HSM's key.
        rehearsal:
          type: boolean
          title: rehearsal
          description: As in GetStatusResponse.
      title: JoinClusterResponse
      additionalProperties: false
    warder.v1.Key:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
        name:
          type: string
          title: name
        algorithm:
          title: algorithm
          $ref: '#/components/schemas/warder.v1.KeyAlgorithm'
        custody:
          title: custody
          $ref: '#/components/schemas/warder.v1.KeyCustody'
        purpose:
          title: purpose
          $ref: '#/components/schemas/warder.v1.KeyPurpose'
        owner:
          title: owner
          description: Who the key belongs to. A key that encrypts has no owner.
          $ref: '#/components/schemas/warder.v1.Principal'
        versions:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.KeyVersion'
          title: versions
        activeVersion:
          type: integer
          title: active_version
        createdAt:
          title: created_at
          $ref: '#/components/schemas/google.protobuf.Timestamp'
        revision:
          type:
            - integer
            - string
          title: revision
          format: int64
        ownerEnforced:
          type: boolean
          title: owner_enforced
          description: Whatever the policies permit, only the owner signs with a key for telemetry, and no other device signs with any key.
        published:
          type: boolean
          title: published
          description: Anyone can read the public keys at /keys/NAMESPACE/NAME.
        minVersion:
          type: integer
          title: min_version
          description: 'For a key that encrypts: versions below this one neither decrypt nor encrypt.'
        unconfirmedVersions:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.KeyVersion'
          title: unconfirmed_versions
          description: The versions that a restore has kept from a later backup. An intruder may have made them, so they only decrypt. Do not trust them.
      title: Key
      additionalProperties: false
    warder.v1.KeyAlgorithm:
      type: string
      title: KeyAlgorithm
      enum:
        - KEY_ALGORITHM_UNSPECIFIED
        - KEY_ALGORITHM_ECDSA_P256_SHA256
        - KEY_ALGORITHM_ED25519
        - KEY_ALGORITHM_ECDSA_P384_SHA384
        - KEY_ALGORITHM_RSA_2048_PKCS1_SHA256
        - KEY_ALGORITHM_RSA_3072_PKCS1_SHA256
        - KEY_ALGORITHM_RSA_4096_PKCS1_SHA256
        - KEY_ALGORITHM_RSA_2048_PSS_SHA256
        - KEY_ALGORITHM_RSA_3072_PSS_SHA256
        - KEY_ALGORITHM_RSA_4096_PSS_SHA256
        - KEY_ALGORITHM_AES_256_GCM
        - KEY_ALGORITHM_ML_DSA_44
        - KEY_ALGORITHM_ML_DSA_65
        - KEY_ALGORITHM_ML_DSA_87
    warder.v1.KeyCheck:
      type: string
      title: KeyCheck
      enum:
        - KEY_CHECK_UNSPECIFIED
        - KEY_CHECK_NOT_SUPPORTED
        - KEY_CHECK_RIGHTS_UNKNOWN
        - KEY_CHECK_MAY_WITHDRAW
        - KEY_CHECK_CANNOT_WITHDRAW
      description: KeyCheck is what a broker says about an API key that it accepts.
    warder.v1.KeyCustody:
      type: string
      title: KeyCustody
      enum:
        - KEY_CUSTODY_UNSPECIFIED
        - KEY_CUSTODY_HSM
        - KEY_CUSTODY_SEALED
    warder.v1.KeyKind:
      type: object
      properties:
        name:
          type: string
          title: name
        permits:
          type: string
          title: permits
          description: What its holder can do.
        replacement:
          type: string
          title: replacement
          description: How to replace it. It is empty if that is impossible.
      title: KeyKind
      additionalProperties: false
      description: KeyKind is a kind of key material. Its texts are for people.
    warder.v1.KeyPurpose:
      type: string
      title: KeyPurpose
      enum:
        - KEY_PURPOSE_UNSPECIFIED
        - KEY_PURPOSE_TELEMETRY
        - KEY_PURPOSE_FIRMWARE
        - KEY_PURPOSE_ORDER
        - KEY_PURPOSE_ENCRYPTION
    warder.v1.KeySchedule:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
        name:
          type: string
          title: name
        every:
          title: every
          description: Absent if the key has no schedule.
          $ref: '#/components/schemas/google.protobuf.Duration'
        activeVersion:
          type: integer
          title: active_version
        nextAt:
          title: next_at
          description: Absent without a schedule or an active version.
          $ref: '#/components/schemas/google.protobuf.Timestamp'
        due:
          type: boolean
          title: due
          description: next_at has passed.
        failure:
          title: failure
          $ref: '#/components/schemas/warder.v1.RotationFailure'
      title: KeySchedule
      additionalProperties: false
    warder.v1.KeyUse:
      type: object
      properties:
        identity:
          title: identity
          $ref: '#/components/schemas/warder.v1.Principal'
        time:
          title: time
          $ref: '#/components/schemas/google.protobuf.Timestamp'
      title: KeyUse
      additionalProperties: false
      description: KeyUse says who used a version, and when. Nodes report every ten seconds. While one identity goes on, the time advances every ten minutes.
    warder.v1.KeyVersion:
      type: object
      properties:
        number:
          type: integer
          title: number
        state:
          title: state
          $ref: '#/components/schemas/warder.v1.VersionState'
        publicKey:
          type: string
          title: public_key
          format: byte
          description: DER SubjectPublicKeyInfo.
        createdAt:
          title: created_at
          $ref: '#/components/schemas/google.protobuf.Timestamp'
        retiredAt:
          title: retired_at
          $ref: '#/components/schemas/google.protobuf.Timestamp'
        imported:
          type: boolean
          title: imported
          description: The private key was generated outside the cluster, so copies may exist.
        certificatePem:
          type: string
          title: certificate_pem
          description: The key's code-signing certificate, followed by its issuers; see FirmwareService.CertifyKey.
        encryptions:
          type:
            - integer
            - string
          title: encryptions
          format: int64
          description: 'In GetKey, for a key that encrypts: the encryptions that the nodes have reported. They report every ten seconds.'
        lastUse:
          title: last_use
          description: 'In GetKey: the last signature or encryption, and the last decryption. A rewrap is neither.'
          $ref: '#/components/schemas/warder.v1.KeyUse'
        lastDecryption:
          title: last_decryption
          $ref: '#/components/schemas/warder.v1.KeyUse'
        unrecordedUntil:
          title: unrecorded_until
          description: 'In GetKey: until this time, the version could be used without a record. That is before an import, an upgrade or a restore.'
          $ref: '#/components/schemas/google.protobuf.Timestamp'
      title: KeyVersion
      additionalProperties: false
    warder.v1.KeylessIdentity:
      type: object
      properties:
        identity:
          type: string
          title: identity
          description: For example "workload:trading/bot".
        next:
          type: string
          title: next
          description: The command that issues a certificate.
      title: KeylessIdentity
      additionalProperties: false
      description: KeylessIdentity is an enabled operator or workload whose certificate will not work after the restore.
    warder.v1.KeyringStatus:
      type: object
      properties:
        epoch:
          type:
            - integer
            - string
          title: epoch
          format: int64
          description: The number of times that the keyring was changed and encrypted again.
        activeDataKey:
          type: integer
          title: active_data_key
        dataKeys:
          type: integer
          title: data_keys
        recipients:
          type: integer
          title: recipients
        rootRotatedAt:
          title: root_rotated_at
          $ref: '#/components/schemas/google.protobuf.Timestamp'
        dataRotatedAt:
          title: data_rotated_at
          $ref: '#/components/schemas/google.protobuf.Timestamp'
        weakestRootKeyBits:
          type: integer
          title: weakest_root_key_bits
          description: The size of the members' smallest root key, which sets the strength of the keyring; 0 while the node is sealed.
      title: KeyringStatus
      additionalProperties: false
      description: KeyringStatus describes the cluster's encryption keys. It contains no keys.
    warder.v1.LimitAllowance:
      type: object
      properties:
        shared:
          type: boolean
          title: shared
          description: True if the limit counts the orders of all identities together.
        currency:
          type: string
          title: currency
          description: The currency of the amounts of money.
        settings:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.LimitSetting'
          title: settings
          description: 'The limit''s settings, by the names of their flags: for example "symbols" or "max-order-value".'
      title: LimitAllowance
      additionalProperties: false
      description: LimitAllowance is what is left of one limit.
    warder.v1.LimitSetting:
      type: object
      properties:
        name:
          type: string
          title: name
        of:
          type: string
          title: of
          description: 'What the setting applies to, if not to everything: a symbol, "long" or "short".'
        value:
          type: string
          title: value
        used:
          type:
            - string
            - "null"
          title: used
          description: Set only if orders use the setting up.
        left:
          type:
            - string
            - "null"
          title: left
      title: LimitSetting
      additionalProperties: false
      description: LimitSetting is one setting of a limit.
    warder.v1.LinkAccountRequest:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        name:
          type: string
          title: name
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        principal:
          title: principal
          $ref: '#/components/schemas/warder.v1.Principal'
        account:
          type: string
          title: account
          description: |
            The exact value of the issuer's account claim; for a workload, that of the claim "sub".
            string.max_bytes = 255
        audiences:
          type: array
          items:
            type: string
            minLength: 1
            description: |
              string.max_bytes = 255
          title: audiences
          maxItems: 8
          description: |-
            For a workload: at an endpoint, its token needs one of these audiences in place of the issuer's. One can be that of Kubernetes'
             API server, which a pod's default token has.
      title: LinkAccountRequest
      required:
        - principal
      additionalProperties: false
    warder.v1.LinkAccountResponse:
      type: object
      title: LinkAccountResponse
      additionalProperties: false
    warder.v1.ListACMEAccountsRequest:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        workload:
          type: string
          title: workload
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
          description: Only the accounts of the workload with this name.
      title: ListACMEAccountsRequest
      additionalProperties: false
    warder.v1.ListACMEAccountsResponse:
      type: object
      properties:
        accounts:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.ACMEAccount'
          title: accounts
      title: ListACMEAccountsResponse
      additionalProperties: false
    warder.v1.ListAlertsRequest:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        allNamespaces:
          type: boolean
          title: all_namespaces
          description: Also list the alerts of the other namespaces in which the caller may read alerts.
        state:
          title: state
          description: If it is unspecified, alerts of every state are listed.
          $ref: '#/components/schemas/warder.v1.AlertState'
        pageSize:
          type: integer
          title: page_size
          maximum: 1000
        pageToken:
          type: string
          title: page_token
          maxLength: 512
      title: ListAlertsRequest
      additionalProperties: false
    warder.v1.ListAlertsResponse:
      type: object
      properties:
        alerts:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.Alert'
          title: alerts
        nextPageToken:
          type: string
          title: next_page_token
      title: ListAlertsResponse
      additionalProperties: false
    warder.v1.ListApprovalsRequest:
      type: object
      properties:
        pageSize:
          type: integer
          title: page_size
          maximum: 1000
        pageToken:
          type: string
          title: page_token
          maxLength: 512
      title: ListApprovalsRequest
      additionalProperties: false
    warder.v1.ListApprovalsResponse:
      type: object
      properties:
        approvals:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.Approval'
          title: approvals
        nextPageToken:
          type: string
          title: next_page_token
      title: ListApprovalsResponse
      additionalProperties: false
    warder.v1.ListAuditAnchorsRequest:
      type: object
      properties:
        nodeId:
          type: string
          title: node_id
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
          description: Return only the anchors of this node; empty means all nodes.
      title: ListAuditAnchorsRequest
      additionalProperties: false
    warder.v1.ListAuditAnchorsResponse:
      type: object
      properties:
        anchors:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.AuditAnchor'
          title: anchors
        acknowledgements:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.AuditAcknowledgement'
          title: acknowledgements
          description: The lost logs that operators have acknowledged.
        deletions:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.AuditDeletion'
          title: deletions
          description: The latest deletion in each log.
      title: ListAuditAnchorsResponse
      additionalProperties: false
    warder.v1.ListAuditEntriesRequest:
      type: object
      properties:
        start:
          type:
            - integer
            - string
          title: start
          format: int64
        count:
          type: integer
          title: count
          maximum: 10000
          description: The largest number of entries to return; 0 means the server's default. The response may have fewer.
      title: ListAuditEntriesRequest
      additionalProperties: false
    warder.v1.ListAuditEntriesResponse:
      type: object
      properties:
        start:
          type:
            - integer
            - string
          title: start
          format: int64
        leaves:
          type: array
          items:
            type: string
            format: byte
          title: leaves
          description: The entries as leaves of the Merkle tree. The hash of a leaf is the SHA-256 of a zero byte and the leaf.
        size:
          type:
            - integer
            - string
          title: size
          format: int64
          description: The current number of entries in the log.
      title: ListAuditEntriesResponse
      additionalProperties: false
    warder.v1.ListBackupsRequest:
      type: object
      properties:
        limit:
          type: integer
          title: limit
          maximum: 1000
          minimum: 1
      title: ListBackupsRequest
      additionalProperties: false
    warder.v1.ListBackupsResponse:
      type: object
      properties:
        backups:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.Backup'
          title: backups
        older:
          type: integer
          title: older
          description: The number of older backups that are not listed.
      title: ListBackupsResponse
      additionalProperties: false
    warder.v1.ListBotStatusesRequest:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        allNamespaces:
          type: boolean
          title: all_namespaces
          description: Also return the bots of other namespaces whose limits the caller may list.
      title: ListBotStatusesRequest
      additionalProperties: false
    warder.v1.ListBotStatusesResponse:
      type: object
      properties:
        bots:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.BotStatus'
          title: bots
      title: ListBotStatusesResponse
      additionalProperties: false
    warder.v1.ListBotsRequest:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
      title: ListBotsRequest
      additionalProperties: false
    warder.v1.ListBotsResponse:
      type: object
      properties:
        bots:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.Bot'
          title: bots
          description: Sorted by name.
      title: ListBotsResponse
      additionalProperties: false
    warder.v1.ListBrokerLoginsRequest:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
      title: ListBrokerLoginsRequest
      additionalProperties: false
    warder.v1.ListBrokerLoginsResponse:
      type: object
      properties:
        logins:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.BrokerLogin'
          title: logins
          description: Sorted by credential.
      title: ListBrokerLoginsResponse
      additionalProperties: false
    warder.v1.ListBrokersRequest:
      type: object
      title: ListBrokersRequest
      additionalProperties: false
    warder.v1.ListBrokersResponse:
      type: object
      properties:
        brokers:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.Broker'
          title: brokers
          description: The built-in profiles.
        pinned:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.Broker'
          title: pinned
          description: The stored versions of the credentials that the caller could use. An agent serves their hosts too.
      title: ListBrokersResponse
      additionalProperties: false
    warder.v1.ListConsumersRequest:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        name:
          type: string
          title: name
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
      title: ListConsumersRequest
      additionalProperties: false
    warder.v1.ListConsumersResponse:
      type: object
      properties:
        consumers:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.Consumer'
          title: consumers
          description: At most 1,000. Those that block come first.
        total:
          type: integer
          title: total
          description: These two numbers include the consumers that did not fit.
        blocking:
          type: integer
          title: blocking
        doubts:
          type: array
          items:
            type: string
          title: doubts
          description: Why consumers may be missing, each with the next step. If no consumer blocks, also what else prevents the all-clear.
        activeVersion:
          type: integer
          title: active_version
        allClear:
          type: boolean
          title: all_clear
          description: No consumer blocks, and there is no doubt.
        source:
          title: source
          description: Absent if the secret has no source.
          $ref: '#/components/schemas/warder.v1.Source'
        activeCreatedAt:
          title: active_created_at
          description: When the active version was stored.
          $ref: '#/components/schemas/google.protobuf.Timestamp'
        failure:
          type: string
          title: failure
          description: Why waiting will not bring the all-clear, and what a person can do. Both are empty unless something has failed.
        remedy:
          type: string
          title: remedy
        warnings:
          type: array
          items:
            type: string
          title: warnings
          description: 'What does not block, but needs a look: consumers that have only expired.'
        untested:
          type: integer
          title: untested
          description: So many consumers are untested, including those that did not fit.
      title: ListConsumersResponse
      additionalProperties: false
    warder.v1.ListCredentialsRequest:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        pageSize:
          type: integer
          title: page_size
          maximum: 1000
        pageToken:
          type: string
          title: page_token
          maxLength: 512
        withOtherNamespaces:
          type: boolean
          title: with_other_namespaces
          description: Asks for ListCredentialsResponse.other_namespaces.
        withoutSecrets:
          type: boolean
          title: without_secrets
          description: Leaves out the credentials with the profile "static".
      title: ListCredentialsRequest
      additionalProperties: false
    warder.v1.ListCredentialsResponse:
      type: object
      properties:
        credentials:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.Credential'
          title: credentials
        nextPageToken:
          type: string
          title: next_page_token
        otherNamespaces:
          type: array
          items:
            type: string
          title: other_namespaces
          description: 'On the last page: the other namespaces that have credentials which the caller may list, sorted.'
      title: ListCredentialsResponse
      additionalProperties: false
    warder.v1.ListDatabaseUsersRequest:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        pageSize:
          type: integer
          title: page_size
          maximum: 1000
        pageToken:
          type: string
          title: page_token
          maxLength: 512
      title: ListDatabaseUsersRequest
      additionalProperties: false
    warder.v1.ListDatabaseUsersResponse:
      type: object
      properties:
        users:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.DatabaseUser'
          title: users
        nextPageToken:
          type: string
          title: next_page_token
      title: ListDatabaseUsersResponse
      additionalProperties: false
    warder.v1.ListDatabasesRequest:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
      title: ListDatabasesRequest
      additionalProperties: false
    warder.v1.ListDatabasesResponse:
      type: object
      properties:
        databases:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.Database'
          title: databases
        roles:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.DatabaseRole'
          title: roles
      title: ListDatabasesResponse
      additionalProperties: false
    warder.v1.ListDeviceCAsRequest:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
      title: ListDeviceCAsRequest
      additionalProperties: false
    warder.v1.ListDeviceCAsResponse:
      type: object
      properties:
        cas:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.DeviceCA'
          title: cas
        profiles:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.DeviceProfile'
          title: profiles
        unconfirmedCas:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.DeviceCA'
          title: unconfirmed_cas
          description: The CAs that a restore has kept from a later backup. An intruder may have made them, so they sign nothing. Do not trust them.
      title: ListDeviceCAsResponse
      additionalProperties: false
    warder.v1.ListDevicesRequest:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        pageSize:
          type: integer
          title: page_size
          maximum: 1000
        pageToken:
          type: string
          title: page_token
          maxLength: 512
        labels:
          type: array
          items:
            type: string
            description: |
              string.max_bytes = 1024
          title: labels
          maxItems: 16
          description: Only devices with all these labels, each as key=value.
        state:
          title: state
          description: Only devices in this state.
          $ref: '#/components/schemas/warder.v1.DeviceState'
        id:
          type: string
          title: id
          description: |
            Only the device with this ID.
            string.max_bytes = 1024
        search:
          type: string
          title: search
          description: |
            Only devices that have each of these words somewhere in their name, ID, model or labels. Case does not matter.
            string.max_bytes = 256
        admittedBy:
          type: string
          title: admitted_by
          description: |
            Only devices with this value in admitted_by.
            string.max_bytes = 64
        withOtherNamespaces:
          type: boolean
          title: with_other_namespaces
          description: Asks for ListDevicesResponse.other_namespaces.
      title: ListDevicesRequest
      additionalProperties: false
    warder.v1.ListDevicesResponse:
      type: object
      properties:
        devices:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.Device'
          title: devices
        nextPageToken:
          type: string
          title: next_page_token
        otherNamespaces:
          type: array
          items:
            type: string
          title: other_namespaces
          description: |-
            If there is no device to show, or on the first page with with_other_namespaces: the other namespaces that have devices or a
             device CA, and whose devices the caller may list, sorted.
      title: ListDevicesResponse
      additionalProperties: false
    warder.v1.ListExchangeProfilesRequest:
      type: object
      title: ListExchangeProfilesRequest
      additionalProperties: false
    warder.v1.ListExchangeProfilesResponse:
      type: object
      properties:
        profiles:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.ExchangeProfile'
          title: profiles
          description: Sorted by name and version.
      title: ListExchangeProfilesResponse
      additionalProperties: false
    warder.v1.ListFactorsRequest:
      type: object
      properties:
        principal:
          title: principal
          $ref: '#/components/schemas/warder.v1.Principal'
      title: ListFactorsRequest
      required:
        - principal
      additionalProperties: false
    warder.v1.ListFactorsResponse:
      type: object
      properties:
        factors:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.Factor'
          title: factors
      title: ListFactorsResponse
      additionalProperties: false
    warder.v1.ListFillsRequest:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
          description: The credential.
        name:
          type: string
          title: name
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        identity:
          title: identity
          description: Absent for all bots.
          $ref: '#/components/schemas/warder.v1.Principal'
      title: ListFillsRequest
      additionalProperties: false
    warder.v1.ListFillsResponse:
      type: object
      properties:
        fills:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.RecordedFill'
          title: fills
          description: The newest first.
        notCovered:
          type: array
          items:
            type: string
          title: not_covered
          description: 'For people: the fills that Warder cannot learn of in this account.'
      title: ListFillsResponse
      additionalProperties: false
    warder.v1.ListGrantsRequest:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        pageSize:
          type: integer
          title: page_size
          maximum: 1000
        pageToken:
          type: string
          title: page_token
          maxLength: 512
        withOtherNamespaces:
          type: boolean
          title: with_other_namespaces
          description: Asks for ListGrantsResponse.other_namespaces.
      title: ListGrantsRequest
      additionalProperties: false
    warder.v1.ListGrantsResponse:
      type: object
      properties:
        policies:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.Policy'
          title: policies
          description: The grants' policies, without their text.
        nextPageToken:
          type: string
          title: next_page_token
        otherNamespaces:
          type: array
          items:
            type: string
          title: other_namespaces
          description: 'On the first page: the other namespaces that have grants which the caller may list, sorted.'
      title: ListGrantsResponse
      additionalProperties: false
    warder.v1.ListHaltsRequest:
      type: object
      title: ListHaltsRequest
      additionalProperties: false
    warder.v1.ListHaltsResponse:
      type: object
      properties:
        halts:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.Halt'
          title: halts
      title: ListHaltsResponse
      additionalProperties: false
    warder.v1.ListIdentitiesRequest:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        kind:
          title: kind
          description: Return only identities of this kind; unspecified means all kinds.
          $ref: '#/components/schemas/warder.v1.PrincipalKind'
        pageSize:
          type: integer
          title: page_size
          maximum: 1000
          description: The largest number of identities in a page; 0 means the server's default.
        pageToken:
          type: string
          title: page_token
          maxLength: 512
        withCreatedPeople:
          type: boolean
          title: with_created_people
          description: |-
            With a kind, also return the people whom issuers have created. They are left out otherwise, so that programs that disable the
             operators without a file spare them. A request without a kind always returns them.
        withOtherNamespaces:
          type: boolean
          title: with_other_namespaces
          description: Asks for ListIdentitiesResponse.other_namespaces.
      title: ListIdentitiesRequest
      additionalProperties: false
    warder.v1.ListIdentitiesResponse:
      type: object
      properties:
        identities:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.Identity'
          title: identities
        nextPageToken:
          type: string
          title: next_page_token
        otherNamespaces:
          type: array
          items:
            type: string
          title: other_namespaces
          description: 'On the first page: the other namespaces that have identities which the caller may list, sorted.'
      title: ListIdentitiesResponse
      additionalProperties: false
    warder.v1.ListIssuersRequest:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
      title: ListIssuersRequest
      additionalProperties: false
    warder.v1.ListIssuersResponse:
      type: object
      properties:
        issuers:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.Issuer'
          title: issuers
      title: ListIssuersResponse
      additionalProperties: false
    warder.v1.ListKeysRequest:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        pageSize:
          type: integer
          title: page_size
          maximum: 1000
        pageToken:
          type: string
          title: page_token
          maxLength: 512
        withOtherNamespaces:
          type: boolean
          title: with_other_namespaces
          description: Asks for ListKeysResponse.other_namespaces.
      title: ListKeysRequest
      additionalProperties: false
    warder.v1.ListKeysResponse:
      type: object
      properties:
        keys:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.Key'
          title: keys
        nextPageToken:
          type: string
          title: next_page_token
        otherNamespaces:
          type: array
          items:
            type: string
          title: other_namespaces
          description: 'On the first page: the other namespaces that have keys which the caller may list, sorted.'
      title: ListKeysResponse
      additionalProperties: false
    warder.v1.ListLimitsRequest:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
      title: ListLimitsRequest
      additionalProperties: false
    warder.v1.ListLimitsResponse:
      type: object
      properties:
        limits:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.TradingLimit'
          title: limits
      title: ListLimitsResponse
      additionalProperties: false
    warder.v1.ListMembersRequest:
      type: object
      title: ListMembersRequest
      additionalProperties: false
    warder.v1.ListMembersResponse:
      type: object
      properties:
        members:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.Member'
          title: members
        removedMembers:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.RemovedMember'
          title: removed_members
        custodyKeyId:
          type: string
          title: custody_key_id
          description: The ID of the key for custody hsm in the members' HSMs, in hex. It is empty if the cluster has none.
      title: ListMembersResponse
      additionalProperties: false
    warder.v1.ListOwnActionsRequest:
      type: object
      title: ListOwnActionsRequest
      additionalProperties: false
    warder.v1.ListOwnActionsResponse:
      type: object
      properties:
        actions:
          type: array
          items:
            type: string
          title: actions
          description: The actions that the caller may have on at least one resource, perhaps under conditions or after further steps.
        productsOff:
          type: array
          items:
            type: string
          title: products_off
          description: The products that are turned off, so that nobody can use their actions.
      title: ListOwnActionsResponse
      additionalProperties: false
    warder.v1.ListOwnFactorsRequest:
      type: object
      title: ListOwnFactorsRequest
      additionalProperties: false
    warder.v1.ListOwnFactorsResponse:
      type: object
      properties:
        factors:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.Factor'
          title: factors
        nonce:
          type: string
          title: nonce
          format: byte
          description: For the caller's next FactorProof.
      title: ListOwnFactorsResponse
      additionalProperties: false
    warder.v1.ListPoliciesRequest:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        pageSize:
          type: integer
          title: page_size
          maximum: 1000
        pageToken:
          type: string
          title: page_token
          maxLength: 512
        withOtherNamespaces:
          type: boolean
          title: with_other_namespaces
          description: Asks for ListPoliciesResponse.other_namespaces.
      title: ListPoliciesRequest
      additionalProperties: false
    warder.v1.ListPoliciesResponse:
      type: object
      properties:
        policies:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.Policy'
          title: policies
        nextPageToken:
          type: string
          title: next_page_token
        otherNamespaces:
          type: array
          items:
            type: string
          title: other_namespaces
          description: 'On the first page: the other namespaces that have policies which the caller may list, sorted.'
      title: ListPoliciesResponse
      additionalProperties: false
    warder.v1.ListReceiversRequest:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        allNamespaces:
          type: boolean
          title: all_namespaces
          description: Also list the receivers of the other namespaces in which the caller may read them.
      title: ListReceiversRequest
      additionalProperties: false
    warder.v1.ListReceiversResponse:
      type: object
      properties:
        receivers:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.Receiver'
          title: receivers
      title: ListReceiversResponse
      additionalProperties: false
    warder.v1.ListReviewNodesRequest:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
          description: The namespace to review, or that of the changed policies; system if they are in several.
      title: ListReviewNodesRequest
      additionalProperties: false
    warder.v1.ListReviewNodesResponse:
      type: object
      properties:
        nodes:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.ReviewNode'
          title: nodes
        needsFurtherSteps:
          type: boolean
          title: needs_further_steps
          description: The caller has the right only with a second factor or approvals.
      title: ListReviewNodesResponse
      additionalProperties: false
    warder.v1.ListSecretIDsRequest:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        name:
          type: string
          title: name
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
      title: ListSecretIDsRequest
      additionalProperties: false
    warder.v1.ListSecretIDsResponse:
      type: object
      properties:
        secretIds:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.SecretID'
          title: secret_ids
      title: ListSecretIDsResponse
      additionalProperties: false
    warder.v1.ListSecretReadersRequest:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        name:
          type: string
          title: name
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        pageSize:
          type: integer
          title: page_size
          maximum: 1000
        pageToken:
          type: string
          title: page_token
          maxLength: 512
        only:
          type: string
          title: only
          maxLength: 160
          description: |-
            Only this identity, such as "workload:shop/web", even if it is disabled or missing. For "group:shop/web", the group and its members.
             Empty means all enabled identities.
      title: ListSecretReadersRequest
      additionalProperties: false
    warder.v1.ListSecretReadersResponse:
      type: object
      properties:
        readers:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.SecretUser'
          title: readers
          description: Sorted by identity, and without requests and last_at.
        nextPageToken:
          type: string
          title: next_page_token
      title: ListSecretReadersResponse
      additionalProperties: false
    warder.v1.ListSecretsRequest:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
          description: Empty means all.
        pageSize:
          type: integer
          title: page_size
          maximum: 1000
        pageToken:
          type: string
          title: page_token
          maxLength: 512
        allProfiles:
          type: boolean
          title: all_profiles
          description: Also list the credentials of other profiles.
        deleted:
          type: boolean
          title: deleted
          description: List the deleted secrets that can be restored instead, unless their name is in use again.
        expiring:
          type: boolean
          title: expiring
          description: Only those that expire within 14 days, or have expired.
        search:
          type: string
          title: search
          maxLength: 128
          description: Only those with this text in "namespace/name", the owner or the description, in any case.
        brief:
          type: boolean
          title: brief
          description: |-
            Give only each credential's name, profile, active version, expiry, owner and description, and leave may_read and may_reveal false.
             That costs far less. It has no effect with deleted.
      title: ListSecretsRequest
      additionalProperties: false
    warder.v1.ListSecretsResponse:
      type: object
      properties:
        secrets:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.ListedSecret'
          title: secrets
          description: Sorted by "namespace/name".
        nextPageToken:
          type: string
          title: next_page_token
        total:
          type:
            - integer
            - string
          title: total
          format: int64
          description: 'On the first page: the length of the whole list.'
        needsFurtherSteps:
          type: boolean
          title: needs_further_steps
          description: 'On the first page: some secrets are left out, because reading them needs a second factor or approvals.'
      title: ListSecretsResponse
      additionalProperties: false
    warder.v1.ListServiceCertificatesRequest:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        pageSize:
          type: integer
          title: page_size
          maximum: 1000
          description: 0 means the default.
        pageToken:
          type: string
          title: page_token
          description: |
            string.max_bytes = 512
      title: ListServiceCertificatesRequest
      additionalProperties: false
    warder.v1.ListServiceCertificatesResponse:
      type: object
      properties:
        certificates:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.ServiceCertificate'
          title: certificates
        nextPageToken:
          type: string
          title: next_page_token
      title: ListServiceCertificatesResponse
      additionalProperties: false
    warder.v1.ListSignaturesRequest:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        name:
          type: string
          title: name
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        pageSize:
          type: integer
          title: page_size
          maximum: 1000
        pageToken:
          type: string
          title: page_token
          maxLength: 512
      title: ListSignaturesRequest
      additionalProperties: false
    warder.v1.ListSignaturesResponse:
      type: object
      properties:
        records:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.SignatureRecord'
          title: records
        nextPageToken:
          type: string
          title: next_page_token
        incomplete:
          type: boolean
          title: incomplete
          description: The key is older than these records, so it may have signed more. The audit log has the earlier requests.
      title: ListSignaturesResponse
      additionalProperties: false
    warder.v1.ListSignersRequest:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
      title: ListSignersRequest
      additionalProperties: false
    warder.v1.ListSignersResponse:
      type: object
      properties:
        signers:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.Signer'
          title: signers
      title: ListSignersResponse
      additionalProperties: false
    warder.v1.ListSourcesRequest:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        pageSize:
          type: integer
          title: page_size
          maximum: 1000
        pageToken:
          type: string
          title: page_token
          maxLength: 512
      title: ListSourcesRequest
      additionalProperties: false
    warder.v1.ListSourcesResponse:
      type: object
      properties:
        sources:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.Source'
          title: sources
        nextPageToken:
          type: string
          title: next_page_token
      title: ListSourcesResponse
      additionalProperties: false
    warder.v1.ListVaultFolderRequest:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        mount:
          type: string
          title: mount
          description: |
            Such as "secret".
            string.max_bytes = 4096
            string.min_bytes = 1
        folder:
          type: string
          title: folder
          description: |
            Below the mount, such as "prod/". It is empty, or ends with a slash.
            string.max_bytes = 4096
        deleted:
          type: boolean
          title: deleted
          description: List the secrets that were deleted in Warder instead, also those of subfolders. Policies then see no path.
        pageSize:
          type: integer
          title: page_size
          maximum: 1000
        pageToken:
          type: string
          title: page_token
          maxLength: 8192
      title: ListVaultFolderRequest
      additionalProperties: false
    warder.v1.ListVaultFolderResponse:
      type: object
      properties:
        keys:
          type: array
          items:
            type: string
          title: keys
          description: The paths of secrets and subfolders, without the folder, sorted. A subfolder ends with a slash.
        nextPageToken:
          type: string
          title: next_page_token
      title: ListVaultFolderResponse
      additionalProperties: false
    warder.v1.ListVaultRightsRequest:
      type: object
      properties:
        resource:
          title: resource
          $ref: '#/components/schemas/warder.v1.Resource'
        vaultPath:
          type: string
          title: vault_path
          description: |
            What policies see as context.vault_path.
            string.max_bytes = 4096
        vaultEndpoint:
          type: string
          title: vault_endpoint
          description: |
            What policies see as context.vault_endpoint.
            string.max_bytes = 16
      title: ListVaultRightsRequest
      required:
        - resource
      additionalProperties: false
    warder.v1.ListVaultRightsResponse:
      type: object
      properties:
        actions:
          type: array
          items:
            type: string
          title: actions
          description: Such as "credential.reveal".
      title: ListVaultRightsResponse
      additionalProperties: false
    warder.v1.ListedSecret:
      type: object
      properties:
        credential:
          title: credential
          description: A caller who may only reveal it gets only the namespace, the name and the profile.
          $ref: '#/components/schemas/warder.v1.Credential'
        mayRead:
          type: boolean
          title: may_read
          description: The caller may call GetCredential and GetSecretHistory.
        mayReveal:
          type: boolean
          title: may_reveal
          description: The caller may call RevealCredential, perhaps after further steps.
        restorableUntil:
          title: restorable_until
          description: For a deleted secret.
          $ref: '#/components/schemas/google.protobuf.Timestamp'
      title: ListedSecret
      additionalProperties: false
    warder.v1.LocalStatus:
      type: object
      properties:
        apiListen:
          type: string
          title: api_listen
          description: The first address of api.listen in the node's configuration, as host:port.
        nonVoting:
          type: boolean
          title: non_voting
          description: The setting cluster.non_voting.
        becomingMember:
          type: boolean
          title: becoming_member
          description: True while the node creates, joins or restores a cluster.
        recoveringQuorum:
          type: boolean
          title: recovering_quorum
          description: True from RecoverQuorum until the node has removed the other members.
      title: LocalStatus
      additionalProperties: false
      description: LocalStatus is what a program needs to set the node up.
    warder.v1.LossSample:
      type: object
      properties:
        readAt:
          title: read_at
          $ref: '#/components/schemas/google.protobuf.Timestamp'
        loss:
          type: string
          title: loss
          description: Negative for a gain.
      title: LossSample
      additionalProperties: false
    warder.v1.LostKey:
      type: object
      properties:
        object:
          type: string
          title: object
          description: For example "device CA plant/second".
        effect:
          type: string
          title: effect
          description: 'For people: what stops working, and what to do.'
        next:
          type: string
          title: next
        affected:
          type: array
          items:
            type: string
          title: affected
          description: For example "device:plant/meter-7".
      title: LostKey
      additionalProperties: false
      description: LostKey is a key that the later backup has, and the restored cluster cannot use.
    warder.v1.Member:
      type: object
      properties:
        id:
          type: string
          title: id
        clusterAddress:
          type: string
          title: cluster_address
          description: The address for other nodes, as host:port.
        role:
          title: role
          $ref: '#/components/schemas/warder.v1.NodeRole'
        voter:
          type: boolean
          title: voter
        rootKeyFingerprint:
          type: string
          title: root_key_fingerprint
          description: SHA-256 of the root key's SubjectPublicKeyInfo, as "sha256:" and hex.
        auditPublicKey:
          type: string
          title: audit_public_key
          format: byte
          description: The Ed25519 key that signs the node's audit checkpoints, 32 bytes.
        joinedAt:
          title: joined_at
          $ref: '#/components/schemas/google.protobuf.Timestamp'
        apiAddress:
          type: string
          title: api_address
          description: The address for callers, as https://host:port.
        custodyCapable:
          type: boolean
          title: custody_capable
          description: True if the cluster has a key for custody hsm, and this node's HSM can hold it.
        rootKeyBits:
          type: integer
          title: root_key_bits
          description: 'The size of the root key: 3072 or 2048.'
        hsmKeys:
          type: array
          items:
            type: string
          title: hsm_keys
          description: The fingerprints of the keys that the node uses in its HSM, as "sha256:" and hex.
      title: Member
      additionalProperties: false
    warder.v1.MemberAdvice:
      type: object
      properties:
        holdsBack:
          type: boolean
          title: holds_back
          description: The member must not take the active version.
        goodVersion:
          type: integer
          title: good_version
          description: The group's last good version, or 0 if there is none to return to.
        onTrial:
          type: boolean
          title: on_trial
          description: 'For a start: a member is testing the active version, and none has passed.'
        passedElsewhere:
          type: boolean
          title: passed_elsewhere
          description: 'For a member that has not passed: the active version works elsewhere.'
        givenEnded:
          type: boolean
          title: given_ended
          description: A value of that version was revoked or explicitly destroyed. The end of a grace period does not count.
        previousEnded:
          type: boolean
          title: previous_ended
        givenEndsIn:
          title: given_ends_in
          description: What is left of the given version's grace period, or until its source revokes it. Absent if no end is set.
          $ref: '#/components/schemas/google.protobuf.Duration'
      title: MemberAdvice
      additionalProperties: false
      description: MemberAdvice is about one secret. It is empty if the caller may no longer read that.
    warder.v1.MemberRejection:
      type: object
      properties:
        attempt:
          type:
            - integer
            - string
          title: attempt
          format: int64
          description: Tells the rejections of one member apart.
        cause:
          type: string
          title: cause
          description: |
            For people. It must contain no secret.
            string.max_bytes = 255
        ofStart:
          type: boolean
          title: of_start
          description: The program had no other versions before.
        quit:
          type: boolean
          title: quit
          description: The program has exited with 0.
      title: MemberRejection
      additionalProperties: false
      description: MemberRejection says that a program has not passed. A member repeats it until a request has succeeded.
    warder.v1.MemberSecret:
      type: object
      properties:
        name:
          type: string
          title: name
          description: |
            As namespace/name.
            string.max_bytes = 127
        latestTag:
          type: string
          title: latest_tag
          maxLength: 64
          format: byte
          description: The newest version that the member has read. The other tags may be empty.
        givenTag:
          type: string
          title: given_tag
          maxLength: 64
          format: byte
        previousTag:
          type: string
          title: previous_tag
          maxLength: 64
          format: byte
          description: The version to which its program would return.
        rejectedTag:
          type: string
          title: rejected_tag
          maxLength: 64
          format: byte
          description: The version that the request's rejection is about.
        fields:
          type: array
          items:
            type: string
            maxLength: 63
          title: fields
          maxItems: 500
          description: The fields that the program uses. None means all.
        wanted:
          type: boolean
          title: wanted
          description: The request's turn is for the latest version of this secret.
        added:
          type: boolean
          title: added
          description: The member has begun to use the secret after its start, so the secret does not select its group.
      title: MemberSecret
      additionalProperties: false
      description: MemberSecret is a member's use of one secret. Each tag is from RevealCredentialResponse.
    warder.v1.MemberState:
      type: string
      title: MemberState
      enum:
        - MEMBER_STATE_UNSPECIFIED
        - MEMBER_STATE_JOINING
        - MEMBER_STATE_STARTING
        - MEMBER_STATE_SWITCHING
        - MEMBER_STATE_PASSED
        - MEMBER_STATE_STEADY
        - MEMBER_STATE_DOWN
        - MEMBER_STATE_CRASHED
        - MEMBER_STATE_FINISHED
        - MEMBER_STATE_LEFT
    warder.v1.MemberTurn:
      type: object
      properties:
        overdue:
          title: overdue
          description: |
            The time since that moment.
            duration.gte = 0s
            duration.gte_lt = 0s
            duration.gte_lt_exclusive = 0s
            duration.gte_lte = 0s
            duration.gte_lte_exclusive = 0s
          $ref: '#/components/schemas/google.protobuf.Duration'
        spread:
          title: spread
          description: |
            The time over which the members spread their turns.
            duration.gte = 0s
            duration.gte_lt = 0s
            duration.gte_lt_exclusive = 0s
            duration.gte_lte = 0s
            duration.gte_lte_exclusive = 0s
          $ref: '#/components/schemas/google.protobuf.Duration'
        urgent:
          type: boolean
          title: urgent
          description: Half of the old value's remaining life is over, so the member waits only for the group's first pass.
      title: MemberTurn
      additionalProperties: false
      description: MemberTurn asks for a place to switch, after the moment from TurnService has come.
    warder.v1.MuteAlertsRequest:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        kind:
          type: string
          title: kind
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        identity:
          title: identity
          description: If it is absent, the mute is for the whole namespace.
          $ref: '#/components/schemas/warder.v1.Principal'
        duration:
          title: duration
          description: At most 30 days. Zero ends the mute.
          $ref: '#/components/schemas/google.protobuf.Duration'
      title: MuteAlertsRequest
      additionalProperties: false
    warder.v1.MuteAlertsResponse:
      type: object
      properties:
        mute:
          title: mute
          description: Absent if the request has ended the mute.
          $ref: '#/components/schemas/warder.v1.AlertMute'
      title: MuteAlertsResponse
      additionalProperties: false
    warder.v1.NodeBuild:
      type: object
      properties:
        nodeId:
          type: string
          title: node_id
        voter:
          type: boolean
          title: voter
        leader:
          type: boolean
          title: leader
        answers:
          type: boolean
          title: answers
          description: False if the node did not answer. The following fields are then empty.
        ready:
          type: boolean
          title: ready
          description: True if the node can serve callers.
        version:
          type: string
          title: version
        features:
          type: array
          items:
            type: string
          title: features
          description: The names of the features that the program supports.
        sealType:
          type: string
          title: seal_type
          description: How the node decrypts the keyring, such as "pkcs11-oaep-sha256"; empty if it cannot open its HSM.
      title: NodeBuild
      additionalProperties: false
      description: NodeBuild describes the program that a member runs.
    warder.v1.NodeRole:
      type: string
      title: NodeRole
      enum:
        - NODE_ROLE_UNSPECIFIED
        - NODE_ROLE_LEADER
        - NODE_ROLE_FOLLOWER
        - NODE_ROLE_CANDIDATE
        - NODE_ROLE_LEARNER
        - NODE_ROLE_REMOVED
      description: NodeRole is a node's role in the Raft cluster.
    warder.v1.OaepHash:
      type: string
      title: OaepHash
      enum:
        - OAEP_HASH_UNSPECIFIED
        - OAEP_HASH_SHA1
        - OAEP_HASH_SHA256
      description: OaepHash is the hash function that the HSM uses for RSA-OAEP (RFC 8017, section 7.1).
    warder.v1.OfferProbeRequest:
      type: object
      properties:
        consumer:
          type: string
          title: consumer
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
          description: As in ReportUseRequest.
      title: OfferProbeRequest
      additionalProperties: false
    warder.v1.OfferProbeResponse:
      type: object
      title: OfferProbeResponse
      additionalProperties: false
    warder.v1.OldVersionReader:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
        name:
          type: string
          title: name
        reader:
          title: reader
          $ref: '#/components/schemas/warder.v1.Principal'
        version:
          type: integer
          title: version
        activeVersion:
          type: integer
          title: active_version
        readAt:
          title: read_at
          description: When it began to use that version.
          $ref: '#/components/schemas/google.protobuf.Timestamp'
      title: OldVersionReader
      additionalProperties: false
      description: OldVersionReader is an identity that may still use another version of a credential than the active one.
    warder.v1.OpenOrdersOutcome:
      type: string
      title: OpenOrdersOutcome
      enum:
        - OPEN_ORDERS_OUTCOME_UNSPECIFIED
        - OPEN_ORDERS_OUTCOME_CANCELED
        - OPEN_ORDERS_OUTCOME_NONE_OPEN
        - OPEN_ORDERS_OUTCOME_NOT_SUPPORTED
        - OPEN_ORDERS_OUTCOME_FAILED
    warder.v1.OpenOrdersResult:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
        name:
          type: string
          title: name
        outcome:
          title: outcome
          $ref: '#/components/schemas/warder.v1.OpenOrdersOutcome'
        symbols:
          type: array
          items:
            type: string
          title: symbols
          description: The symbols of the orders that were canceled, as the broker writes them.
        error:
          type: string
          title: error
          description: Why orders may still be open, with the broker's answer. Only for OPEN_ORDERS_OUTCOME_FAILED.
        notCovered:
          type: array
          items:
            type: string
          title: not_covered
          description: The kinds of orders that Warder neither lists nor cancels at this broker. The outcome says nothing about them.
      title: OpenOrdersResult
      additionalProperties: false
      description: OpenOrdersResult says what became of the open orders of one credential.
    warder.v1.OpenSpotOrder:
      type: object
      properties:
        order:
          title: order
          $ref: '#/components/schemas/warder.v1.SeenOrder'
        side:
          type: string
          title: side
          description: buy or sell.
        quantity:
          type: string
          title: quantity
          description: With the filled part. Empty if the order states an amount of money.
        price:
          type: string
          title: price
          description: Empty if the order has none.
        trigger:
          type: string
          title: trigger
        pairId:
          type: string
          title: pair_id
          description: The ID of the other order, if two sales are a one-cancels-the-other pair. A pair has one owner.
        adopted:
          type: boolean
          title: adopted
          description: True if the request gives the order to the bot.
        notFollowed:
          type: boolean
          title: not_followed
          description: True if Warder cannot find out what the order fills. No bot can get it.
      title: OpenSpotOrder
      additionalProperties: false
      description: OpenSpotOrder is an order that no bot has placed through Warder.
    warder.v1.OtherSignIn:
      type: object
      properties:
        principal:
          title: principal
          $ref: '#/components/schemas/warder.v1.Principal'
        ways:
          type: array
          items:
            type: string
          title: ways
          description: '"certificate", "security-key", "totp", or "issuer" and the name of another one.'
        linked:
          type: boolean
          title: linked
          description: The operator also has a link at this issuer.
      title: OtherSignIn
      additionalProperties: false
    warder.v1.OwnCoins:
      type: object
      properties:
        identity:
          title: identity
          description: Absent for the coins of a dedicated account that no bot has bought.
          $ref: '#/components/schemas/warder.v1.Principal'
        symbol:
          type: string
          title: symbol
        quantity:
          type: string
          title: quantity
        inOpenSales:
          type: string
          title: in_open_sales
          description: The part of quantity that open orders sell.
        unconfirmedValue:
          type: string
          title: unconfirmed_value
          description: The value of orders whose end Warder could not find out. It counts against the position limit until AssignCoins is called.
        oversold:
          type: string
          title: oversold
          description: The quantity that the bot has sold beyond its confirmed coins. Its entries are refused until AssignCoins is called.
        credit:
          type: string
          title: credit
          description: 'Where Warder does not follow orders: the quantity that the bot has ordered and not sold. It may sell that too.'
        inDoubt:
          type: string
          title: in_doubt
          description: The quantity that sales in doubt can still turn out to have oversold.
        unconfirmedQuantity:
          type: string
          title: unconfirmed_quantity
          description: The quantity of the orders in unconfirmed_value. If they do not state it, it is an estimate from a later price, or empty.
      title: OwnCoins
      additionalProperties: false
      description: OwnCoins are the coins of a spot symbol that a bot has bought, or that an operator has assigned to it.
    warder.v1.OwnersCoinsAtRisk:
      type: object
      properties:
        unbounded:
          type: boolean
          title: unbounded
          description: True if no limit bounds it, as in a dedicated account.
        total:
          type: string
          title: total
          description: By sales in doubt, over all days, until AssignCoins is called. Empty for nothing.
        perDay:
          type: string
          title: per_day
          description: In addition, for each day in UTC. Empty for nothing.
        currency:
          type: string
          title: currency
        usesTurnover:
          type: boolean
          title: uses_turnover
          description: True if per_day comes from the turnover. Otherwise it is the excess for fees.
        usesCredit:
          type: boolean
          title: uses_credit
          description: True if the bot can save per_day up. OwnCoins.credit shows what it has saved.
        commandsForDoubt:
          type: array
          items:
            type: string
          title: commands_for_doubt
          description: 'If only some of the bot''s limits allow sales in doubt: the commands that change the others.'
        arrivingCoins:
          type: boolean
          title: arriving_coins
          description: True if the bot can also sell coins that arrive while reads fail, as long as no answer of the exchange states their sale.
        perSeparatedNode:
          type: string
          title: per_separated_node
          description: What each node without quorum can sell, sales in doubt included. Empty for nothing.
      title: OwnersCoinsAtRisk
      additionalProperties: false
      description: |-
        OwnersCoinsAtRisk bounds the value of what a bot can sell on the spot market beyond its own coins, as long as the cluster has a quorum.
         Where a plain sale can borrow, the bot can go short by the same amounts.
    warder.v1.PlaceTestOrderRequest:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
          description: The credential.
        name:
          type: string
          title: name
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        identity:
          title: identity
          description: As in CheckBotRequest.
          $ref: '#/components/schemas/warder.v1.Principal'
        withShapes:
          type: boolean
          title: with_shapes
        symbol:
          type: string
          title: symbol
          description: |
            A symbol that the bot's limits allow. Empty for the first one that has no short position.
            string.max_bytes = 64
      title: PlaceTestOrderRequest
      required:
        - identity
      additionalProperties: false
    warder.v1.PlaceTestOrderResponse:
      type: object
      properties:
        items:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.CheckItem'
          title: items
        order:
          title: order
          $ref: '#/components/schemas/warder.v1.TestOrder'
      title: PlaceTestOrderResponse
      additionalProperties: false
    warder.v1.PlanBotRequest:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
          description: The credential. It need not exist if there are fields.
        name:
          type: string
          title: name
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        profile:
          type: string
          title: profile
          maxLength: 74
          description: The key, as in PutCredentialRequest. Without fields, the node checks the stored credential, and ignores profile and environment.
        environment:
          type: string
          title: environment
          maxLength: 63
        fields:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.SecretField'
          title: fields
          maxItems: 16
        symbols:
          type: array
          items:
            type: string
            description: |
              string.max_bytes = 64
          title: symbols
          maxItems: 500
          minItems: 1
        markets:
          type: array
          items:
            type: string
            description: |
              string.max_bytes = 32
          title: markets
          maxItems: 8
          description: As in TradingLimit. If it is empty, the spellings of the symbols decide.
        budget:
          type: string
          title: budget
          description: |
            How much the bot may hold, in the quote currency of the symbols.
            string.max_bytes = 32
        identity:
          title: identity
          description: Set if the limit shall apply only to this identity, because others use the credential too.
          $ref: '#/components/schemas/warder.v1.Principal'
        dedicatedAccount:
          type: boolean
          title: dedicated_account
          description: As in TradingLimit.
        withoutQuorum:
          title: without_quorum
          description: See TradingLimit.without_quorum. Absent for one hour, and 0 for not at all.
          $ref: '#/components/schemas/google.protobuf.Duration'
        adopt:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.AdoptedCoins'
          title: adopt
          maxItems: 500
          description: The coins in the account that the bot has bought before. The node only checks them; AddBot makes them the bot's own.
        withoutKey:
          type: boolean
          title: without_key
          description: True to check only what needs no key, before a person types one. The node then ignores fields and the stored credential.
        maxDrawdown:
          type: string
          title: max_drawdown
          description: |
            As in TradingLimit. Empty for no limit.
            string.max_bytes = 32
        adoptOrders:
          type: array
          items:
            type: string
            description: |
              string.max_bytes = 128
          title: adopt_orders
          maxItems: 2000
          description: |-
            Which open spot orders are the bot's: "none", or as select in AssignOrdersRequest. If it is empty, these are the sales that fit the
             adopted coins, and in a dedicated account all orders. The node only marks them; AddBot gives them to the bot.
        seenOrders:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.SeenOrder'
          title: seen_orders
          maxItems: 4000
          description: The orders of an earlier answer, so that their fills since then are not lost.
        approveAbove:
          type: string
          title: approve_above
          description: |
            As in TradingLimit.
            string.max_bytes = 32
        noRepeats:
          type: boolean
          title: no_repeats
        noAccountModes:
          type: boolean
          title: no_account_modes
        maxEquity:
          type: string
          title: max_equity
          description: |
            string.max_bytes = 32
        symbolLimits:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.SymbolLimit'
          title: symbol_limits
          maxItems: 500
          description: Ignored, because a new limit needs no lowest price.
      title: PlanBotRequest
      additionalProperties: false
    warder.v1.PlanBotResponse:
      type: object
      properties:
        limit:
          title: limit
          $ref: '#/components/schemas/warder.v1.TradingLimit'
        environment:
          type: string
          title: environment
          description: The environment that has accepted the key. If the key was not checked, it is that of the request or the credential.
        key:
          title: key
          $ref: '#/components/schemas/warder.v1.KeyCheck'
        isStored:
          type: boolean
          title: is_stored
          description: True if the credential exists, and has exactly the profile and the fields of the request.
        warnings:
          type: array
          items:
            type: string
          title: warnings
          description: 'For people: defaults that do not work at this broker, checks that are not possible there, and other credentials with this key.'
        balances:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.AssetBalance'
          title: balances
          description: What the account has of each spot symbol's coin or share. Empty if the node cannot read that.
        problems:
          type: array
          items:
            type: string
          title: problems
          description: 'For people: the readings that the limit needs, and that have failed. While they fail, the bot''s entries are refused.'
        account:
          type: array
          items:
            type: string
          title: account
          description: 'For people: the account''s modes, and its positions and open orders in the bot''s symbols.'
        proposedMaxDrawdown:
          type: string
          title: proposed_max_drawdown
          description: A max_drawdown for the budget, if the limit has none and can have one.
        openOrders:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.OpenSpotOrder'
          title: open_orders
          description: The open spot orders in the bot's symbols that belong to no bot, stops included.
        listsOpenOrders:
          type: boolean
          title: lists_open_orders
          description: True if open_orders is complete.
        equity:
          title: equity
          description: What the bot can lose. Absent if it trades only spot.
          $ref: '#/components/schemas/warder.v1.AccountEquity'
        proposedMaxEquity:
          type: string
          title: proposed_max_equity
          description: A max_equity that leaves room for profits, if the limit has none and can have one.
        needsLowestPrice:
          type: array
          items:
            type: string
          title: needs_lowest_price
          description: Always empty, because a new limit needs no lowest price.
      title: PlanBotResponse
      additionalProperties: false
    warder.v1.PlanQuorumRecoveryRequest:
      type: object
      title: PlanQuorumRecoveryRequest
      additionalProperties: false
    warder.v1.PlanQuorumRecoveryResponse:
      type: object
      properties:
        survivor:
          title: survivor
          description: This node.
          $ref: '#/components/schemas/warder.v1.QuorumMember'
        removed:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.QuorumMember'
          title: removed
          description: The members that would be removed.
        warnings:
          type: array
          items:
            type: string
          title: warnings
          description: Names each node that may go on passing the exits of bots, because it lacks this change.
      title: PlanQuorumRecoveryResponse
      additionalProperties: false
    warder.v1.PlanRestoreRequest:
      type: object
      properties:
        backupId:
          type: string
          title: backup_id
          minLength: 1
          description: |
            string.max_bytes = 64
        until:
          title: until
          description: The restore leaves out the backup's changes after this time. Absent means the whole backup.
          $ref: '#/components/schemas/google.protobuf.Timestamp'
        laterBackupId:
          type: string
          title: later_backup_id
          description: |
            A later backup. The node reports the revocations in it that the restore would undo.
            string.max_bytes = 64
        recoveryKey:
          type: string
          title: recovery_key
          maxLength: 32
          format: byte
          description: The key that the recovery shares combine to. If it is empty, the node's HSM must be that of a former member.
        otherBackupIds:
          type: array
          items:
            type: string
            description: |
              string.max_bytes = 64
          title: other_backup_ids
          maxItems: 256
          description: The last backups before earlier restores. Like the later backup, they can know revocations that the restore keeps.
        readmitDevices:
          type: boolean
          title: readmit_devices
          description: Keep no revocation of a device, a certificate of a device CA, a single token or a key from any other backup.
        acceptWeakerKey:
          type: boolean
          title: accept_weaker_key
          description: Continue even if this node's new root key is smaller than that of every former member.
        readmit:
          type: array
          items:
            type: string
            description: |
              string.max_bytes = 256
          title: readmit
          maxItems: 1000
          description: Undo the later revocations of these identities, such as "operator:system/alice".
        readmitRevokedBy:
          type: string
          title: readmit_revoked_by
          description: |
            Undo the later revocations of each identity that only this operator has revoked or disabled.
            string.max_bytes = 256
        rehearsal:
          type: boolean
          title: rehearsal
          description: The original cluster still runs, or will run again. See GetStatusResponse.rehearsal.
      title: PlanRestoreRequest
      additionalProperties: false
    warder.v1.PlanRestoreResponse:
      type: object
      properties:
        progress:
          title: progress
          $ref: '#/components/schemas/warder.v1.Progress'
        undone:
          title: undone
          $ref: '#/components/schemas/warder.v1.UndoneRevocation'
        plan:
          title: plan
          $ref: '#/components/schemas/warder.v1.RestorePlan'
        kept:
          title: kept
          description: A revocation from another backup that the restored cluster will have too.
          $ref: '#/components/schemas/warder.v1.UndoneRevocation'
        lost:
          title: lost
          description: The key's affected identities follow in further messages with the same object, because there can be many.
          $ref: '#/components/schemas/warder.v1.LostKey'
        keyless:
          title: keyless
          $ref: '#/components/schemas/warder.v1.KeylessIdentity'
        unconfirmed:
          title: unconfirmed
          description: Like lost, for a key that the restore keeps. Its effect lasts until an operator confirms the key.
          $ref: '#/components/schemas/warder.v1.LostKey'
      title: PlanRestoreResponse
      additionalProperties: false
      description: |-
        PlanRestoreResponse contains progress, or one undone or kept revocation, one lost or unconfirmed key or one identity without a key,
         or, in the last message, the plan.
    warder.v1.PlanStep:
      type: object
      oneOf:
        - type: object
          properties:
            addIssuer:
              title: add_issuer
              $ref: '#/components/schemas/warder.v1.AddIssuerRequest'
          title: add_issuer
          required:
            - addIssuer
        - type: object
          properties:
            createIdentity:
              title: create_identity
              description: It must have no csr.
              $ref: '#/components/schemas/warder.v1.CreateIdentityRequest'
          title: create_identity
          required:
            - createIdentity
        - type: object
          properties:
            deleteDeviceProfile:
              title: delete_device_profile
              $ref: '#/components/schemas/warder.v1.DeleteDeviceProfileRequest'
          title: delete_device_profile
          required:
            - deleteDeviceProfile
        - type: object
          properties:
            deleteLimit:
              title: delete_limit
              $ref: '#/components/schemas/warder.v1.DeleteLimitRequest'
          title: delete_limit
          required:
            - deleteLimit
        - type: object
          properties:
            deletePolicy:
              title: delete_policy
              $ref: '#/components/schemas/warder.v1.DeletePolicyRequest'
          title: delete_policy
          required:
            - deletePolicy
        - type: object
          properties:
            disableIdentity:
              title: disable_identity
              $ref: '#/components/schemas/warder.v1.DisableIdentityRequest'
          title: disable_identity
          required:
            - disableIdentity
        - type: object
          properties:
            enableIdentity:
              title: enable_identity
              description: Only for a workload that is pruned.
              $ref: '#/components/schemas/warder.v1.EnableIdentityRequest'
          title: enable_identity
          required:
            - enableIdentity
        - type: object
          properties:
            linkAccount:
              title: link_account
              $ref: '#/components/schemas/warder.v1.LinkAccountRequest'
          title: link_account
          required:
            - linkAccount
        - type: object
          properties:
            putDatabaseRole:
              title: put_database_role
              $ref: '#/components/schemas/warder.v1.PutDatabaseRoleRequest'
          title: put_database_role
          required:
            - putDatabaseRole
        - type: object
          properties:
            putDeviceProfile:
              title: put_device_profile
              $ref: '#/components/schemas/warder.v1.PutDeviceProfileRequest'
          title: put_device_profile
          required:
            - putDeviceProfile
        - type: object
          properties:
            putPolicy:
              title: put_policy
              $ref: '#/components/schemas/warder.v1.PutPolicyRequest'
          title: put_policy
          required:
            - putPolicy
        - type: object
          properties:
            putSigner:
              title: put_signer
              $ref: '#/components/schemas/warder.v1.PutSignerRequest'
          title: put_signer
          required:
            - putSigner
        - type: object
          properties:
            putSource:
              title: put_source
              description: |-
                If the source is a database role and the secret does not exist, the step creates it, and starts its first rotation.
                 That also needs the action credential.write.
              $ref: '#/components/schemas/warder.v1.PutSourceRequest'
          title: put_source
          required:
            - putSource
        - type: object
          properties:
            removeIssuer:
              title: remove_issuer
              $ref: '#/components/schemas/warder.v1.RemoveIssuerRequest'
          title: remove_issuer
          required:
            - removeIssuer
        - type: object
          properties:
            setIdentityGroups:
              title: set_identity_groups
              $ref: '#/components/schemas/warder.v1.SetIdentityGroupsRequest'
          title: set_identity_groups
          required:
            - setIdentityGroups
        - type: object
          properties:
            setLimit:
              title: set_limit
              $ref: '#/components/schemas/warder.v1.SetLimitRequest'
          title: set_limit
          required:
            - setLimit
        - type: object
          properties:
            unlinkAccount:
              title: unlink_account
              $ref: '#/components/schemas/warder.v1.UnlinkAccountRequest'
          title: unlink_account
          required:
            - unlinkAccount
      title: PlanStep
      additionalProperties: false
      description: PlanStep is one request of a plan.
    warder.v1.Policy:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
        name:
          type: string
          title: name
        text:
          type: string
          title: text
          description: The Cedar text. Empty in a list.
        revision:
          type:
            - integer
            - string
          title: revision
          format: int64
        updatedAt:
          title: updated_at
          $ref: '#/components/schemas/google.protobuf.Timestamp'
        endsAt:
          title: ends_at
          description: When the last of its statements ends, if each is a permit with @until. It can be in the past.
          $ref: '#/components/schemas/google.protobuf.Timestamp'
        grant:
          title: grant
          description: 'Set if the policy is that of a grant: see GrantService.'
          $ref: '#/components/schemas/warder.v1.RoleGrant'
      title: Policy
      additionalProperties: false
    warder.v1.PolicyChange:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        name:
          type: string
          title: name
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        text:
          type: string
          title: text
          description: |
            Empty if the policy is deleted.
            string.max_bytes = 65536
      title: PolicyChange
      additionalProperties: false
      description: PolicyChange is a policy as somebody proposes it.
    warder.v1.PolicyFinding:
      type: object
      properties:
        policy:
          type: string
          title: policy
          description: The statement's id, as in TestPolicyResponse.policies.
        forbids:
          type: boolean
          title: forbids
          description: True for a forbid statement, false for a permit statement.
        applies:
          type: boolean
          title: applies
          description: Whether the request matches the whole statement.
        parts:
          type: array
          items:
            type: string
          title: parts
          description: |-
            Conditions of the statement, as Cedar text: all of them if the statement applies, otherwise those that the request
             does not meet.
        requires:
          type: boolean
          title: requires
          description: True for a forbid statement that demands a second factor or approvals.
      title: PolicyFinding
      additionalProperties: false
      description: PolicyFinding says whether one policy statement matches a request, and why.
    warder.v1.PrepareSignerKeyRequest:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        name:
          type: string
          title: name
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
      title: PrepareSignerKeyRequest
      additionalProperties: false
    warder.v1.PrepareSignerKeyResponse:
      type: object
      properties:
        signer:
          title: signer
          $ref: '#/components/schemas/warder.v1.Signer'
      title: PrepareSignerKeyResponse
      additionalProperties: false
    warder.v1.PreviewGrantRequest:
      type: object
      properties:
        grant:
          title: grant
          $ref: '#/components/schemas/warder.v1.RoleGrant'
      title: PreviewGrantRequest
      required:
        - grant
      additionalProperties: false
    warder.v1.PreviewGrantResponse:
      type: object
      properties:
        policy:
          title: policy
          $ref: '#/components/schemas/warder.v1.Policy'
      title: PreviewGrantResponse
      additionalProperties: false
    warder.v1.Principal:
      type: object
      properties:
        kind:
          not:
            enum:
              - PRINCIPAL_KIND_UNSPECIFIED
          title: kind
          $ref: '#/components/schemas/warder.v1.PrincipalKind'
        namespace:
          type: string
          title: namespace
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        name:
          type: string
          title: name
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
      title: Principal
      additionalProperties: false
      description: Principal is the name of a caller. Upper-case letters are refused, not converted.
    warder.v1.PrincipalKind:
      type: string
      title: PrincipalKind
      enum:
        - PRINCIPAL_KIND_UNSPECIFIED
        - PRINCIPAL_KIND_OPERATOR
        - PRINCIPAL_KIND_WORKLOAD
        - PRINCIPAL_KIND_DEVICE
        - PRINCIPAL_KIND_NODE
      description: PrincipalKind is the kind of a caller.
    warder.v1.ProbeQuestion:
      type: object
      properties:
        id:
          type: string
          title: id
        timeout:
          title: timeout
          description: An attempt that takes longer has failed.
          $ref: '#/components/schemas/google.protobuf.Duration'
        patience:
          title: patience
          description: For how long the consumer repeats a failed attempt.
          $ref: '#/components/schemas/google.protobuf.Duration'
      title: ProbeQuestion
      additionalProperties: false
      description: ProbeQuestion asks a consumer to test its program now. It is no trial, so the consumer restarts nothing.
    warder.v1.Progress:
      type: object
      properties:
        step:
          type: string
          title: step
        done:
          type:
            - integer
            - string
          title: done
          format: int64
        total:
          type:
            - integer
            - string
          title: total
          format: int64
          description: 0 if it is not known.
        unit:
          type: string
          title: unit
          description: What done and total count, such as "MiB".
      title: Progress
      additionalProperties: false
      description: Progress says how far a long operation is.
    warder.v1.ProveFactorRequest:
      type: object
      properties:
        proof:
          title: proof
          $ref: '#/components/schemas/warder.v1.FactorProof'
        changes:
          type: array
          items:
            type: string
            maxLength: 64
          title: changes
          maxItems: 64
          description: |-
            The changes that the person has seen, from ErrorInfo.change or CheckChangeResponse.change. The caller can then make each of
             them once, within five minutes.
      title: ProveFactorRequest
      required:
        - proof
      additionalProperties: false
    warder.v1.ProveFactorResponse:
      type: object
      title: ProveFactorResponse
      additionalProperties: false
    warder.v1.PutCredentialRequest:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        name:
          type: string
          title: name
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        profile:
          type: string
          title: profile
          maxLength: 74
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*(@[a-z0-9]+)?$
          description: NAME, NAME@3, NAME@latest or NAME@builtin. NAME alone is the built-in profile without additions, or else the newest stored version.
        fields:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.SecretField'
          title: fields
          maxItems: 500
          minItems: 1
        environment:
          type: string
          title: environment
          maxLength: 63
          description: 'Optional: one of the broker''s environments, see Broker.environments.'
        checkKey:
          type: boolean
          title: check_key
          description: After storing the key, ask the exchange about it, and add warnings. Otherwise the leader asks within minutes.
        metadata:
          title: metadata
          $ref: '#/components/schemas/warder.v1.SecretMetadata'
        copiedFrom:
          title: copied_from
          $ref: '#/components/schemas/warder.v1.CopySource'
        ifVault:
          title: if_vault
          description: |-
            Makes the request a write of a client of Vault: see VaultSecretService. If the path has metadata or deleted versions, the secret
             continues them, and the request needs credential.rotate instead of credential.write.
          $ref: '#/components/schemas/warder.v1.VaultCondition'
      title: PutCredentialRequest
      additionalProperties: false
    warder.v1.PutCredentialResponse:
      type: object
      properties:
        credential:
          title: credential
          $ref: '#/components/schemas/warder.v1.Credential'
        warnings:
          type: array
          items:
            type: string
          title: warnings
          description: For people. One warning is that another credential has the same API key, so that its limits and halts can be avoided.
        vaultOffset:
          type:
            - integer
            - string
          title: vault_offset
          format: int64
          description: What Vault's clients see added to the numbers of its versions.
        vaultLabels:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.VaultLabel'
          title: vault_labels
          description: With if_vault.
      title: PutCredentialResponse
      additionalProperties: false
    warder.v1.PutDatabaseRequest:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        name:
          type: string
          title: name
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        address:
          type: string
          title: address
          maxLength: 260
          minLength: 1
          description: HOST or HOST:PORT of the primary server. The default port is 5432, or 3306 for MySQL.
        standbys:
          type: array
          items:
            type: string
            maxLength: 260
          title: standbys
          maxItems: 8
          description: The addresses of the standby servers, on which Warder ends sessions too. It follows one that is promoted. Only for PostgreSQL.
        dbname:
          type: string
          title: dbname
          pattern: ^\P{Cc}+$
          description: |
            The database that the administrator connects to.
            string.max_bytes = 63
        admin:
          type: string
          title: admin
          pattern: ^\P{Cc}+$
          description: |
            A user with CREATEROLE and INHERIT, or in MySQL with CREATE USER, PROCESS and CONNECTION_ADMIN.
            string.max_bytes = 63
        password:
          type: string
          title: password
          maxLength: 1024
          format: byte
          description: The administrator's password. Empty keeps the stored one.
        tls:
          title: tls
          $ref: '#/components/schemas/warder.v1.DatabaseTls'
        caCertificatePem:
          type: string
          title: ca_certificate_pem
          description: |
            Empty means the system's CA certificates.
            string.max_bytes = 65536
        engine:
          title: engine
          description: It cannot change later.
          $ref: '#/components/schemas/warder.v1.DatabaseEngine'
        noCheck:
          type: boolean
          title: no_check
          description: If the address stays, accept a server at which users could not work. Warder may need a new password or CA to end its users there.
      title: PutDatabaseRequest
      additionalProperties: false
    warder.v1.PutDatabaseResponse:
      type: object
      properties:
        database:
          title: database
          $ref: '#/components/schemas/warder.v1.Database'
        warnings:
          type: array
          items:
            type: string
          title: warnings
          description: The settings are stored, but users may remain at the former address.
      title: PutDatabaseResponse
      additionalProperties: false
    warder.v1.PutDatabaseRoleRequest:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        name:
          type: string
          title: name
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        database:
          type: string
          title: database
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
          description: The name of a Database in the same namespace.
        role:
          type: string
          title: role
          pattern: ^\P{Cc}+$
          description: |
            The role in the server whose rights the users have, and that owns what they create.
            string.max_bytes = 63
        dbname:
          type: string
          title: dbname
          pattern: ^\P{Cc}+$
          description: |
            The database that the users are told to connect to. The default is that of the Database.
            string.max_bytes = 63
        ttl:
          title: ttl
          description: |
            How long a user lasts after its creation or renewal. The default is 3 hours, or max_ttl if that is less.
            duration.gte = 10s
            duration.gte_lt = 10s
            duration.gte_lt_exclusive = 10s
            duration.gte_lte = 10s
            duration.gte_lte_exclusive = 10s
            duration.lte = 720h0m0s
          $ref: '#/components/schemas/google.protobuf.Duration'
        maxTtl:
          title: max_ttl
          description: |
            How long a user lasts with all renewals. The default is 24 hours, or ttl if that is more.
            duration.gte = 10s
            duration.gte_lt = 10s
            duration.gte_lt_exclusive = 10s
            duration.gte_lte = 10s
            duration.gte_lte_exclusive = 10s
            duration.lte = 720h0m0s
          $ref: '#/components/schemas/google.protobuf.Duration'
        maxUsers:
          type: integer
          title: max_users
          maximum: 10000
          description: How many users of this role each identity may have. The default is 100.
        addresses:
          type: array
          items:
            type: string
            maxLength: 260
          title: addresses
          maxItems: 9
          description: HOST or HOST:PORT that the users are told to connect to, such as a pooler's. The default is the server that accepts writes.
        tls:
          type: string
          title: tls
          maxLength: 16
          enum:
            - ""
            - inherit
            - verify-full
            - verify-ca
            - require
            - disable
            - unset
          description: |-
            The TLS mode that the users are told, as in libpq's sslmode. "inherit" is the database's, and "unset" leaves it to the programs.
             Empty keeps a stored role's, and means "inherit" for a new one.
        allowLogin:
          type: boolean
          title: allow_login
          description: Accept a role in the server that can log in, while programs move away from that login. Each user could set its password.
        noCheck:
          type: boolean
          title: no_check
          description: |-
            Store the role although the trial says that programs may fail with it, as when only they can reach its addresses.
             Rotations then do not wait for an address that the node cannot reach.
      title: PutDatabaseRoleRequest
      additionalProperties: false
    warder.v1.PutDatabaseRoleResponse:
      type: object
      properties:
        role:
          title: role
          $ref: '#/components/schemas/warder.v1.DatabaseRole'
        warnings:
          type: array
          items:
            type: string
            deprecated: true
          title: warnings
          description: Always empty.
          deprecated: true
      title: PutDatabaseRoleResponse
      additionalProperties: false
    warder.v1.PutDeviceProfileRequest:
      type: object
      properties:
        profile:
          title: profile
          $ref: '#/components/schemas/warder.v1.DeviceProfile'
        moveServersNow:
          type: boolean
          title: move_servers_now
          description: Servers get their next certificates from the new CA, although devices that have not renewed trust only the profile's former CAs.
        noCheck:
          type: boolean
          title: no_check
          description: Store the profile although the CA's chain forbids or shortens the certificate of an example device.
      title: PutDeviceProfileRequest
      required:
        - profile
      additionalProperties: false
    warder.v1.PutDeviceProfileResponse:
      type: object
      properties:
        profile:
          title: profile
          $ref: '#/components/schemas/warder.v1.DeviceProfile'
        warnings:
          type: array
          items:
            type: string
          title: warnings
          description: 'For people: a former CA still issues the profile''s certificates, a removed maker''s devices keep renewing, or a name is a node''s.'
      title: PutDeviceProfileResponse
      additionalProperties: false
    warder.v1.PutExchangeProfileRequest:
      type: object
      properties:
        file:
          type: string
          title: file
          minLength: 1
          description: |
            The YAML, at most 128 KiB.
            string.max_bytes = 131072
      title: PutExchangeProfileRequest
      additionalProperties: false
    warder.v1.PutExchangeProfileResponse:
      type: object
      properties:
        profile:
          title: profile
          $ref: '#/components/schemas/warder.v1.ExchangeProfile'
        isUnchanged:
          type: boolean
          title: is_unchanged
          description: True if the newest version already has this file. Nothing was stored then.
        warnings:
          type: array
          items:
            type: string
          title: warnings
      title: PutExchangeProfileResponse
      additionalProperties: false
    warder.v1.PutGrantRequest:
      type: object
      properties:
        grant:
          title: grant
          $ref: '#/components/schemas/warder.v1.RoleGrant'
        secretMayBeMissing:
          type: boolean
          title: secret_may_be_missing
          description: Accepts a secret that is not stored yet. It has no effect for an owner.
        mayOverlap:
          type: boolean
          title: may_overlap
          description: Accepts a path that shares secrets with somebody's prefix, or the reverse.
      title: PutGrantRequest
      required:
        - grant
      additionalProperties: false
    warder.v1.PutGrantResponse:
      type: object
      properties:
        policy:
          title: policy
          $ref: '#/components/schemas/warder.v1.Policy'
        warnings:
          type: array
          items:
            type: string
          title: warnings
          description: For example, that the group has no members.
        coverage:
          type: array
          items:
            type: string
          title: coverage
          description: As in PutPolicyResponse.
      title: PutGrantResponse
      additionalProperties: false
    warder.v1.PutPolicyRequest:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        name:
          type: string
          title: name
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        text:
          type: string
          title: text
          minLength: 1
          description: |
            One or more Cedar policies, at most 64 KiB.
            string.max_bytes = 65536
        expectedRevision:
          type:
            - integer
            - string
            - "null"
          title: expected_revision
          format: int64
          description: |-
            If set, the request fails with CONFLICT unless the stored policy has this revision. 0 means that the policy must not exist
             yet.
      title: PutPolicyRequest
      additionalProperties: false
    warder.v1.PutPolicyResponse:
      type: object
      properties:
        policy:
          title: policy
          $ref: '#/components/schemas/warder.v1.Policy'
        warnings:
          type: array
          items:
            type: string
          title: warnings
          description: |-
            The parts of the policy that probably do not do what its author meant, and how operators could avoid the second factor or the
             approvals that it demands.
        coverage:
          type: array
          items:
            type: string
          title: coverage
          description: 'One sentence for each statement: which identities, actions and resources are in its scope now.'
      title: PutPolicyResponse
      additionalProperties: false
    warder.v1.PutReceiverRequest:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        name:
          type: string
          title: name
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        type:
          type: string
          title: type
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        credential:
          type: string
          title: credential
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        events:
          type: array
          items:
            type: string
            maxLength: 63
            pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
          title: events
          maxItems: 16
          description: See Receiver.events. If it is empty or has only "command", the receiver gets all events. A heartbeat must have none.
      title: PutReceiverRequest
      additionalProperties: false
    warder.v1.PutReceiverResponse:
      type: object
      properties:
        receiver:
          title: receiver
          $ref: '#/components/schemas/warder.v1.Receiver'
      title: PutReceiverResponse
      additionalProperties: false
    warder.v1.PutSignerRequest:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        name:
          type: string
          title: name
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        settings:
          title: settings
          $ref: '#/components/schemas/warder.v1.SignerSettings'
      title: PutSignerRequest
      required:
        - settings
      additionalProperties: false
    warder.v1.PutSignerResponse:
      type: object
      properties:
        signer:
          title: signer
          $ref: '#/components/schemas/warder.v1.Signer'
        warnings:
          type: array
          items:
            type: string
            deprecated: true
          title: warnings
          description: Always empty.
          deprecated: true
      title: PutSignerResponse
      additionalProperties: false
    warder.v1.PutSourceRequest:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        name:
          type: string
          title: name
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        settings:
          title: settings
          $ref: '#/components/schemas/warder.v1.SourceSettings'
        noCheck:
          type: boolean
          title: no_check
          description: |-
            Store a new source at a database even if a trial of its rotation fails, or shows that programs would lose rights.
             A step of a plan makes no trial.
      title: PutSourceRequest
      required:
        - settings
      additionalProperties: false
    warder.v1.PutSourceResponse:
      type: object
      properties:
        source:
          title: source
          $ref: '#/components/schemas/warder.v1.Source'
        warnings:
          type: array
          items:
            type: string
          title: warnings
        replacedFields:
          type: array
          items:
            type: string
          title: replaced_fields
          description: The fields that the secret has, and that each rotation replaces.
      title: PutSourceResponse
      additionalProperties: false
    warder.v1.QuorumMember:
      type: object
      properties:
        nodeId:
          type: string
          title: node_id
        responds:
          type: boolean
          title: responds
          description: Whether this node can reach the member.
        voter:
          type: boolean
          title: voter
          description: False for a member without a vote, and for one that has lost its disk and has not caught up yet.
        lastIndex:
          type:
            - integer
            - string
          title: last_index
          format: int64
          description: The index of the last entry in the member's log, or 0 if it does not respond.
        unproven:
          type: boolean
          title: unproven
          description: The member responds, but has not proved its HSM's key since it started. So it can neither lead nor continue alone.
      title: QuorumMember
      additionalProperties: false
      description: QuorumMember is a member of a cluster that has lost its quorum.
    warder.v1.ReadBackupAuditRequest:
      type: object
      properties:
        nodeId:
          type: string
          title: node_id
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
      title: ReadBackupAuditRequest
      additionalProperties: false
    warder.v1.ReadBackupAuditResponse:
      type: object
      properties:
        entry:
          title: entry
          $ref: '#/components/schemas/warder.v1.TailAuditResponse'
      title: ReadBackupAuditResponse
      additionalProperties: false
    warder.v1.Reason:
      type: string
      title: Reason
      enum:
        - REASON_UNSPECIFIED
        - REASON_UNAUTHENTICATED
        - REASON_CERTIFICATE_EXPIRED
        - REASON_CERTIFICATE_NOT_YET_VALID
        - REASON_CERTIFICATE_UNKNOWN
        - REASON_CERTIFICATE_WRONG_KEY
        - REASON_IDENTITY_DISABLED
        - REASON_TOKEN_INVALID
        - REASON_TOKEN_EXPIRED
        - REASON_TOKEN_NOT_BOUND
        - REASON_TOKEN_REVOKED
        - REASON_TOKEN_SCOPE
        - REASON_TOKEN_USED_UP
        - REASON_LEASE_INVALID
        - REASON_LEASE_EXPIRED
        - REASON_LEASE_REVOKED
        - REASON_SESSION_ENDED
        - REASON_FACTOR_REFUSED
        - REASON_FACTOR_LOCKED
        - REASON_PERMISSION_DENIED
        - REASON_NAMESPACE_FOREIGN
        - REASON_RIGHTS_NOT_HELD
        - REASON_SIGNATURE_TOO_BROAD
        - REASON_LIMIT_EXCEEDED
        - REASON_TRADING_HALTED
        - REASON_SECOND_FACTOR_REQUIRED
        - REASON_APPROVAL_REQUIRED
        - REASON_NOT_FOUND
        - REASON_ALREADY_EXISTS
        - REASON_CONFLICT
        - REASON_INVALID_ARGUMENT
        - REASON_TOO_LARGE
        - REASON_UNKNOWN_FIELD
        - REASON_LIMIT_REACHED
        - REASON_KEY_DESTROYED
        - REASON_CUSTODY_UNSUPPORTED
        - REASON_ENDPOINT_UNKNOWN
        - REASON_ILLEGAL_STATE
        - REASON_METHOD_UNKNOWN
        - REASON_LAST_ADMINISTRATOR
        - REASON_BACKUP_UNUSABLE
        - REASON_BACKUP_STORAGE
        - REASON_PRODUCT_OFF
        - REASON_SEALED
        - REASON_UNINITIALISED
        - REASON_ALREADY_INITIALISED
        - REASON_STALE
        - REASON_NO_LEADER
        - REASON_OUTCOME_UNKNOWN
        - REASON_OVERLOADED
        - REASON_RATE_LIMITED
        - REASON_HSM_UNAVAILABLE
        - REASON_DATABASE_UNAVAILABLE
        - REASON_ISSUER_UNAVAILABLE
        - REASON_STORAGE_FULL
        - REASON_AUDIT_UNAVAILABLE
        - REASON_SHUTTING_DOWN
        - REASON_DEADLINE_EXCEEDED
        - REASON_CANCELED
        - REASON_INTERNAL
      description: |-
        Reason says why a request failed. Programs can rely on it: new reasons may be added, but existing ones keep their number
         and meaning. docs/reference/errors.md says what to do about each.
    warder.v1.Receiver:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
        name:
          type: string
          title: name
        type:
          type: string
          title: type
          description: '"webhook", "slack", "discord", "ntfy", "telegram", "email" or "heartbeat". A heartbeat gets pings instead of messages.'
        credential:
          type: string
          title: credential
          description: The name of the credential, in the same namespace, that holds the address and the secrets.
        events:
          type: array
          items:
            type: string
          title: events
          description: Some of "alert", "halt", "loss-limit", "approval" and "change"; none for a heartbeat. "command" means that a Telegram receiver takes commands.
        waiting:
          type: integer
          title: waiting
          description: The number of messages that wait for their first or next attempt.
        lastSentAt:
          title: last_sent_at
          $ref: '#/components/schemas/google.protobuf.Timestamp'
        failure:
          type: string
          title: failure
          description: Why the receiver misses messages at present; empty if it does not.
        lastFailure:
          type: string
          title: last_failure
          description: The last failed attempt, also if later ones have succeeded.
        lastFailedAt:
          title: last_failed_at
          $ref: '#/components/schemas/google.protobuf.Timestamp'
        lost:
          type: integer
          title: lost
          description: The number of messages that were given up since the last successful test.
      title: Receiver
      additionalProperties: false
      description: Receiver gets the notifications of its namespace. A receiver in the namespace "system" gets those of all namespaces.
    warder.v1.RecordedFill:
      type: object
      properties:
        seenAt:
          title: seen_at
          description: When Warder learned of it.
          $ref: '#/components/schemas/google.protobuf.Timestamp'
        identity:
          title: identity
          description: The bot whose order it was, or whose coins were sold. Absent for the coins of a dedicated account that no bot has bought.
          $ref: '#/components/schemas/warder.v1.Principal'
        symbol:
          type: string
          title: symbol
        market:
          type: string
          title: market
          description: spot, margin or futures.
        side:
          type: string
          title: side
          description: buy or sell.
        quantity:
          type: string
          title: quantity
          description: In the broker's unit for the symbol, before fees.
        price:
          type: string
          title: price
          description: The average, without fees. Empty if the broker has not stated it.
        orderId:
          type: string
          title: order_id
      title: RecordedFill
      additionalProperties: false
      description: RecordedFill is the part of an order that was filled between two of the broker's reports about it.
    warder.v1.RecoverQuorumRequest:
      type: object
      title: RecoverQuorumRequest
      additionalProperties: false
    warder.v1.RecoverQuorumResponse:
      type: object
      title: RecoverQuorumResponse
      additionalProperties: false
    warder.v1.RecoveredOperator:
      type: object
      properties:
        principal:
          title: principal
          $ref: '#/components/schemas/warder.v1.Principal'
        issuedAt:
          title: issued_at
          $ref: '#/components/schemas/google.protobuf.Timestamp'
        nodeId:
          type: string
          title: node_id
          description: The node that issued the certificate.
      title: RecoveredOperator
      additionalProperties: false
      description: RecoveredOperator is an operator that got a certificate from SystemService.IssueOperatorCertificate.
    warder.v1.Recovery:
      type: object
      properties:
        keyId:
          type: string
          title: key_id
          description: Identifies the recovery key. Each share contains this ID.
        threshold:
          type: integer
          title: threshold
          description: The number of shares that a recovery needs.
        holders:
          type: array
          items:
            type: string
          title: holders
          description: The holders' names, in the order of their shares.
        hasCustodyKey:
          type: boolean
          title: has_custody_key
          description: True if device keys with custody "hsm" can be recovered.
        setUpAt:
          title: set_up_at
          $ref: '#/components/schemas/google.protobuf.Timestamp'
        lastDrillAt:
          title: last_drill_at
          description: The last drill that passed; not set if there was none.
          $ref: '#/components/schemas/google.protobuf.Timestamp'
      title: Recovery
      additionalProperties: false
      description: Recovery describes a recovery set-up.
    warder.v1.RecoveryTransportKey:
      type: object
      properties:
        publicKey:
          type: string
          title: public_key
          maxLength: 1024
          format: byte
          description: DER SubjectPublicKeyInfo.
        encryptedPrivateKey:
          type: string
          title: encrypted_private_key
          maxLength: 4096
          format: byte
          description: Encrypted to the recovery key.
      title: RecoveryTransportKey
      additionalProperties: false
      description: RecoveryTransportKey is the RSA-3072 key to which an HSM encrypts a copy of the custody key.
    warder.v1.RefusedProof:
      type: object
      properties:
        time:
          title: time
          $ref: '#/components/schemas/google.protobuf.Timestamp'
        nodeId:
          type: string
          title: node_id
        cause:
          type: string
          title: cause
      title: RefusedProof
      additionalProperties: false
    warder.v1.RejectRequest:
      type: object
      properties:
        hash:
          type: string
          title: hash
          pattern: ^[0-9a-f]{32}$
        reason:
          type: string
          title: reason
          maxLength: 128
          description: One line in any language, for the requester and the audit log.
      title: RejectRequest
      additionalProperties: false
    warder.v1.RejectResponse:
      type: object
      properties:
        approval:
          title: approval
          $ref: '#/components/schemas/warder.v1.Approval'
      title: RejectResponse
      additionalProperties: false
    warder.v1.ReleaseDatabaseUserRequest:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        name:
          type: string
          title: name
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
          description: The name of the DatabaseRole.
        user:
          type: string
          title: user
          pattern: ^\P{Cc}+$
          description: |
            string.max_bytes = 63
      title: ReleaseDatabaseUserRequest
      additionalProperties: false
    warder.v1.ReleaseDatabaseUserResponse:
      type: object
      title: ReleaseDatabaseUserResponse
      additionalProperties: false
    warder.v1.RemoveFactorRequest:
      type: object
      properties:
        principal:
          title: principal
          $ref: '#/components/schemas/warder.v1.Principal'
        name:
          type: string
          title: name
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
      title: RemoveFactorRequest
      required:
        - principal
      additionalProperties: false
    warder.v1.RemoveFactorResponse:
      type: object
      title: RemoveFactorResponse
      additionalProperties: false
    warder.v1.RemoveIssuerRequest:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        name:
          type: string
          title: name
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
      title: RemoveIssuerRequest
      additionalProperties: false
    warder.v1.RemoveIssuerResponse:
      type: object
      title: RemoveIssuerResponse
      additionalProperties: false
    warder.v1.RemoveMemberRequest:
      type: object
      properties:
        nodeId:
          type: string
          title: node_id
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
      title: RemoveMemberRequest
      additionalProperties: false
    warder.v1.RemoveMemberResponse:
      type: object
      properties:
        rotation:
          title: rotation
          description: The rotation of the data keys that the removal started.
          $ref: '#/components/schemas/warder.v1.RotationStatus'
        warnings:
          type: array
          items:
            type: string
          title: warnings
          description: Names each node that may go on passing the exits of bots, because it lacks this change.
        tokenExposed:
          type: boolean
          title: token_exposed
          description: |-
            The node knows the PIN of an HSM token that holds a member's keys, so it can open the new keyring too. See
             RotateDataRequest.pin_changed_for.
      title: RemoveMemberResponse
      additionalProperties: false
    warder.v1.RemovedMember:
      type: object
      properties:
        id:
          type: string
          title: id
        hsmKeys:
          type: array
          items:
            type: string
          title: hsm_keys
          description: The fingerprints of the keys that the node had in its HSM. It is empty if a release before 0.9.0 has removed the node.
        droppedByRestore:
          type: boolean
          title: dropped_by_restore
          description: A restore has dropped a node with this name. The original cluster may still use its keys.
      title: RemovedMember
      additionalProperties: false
      description: RemovedMember is a node that was removed within 400 days. A member may have its name again.
    warder.v1.RenewCertificateRequest:
      type: object
      properties:
        csr:
          type: string
          title: csr
          maxLength: 8192
          minLength: 64
          format: byte
          description: |-
            A certificate request (PKCS#10, DER). Its signature proves that the caller holds the key. The key may be the
             current one.
      title: RenewCertificateRequest
      additionalProperties: false
    warder.v1.RenewCertificateResponse:
      type: object
      properties:
        certificate:
          title: certificate
          $ref: '#/components/schemas/warder.v1.Certificate'
      title: RenewCertificateResponse
      additionalProperties: false
    warder.v1.RenewDatabaseUserRequest:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        name:
          type: string
          title: name
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
          description: The name of the DatabaseRole.
        user:
          type: string
          title: user
          pattern: ^\P{Cc}+$
          description: |
            string.max_bytes = 63
        ttl:
          title: ttl
          description: |
            How long the user should last from now, within the role's limits. No renewal shortens a user. If it is absent, the user gets the
             role's ttl again once a quarter of that has passed.
            duration.gte = 1s
            duration.gte_lt = 1s
            duration.gte_lt_exclusive = 1s
            duration.gte_lte = 1s
            duration.gte_lte_exclusive = 1s
            duration.lte = 720h0m0s
          $ref: '#/components/schemas/google.protobuf.Duration'
        lookUp:
          type: boolean
          title: look_up
          description: Only return the lease, and do not extend the user.
      title: RenewDatabaseUserRequest
      additionalProperties: false
    warder.v1.RenewDatabaseUserResponse:
      type: object
      properties:
        lease:
          title: lease
          $ref: '#/components/schemas/warder.v1.DatabaseLease'
      title: RenewDatabaseUserResponse
      additionalProperties: false
    warder.v1.RenewLeaseRequest:
      type: object
      properties:
        lease:
          type: string
          title: lease
          maxLength: 1024
          minLength: 16
          description: The text in the lease's API key that begins with WARDERLEASE.
        renewal:
          type: string
          title: renewal
          maxLength: 1024
          description: The result of the last renewal; empty for the first one.
        ttl:
          title: ttl
          description: |
            duration.gte = 1m0s
            duration.gte_lt = 1m0s
            duration.gte_lt_exclusive = 1m0s
            duration.gte_lte = 1m0s
            duration.gte_lte_exclusive = 1m0s
            duration.lte = 720h0m0s
          $ref: '#/components/schemas/google.protobuf.Duration'
      title: RenewLeaseRequest
      required:
        - ttl
      additionalProperties: false
    warder.v1.RenewLeaseResponse:
      type: object
      properties:
        renewal:
          type: string
          title: renewal
          description: Requests must present the renewal together with the lease.
        id:
          type: string
          title: id
        expiresAt:
          title: expires_at
          $ref: '#/components/schemas/google.protobuf.Timestamp'
        credential:
          type: string
          title: credential
          description: The leased credential, such as "trading/binance".
      title: RenewLeaseResponse
      additionalProperties: false
    warder.v1.RenewSessionRequest:
      type: object
      properties:
        ttl:
          title: ttl
          description: |
            How long the session should last from now, which may be less than it has left. The default is the issuer's ttl. A periodic issuer
             ignores it.
            duration.gte = 1s
            duration.gte_lt = 1s
            duration.gte_lt_exclusive = 1s
            duration.gte_lte = 1s
            duration.gte_lte_exclusive = 1s
            duration.lte = 87600h0m0s
          $ref: '#/components/schemas/google.protobuf.Duration'
      title: RenewSessionRequest
      additionalProperties: false
    warder.v1.RenewSessionResponse:
      type: object
      properties:
        ttl:
          title: ttl
          description: How long the session now lasts.
          $ref: '#/components/schemas/google.protobuf.Duration'
      title: RenewSessionResponse
      additionalProperties: false
    warder.v1.ReplayDifference:
      type: object
      properties:
        outcome:
          title: outcome
          $ref: '#/components/schemas/warder.v1.ReplayOutcome'
        identity:
          type: string
          title: identity
          description: Such as "workload:shop/web".
        action:
          type: string
          title: action
          description: The method, for a request that has no action of its own.
        resource:
          type: string
          title: resource
          description: Such as "credential:shop/db".
        detail:
          type: string
          title: detail
          description: 'For people: the further action that decides, the steps, or what the record lacks. It can be empty.'
        requests:
          type:
            - integer
            - string
          title: requests
          format: int64
        lastAt:
          title: last_at
          $ref: '#/components/schemas/google.protobuf.Timestamp'
      title: ReplayDifference
      additionalProperties: false
      description: ReplayDifference counts the requests of one identity for one action on one resource that have the same outcome.
    warder.v1.ReplayOutcome:
      type: string
      title: ReplayOutcome
      enum:
        - REPLAY_OUTCOME_UNSPECIFIED
        - REPLAY_OUTCOME_REFUSED
        - REPLAY_OUTCOME_MORE_STEPS
        - REPLAY_OUTCOME_NOT_REPLAYED
        - REPLAY_OUTCOME_PERMITTED
        - REPLAY_OUTCOME_FEWER_STEPS
      description: ReplayOutcome says what changed policies would do differently.
    warder.v1.ReplayPoliciesRequest:
      type: object
      properties:
        changes:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.PolicyChange'
          title: changes
          maxItems: 1000
          minItems: 1
        since:
          title: since
          description: The default is 7 days ago.
          $ref: '#/components/schemas/google.protobuf.Timestamp'
      title: ReplayPoliciesRequest
      additionalProperties: false
    warder.v1.ReplayPoliciesResponse:
      type: object
      properties:
        differences:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.ReplayDifference'
          title: differences
        coverage:
          title: coverage
          description: Only the last message has it.
          $ref: '#/components/schemas/warder.v1.ReviewCoverage'
        progress:
          title: progress
          description: While the node searches its log, it sends a message with only this field each second.
          $ref: '#/components/schemas/warder.v1.Progress'
      title: ReplayPoliciesResponse
      additionalProperties: false
    warder.v1.ReportAgentRequest:
      type: object
      properties:
        botIdle:
          title: bot_idle
          description: |
            How long ago a bot has last used the agent, also for a public request or an open connection. Absent if no bot has.
            duration.gte = 0s
            duration.gte_lt = 0s
            duration.gte_lt_exclusive = 0s
            duration.gte_lte = 0s
            duration.gte_lte_exclusive = 0s
            duration.lte = 87600h0m0s
          $ref: '#/components/schemas/google.protobuf.Duration'
        bypassHost:
          type: string
          title: bypass_host
          maxLength: 253
          description: The host of a request that a bot has signed with a real key instead of a lease. Empty if there was none since the last report.
        bypassRefused:
          type: boolean
          title: bypass_refused
          description: True if the agent has refused that request.
      title: ReportAgentRequest
      additionalProperties: false
    warder.v1.ReportAgentResponse:
      type: object
      title: ReportAgentResponse
      additionalProperties: false
    warder.v1.ReportMemberRequest:
      type: object
      properties:
        consumer:
          type: string
          title: consumer
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
          description: These three are as in ReportUseRequest.
        host:
          type: string
          title: host
          description: |
            string.max_bytes = 255
        program:
          type: string
          title: program
          description: |
            string.max_bytes = 255
        sequence:
          type:
            - integer
            - string
          title: sequence
          format: int64
          description: Grows when the state or a given version changes. A report with a lower number changes nothing.
        state:
          title: state
          $ref: '#/components/schemas/warder.v1.MemberState'
        hasProbe:
          type: boolean
          title: has_probe
        limit:
          title: limit
          description: |
            How long one test holds its place at most.
            duration.gte = 0s
            duration.gte_lt = 0s
            duration.gte_lt_exclusive = 0s
            duration.gte_lte = 0s
            duration.gte_lte_exclusive = 0s
            duration.lte = 24h0m0s
          $ref: '#/components/schemas/google.protobuf.Duration'
        secrets:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.MemberSecret'
          title: secrets
          maxItems: 256
        rejection:
          title: rejection
          $ref: '#/components/schemas/warder.v1.MemberRejection'
        turn:
          title: turn
          $ref: '#/components/schemas/warder.v1.MemberTurn'
        outlastsCommand:
          type: boolean
          title: outlasts_command
          description: |-
            The program keeps running between its consumers, as the readers of a Kubernetes Secret do. So a start retries nothing,
             and a stop is no failure.
      title: ReportMemberRequest
      additionalProperties: false
    warder.v1.ReportMemberResponse:
      type: object
      properties:
        ignored:
          type: boolean
          title: ignored
          description: |-
            The cluster keeps no group for the caller, because a limit is reached. The caller may switch in its turn, and must remember
             its own failures. The advice only says which versions end.
        secrets:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.MemberAdvice'
          title: secrets
          description: In the order of the request's secrets.
        maySwitch:
          type: boolean
          title: may_switch
          description: The member has a place, and may take the wanted versions that are not held back.
        first:
          type: boolean
          title: first
          description: No member has passed those versions yet.
        pause:
          title: pause
          description: When to ask for a place again.
          $ref: '#/components/schemas/google.protobuf.Duration'
      title: ReportMemberResponse
      additionalProperties: false
    warder.v1.ReportProbeRequest:
      type: object
      properties:
        consumer:
          type: string
          title: consumer
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
          description: As in ReportUseRequest.
        question:
          type: string
          title: question
          minLength: 1
          description: |
            ProbeQuestion.id.
            string.max_bytes = 64
        passed:
          type: boolean
          title: passed
      title: ReportProbeRequest
      additionalProperties: false
    warder.v1.ReportProbeResponse:
      type: object
      title: ReportProbeResponse
      additionalProperties: false
    warder.v1.ReportRotationStepRequest:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        name:
          type: string
          title: name
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        attempt:
          type: string
          title: attempt
          maxLength: 64
        failure:
          type: string
          title: failure
          maxLength: 500
          description: Why the step has no clear result. It must contain no secret.
        accepted:
          type: boolean
          title: accepted
          description: The result of "test".
        value:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.SecretField'
          title: value
          maxItems: 8
          description: The result of "create", unless it has used the password for the only field. Each has 1 byte to 16 KiB of UTF-8.
      title: ReportRotationStepRequest
      additionalProperties: false
    warder.v1.ReportRotationStepResponse:
      type: object
      title: ReportRotationStepResponse
      additionalProperties: false
    warder.v1.ReportTrialRequest:
      type: object
      properties:
        consumer:
          type: string
          title: consumer
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
          description: These three are as in ReportUseRequest.
        host:
          type: string
          title: host
          description: |
            string.max_bytes = 255
        program:
          type: string
          title: program
          description: |
            string.max_bytes = 255
        secrets:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.TriedSecret'
          title: secrets
          maxItems: 256
      title: ReportTrialRequest
      additionalProperties: false
    warder.v1.ReportTrialResponse:
      type: object
      properties:
        trials:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.Trial'
          title: trials
          description: In the order of the request's secrets.
      title: ReportTrialResponse
      additionalProperties: false
    warder.v1.ReportUseRequest:
      type: object
      properties:
        consumer:
          type: string
          title: consumer
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        sequence:
          exclusiveMinimum: 0
          type:
            - integer
            - string
          title: sequence
          format: int64
          description: The report replaces all reads and reports with a lower number.
        secrets:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.HeldSecret'
          title: secrets
          maxItems: 256
          description: The oldest version of each secret that the program may use.
        host:
          type: string
          title: host
          description: |
            string.max_bytes = 255
        program:
          type: string
          title: program
          description: |
            The program's name, without arguments.
            string.max_bytes = 255
        maxAge:
          title: max_age
          description: |
            After so much silence, the consumer expires or becomes unknown. The default is a day, not counting outages of the cluster.
            duration.gte = 0s
            duration.gte_lt = 0s
            duration.gte_lt_exclusive = 0s
            duration.gte_lte = 0s
            duration.gte_lte_exclusive = 0s
          $ref: '#/components/schemas/google.protobuf.Duration'
        expires:
          type: boolean
          title: expires
          description: |-
            The program stops using a value that the cluster has not confirmed for max_age. Without max_age, it may keep the value,
             but learns of a revocation as soon as it reaches the cluster.
        ended:
          type: boolean
          title: ended
          description: This is the consumer's last report. Its secrets are those that stay in use, for example in files.
        destination:
          type: string
          title: destination
          description: |
            Optional: identifies the files that the consumer keeps. It takes them over from the ended consumers of its identity.
            string.max_bytes = 64
        gone:
          type: array
          items:
            type: string
            description: |
              string.max_bytes = 63
          title: gone
          maxItems: 100
          description: The neighbours whose programs the consumer has seen to be gone. They count as ended.
      title: ReportUseRequest
      additionalProperties: false
    warder.v1.ReportUseResponse:
      type: object
      properties:
        neighbours:
          type: array
          items:
            type: string
          title: neighbours
          description: The IDs of at most 100 other consumers with the same identity, host and program.
      title: ReportUseResponse
      additionalProperties: false
    warder.v1.ResetFactorsRequest:
      type: object
      properties:
        principal:
          title: principal
          $ref: '#/components/schemas/warder.v1.Principal'
      title: ResetFactorsRequest
      required:
        - principal
      additionalProperties: false
    warder.v1.ResetFactorsResponse:
      type: object
      title: ResetFactorsResponse
      additionalProperties: false
    warder.v1.ResetImageVersionRequest:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        name:
          type: string
          title: name
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
      title: ResetImageVersionRequest
      additionalProperties: false
    warder.v1.ResetImageVersionResponse:
      type: object
      title: ResetImageVersionResponse
      additionalProperties: false
    warder.v1.Resource:
      type: object
      properties:
        type:
          type: string
          title: type
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
          description: |-
            The type: "credential", "key", "device", "deviceca", "deviceprofile", "identity", "policy", "token",
             "database", "databaserole", "signer", "audit" or "cluster".
        namespace:
          type: string
          title: namespace
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
          description: Empty for objects that belong to the whole cluster.
        name:
          type: string
          title: name
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
          description: Empty for all objects of the type in the namespace, as in a list request.
      title: Resource
      additionalProperties: false
      description: Resource is the object of an action.
    warder.v1.RestorePlan:
      type: object
      properties:
        id:
          type: string
          title: id
        backup:
          title: backup
          $ref: '#/components/schemas/warder.v1.Backup'
        time:
          title: time
          description: 'The restored state: its point in time, its last log entry, its hash and its number of records.'
          $ref: '#/components/schemas/google.protobuf.Timestamp'
        stateIndex:
          type:
            - integer
            - string
          title: state_index
          format: int64
        stateHash:
          type: string
          title: state_hash
          format: byte
        records:
          type:
            - integer
            - string
          title: records
          format: int64
        nodeId:
          type: string
          title: node_id
          description: The node that becomes the only member, and the members that it replaces.
        formerMembers:
          type: array
          items:
            type: string
          title: former_members
        comparedUntil:
          title: compared_until
          description: Revocations after this time are in no backup that the node has seen.
          $ref: '#/components/schemas/google.protobuf.Timestamp'
        warnings:
          type: array
          items:
            type: string
          title: warnings
        undone:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.UndoneRevocation'
          title: undone
          description: The node leaves this empty, because the list can be too long for one message. A client may collect the revocations here.
        kept:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.UndoneRevocation'
          title: kept
          description: Like undone, for the revocations that the restore keeps.
        lost:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.LostKey'
          title: lost
          description: Like undone, for the keys that the restore loses.
        keyless:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.KeylessIdentity'
          title: keyless
          description: Like undone, for the identities that need a new certificate.
        nextVersion:
          type: integer
          title: next_version
          description: The lowest number that a new version of a key or secret gets after the restore.
        unconfirmed:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.LostKey'
          title: unconfirmed
          description: Like undone, for the later keys that the restore keeps unconfirmed.
        unchecked:
          type: array
          items:
            type: string
          title: unchecked
          description: Why some backups could not be searched for revocations and keys.
        rehearsal:
          type: boolean
          title: rehearsal
          description: As in the request.
      title: RestorePlan
      additionalProperties: false
    warder.v1.RestoreSecretRequest:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        name:
          type: string
          title: name
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        version:
          type: integer
          title: version
          description: |-
            A version of the present secret or, if that has no such version, of a deleted one. Without this and kept_id, the request undoes
             the last deletion.
        keptId:
          type: string
          title: kept_id
          maxLength: 32
          description: See SecretVersion.kept_id.
        ifRevision:
          type:
            - integer
            - string
            - "null"
          title: if_revision
          format: int64
          description: If set, the request fails with CONFLICT if somebody has changed the credential since this revision. 0 means that it must not exist.
        partial:
          type: boolean
          title: partial
          description: Restore the value even if it has a revoked database login, or if the secret's source cannot come back.
      title: RestoreSecretRequest
      additionalProperties: false
    warder.v1.RestoreSecretResponse:
      type: object
      properties:
        credential:
          title: credential
          $ref: '#/components/schemas/warder.v1.Credential'
        source:
          title: source
          description: The version whose value is active again.
          $ref: '#/components/schemas/warder.v1.CredentialVersion'
        restorableUntil:
          title: restorable_until
          description: Until when the version that was active before can be restored. Absent if there was none.
          $ref: '#/components/schemas/google.protobuf.Timestamp'
        warnings:
          type: array
          items:
            type: string
          title: warnings
          description: 'With partial: what does not work.'
      title: RestoreSecretResponse
      additionalProperties: false
    warder.v1.ResumeTradingRequest:
      type: object
      properties:
        scope:
          title: scope
          $ref: '#/components/schemas/warder.v1.HaltScope'
        exitsOnly:
          type: boolean
          title: exits_only
          description: True if the halt shall become reduce-only instead of ending. No entry passes meanwhile.
        resetPeak:
          type: boolean
          title: reset_peak
          description: |-
            True if the present result of the scope's credential shall become its peak, so that its drawdown is 0. The scope must be exactly one
             credential, which need not be halted. The caller also needs the action limit.write.
      title: ResumeTradingRequest
      additionalProperties: false
    warder.v1.ResumeTradingResponse:
      type: object
      properties:
        halt:
          title: halt
          description: The halt that has ended, or has become reduce-only.
          $ref: '#/components/schemas/warder.v1.Halt'
        remaining:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.Halt'
          title: remaining
          description: The halts that still stop some of the same requests.
        peakReset:
          type: boolean
          title: peak_reset
          description: True if the peak was reset.
        warnings:
          type: array
          items:
            type: string
          title: warnings
          description: 'What the caller may not expect, in sentences for people: for example, that the drawdown is still at its limit.'
      title: ResumeTradingResponse
      additionalProperties: false
    warder.v1.RevealCredentialRequest:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        name:
          type: string
          title: name
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        version:
          type: integer
          title: version
          description: 0 means the active version.
        vaultPath:
          type: string
          title: vault_path
          description: |
            Optional, such as "secret/prod/db": a version with another path in Vault counts as missing. Policies see this path, so a missing
             secret in a permitted folder gives NOT_FOUND.
            string.max_bytes = 4096
        forCopy:
          type: boolean
          title: for_copy
          description: Asks for the tag, which a CopySource needs.
        vaultVersion:
          type:
            - integer
            - "null"
          title: vault_version
          description: |-
            Instead of version: the number that Vault's clients see, or 0 for their current version. If that version is deleted or destroyed,
             the response has only vault_version and vault_labels.
      title: RevealCredentialRequest
      additionalProperties: false
    warder.v1.RevealCredentialResponse:
      type: object
      properties:
        fields:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.SecretField'
          title: fields
        version:
          type: integer
          title: version
        state:
          title: state
          $ref: '#/components/schemas/warder.v1.VersionState'
        endsIn:
          title: ends_in
          description: What is left of a retired version's grace period.
          $ref: '#/components/schemas/google.protobuf.Duration'
        tag:
          type:
            - string
            - "null"
          title: tag
          format: byte
          description: Stands for this version in ConsumerService. Only a request with for_copy or the header Warder-Consumer gets it.
        createdAt:
          title: created_at
          description: When the version was stored. It comes with the tag.
          $ref: '#/components/schemas/google.protobuf.Timestamp'
        vaultVersion:
          title: vault_version
          description: These two answer a request with vault_version.
          $ref: '#/components/schemas/warder.v1.VaultVersion'
        vaultLabels:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.VaultLabel'
          title: vault_labels
      title: RevealCredentialResponse
      additionalProperties: false
    warder.v1.RevealCredentialsRequest:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        names:
          type: array
          items:
            type: string
            maxLength: 63
            pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
          title: names
          maxItems: 1000
      title: RevealCredentialsRequest
      additionalProperties: false
    warder.v1.RevealCredentialsResponse:
      type: object
      properties:
        credentials:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.RevealCredentialResponse'
          title: credentials
          description: |-
            The active version for each name, in their order. The node stops reading at the first refusal, or when the response is full. An
             item that it has not read is empty, and RevealCredential returns its value or its error.
      title: RevealCredentialsResponse
      additionalProperties: false
    warder.v1.ReviewAccessRequest:
      type: object
      properties:
        resource:
          title: resource
          description: A namespace, with the type "namespace", or one secret, such as a credential or a key.
          $ref: '#/components/schemas/warder.v1.Resource'
        since:
          title: since
          description: The default is 90 days ago.
          $ref: '#/components/schemas/google.protobuf.Timestamp'
      title: ReviewAccessRequest
      required:
        - resource
      additionalProperties: false
    warder.v1.ReviewAccessResponse:
      type: object
      properties:
        objects:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.ReviewedObject'
          title: objects
          description: For a namespace.
        users:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.SecretUser'
          title: users
          description: For one secret.
        coverage:
          title: coverage
          description: Only the last message has it.
          $ref: '#/components/schemas/warder.v1.ReviewCoverage'
        progress:
          title: progress
          description: While the node searches its log, it sends a message with only this field each second.
          $ref: '#/components/schemas/warder.v1.Progress'
      title: ReviewAccessResponse
      additionalProperties: false
    warder.v1.ReviewCoverage:
      type: object
      properties:
        nodeId:
          type: string
          title: node_id
        since:
          title: since
          description: Later than requested if the log begins later.
          $ref: '#/components/schemas/google.protobuf.Timestamp'
        until:
          title: until
          $ref: '#/components/schemas/google.protobuf.Timestamp'
        requests:
          type:
            - integer
            - string
          title: requests
          format: int64
          description: The number of recorded requests that concern the answer.
        gaps:
          type: array
          items:
            type: string
          title: gaps
          description: What the node could not see, as sentences.
        origin:
          type: string
          title: origin
          description: The log's name, as in AuditAnchor.
        logs:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.AuditAnchor'
          title: logs
          description: The node, name and time of each log that the cluster has anchored in the requested time.
        usesLastMappedGroups:
          type: boolean
          title: uses_last_mapped_groups
          description: The answer counts people with the groups of their last sign-in at an identity provider.
      title: ReviewCoverage
      additionalProperties: false
      description: ReviewCoverage says which part of a node's log an answer covers.
    warder.v1.ReviewExposureRequest:
      type: object
      properties:
        principal:
          title: principal
          $ref: '#/components/schemas/warder.v1.Principal'
      title: ReviewExposureRequest
      required:
        - principal
      additionalProperties: false
    warder.v1.ReviewExposureResponse:
      type: object
      properties:
        exposures:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.Exposure'
          title: exposures
        coverage:
          title: coverage
          description: Only the last message has it.
          $ref: '#/components/schemas/warder.v1.ReviewCoverage'
        progress:
          title: progress
          description: While the node searches its log, it sends a message with only this field each second.
          $ref: '#/components/schemas/warder.v1.Progress'
      title: ReviewExposureResponse
      additionalProperties: false
    warder.v1.ReviewNode:
      type: object
      properties:
        id:
          type: string
          title: id
        apiAddress:
          type: string
          title: api_address
      title: ReviewNode
      additionalProperties: false
    warder.v1.ReviewedObject:
      type: object
      properties:
        kind:
          type: string
          title: kind
          description: '"permit", the kind of an identity, or the type of a resource.'
        name:
          type: string
          title: name
          description: '"namespace/name", or the id of a statement.'
        used:
          type: boolean
          title: used
        keepBecause:
          type: string
          title: keep_because
          description: Why it may be needed although it was not used.
        createdAt:
          title: created_at
          description: For a permit, when its policy was last stored.
          $ref: '#/components/schemas/google.protobuf.Timestamp'
      title: ReviewedObject
      additionalProperties: false
      description: ReviewedObject is a secret, an identity or a permit. It is unused if no node reports a use or a reason to keep it.
    warder.v1.RevokeDatabaseUsersRequest:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        name:
          type: string
          title: name
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
          description: The name of the DatabaseRole.
        user:
          type: string
          title: user
          pattern: ^\P{Cc}+$
          description: |
            Only this user.
            string.max_bytes = 63
        holder:
          title: holder
          description: Only the users of this identity.
          $ref: '#/components/schemas/warder.v1.Principal'
      title: RevokeDatabaseUsersRequest
      additionalProperties: false
    warder.v1.RevokeDatabaseUsersResponse:
      type: object
      properties:
        dropped:
          type: integer
          title: dropped
        unfinished:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.DatabaseUser'
          title: unfinished
          description: The users that are not dropped yet, at most 1,000. The leader goes on with them.
      title: RevokeDatabaseUsersResponse
      additionalProperties: false
    warder.v1.RevokeEnrolmentTokensRequest:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        name:
          type: string
          title: name
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
      title: RevokeEnrolmentTokensRequest
      additionalProperties: false
    warder.v1.RevokeEnrolmentTokensResponse:
      type: object
      title: RevokeEnrolmentTokensResponse
      additionalProperties: false
    warder.v1.RevokeIdentityRequest:
      type: object
      properties:
        principal:
          title: principal
          $ref: '#/components/schemas/warder.v1.Principal'
      title: RevokeIdentityRequest
      required:
        - principal
      additionalProperties: false
    warder.v1.RevokeIdentityResponse:
      type: object
      properties:
        identity:
          title: identity
          $ref: '#/components/schemas/warder.v1.Identity'
        warnings:
          type: array
          items:
            type: string
          title: warnings
          description: |-
            Names each node that may go on passing the exits of bots, because it lacks this change. For a device, also as in
             SetDeviceStateResponse.
        samePerson:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.Principal'
          title: same_person
          description: The further identities that have the same account, and are revoked too.
      title: RevokeIdentityResponse
      additionalProperties: false
    warder.v1.RevokeLeaseRequest:
      type: object
      properties:
        id:
          type: string
          title: id
          pattern: ^[0-9a-f]{32}$
      title: RevokeLeaseRequest
      additionalProperties: false
    warder.v1.RevokeLeaseResponse:
      type: object
      properties:
        owner:
          type: string
          title: owner
          description: |-
            The identity whose lease is revoked, such as "workload:trading/bot". Empty if the ID names none: it is mistyped, or release 0.1.0 has
             issued the lease.
        onlyWithin:
          type: string
          title: only_within
          description: If set, the owner is unknown, and the lease is revoked only if it belongs to this namespace or identity.
        warnings:
          type: array
          items:
            type: string
          title: warnings
          description: Names each node that may go on passing the exits of bots, because it lacks this change.
      title: RevokeLeaseResponse
      additionalProperties: false
    warder.v1.RevokeSecretIDRequest:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        name:
          type: string
          title: name
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        accessor:
          type: string
          title: accessor
          maxLength: 32
          minLength: 1
      title: RevokeSecretIDRequest
      additionalProperties: false
    warder.v1.RevokeSecretIDResponse:
      type: object
      title: RevokeSecretIDResponse
      additionalProperties: false
    warder.v1.RevokeServiceCertificateRequest:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        serial:
          type: string
          title: serial
          maxLength: 64
          pattern: ^[0-9a-f]+$
          description: In hexadecimal.
      title: RevokeServiceCertificateRequest
      additionalProperties: false
    warder.v1.RevokeServiceCertificateResponse:
      type: object
      properties:
        certificate:
          title: certificate
          $ref: '#/components/schemas/warder.v1.ServiceCertificate'
      title: RevokeServiceCertificateResponse
      additionalProperties: false
    warder.v1.RevokeTokenRequest:
      type: object
      properties:
        id:
          type: string
          title: id
          maxLength: 64
          minLength: 8
          pattern: ^[A-Za-z0-9_-]+$
      title: RevokeTokenRequest
      additionalProperties: false
    warder.v1.RevokeTokenResponse:
      type: object
      properties:
        owner:
          type: string
          title: owner
          description: |-
            The identity whose token is revoked, such as "workload:trading/bot". Empty if the ID names none: it is mistyped, or release 0.1.0 has
             issued the token.
        onlyWithin:
          type: string
          title: only_within
          description: If set, the owner is unknown, and the token is revoked only if it belongs to this namespace or identity.
        warnings:
          type: array
          items:
            type: string
          title: warnings
          description: As in RevokeLeaseResponse, because the ID may be that of a lease.
      title: RevokeTokenResponse
      additionalProperties: false
    warder.v1.RewrapRequest:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        name:
          type: string
          title: name
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        ciphertext:
          type: string
          title: ciphertext
          description: |
            string.max_bytes = 1400000
        associatedData:
          type: string
          title: associated_data
          maxLength: 65536
          format: byte
          description: As it was given for the encryption. The new ciphertext needs it too.
      title: RewrapRequest
      additionalProperties: false
    warder.v1.RewrapResponse:
      type: object
      properties:
        ciphertext:
          type: string
          title: ciphertext
        keyVersion:
          type: integer
          title: key_version
      title: RewrapResponse
      additionalProperties: false
    warder.v1.RoleGrant:
      type: object
      properties:
        who:
          type: string
          title: who
          maxLength: 160
          description: Such as "operator:shop/ann", "workload:shop/web" or "group:shop/developers".
        role:
          type: string
          title: role
          maxLength: 32
          description: viewer, reader, editor, owner, planner or deployer. For one secret, it is reader.
        namespace:
          type: string
          title: namespace
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
          description: The namespace in which the role applies.
        secret:
          type: string
          title: secret
          maxLength: 63
          description: The name of one secret. At most one of secret, path and prefix is set.
        path:
          type: string
          title: path
          maxLength: 256
          description: The secrets below a folder of Vault, such as "secret/shop/*".
        prefix:
          type: string
          title: prefix
          maxLength: 63
          description: The secrets whose names begin with this text, such as "shop-".
        endsAt:
          title: ends_at
          description: Absent for a permanent grant. At most 30 days ahead.
          $ref: '#/components/schemas/google.protobuf.Timestamp'
      title: RoleGrant
      additionalProperties: false
      description: 'RoleGrant gives one identity or group a role: in a namespace, in a part of it, or for one secret.'
    warder.v1.RotateAuthorityRequest:
      type: object
      properties:
        confirmKept:
          type: boolean
          title: confirm_kept
          description: Rotate to the authority that a restore has kept from a later backup, instead of a new one.
      title: RotateAuthorityRequest
      additionalProperties: false
    warder.v1.RotateAuthorityResponse:
      type: object
      properties:
        rotation:
          title: rotation
          $ref: '#/components/schemas/warder.v1.RotationStatus'
      title: RotateAuthorityResponse
      additionalProperties: false
    warder.v1.RotateCredentialRequest:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        name:
          type: string
          title: name
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        fields:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.SecretField'
          title: fields
          maxItems: 500
          description: May be empty only together with remove_fields or keep_from_version.
        grace:
          title: grace
          description: |
            How long the previous version's secret is kept. 0 destroys it at once; absent means the server's default.
            duration.gte = 0s
            duration.gte_lt = 0s
            duration.gte_lt_exclusive = 0s
            duration.gte_lte = 0s
            duration.gte_lte_exclusive = 0s
            duration.lte = 720h0m0s
          $ref: '#/components/schemas/google.protobuf.Duration'
        keepOtherFields:
          type: boolean
          title: keep_other_fields
          description: The new version also gets the other fields of the active version. The caller need not be able to read them.
        removeFields:
          type: array
          items:
            type: string
            maxLength: 63
          title: remove_fields
          maxItems: 500
          description: 'With keep_other_fields: the fields that the new version does not get.'
        checkKey:
          type: boolean
          title: check_key
          description: |-
            First try the new key with a harmless request, if the profile has one. Unless the exchange accepts the key, nothing
             is stored.
        requireCheck:
          type: boolean
          title: require_check
          description: Like check_key, but also fail if the key cannot be tried.
        keepFromVersion:
          type: integer
          title: keep_from_version
          description: 'With keep_other_fields: take the other fields from this version, which may be retired. 0 means the active version.'
        ifRevision:
          type:
            - integer
            - string
            - "null"
          title: if_revision
          format: int64
          description: If set, the request fails with CONFLICT if somebody has changed the credential since this revision. 0 means that it must not exist.
        metadata:
          title: metadata
          $ref: '#/components/schemas/warder.v1.SecretMetadata'
        ifVault:
          title: if_vault
          description: With this, the field warder.vault gives only the keys and types. The new version keeps the rest of the active one's.
          $ref: '#/components/schemas/warder.v1.VaultCondition'
        copiedFrom:
          title: copied_from
          $ref: '#/components/schemas/warder.v1.CopySource'
        refuseIfHeld:
          type: boolean
          title: refuse_if_held
          description: |-
            With a grace of 0: see DestroyCredentialVersionRequest. It also fails if the new version would keep all values, as far as the
             caller may know that.
        withSharingVersions:
          type: boolean
          title: with_sharing_versions
          description: 'With a grace of 0: see DestroyCredentialVersionRequest.'
        vaultPatch:
          type: string
          title: vault_patch
          maxLength: 1048576
          format: byte
          description: |-
            With if_vault, instead of fields: a JSON merge patch (RFC 7386) for the data that Vault's clients see. The caller need not be able
             to read that data.
      title: RotateCredentialRequest
      additionalProperties: false
    warder.v1.RotateCredentialResponse:
      type: object
      properties:
        credential:
          title: credential
          $ref: '#/components/schemas/warder.v1.Credential'
        warnings:
          type: array
          items:
            type: string
          title: warnings
          description: For people. One warning is that another credential has the same API key, so that its limits and halts can be avoided.
        keyUnproven:
          type: boolean
          title: key_unproven
          description: 'With check_key: the new key could not be tried. The warnings say why.'
        restorableUntil:
          title: restorable_until
          description: 'For the profile "static": until when RestoreSecret can bring the previous version back. Absent if it cannot.'
          $ref: '#/components/schemas/google.protobuf.Timestamp'
        vaultVersion:
          type:
            - integer
            - string
          title: vault_version
          format: int64
          description: 'With if_vault: the number that Vault''s clients see for the new version.'
        ending:
          title: ending
          description: With a grace of 0.
          $ref: '#/components/schemas/warder.v1.Ending'
        vaultLabels:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.VaultLabel'
          title: vault_labels
          description: With if_vault.
      title: RotateCredentialResponse
      additionalProperties: false
    warder.v1.RotateDataRequest:
      type: object
      properties:
        skipBackup:
          type: boolean
          title: skip_backup
          description: |-
            Keeps the changes before the rotation's end out of all later backups, and lets nodes erase them without waiting for a backup.
             No moment between the last backup and the next one can then be restored.
        pinChangedFor:
          type: array
          items:
            type: string
            maxLength: 63
            pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
          title: pin_changed_for
          maxItems: 64
          description: Removed nodes that shared an HSM token with a member. The caller confirms that the token has a PIN that they do not know.
      title: RotateDataRequest
      additionalProperties: false
    warder.v1.RotateDataResponse:
      type: object
      properties:
        rotation:
          title: rotation
          $ref: '#/components/schemas/warder.v1.RotationStatus'
      title: RotateDataResponse
      additionalProperties: false
    warder.v1.RotateDatabasePasswordRequest:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        name:
          type: string
          title: name
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
      title: RotateDatabasePasswordRequest
      additionalProperties: false
    warder.v1.RotateDatabasePasswordResponse:
      type: object
      properties:
        database:
          title: database
          $ref: '#/components/schemas/warder.v1.Database'
      title: RotateDatabasePasswordResponse
      additionalProperties: false
    warder.v1.RotateDelegationKeyRequest:
      type: object
      properties:
        dropOld:
          type: boolean
          title: drop_old
          description: Also stop publishing all earlier keys, so that their tokens no longer verify.
      title: RotateDelegationKeyRequest
      additionalProperties: false
    warder.v1.RotateDelegationKeyResponse:
      type: object
      properties:
        version:
          type: integer
          title: version
      title: RotateDelegationKeyResponse
      additionalProperties: false
    warder.v1.RotateKeyRequest:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        name:
          type: string
          title: name
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
      title: RotateKeyRequest
      additionalProperties: false
    warder.v1.RotateKeyResponse:
      type: object
      properties:
        key:
          title: key
          $ref: '#/components/schemas/warder.v1.Key'
      title: RotateKeyResponse
      additionalProperties: false
    warder.v1.RotateRootRequest:
      type: object
      properties:
        nodeId:
          type: string
          title: node_id
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
          description: The node whose root key is replaced; empty means every node.
        acceptWeakerKey:
          type: boolean
          title: accept_weaker_key
          description: Allow a new root key that is smaller than every present one.
      title: RotateRootRequest
      additionalProperties: false
    warder.v1.RotateRootResponse:
      type: object
      properties:
        rotation:
          title: rotation
          $ref: '#/components/schemas/warder.v1.RotationStatus'
        warnings:
          type: array
          items:
            type: string
          title: warnings
          description: Names the nodes whose replaced key is not destroyed at once.
      title: RotateRootResponse
      additionalProperties: false
    warder.v1.RotateTokenKeysRequest:
      type: object
      properties:
        dropOld:
          type: boolean
          title: drop_old
          description: End all earlier keys at once. Their tokens get TOKEN_EXPIRED.
      title: RotateTokenKeysRequest
      additionalProperties: false
    warder.v1.RotateTokenKeysResponse:
      type: object
      properties:
        keyId:
          type: string
          title: key_id
          description: The new key.
        signsFrom:
          title: signs_from
          description: When it begins to sign.
          $ref: '#/components/schemas/google.protobuf.Timestamp'
        oldKeyIds:
          type: array
          items:
            type: string
          title: old_key_ids
          description: The earlier keys that are still accepted.
      title: RotateTokenKeysResponse
      additionalProperties: false
    warder.v1.RotationChange:
      type: string
      title: RotationChange
      enum:
        - ROTATION_CHANGE_UNSPECIFIED
        - ROTATION_CHANGE_FINISH
        - ROTATION_CHANGE_CANCEL
        - ROTATION_CHANGE_CONFIRM
    warder.v1.RotationFailure:
      type: object
      properties:
        time:
          title: time
          $ref: '#/components/schemas/google.protobuf.Timestamp'
        message:
          type: string
          title: message
        unclear:
          type: boolean
          title: unclear
          description: The exchange has given no clear answer, so the failure says nothing about the key.
      title: RotationFailure
      additionalProperties: false
      description: RotationFailure is the last attempt, if it has failed.
    warder.v1.RotationKind:
      type: string
      title: RotationKind
      enum:
        - ROTATION_KIND_UNSPECIFIED
        - ROTATION_KIND_ROOT
        - ROTATION_KIND_DATA
        - ROTATION_KIND_AUTHORITY
    warder.v1.RotationOutcome:
      type: string
      title: RotationOutcome
      enum:
        - ROTATION_OUTCOME_UNSPECIFIED
        - ROTATION_OUTCOME_DONE
        - ROTATION_OUTCOME_CANCELLED
        - ROTATION_OUTCOME_FAILED
        - ROTATION_OUTCOME_RESTORED
    warder.v1.RotationPhase:
      type: string
      title: RotationPhase
      enum:
        - ROTATION_PHASE_UNSPECIFIED
        - ROTATION_PHASE_PREPARED
        - ROTATION_PHASE_CONFIRMING
        - ROTATION_PHASE_REWRITING
        - ROTATION_PHASE_DONE
        - ROTATION_PHASE_FAILED
        - ROTATION_PHASE_RENEWING
        - ROTATION_PHASE_DROPPING
    warder.v1.RotationStatus:
      type: object
      properties:
        id:
          type: string
          title: id
        kind:
          title: kind
          $ref: '#/components/schemas/warder.v1.RotationKind'
        phase:
          title: phase
          $ref: '#/components/schemas/warder.v1.RotationPhase'
        startedAt:
          title: started_at
          $ref: '#/components/schemas/google.protobuf.Timestamp'
        updatedAt:
          title: updated_at
          $ref: '#/components/schemas/google.protobuf.Timestamp'
        done:
          type:
            - integer
            - string
          title: done
          format: int64
          description: |-
            The number of completed steps, and of all steps. A step is a node for a root rotation, and a record for a data rotation.
             For a rotation of the authority, it is a node or an identity.
        total:
          type:
            - integer
            - string
          title: total
          format: int64
        waitingFor:
          type: array
          items:
            type: string
          title: waiting_for
          description: The nodes that have not confirmed the new key.
        detail:
          type: string
          title: detail
        waitingIdentities:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.Principal'
          title: waiting_identities
          description: |-
            The identities that have not replaced a valid certificate of the old authority. The list has only identities that the caller
             may list, and at most 20.
        moreWaitingIdentities:
          type: integer
          title: more_waiting_identities
          description: The number of such identities that are not in the list.
        unerasedNodes:
          type: array
          items:
            type: string
          title: unerased_nodes
          description: |-
            After a data rotation: the nodes whose files may still have earlier keyrings. GetRotation sets this field and the next only if
             the request has a rotation_id, because it must ask every node.
        warnings:
          type: array
          items:
            type: string
          title: warnings
          description: What the erasure of these files still needs, and which moments it makes unrestorable.
      title: RotationStatus
      additionalProperties: false
      description: RotationStatus is the progress of a rotation.
    warder.v1.RotationStep:
      type: string
      title: RotationStep
      enum:
        - ROTATION_STEP_UNSPECIFIED
        - ROTATION_STEP_CREATING
        - ROTATION_STEP_TESTING
        - ROTATION_STEP_WAITING
        - ROTATION_STEP_RETESTING
        - ROTATION_STEP_REVOKING
        - ROTATION_STEP_VERIFYING_REVOKED
        - ROTATION_STEP_VERIFYING_ACTIVE
        - ROTATION_STEP_CONFIRMING
        - ROTATION_STEP_RETURNING
        - ROTATION_STEP_PROBING
        - ROTATION_STEP_TESTING_OLD
        - ROTATION_STEP_LOCKING
        - ROTATION_STEP_PROBING_LOCKED
        - ROTATION_STEP_UNLOCKING
        - ROTATION_STEP_PROBING_UNLOCKED
    warder.v1.SealRequest:
      type: object
      title: SealRequest
      additionalProperties: false
    warder.v1.SealResponse:
      type: object
      properties:
        sealed:
          type: boolean
          title: sealed
      title: SealResponse
      additionalProperties: false
    warder.v1.SearchAuditRequest:
      type: object
      properties:
        since:
          title: since
          description: Select records from this time on.
          $ref: '#/components/schemas/google.protobuf.Timestamp'
        until:
          title: until
          description: Select records before this time.
          $ref: '#/components/schemas/google.protobuf.Timestamp'
        principal:
          title: principal
          $ref: '#/components/schemas/warder.v1.Principal'
        action:
          type: string
          title: action
          maxLength: 64
          pattern: ^[a-z0-9]+([.-][a-z0-9]+)*$
        resource:
          title: resource
          description: 'Only the parts that are set are compared: a type alone selects all resources of that type.'
          $ref: '#/components/schemas/warder.v1.Resource'
        decision:
          title: decision
          $ref: '#/components/schemas/warder.v1.Decision'
        requestId:
          type: string
          title: request_id
          maxLength: 64
          pattern: ^[A-Za-z0-9_-]+$
          description: The id of one request. Error messages show it to the caller as the incident.
        fromIndex:
          type:
            - integer
            - string
          title: from_index
          format: int64
          description: 'The index to start at: 0, or next_index of the previous page.'
        limit:
          type: integer
          title: limit
          maximum: 1000
          description: The largest number of records in a page; 0 means the server's default. A page may hold fewer.
      title: SearchAuditRequest
      additionalProperties: false
      description: SearchAuditRequest selects records. A record must match every field that is set.
    warder.v1.SearchAuditResponse:
      type: object
      properties:
        nodeId:
          type: string
          title: node_id
          description: The node that wrote the records.
        entries:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.TailAuditResponse'
          title: entries
          description: The records, in the order of the node's log.
        nextIndex:
          type:
            - integer
            - string
          title: next_index
          format: int64
          description: Pass this as from_index to get the next page.
        more:
          type: boolean
          title: more
          description: Whether the node has more records to search. If so, request the next page even if this one is empty.
        origin:
          type: string
          title: origin
          description: The log's name, as in AuditAnchor.
        firstIndex:
          type:
            - integer
            - string
          title: first_index
          format: int64
          description: The index of the log's first entry. The node's retention has deleted the earlier ones, and the search has left them out.
        deletedUntil:
          title: deleted_until
          description: The latest time of a deleted entry.
          $ref: '#/components/schemas/google.protobuf.Timestamp'
        logs:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.AuditAnchor'
          title: logs
          description: |-
            On the first page: the latest anchor of each log that any node has ever written. BackupService.SearchBackupAudit finds the records of
             those that no node has any more.
        endIndex:
          type:
            - integer
            - string
          title: end_index
          format: int64
          description: The index after the log's last entry, at which the search ends.
      title: SearchAuditResponse
      additionalProperties: false
    warder.v1.SearchBackupAuditRequest:
      type: object
      properties:
        origin:
          type: string
          title: origin
          minLength: 1
          description: |
            The log's origin, as in AuditAnchor.
            string.max_bytes = 128
        entries:
          type:
            - integer
            - string
          title: entries
          format: int64
          description: The number of entries that the log is known to have had. Those that no backup has are reported as gaps.
        onlyEntries:
          type: boolean
          title: only_entries
          description: Leave out later entries.
        query:
          title: query
          description: Selects the records. Its limit is ignored.
          $ref: '#/components/schemas/warder.v1.SearchAuditRequest'
      title: SearchBackupAuditRequest
      additionalProperties: false
    warder.v1.SearchBackupAuditResponse:
      type: object
      properties:
        entry:
          title: entry
          $ref: '#/components/schemas/warder.v1.TailAuditResponse'
        gapStart:
          type:
            - integer
            - string
          title: gap_start
          format: int64
          description: The backups that the current recovery key opens lack the entries from gap_start up to, but not including, gap_end.
        gapEnd:
          type:
            - integer
            - string
          title: gap_end
          format: int64
      title: SearchBackupAuditResponse
      additionalProperties: false
      description: SearchBackupAuditResponse has a record, or else a gap.
    warder.v1.SecretAccess:
      type: string
      title: SecretAccess
      enum:
        - SECRET_ACCESS_UNSPECIFIED
        - SECRET_ACCESS_NO
        - SECRET_ACCESS_SOMETIMES
        - SECRET_ACCESS_WITH_STEPS
        - SECRET_ACCESS_YES
      description: SecretAccess says whether the present policies permit a use.
    warder.v1.SecretField:
      type: object
      properties:
        name:
          type: string
          title: name
          maxLength: 63
          pattern: ^[A-Za-z0-9][A-Za-z0-9._-]*$
        value:
          type: string
          title: value
          maxLength: 1048576
          format: byte
          description: The values of a version have at most 1 MiB together. A field of an exchange's key has 1 byte to 16 KiB.
      title: SecretField
      additionalProperties: false
      description: |-
        SecretField is one named value of a credential, for example api_key or secret. The credential's profile defines the
         names. The profile "static" accepts any name, for example PASSWORD or tls.key.
    warder.v1.SecretID:
      type: object
      properties:
        accessor:
          type: string
          title: accessor
          description: Names the secret ID, and is no secret. It is the subject of its sessions.
        createdAt:
          title: created_at
          $ref: '#/components/schemas/google.protobuf.Timestamp'
        createdBy:
          title: created_by
          $ref: '#/components/schemas/warder.v1.Principal'
        expiresAt:
          title: expires_at
          description: Absent if it never expires.
          $ref: '#/components/schemas/google.protobuf.Timestamp'
        usedAt:
          title: used_at
          description: The time of a sign-in that is at most an hour older than the last one; absent if there was none.
          $ref: '#/components/schemas/google.protobuf.Timestamp'
        revoking:
          type: boolean
          title: revoking
          description: RevokeSecretID has not finished. The secret ID is refused, but it may still have sessions.
      title: SecretID
      additionalProperties: false
    warder.v1.SecretMetadata:
      type: object
      allOf:
        - properties:
            description:
              type:
                - string
                - "null"
              title: description
              description: |
                string.max_bytes = 1024
            owner:
              type:
                - string
                - "null"
              title: owner
              description: |
                Whom to ask, such as a team or an address. It gives no rights.
                string.max_bytes = 128
        - oneOf:
            - type: object
              properties:
                expiresAt:
                  title: expires_at
                  $ref: '#/components/schemas/google.protobuf.Timestamp'
              title: expires_at
              required:
                - expiresAt
            - type: object
              properties:
                neverExpires:
                  type: boolean
                  title: never_expires
              title: never_expires
              required:
                - neverExpires
      title: SecretMetadata
      additionalProperties: false
      description: SecretMetadata changes what people know about a credential of the profile "static". Absent fields stay as they are. None is secret.
    warder.v1.SecretUser:
      type: object
      properties:
        identity:
          type: string
          title: identity
          description: Such as "workload:shop/web". It is "others" for all identities of the namespaces that the caller does not see.
        action:
          type: string
          title: action
        may:
          title: may
          $ref: '#/components/schemas/warder.v1.SecretAccess'
        permits:
          type: array
          items:
            type: string
          title: permits
          description: The ids of the permits that can apply.
        requests:
          type:
            - integer
            - string
          title: requests
          format: int64
          description: The number of allowed requests.
        lastAt:
          title: last_at
          description: It can be before the requested time, for a program that may still hold the secret.
          $ref: '#/components/schemas/google.protobuf.Timestamp'
        lacksToken:
          type: boolean
          title: lacks_token
          description: The permits apply, but the identity may not get the token that it needs too. A token that it already has still works.
        usesLastMappedGroups:
          type: boolean
          title: uses_last_mapped_groups
          description: The identity counts with the groups of its last sign-in at an identity provider.
        endsAt:
          title: ends_at
          description: When the last of the permits ends, if each has @until. Only ListSecretReaders sets it.
          $ref: '#/components/schemas/google.protobuf.Timestamp'
      title: SecretUser
      additionalProperties: false
      description: SecretUser is an identity that may use a secret with one action, or has done so.
    warder.v1.SecretVersion:
      type: object
      properties:
        version:
          title: version
          description: A kept version has the state DESTROYED, because nobody can read it.
          $ref: '#/components/schemas/warder.v1.CredentialVersion'
        storedBy:
          type: string
          title: stored_by
          description: Such as "operator:shop/ann". Empty for a version from before release 0.6.0, and for a caller from another namespace.
        keptId:
          type: string
          title: kept_id
          description: Set if the version is kept for the recovery window. Unlike the number, it differs for secrets that have had the same name.
        restorableUntil:
          title: restorable_until
          description: Until when RestoreSecret can bring it back. Absent if it cannot, or if the version is active.
          $ref: '#/components/schemas/google.protobuf.Timestamp'
        deleted:
          type: boolean
          title: deleted
          description: It belongs to a secret that was deleted.
        restored:
          type: boolean
          title: restored
          description: RestoreSecret has stored it.
        givenIn:
          type: array
          items:
            type: integer
          title: given_in
          description: |-
            For each of version.field_names, the number of the version in which a caller has given its value. Later versions have kept that
             value. Empty for a version from before release 0.10.0.
      title: SecretVersion
      additionalProperties: false
    warder.v1.SeenOrder:
      type: object
      properties:
        symbol:
          type: string
          title: symbol
          description: |
            As the exchange writes them.
            string.max_bytes = 64
        id:
          type: string
          title: id
          description: |
            string.max_bytes = 128
        list:
          type: string
          title: list
          description: |
            The name of the order's list in the exchange's profile.
            string.max_bytes = 64
        filled:
          type: string
          title: filled
          description: |
            The quantity that was filled then. Only later fills change the bot's coins. Empty for nothing.
            string.max_bytes = 64
      title: SeenOrder
      additionalProperties: false
      description: SeenOrder names a spot order that was open when the operator counted the bot's coins.
    warder.v1.ServiceCertificate:
      type: object
      properties:
        serial:
          type: string
          title: serial
          description: In hexadecimal.
        profile:
          type: string
          title: profile
        ca:
          type: string
          title: ca
        holder:
          title: holder
          description: The identity that has asked for it.
          $ref: '#/components/schemas/warder.v1.Principal'
        names:
          type: array
          items:
            type: string
          title: names
          description: The common name, DNS names, wildcards and IP addresses.
        issuedAt:
          title: issued_at
          $ref: '#/components/schemas/google.protobuf.Timestamp'
        notAfter:
          title: not_after
          $ref: '#/components/schemas/google.protobuf.Timestamp'
        revokedAt:
          title: revoked_at
          description: Absent unless the revocation list has the certificate.
          $ref: '#/components/schemas/google.protobuf.Timestamp'
        onHold:
          type: boolean
          title: on_hold
          description: It is on that list only while its holder is disabled.
      title: ServiceCertificate
      additionalProperties: false
    warder.v1.ServiceRules:
      type: object
      properties:
        dns:
          type: array
          items:
            type: string
            description: |
              string.max_bytes = 253
          title: dns
          maxItems: 64
          description: |-
            Patterns of DNS names in lower case, such as "*.shop.internal". "*" matches any text, including dots. {name} is the caller's name, if the
             caller is a workload of the profile's namespace.
        wildcards:
          type: boolean
          title: wildcards
          description: A certificate may have a wildcard, such as "*.shop.internal", if one pattern matches all names that it stands for.
        networks:
          type: array
          items:
            type: string
            description: |
              string.max_bytes = 64
          title: networks
          maxItems: 64
          description: The networks of the allowed IP addresses, such as "10.0.0.0/8".
        client:
          type: boolean
          title: client
          description: The certificates are for TLS clients. That needs a CA with for_services. The profile needs client, server, or both.
        defaultLifetime:
          title: default_lifetime
          description: |
            For a request without a lifetime. If it is absent, that is the profile's lifetime.
            duration.gte = 0s
            duration.gte_lt = 0s
            duration.gte_lt_exclusive = 0s
            duration.gte_lte = 0s
            duration.gte_lte_exclusive = 0s
            duration.lte = 878400h0m0s
          $ref: '#/components/schemas/google.protobuf.Duration'
      title: ServiceRules
      additionalProperties: false
      description: ServiceRules say which certificates a profile allows for services. They need at least one entry in dns or networks.
    warder.v1.SetAlertResponseRequest:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        kind:
          type: string
          title: kind
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        identity:
          title: identity
          description: If it is absent, the rule is for the whole namespace.
          $ref: '#/components/schemas/warder.v1.Principal'
        response:
          title: response
          description: If it is unspecified, the rule is deleted.
          $ref: '#/components/schemas/warder.v1.AlertResponse'
      title: SetAlertResponseRequest
      additionalProperties: false
    warder.v1.SetAlertResponseResponse:
      type: object
      title: SetAlertResponseResponse
      additionalProperties: false
    warder.v1.SetBackupScheduleRequest:
      type: object
      properties:
        schedule:
          title: schedule
          description: Absent stops the scheduled backups.
          $ref: '#/components/schemas/warder.v1.BackupSchedule'
      title: SetBackupScheduleRequest
      additionalProperties: false
    warder.v1.SetBackupScheduleResponse:
      type: object
      title: SetBackupScheduleResponse
      additionalProperties: false
    warder.v1.SetCredentialEnvironmentRequest:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        name:
          type: string
          title: name
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        environment:
          type: string
          title: environment
          maxLength: 63
          description: One of the broker's environments, see Broker.environments. An empty name removes the environment.
      title: SetCredentialEnvironmentRequest
      additionalProperties: false
    warder.v1.SetCredentialEnvironmentResponse:
      type: object
      properties:
        credential:
          title: credential
          $ref: '#/components/schemas/warder.v1.Credential'
      title: SetCredentialEnvironmentResponse
      additionalProperties: false
    warder.v1.SetCredentialProfileRequest:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
          description: The credential.
        name:
          type: string
          title: name
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        profile:
          type: string
          title: profile
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
          description: The name of the credential's profile, which cannot change.
        version:
          type: integer
          title: version
          description: 0 for the built-in profile.
      title: SetCredentialProfileRequest
      additionalProperties: false
    warder.v1.SetCredentialProfileResponse:
      type: object
      properties:
        profile:
          type: string
          title: profile
        version:
          type: integer
          title: version
        previousVersion:
          type: integer
          title: previous_version
        newHosts:
          type: array
          items:
            type: string
          title: new_hosts
          description: The hosts that can get the secret now, and could not before.
        warnings:
          type: array
          items:
            type: string
            deprecated: true
          title: warnings
          description: Always empty.
          deprecated: true
      title: SetCredentialProfileResponse
      additionalProperties: false
    warder.v1.SetDatabaseScheduleRequest:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        name:
          type: string
          title: name
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        every:
          title: every
          description: |
            The age at which the password is replaced. Absent removes the schedule.
            duration.gte = 24h0m0s
            duration.gte_lt = 24h0m0s
            duration.gte_lt_exclusive = 24h0m0s
            duration.gte_lte = 24h0m0s
            duration.gte_lte_exclusive = 24h0m0s
            duration.lte = 87840h0m0s
          $ref: '#/components/schemas/google.protobuf.Duration'
      title: SetDatabaseScheduleRequest
      additionalProperties: false
    warder.v1.SetDatabaseScheduleResponse:
      type: object
      properties:
        schedule:
          title: schedule
          $ref: '#/components/schemas/warder.v1.KeySchedule'
      title: SetDatabaseScheduleResponse
      additionalProperties: false
    warder.v1.SetDecoyRequest:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        name:
          type: string
          title: name
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
          description: The credential's name.
        decoy:
          type: boolean
          title: decoy
      title: SetDecoyRequest
      additionalProperties: false
    warder.v1.SetDecoyResponse:
      type: object
      title: SetDecoyResponse
      additionalProperties: false
    warder.v1.SetDeviceStateRequest:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        name:
          type: string
          title: name
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        state:
          not:
            enum:
              - DEVICE_STATE_UNSPECIFIED
          title: state
          description: ACTIVE resumes a suspended device. PENDING revokes the device's certificates, and lets the hardware with the given ID enrol in its place.
          $ref: '#/components/schemas/warder.v1.DeviceState'
        id:
          type: string
          title: id
          description: |
            For PENDING.
            string.max_bytes = 1024
        keepReadings:
          type: boolean
          title: keep_readings
          description: |-
            For PENDING and REVOKED: leave the device's delegated tokens valid, so that its earlier readings still verify.
             Whoever has the key of such a token can still sign with it. A later revocation ends these tokens too.
      title: SetDeviceStateRequest
      additionalProperties: false
    warder.v1.SetDeviceStateResponse:
      type: object
      properties:
        device:
          title: device
          $ref: '#/components/schemas/warder.v1.Device'
        missedTokensExpireAt:
          title: missed_tokens_expire_at
          description: |-
            Set if the change may have missed a delegated token that release 0.8.0 or an earlier one issued, and that a restore has forgotten.
             Such a token expires by this time.
          $ref: '#/components/schemas/google.protobuf.Timestamp'
        warnings:
          type: array
          items:
            type: string
          title: warnings
          description: Set if a restore may have forgotten a certificate of the device, which no CRL then has, until BackupService.AcknowledgeRestore.
        missedCertificateExpiresAt:
          title: missed_certificate_expires_at
          description: Set in the same case. Such a certificate expires by this time, with the last CA of the namespace.
          $ref: '#/components/schemas/google.protobuf.Timestamp'
      title: SetDeviceStateResponse
      additionalProperties: false
    warder.v1.SetIdentityGroupsRequest:
      type: object
      properties:
        principal:
          title: principal
          $ref: '#/components/schemas/warder.v1.Principal'
        groups:
          type: array
          items:
            type: string
            maxLength: 63
            pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
          title: groups
          maxItems: 64
          uniqueItems: true
      title: SetIdentityGroupsRequest
      required:
        - principal
      additionalProperties: false
    warder.v1.SetIdentityGroupsResponse:
      type: object
      properties:
        identity:
          title: identity
          $ref: '#/components/schemas/warder.v1.Identity'
      title: SetIdentityGroupsResponse
      additionalProperties: false
    warder.v1.SetKeyScheduleRequest:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        name:
          type: string
          title: name
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        every:
          title: every
          description: The age at which the active version is replaced, from a day to ten years. Absent removes the schedule.
          $ref: '#/components/schemas/google.protobuf.Duration'
      title: SetKeyScheduleRequest
      additionalProperties: false
    warder.v1.SetKeyScheduleResponse:
      type: object
      properties:
        schedule:
          title: schedule
          $ref: '#/components/schemas/warder.v1.KeySchedule'
        warnings:
          type: array
          items:
            type: string
            deprecated: true
          title: warnings
          description: Always empty.
          deprecated: true
      title: SetKeyScheduleResponse
      additionalProperties: false
    warder.v1.SetLimitRequest:
      type: object
      properties:
        limit:
          title: limit
          $ref: '#/components/schemas/warder.v1.TradingLimit'
        expectedRevision:
          type:
            - integer
            - string
            - "null"
          title: expected_revision
          format: int64
          description: If set, the request fails with CONFLICT unless the stored limit has this revision. 0 means that it must not exist yet.
        keepExits:
          type: boolean
          title: keep_exits
          description: If set, the request fails with ILLEGAL_STATE if the limit would newly refuse the exit of an open position.
        defaults:
          type: array
          items:
            type: string
            maxLength: 32
            enum:
              - without_quorum
              - sell_in_doubt
              - allow_slippage
              - bound_market_entries
          title: defaults
          maxItems: 4
          description: |-
            The fields of the limit that get the value which "warder bot add" gives them, if they help this limit's bots: any of
             without_quorum, sell_in_doubt, allow_slippage and bound_market_entries.
      title: SetLimitRequest
      required:
        - limit
      additionalProperties: false
    warder.v1.SetLimitResponse:
      type: object
      properties:
        limit:
          title: limit
          $ref: '#/components/schemas/warder.v1.TradingLimit'
        warnings:
          type: array
          items:
            type: string
          title: warnings
          description: 'What the caller may not expect, in sentences for people: for example, that a bound was removed.'
        notLimited:
          type: array
          items:
            type: string
          title: not_limited
          description: As in GetLimitResponse.
      title: SetLimitResponse
      additionalProperties: false
    warder.v1.SetMinKeyVersionRequest:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        name:
          type: string
          title: name
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        minVersion:
          type: integer
          title: min_version
          minimum: 1
          description: At most the key's newest version.
      title: SetMinKeyVersionRequest
      additionalProperties: false
    warder.v1.SetMinKeyVersionResponse:
      type: object
      properties:
        key:
          title: key
          $ref: '#/components/schemas/warder.v1.Key'
      title: SetMinKeyVersionResponse
      additionalProperties: false
    warder.v1.SetProductRequest:
      type: object
      properties:
        product:
          type: string
          title: product
          maxLength: 63
          description: '"trading" or "devices".'
        on:
          type: boolean
          title: on
      title: SetProductRequest
      additionalProperties: false
    warder.v1.SetProductResponse:
      type: object
      title: SetProductResponse
      additionalProperties: false
    warder.v1.SetRecoveryWindowRequest:
      type: object
      properties:
        window:
          title: window
          description: |
            At most 365 days.
            duration.gte = 0s
            duration.gte_lt = 0s
            duration.gte_lt_exclusive = 0s
            duration.gte_lte = 0s
            duration.gte_lte_exclusive = 0s
            duration.lte = 8760h0m0s
          $ref: '#/components/schemas/google.protobuf.Duration'
      title: SetRecoveryWindowRequest
      required:
        - window
      additionalProperties: false
    warder.v1.SetRecoveryWindowResponse:
      type: object
      properties:
        window:
          title: window
          $ref: '#/components/schemas/google.protobuf.Duration'
      title: SetRecoveryWindowResponse
      additionalProperties: false
    warder.v1.SetSecretScheduleRequest:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        name:
          type: string
          title: name
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        every:
          title: every
          description: |
            Absent removes the schedule, and its window.
            duration.gte = 1m0s
            duration.gte_lt = 1m0s
            duration.gte_lt_exclusive = 1m0s
            duration.gte_lte = 1m0s
            duration.gte_lte_exclusive = 1m0s
            duration.lte = 87840h0m0s
          $ref: '#/components/schemas/google.protobuf.Duration'
        window:
          type:
            - string
            - "null"
          title: window
          maxLength: 128
          description: See SourceSettings.window. Absent keeps the window, and the empty text removes it.
      title: SetSecretScheduleRequest
      additionalProperties: false
    warder.v1.SetSecretScheduleResponse:
      type: object
      properties:
        source:
          title: source
          $ref: '#/components/schemas/warder.v1.Source'
        warnings:
          type: array
          items:
            type: string
          title: warnings
      title: SetSecretScheduleResponse
      additionalProperties: false
    warder.v1.SetUpRecoveryRequest:
      type: object
      properties:
        publicKey:
          type: string
          title: public_key
          maxLength: 1216
          minLength: 1216
          format: byte
          description: The public key that is derived from the recovery key.
        backupKey:
          type: string
          title: backup_key
          maxLength: 32
          minLength: 32
          format: byte
          description: The secret key that encrypts and signs backups.
        threshold:
          type: integer
          title: threshold
          maximum: 15
        holders:
          type: array
          items:
            type: string
            maxLength: 63
            pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
          title: holders
          maxItems: 15
          uniqueItems: true
        transportKey:
          title: transport_key
          description: Without a transport key, device keys with custody "hsm" cannot be recovered.
          $ref: '#/components/schemas/warder.v1.RecoveryTransportKey'
        replacesKeyId:
          type: string
          title: replaces_key_id
          maxLength: 12
          description: The ID of the cluster's present recovery key; empty if it has none. Any other value fails with CONFLICT.
      title: SetUpRecoveryRequest
      additionalProperties: false
    warder.v1.SetUpRecoveryResponse:
      type: object
      properties:
        recovery:
          title: recovery
          $ref: '#/components/schemas/warder.v1.Recovery'
      title: SetUpRecoveryResponse
      additionalProperties: false
    warder.v1.SetUpgradeHoldRequest:
      type: object
      properties:
        release:
          type: string
          title: release
          maxLength: 32
          pattern: ^(0|[1-9][0-9]*)\.(0|[1-9][0-9]*)\.(0|[1-9][0-9]*)$
          description: A release number such as 0.1.0. Empty ends the hold.
        stopPrograms:
          type: boolean
          title: stop_programs
          description: 'With an empty release: switch the feature of release 0.10.0 on even if it would refuse recent requests.'
      title: SetUpgradeHoldRequest
      additionalProperties: false
    warder.v1.SetUpgradeHoldResponse:
      type: object
      title: SetUpgradeHoldResponse
      additionalProperties: false
    warder.v1.Severity:
      type: string
      title: Severity
      enum:
        - SEVERITY_UNSPECIFIED
        - SEVERITY_OK
        - SEVERITY_WARNING
        - SEVERITY_FAULT
      description: Severity says how urgent a finding is. A higher number is more urgent.
    warder.v1.SignImageRequest:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        name:
          type: string
          title: name
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        image:
          type: string
          title: image
          maxLength: 16777216
          minLength: 32
          format: byte
          description: 'The part of the image that a signature covers: header, code and protected TLVs.'
        keyVersion:
          type: integer
          title: key_version
          description: The version of the key that signs. It must not be destroyed. The default is the active one.
        scheme:
          title: scheme
          $ref: '#/components/schemas/warder.v1.ImageScheme'
        updateBootRecord:
          type: boolean
          title: update_boot_record
          description: |-
            Sign the image with another boot record, as imgtool would write it for this key: with the key's hash as the signer, and with the name and
             the size of the scheme's hash. The caller must make the same change to its file.
        refuseToGuessVersion:
          type: boolean
          title: refuse_to_guess_version
          description: Refuse a request without key_version if the key has an earlier version that can still sign.
        signatureTlv:
          type: integer
          title: signature_tlv
          description: |-
            The type of the TLV with the signature that the file has, such as one by a development key. If it is set, the node refuses a key
             that needs a boot loader for another algorithm.
      title: SignImageRequest
      additionalProperties: false
    warder.v1.SignImageResponse:
      type: object
      properties:
        signature:
          type: string
          title: signature
          format: byte
        publicKey:
          type: string
          title: public_key
          format: byte
          description: DER SubjectPublicKeyInfo of the version that has signed.
        record:
          title: record
          $ref: '#/components/schemas/warder.v1.SignatureRecord'
        warnings:
          type: array
          items:
            type: string
          title: warnings
      title: SignImageResponse
      additionalProperties: false
    warder.v1.SignInFacts:
      type: object
      properties:
        method:
          type: string
          title: method
          maxLength: 32
          description: Empty means "certificate".
        issuer:
          type: string
          title: issuer
          maxLength: 128
        subject:
          type: string
          title: subject
          maxLength: 2048
        factors:
          type: array
          items:
            type: string
            maxLength: 64
          title: factors
          maxItems: 16
        age:
          title: age
          description: The time since the sign-in; absent for an ordinary certificate.
          $ref: '#/components/schemas/google.protobuf.Duration'
        secondFactorAge:
          title: second_factor_age
          description: The time since the last second factor; absent if there was none.
          $ref: '#/components/schemas/google.protobuf.Duration'
      title: SignInFacts
      additionalProperties: false
      description: SignInFacts says how a principal proved its identity. Policies read it as principal.sign_in.
    warder.v1.SignInThroughEndpointRequest:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        proof:
          type: string
          title: proof
          description: |
            A JWT, or a secret ID.
            string.max_bytes = 16384
        roleId:
          type: string
          title: role_id
          description: |
            For a secret ID: the role ID of its issuer.
            string.max_bytes = 255
        issuer:
          type: string
          title: issuer
          maxLength: 63
          description: 'For a JWT: the name of its issuer.'
        role:
          type: string
          title: role
          description: |
            For a JWT, optional: the name of the issuer, or of the workload that the JWT must sign in as.
            string.max_bytes = 255
        csr:
          type: string
          title: csr
          maxLength: 8192
          minLength: 64
          format: byte
          description: A certificate request (PKCS#10, DER).
      title: SignInThroughEndpointRequest
      additionalProperties: false
    warder.v1.SignInThroughEndpointResponse:
      type: object
      properties:
        certificate:
          type: string
          title: certificate
          format: byte
          description: |-
            The session's certificate in DER. A request of the endpoint runs in the session if its header Warder-Session has this in base64.
             After the session has ended, such a request fails with TOKEN_REVOKED.
        principal:
          title: principal
          $ref: '#/components/schemas/warder.v1.Principal'
        ttl:
          title: ttl
          description: How long the session lasts without a renewal.
          $ref: '#/components/schemas/google.protobuf.Duration'
        maxTtl:
          title: max_ttl
          description: How long renewals can make it last.
          $ref: '#/components/schemas/google.protobuf.Duration'
        period:
          title: period
          description: The issuer's ttl if the issuer is periodic.
          $ref: '#/components/schemas/google.protobuf.Duration'
        noChildTokens:
          type: boolean
          title: no_child_tokens
          description: As in IssuerSettings.
      title: SignInThroughEndpointResponse
      additionalProperties: false
    warder.v1.SignInWithFactorRequest:
      type: object
      properties:
        proof:
          title: proof
          $ref: '#/components/schemas/warder.v1.FactorProof'
        csr:
          type: string
          title: csr
          maxLength: 8192
          minLength: 64
          format: byte
          description: A certificate request (PKCS#10, DER).
      title: SignInWithFactorRequest
      additionalProperties: false
    warder.v1.SignInWithFactorResponse:
      type: object
      properties:
        principal:
          title: principal
          $ref: '#/components/schemas/warder.v1.Principal'
        certificate:
          title: certificate
          $ref: '#/components/schemas/warder.v1.Certificate'
        endpoints:
          type: array
          items:
            type: string
          title: endpoints
          description: The members' addresses for callers, as https://host:port.
      title: SignInWithFactorResponse
      additionalProperties: false
    warder.v1.SignSSHKeyRequest:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        name:
          type: string
          title: name
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        publicKey:
          type: string
          title: public_key
          description: |
            One line, as in id_ed25519.pub.
            string.max_bytes = 4096
        principals:
          type: array
          items:
            type: string
            maxLength: 128
            pattern: ^[A-Za-z0-9_][A-Za-z0-9._@:/+-]*$
          title: principals
          maxItems: 16
          minItems: 1
          uniqueItems: true
          description: With commas between them, they may have 384 characters.
        ttl:
          title: ttl
          description: |
            The default is an hour.
            duration.gte = 5s
            duration.gte_lt = 5s
            duration.gte_lt_exclusive = 5s
            duration.gte_lte = 5s
            duration.gte_lte_exclusive = 5s
            duration.lte = 24h0m0s
          $ref: '#/components/schemas/google.protobuf.Duration'
        forwardsPorts:
          type: boolean
          title: forwards_ports
          description: Each of these also needs the action ssh.forward.
        forwardsAgent:
          type: boolean
          title: forwards_agent
        forwardsX11:
          type: boolean
          title: forwards_x11
      title: SignSSHKeyRequest
      additionalProperties: false
    warder.v1.SignSSHKeyResponse:
      type: object
      properties:
        certificate:
          type: string
          title: certificate
          description: One line, as in id_ed25519-cert.pub.
        expiresAt:
          title: expires_at
          description: Never later than the end of the caller's certificate or sign-in.
          $ref: '#/components/schemas/google.protobuf.Timestamp'
        expiresIn:
          title: expires_in
          $ref: '#/components/schemas/google.protobuf.Duration'
      title: SignSSHKeyResponse
      additionalProperties: false
    warder.v1.SignWithCredentialRequest:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        name:
          type: string
          title: name
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        request:
          title: request
          $ref: '#/components/schemas/warder.v1.HttpRequest'
      title: SignWithCredentialRequest
      required:
        - request
      additionalProperties: false
    warder.v1.SignWithCredentialResponse:
      type: object
      properties:
        request:
          title: request
          description: 'The signed request. Send it unchanged: the signature covers its bytes.'
          $ref: '#/components/schemas/warder.v1.HttpRequest'
        endpointClass:
          title: endpoint_class
          $ref: '#/components/schemas/warder.v1.EndpointClass'
        version:
          type: integer
          title: version
      title: SignWithCredentialResponse
      additionalProperties: false
    warder.v1.SignWithGrantRequest:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        name:
          type: string
          title: name
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        grant:
          type: string
          title: grant
          description: |
            string.max_bytes = 64
        digest:
          type: string
          title: digest
          maxLength: 48
          minLength: 32
          format: byte
        keyVersion:
          type: integer
          title: key_version
          description: The grant's version. The default is the active one, so a rotation ends a grant unless the caller names the version.
        saltLength:
          type: integer
          title: salt_length
          maximum: 512
          description: 'For RSA-PSS: the salt''s length in bytes. The default is 32.'
      title: SignWithGrantRequest
      additionalProperties: false
    warder.v1.SignWithGrantResponse:
      type: object
      properties:
        signature:
          type: string
          title: signature
          format: byte
      title: SignWithGrantResponse
      additionalProperties: false
    warder.v1.SignWithKeyRequest:
      type: object
      allOf:
        - properties:
            namespace:
              type: string
              title: namespace
              maxLength: 63
              pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
            name:
              type: string
              title: name
              maxLength: 63
              pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
            algorithm:
              not:
                enum:
                  - KEY_ALGORITHM_UNSPECIFIED
              title: algorithm
              description: The algorithm of the key.
              $ref: '#/components/schemas/warder.v1.KeyAlgorithm'
            keyVersion:
              type: integer
              title: key_version
              description: The version that signs; the default is the active one. A key for firmware signs with each version that is not destroyed.
            refuseToGuessVersion:
              type: boolean
              title: refuse_to_guess_version
              description: Refuse a request without key_version if a key for firmware has an earlier version that can still sign.
        - oneOf:
            - type: object
              properties:
                digest:
                  type: string
                  title: digest
                  maxLength: 48
                  minLength: 32
                  format: byte
                  description: 'For ECDSA and RSA: the digest. It has 32 bytes, or 48 for SHA-384.'
              title: digest
              required:
                - digest
            - type: object
              properties:
                message:
                  type: string
                  title: message
                  maxLength: 65536
                  minLength: 1
                  format: byte
                  description: 'For Ed25519 and ML-DSA: the message, because these algorithms cannot sign a digest.'
              title: message
              required:
                - message
            - type: object
              properties:
                mu:
                  type: string
                  title: mu
                  maxLength: 64
                  minLength: 64
                  format: byte
                  description: 'For ML-DSA, instead of a message of any size: its representative for the public key of the version that signs (FIPS 204, algorithm 7).'
              title: mu
              required:
                - mu
      title: SignWithKeyRequest
      additionalProperties: false
    warder.v1.SignWithKeyResponse:
      type: object
      properties:
        signature:
          type: string
          title: signature
          format: byte
        algorithm:
          title: algorithm
          $ref: '#/components/schemas/warder.v1.KeyAlgorithm'
        version:
          type: integer
          title: version
        custody:
          title: custody
          $ref: '#/components/schemas/warder.v1.KeyCustody'
        warnings:
          type: array
          items:
            type: string
          title: warnings
      title: SignWithKeyResponse
      additionalProperties: false
    warder.v1.SignatureRecord:
      type: object
      properties:
        time:
          title: time
          $ref: '#/components/schemas/google.protobuf.Timestamp'
        signer:
          title: signer
          $ref: '#/components/schemas/warder.v1.Principal'
        keyVersion:
          type: integer
          title: key_version
        level:
          type: string
          title: level
          description: |-
            What the cluster knew: "exact" for an image that it has read, "grant", or "digest". "certificate" and "reset" are the records of
             CertifyKey and ResetImageVersion.
        digest:
          type: string
          title: digest
          description: In hexadecimal.
        approval:
          type: string
          title: approval
          description: The hash of the request that others have approved, if any.
        imageVersion:
          type: string
          title: image_version
        securityCounter:
          type: integer
          title: security_counter
        input:
          type: string
          title: input
          description: Of the grant.
        command:
          type: string
          title: command
      title: SignatureRecord
      additionalProperties: false
      description: SignatureRecord says what a key has signed.
    warder.v1.Signer:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
        name:
          type: string
          title: name
        settings:
          title: settings
          $ref: '#/components/schemas/warder.v1.SignerSettings'
        keys:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.SignerKey'
          title: keys
          description: The oldest first. At most 8; while restored keys await confirmation, there can also be one that shall replace them.
        warning:
          type: string
          title: warning
          description: What an operator must do, or empty.
      title: Signer
      additionalProperties: false
    warder.v1.SignerKey:
      type: object
      properties:
        id:
          type: string
          title: id
        state:
          type: string
          title: state
          description: '"next", "active" or "retired".'
        createdAt:
          title: created_at
          $ref: '#/components/schemas/google.protobuf.Timestamp'
        unconfirmed:
          type: boolean
          title: unconfirmed
          description: The key comes from a restored backup, which cannot know whether it was dropped later.
      title: SignerKey
      additionalProperties: false
    warder.v1.SignerSettings:
      type: object
      properties:
        issuerUrl:
          type: string
          title: issuer_url
          description: |
            The signer issues tokens with this claim "iss".
            string.max_bytes = 255
        ssh:
          type: boolean
          title: ssh
          description: The signer is a CA for SSH.
      title: SignerSettings
      additionalProperties: false
      description: SignerSettings must have exactly one field set. A signer cannot change from one to the other.
    warder.v1.Source:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
        name:
          type: string
          title: name
        settings:
          title: settings
          $ref: '#/components/schemas/warder.v1.SourceSettings'
        step:
          title: step
          $ref: '#/components/schemas/warder.v1.RotationStep'
        outcome:
          title: outcome
          description: Of the running rotation if that is certain already, or else of the last one.
          $ref: '#/components/schemas/warder.v1.RotationOutcome'
        endedAt:
          title: ended_at
          description: When the last rotation ended.
          $ref: '#/components/schemas/google.protobuf.Timestamp'
        nextAt:
          title: next_at
          description: When the schedule starts the next one, unless others of its namespace are due too.
          $ref: '#/components/schemas/google.protobuf.Timestamp'
        summary:
          type: string
          title: summary
          description: The state in a sentence, for people.
        waitsFor:
          type: array
          items:
            type: string
          title: waits_for
          description: The first ten reasons to wait, such as consumers of the old value.
        remedy:
          type: string
          title: remedy
          description: What a person should do. It is empty unless the rotation has failed or is stuck.
        formerLogin:
          type: string
          title: former_login
          description: The database login that the secret had before its source. Warder does not end it.
        formerLoginStatement:
          type: string
          title: former_login_statement
          description: The SQL statement that ends former_login. It is set between rotations until the server refuses that login, unless it has holders.
        formerLoginHolders:
          type: array
          items:
            type: string
          title: former_login_holders
          description: Describes the other secrets, and the fields of this one, that still have former_login after a rotation.
        failure:
          type: string
          title: failure
          description: Set if a program has failed with the active value, or has failed while the old login was locked. The rotation goes on.
        warnings:
          type: array
          items:
            type: string
          title: warnings
          description: What the last rotation could not test, the silent consumers that it has ignored, and the sessions that former_login had then.
        late:
          type: boolean
          title: late
          description: The schedule should have started a rotation more than ten minutes ago.
      title: Source
      additionalProperties: false
    warder.v1.SourceSettings:
      type: object
      properties:
        databaseRole:
          type: string
          title: database_role
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
          description: A database role in the secret's namespace. If it is empty, "warder agent rotate" runs the steps.
        fields:
          type: array
          items:
            type: string
            maxLength: 90
            pattern: ^[A-Za-z0-9][A-Za-z0-9._-]{0,62}(=\w+)?$
          title: fields
          maxItems: 8
          description: |-
            The fields that a rotation sets. A database always sets username and password. The default for a program is password.
             For a database, NAME=PART sets the field NAME to a part of the login, as in DB_USER=username. If the list is empty, a database's
             source keeps its fields, and a new one takes those that clearly have the login.
        every:
          title: every
          description: |
            The age at which the active value is replaced. Absent means no schedule.
            duration.gte = 1m0s
            duration.gte_lt = 1m0s
            duration.gte_lt_exclusive = 1m0s
            duration.gte_lte = 1m0s
            duration.gte_lte_exclusive = 1m0s
            duration.lte = 87840h0m0s
          $ref: '#/components/schemas/google.protobuf.Duration'
        overlap:
          title: overlap
          description: |
            How long both values work at least, unless revoke_after is shorter. The default is five minutes.
            duration.gte = 1s
            duration.gte_lt = 1s
            duration.gte_lt_exclusive = 1s
            duration.gte_lte = 1s
            duration.gte_lte_exclusive = 1s
            duration.lte = 720h0m0s
          $ref: '#/components/schemas/google.protobuf.Duration'
        revokeAfter:
          title: revoke_after
          description: |
            How long after the new value's activation the old one is revoked, even if it is in use. Absent means never.
            duration.gte = 1s
            duration.gte_lt = 1s
            duration.gte_lt_exclusive = 1s
            duration.gte_lte = 1s
            duration.gte_lte_exclusive = 1s
            duration.lte = 720h0m0s
          $ref: '#/components/schemas/google.protobuf.Duration'
        urlParameters:
          type: string
          title: url_parameters
          maxLength: 1024
          pattern: ^[!-~]+$
          description: Parameters that each rotation sets in a database's URLs, such as "sslmode=verify-full". They are not secret.
        window:
          type: string
          title: window
          maxLength: 128
          description: |-
            The hours in which a scheduled rotation starts, locks and revokes, such as "mon-fri 09:00-16:00 Europe/Berlin".
             It needs every.
        ignoreSilentAfter:
          title: ignore_silent_after
          description: |
            How long a rotation waits for a consumer that is silent, or that only reads and cannot report. It counts from the
             new value's activation, or from the start of the silence if that is later. Absent means no limit, or 30 days for a reader.
            duration.gte = 1s
            duration.gte_lt = 1s
            duration.gte_lt_exclusive = 1s
            duration.gte_lte = 1s
            duration.gte_lte_exclusive = 1s
            duration.lte = 720h0m0s
          $ref: '#/components/schemas/google.protobuf.Duration'
      title: SourceSettings
      additionalProperties: false
    warder.v1.StartDrillRequest:
      type: object
      title: StartDrillRequest
      additionalProperties: false
    warder.v1.StartDrillResponse:
      type: object
      properties:
        drill:
          title: drill
          $ref: '#/components/schemas/warder.v1.Drill'
        keyId:
          type: string
          title: key_id
        nonce:
          type: string
          title: nonce
          format: byte
          description: Encrypted to the recovery key; differs in every drill.
        keyringEntry:
          type: string
          title: keyring_entry
          format: byte
          description: The wrapped secret in the recovery key's entry of the sealed keyring.
        encryptedTransportKey:
          type: string
          title: encrypted_transport_key
          format: byte
          description: The private transport key. This field and the next two are empty if the set-up has no custody key.
        storedCustodyKey:
          type: string
          title: stored_custody_key
          format: byte
          description: The copy of the custody key that a recovery would use, encrypted to the transport key.
        currentCustodyKey:
          type: string
          title: current_custody_key
          format: byte
          description: A copy that the node's HSM has just made. The caller checks that both copies contain the same key.
      title: StartDrillResponse
      additionalProperties: false
    warder.v1.StartRotationRequest:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        name:
          type: string
          title: name
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        exposedTo:
          title: exposed_to
          description: |-
            A disabled identity that knows the value. Neither its consumers nor open sessions delay the rotation, and revoke_after defaults
             to ten minutes. A running rotation is finished first. It can also be a removed node; revoke_after then has no such default.
          $ref: '#/components/schemas/warder.v1.Principal'
        revokeAfter:
          title: revoke_after
          description: |
            Replaces that of the settings for this rotation.
            duration.gte = 1s
            duration.gte_lt = 1s
            duration.gte_lt_exclusive = 1s
            duration.gte_lte = 1s
            duration.gte_lte_exclusive = 1s
            duration.lte = 720h0m0s
          $ref: '#/components/schemas/google.protobuf.Duration'
        acceptLosses:
          type: boolean
          title: accept_losses
          description: Rotate although the new database login lacks something that the present one has. exposed_to and revoke_after imply that.
      title: StartRotationRequest
      additionalProperties: false
    warder.v1.StartRotationResponse:
      type: object
      properties:
        source:
          title: source
          $ref: '#/components/schemas/warder.v1.Source'
        warnings:
          type: array
          items:
            type: string
            deprecated: true
          title: warnings
          description: Always empty.
          deprecated: true
      title: StartRotationResponse
      additionalProperties: false
    warder.v1.StepDownRequest:
      type: object
      title: StepDownRequest
      additionalProperties: false
    warder.v1.StepDownResponse:
      type: object
      title: StepDownResponse
      additionalProperties: false
    warder.v1.SymbolLimit:
      type: object
      properties:
        symbol:
          type: string
          title: symbol
          description: |
            string.max_bytes = 64
        maxQuantity:
          type: string
          title: max_quantity
          description: |
            In the broker's unit for the symbol.
            string.max_bytes = 32
        minPrice:
          type: string
          title: min_price
          description: |
            With a lowest or highest price, orders need a limit price.
            string.max_bytes = 32
        maxPrice:
          type: string
          title: max_price
          description: |
            string.max_bytes = 32
        maxPosition:
          type: string
          title: max_position
          description: |
            As TradingLimit.max_position, for this symbol alone.
            string.max_bytes = 32
        lowestPrice:
          type: string
          title: lowest_price
          description: |
            Stands in for the market's price at an exchange whose prices Warder cannot read. A purchase lets the bot sell its quantity, but at
             most its value divided by this price. Unlike min_price, it refuses no order.
            string.max_bytes = 32
      title: SymbolLimit
      additionalProperties: false
      description: SymbolLimit bounds one order for a symbol. Empty numbers are no limit.
    warder.v1.SystemServiceJoinClusterRequest:
      type: object
      properties:
        token:
          type: string
          title: token
          minLength: 16
          description: |
            The join token that an operator created for this node and its HSM key.
            string.max_bytes = 4096
        endpoints:
          type: array
          items:
            type: string
            description: |
              string.max_bytes = 270
              string.prefix = "https://"
          title: endpoints
          maxItems: 16
          minItems: 1
          description: Addresses of members of the cluster, as https://host:port.
        caCertificatePem:
          type: string
          title: ca_certificate_pem
          minLength: 64
          description: |
            The cluster's CA certificate. The node uses it to verify the members.
            string.max_bytes = 65536
      title: SystemServiceJoinClusterRequest
      additionalProperties: false
    warder.v1.SystemServiceJoinClusterResponse:
      type: object
      properties:
        clusterId:
          type: string
          title: cluster_id
        commitment:
          type: string
          title: commitment
          format: byte
          description: The same value as in InitClusterResponse.
      title: SystemServiceJoinClusterResponse
      additionalProperties: false
      description: |-
        SystemServiceJoinClusterResponse means that the node is a member. It may still be receiving data: GetStatus shows when it
         can serve requests.
    warder.v1.TPMKeys:
      type: object
      properties:
        endorsementCertificate:
          type: string
          title: endorsement_certificate
          maxLength: 4096
          format: byte
          description: The certificate of the RSA-2048 endorsement key, in DER.
        key:
          type: string
          title: key
          maxLength: 1024
          format: byte
          description: The device's key as a TPMT_PUBLIC.
      title: TPMKeys
      additionalProperties: false
      description: TPMKeys names a TPM 2.0 and a device's key in it.
    warder.v1.TailAuditRequest:
      type: object
      properties:
        fromIndex:
          type:
            - integer
            - string
          title: from_index
          format: int64
          description: The index of the first record; 0 means the first one that the node still has.
        follow:
          type: boolean
          title: follow
          description: Keep the stream open, and send new records as they are written.
        limit:
          type:
            - integer
            - string
          title: limit
          format: int64
          description: The largest number of records to return; 0 means no limit.
      title: TailAuditRequest
      additionalProperties: false
    warder.v1.TailAuditResponse:
      type: object
      properties:
        index:
          type:
            - integer
            - string
          title: index
          format: int64
        record:
          title: record
          $ref: '#/components/schemas/warder.v1.AuditRecord'
      title: TailAuditResponse
      additionalProperties: false
    warder.v1.TakeTurnRequest:
      type: object
      properties:
        group:
          type: string
          title: group
          minLength: 1
          description: |
            The callers of one namespace that give the same text take turns.
            string.max_bytes = 32
        program:
          type: string
          title: program
          minLength: 1
          description: |
            Tells the caller from the others. A new turn replaces its earlier one.
            string.max_bytes = 32
        within:
          title: within
          description: |
            The longest wait that the caller accepts.
            duration.gt = 0s
            duration.gt_lt = 0s
            duration.gt_lt_exclusive = 0s
            duration.gt_lte = 0s
            duration.gt_lte_exclusive = 0s
            duration.lte = 24h0m0s
          $ref: '#/components/schemas/google.protobuf.Duration'
      title: TakeTurnRequest
      required:
        - within
      additionalProperties: false
    warder.v1.TakeTurnResponse:
      type: object
      properties:
        wait:
          title: wait
          $ref: '#/components/schemas/google.protobuf.Duration'
      title: TakeTurnResponse
      additionalProperties: false
    warder.v1.TestCallRequest:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
          description: The workload.
        name:
          type: string
          title: name
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        signIn:
          title: sign_in
          description: Only its method, issuer and subject count. The workload has just signed in.
          $ref: '#/components/schemas/warder.v1.SignInFacts'
        method:
          type: string
          title: method
          maxLength: 128
          minLength: 1
          description: The path of an RPC, such as "/warder.v1.EncryptionService/Encrypt".
        request:
          type: string
          title: request
          maxLength: 65536
          format: byte
          description: Its request in protobuf's binary format.
      title: TestCallRequest
      additionalProperties: false
    warder.v1.TestCallResponse:
      type: object
      properties:
        reason:
          title: reason
          description: The error that the workload would get. REASON_UNSPECIFIED means that the node would authorize the request.
          $ref: '#/components/schemas/warder.v1.Reason'
        cause:
          title: cause
          $ref: '#/components/schemas/warder.v1.ErrorCause'
        message:
          type: string
          title: message
        action:
          type: string
          title: action
          description: The action that the request needs, or "token.issue" if its token is refused. It is empty if no policy decides about the request.
        resourceType:
          type: string
          title: resource_type
          description: The type of the resource of an authorized request, such as "key".
      title: TestCallResponse
      additionalProperties: false
    warder.v1.TestOrder:
      type: object
      properties:
        state:
          title: state
          $ref: '#/components/schemas/warder.v1.TestOrderState'
        symbol:
          type: string
          title: symbol
          description: As the exchange writes it.
        quantity:
          type: string
          title: quantity
        price:
          type: string
          title: price
        id:
          type: string
          title: id
          description: The exchange's ID. Empty if it is not known.
        clientId:
          type: string
          title: client_id
      title: TestOrder
      additionalProperties: false
      description: TestOrder is a limit order to buy. Only its state is set if the node could not build it.
    warder.v1.TestOrderState:
      type: string
      title: TestOrderState
      enum:
        - TEST_ORDER_STATE_UNSPECIFIED
        - TEST_ORDER_STATE_NOT_PLACED
        - TEST_ORDER_STATE_CANCELED
        - TEST_ORDER_STATE_MAY_BE_FILLED
        - TEST_ORDER_STATE_MAY_BE_OPEN
    warder.v1.TestPolicyRequest:
      type: object
      properties:
        principal:
          title: principal
          $ref: '#/components/schemas/warder.v1.Principal'
        action:
          type: string
          title: action
          maxLength: 63
          pattern: ^[a-z]+(-[a-z]+)*[.][a-z]+(-[a-z]+)*$
          description: For example "credential.sign".
        resource:
          title: resource
          $ref: '#/components/schemas/warder.v1.Resource'
        context:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.ContextAttribute'
          title: context
          maxItems: 32
        signIn:
          title: sign_in
          description: Absent means an ordinary certificate without a second factor.
          $ref: '#/components/schemas/warder.v1.SignInFacts'
      title: TestPolicyRequest
      required:
        - principal
        - resource
      additionalProperties: false
    warder.v1.TestPolicyResponse:
      type: object
      properties:
        decision:
          title: decision
          $ref: '#/components/schemas/warder.v1.Decision'
        policies:
          type: array
          items:
            type: string
          title: policies
          description: The ids of the statements that decided; empty if no statement permits or forbids the request.
        errors:
          type: array
          items:
            type: string
          title: errors
          description: Errors from evaluating the policies. If there is any, the decision is deny.
        findings:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.PolicyFinding'
          title: findings
          description: The statements that decided. If no permit matches, also up to 5 permits that match the request best.
        secondFactorWithin:
          title: second_factor_within
          description: Set if the request is permitted only after a second factor that is at most this old.
          $ref: '#/components/schemas/google.protobuf.Duration'
        approvals:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.ApprovalDemand'
          title: approvals
          description: Set if the request is permitted only with these approvals. The decision is then deny.
        factorForEachChange:
          type: boolean
          title: factor_for_each_change
          description: The request is permitted only after a second factor for this very request. The decision is then deny.
        lacksToken:
          type: boolean
          title: lacks_token
          description: The request also needs a token, which the principal may not get. The decision is only about the action itself.
        lastMappedGroups:
          type: array
          items:
            type: string
          title: last_mapped_groups
          description: The groups of the principal's last sign-in at an identity provider, with which the node has decided.
      title: TestPolicyResponse
      additionalProperties: false
    warder.v1.TestReceiverRequest:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        name:
          type: string
          title: name
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
      title: TestReceiverRequest
      additionalProperties: false
    warder.v1.TestReceiverResponse:
      type: object
      title: TestReceiverResponse
      additionalProperties: false
    warder.v1.TradingLimit:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
          description: The credential.
        name:
          type: string
          title: name
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        identity:
          title: identity
          description: Whose orders the limit applies to. Absent for the orders of all identities together.
          $ref: '#/components/schemas/warder.v1.Principal'
        symbols:
          type: array
          items:
            type: string
            description: |
              string.max_bytes = 64
          title: symbols
          maxItems: 500
          description: The allowed symbols, in any usual spelling. Empty allows all symbols.
        symbolLimits:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.SymbolLimit'
          title: symbol_limits
          maxItems: 1000
          description: |-
            Limits for orders of single symbols, which must be among the allowed ones, in any usual spelling. If several name one symbol, a
             later number replaces an earlier one, and "0" removes it.
        maxOrderValue:
          type: string
          title: max_order_value
          description: |
            The largest value of one order; empty for no limit.
            string.max_bytes = 32
        noMarketOrders:
          type: boolean
          title: no_market_orders
          description: True if orders need a limit price.
        tradingHours:
          type: string
          title: trading_hours
          description: |
            When trading is allowed, for example "mon-fri 09:00-17:30 Europe/Berlin"; empty for always.
            string.max_bytes = 128
        rates:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.TradingRate'
          title: rates
          maxItems: 16
          description: Limits on all orders in a window of time together.
        revision:
          type:
            - integer
            - string
          title: revision
          format: int64
          description: Output only.
        maxPriceDeviation:
          type: string
          title: max_price_deviation
          description: |
            How many per cent worse than the last price a limit price may be: higher to buy, or lower to sell. Empty for no limit.
            string.max_bytes = 32
        marketOrderMargin:
          type: string
          title: market_order_margin
          description: |
            How many per cent more than at the last price a market order may cost. An order that fits the limits at the last price passes,
             and reserves this much more. Empty for 5.
            string.max_bytes = 32
        maxCancelRatio:
          type: string
          title: max_cancel_ratio
          description: |
            The order-to-cancel ratio: how many per cent of the orders in ten minutes may be cancelled. Above it, orders are refused until the
             ten minutes end. It applies from 100 orders on. Empty for no limit.
            string.max_bytes = 32
        ordersSent:
          type:
            - integer
            - string
          title: orders_sent
          format: int64
          description: The numbers of orders and cancellations in the present ten minutes, if there is a max_cancel_ratio. Output only.
        cancelsSent:
          type:
            - integer
            - string
          title: cancels_sent
          format: int64
        currency:
          type: string
          title: currency
          description: |
            The quote currency of all symbols, if the limit has amounts of money. It is needed only if the symbols do not show it.
            string.max_bytes = 16
        maxPosition:
          type: string
          title: max_position
          description: |
            The largest value of all long positions together, and of all short ones, with the orders that can increase them. Empty for no limit.
            string.max_bytes = 32
        maxDailyLoss:
          type: string
          title: max_daily_loss
          description: |
            The loss in one day in UTC at which Warder halts the credential as reduce-only. Empty for no limit.
            string.max_bytes = 32
        maxLeverage:
          type: string
          title: max_leverage
          description: |
            The highest leverage that a request may set. Empty for no limit.
            string.max_bytes = 32
        markets:
          type: array
          items:
            type: string
            description: |
              string.max_bytes = 32
          title: markets
          maxItems: 8
          description: 'The allowed kinds of markets: spot, margin, futures, options. Empty allows all.'
        marginModes:
          type: array
          items:
            type: string
            description: |
              string.max_bytes = 32
          title: margin_modes
          maxItems: 8
          description: 'The margin modes that a request may set: isolated, cross. Empty allows all.'
        noBorrowing:
          type: boolean
          title: no_borrowing
          description: True if requests may not borrow money or coins.
        deadMan:
          title: dead_man
          description: |-
            The timeout of the dead-man switch; absent for none. While a bot is connected, the leader renews the broker's timer that cancels all
             open orders, also stop orders. Only a limit for all identities together can have it.
          $ref: '#/components/schemas/google.protobuf.Duration'
        dedicatedAccount:
          type: boolean
          title: dedicated_account
          description: |-
            True if all coins in the account are the bots'. Every spot sale that does not borrow is then an exit. Only a limit for all identities
             together can have it.
        sellInDoubt:
          type: boolean
          title: sell_in_doubt
          description: |-
            True if a bot may sell coins whose state Warder does not know, up to a value of max_position that it may have oversold. Where Warder
             cannot read orders, the bot may sell what it has ordered.
        noFeeExcess:
          type: boolean
          title: no_fee_excess
          description: True if a bot may not sell the coins that fees have taken from its purchases.
        countFills:
          type: boolean
          title: count_fills
          description: True if rejected orders, and the unfilled part of ended orders, do not count in the rates of value.
        withoutQuorum:
          title: without_quorum
          description: For how long a node without quorum passes reads, cancellations and exits by its last known rules; at most 24 hours. Absent for not at all.
          $ref: '#/components/schemas/google.protobuf.Duration'
        closeOnLoss:
          type: boolean
          title: close_on_loss
          description: |-
            True if the leader closes the positions when max_daily_loss or max_drawdown is reached. To set it, the caller also needs the action
             trading.close.
        allowSlippage:
          type: boolean
          title: allow_slippage
          description: True if a market exit passes at any price also where the broker's market orders state a price, as at Hyperliquid.
        observe:
          type: boolean
          title: observe
          description: True if the limit is not enforced. It then refuses nothing, and the audit log records what it would refuse.
        maxDrawdown:
          type: string
          title: max_drawdown
          description: |
            The drawdown at which Warder halts the credential as reduce-only; see GetAccountResponse.drawdown. Empty for no limit. Only a limit for
             all identities together can have it.
            string.max_bytes = 32
        boundMarketEntries:
          type: boolean
          title: bound_market_entries
          description: True if a spot purchase at the market gets a limit price, where that lowers what the bot can lose.
        approveAbove:
          type: string
          title: approve_above
          description: |
            The total value of the entries in an hour above which a person must approve each further one. Empty for no approvals.
            string.max_bytes = 32
        noRepeats:
          type: boolean
          title: no_repeats
          description: True if a bot may not repeat an entry with the same symbol, side, quantity and price within 60 seconds.
        noAccountModes:
          type: boolean
          title: no_account_modes
          description: True if a bot may not set the position mode, or a margin mode or leverage for all symbols.
        maxEquity:
          type: string
          title: max_equity
          description: |
            The equity in dollars above which entries in futures and margin are refused; see AccountEquity. Empty for no limit.
            string.max_bytes = 32
      title: TradingLimit
      additionalProperties: false
      description: |-
        TradingLimit bounds the orders of a credential. Amounts are decimal numbers such as "1000.5". Amounts of money are in the limit's
         currency. An order that only reduces a position must meet only symbols, markets, no_market_orders and the bounds on its price.
    warder.v1.TradingRate:
      type: object
      properties:
        kind:
          not:
            enum:
              - TRADING_RATE_KIND_UNSPECIFIED
          title: kind
          $ref: '#/components/schemas/warder.v1.TradingRateKind'
        limit:
          type: string
          title: limit
          description: |
            string.max_bytes = 32
        used:
          type: string
          title: used
          description: |
            What was used in the present window, with what other nodes have reserved for their next orders. Output only, and empty for
             SAME_ORDER_PER_MINUTE.
            string.max_bytes = 32
      title: TradingRate
      additionalProperties: false
    warder.v1.TradingRateKind:
      type: string
      title: TradingRateKind
      enum:
        - TRADING_RATE_KIND_UNSPECIFIED
        - TRADING_RATE_KIND_ORDERS_PER_SECOND
        - TRADING_RATE_KIND_ORDERS_PER_MINUTE
        - TRADING_RATE_KIND_VALUE_PER_MINUTE
        - TRADING_RATE_KIND_VALUE_PER_HOUR
        - TRADING_RATE_KIND_VALUE_PER_DAY
        - TRADING_RATE_KIND_SAME_ORDER_PER_MINUTE
        - TRADING_RATE_KIND_OPEN_EXPOSURE
        - TRADING_RATE_KIND_ORDERS_PER_DAY
      description: |-
        TradingRateKind says what a TradingRate counts, and in which windows. Windows begin at full seconds, minutes, hours and days in
         UTC.
    warder.v1.Trial:
      type: object
      properties:
        previousEnded:
          type: boolean
          title: previous_ended
          description: A value of the previous version was revoked or explicitly destroyed. The end of a grace period does not count.
        restored:
          type: boolean
          title: restored
          description: The active version is from a backup, and older than the previous one. A running program must not take it.
      title: Trial
      additionalProperties: false
      description: Trial is what the cluster knows about the previous version of a TriedSecret.
    warder.v1.TriedSecret:
      type: object
      properties:
        name:
          type: string
          title: name
          description: |
            As namespace/name.
            string.max_bytes = 127
        tag:
          type: string
          title: tag
          maxLength: 64
          format: byte
        previousTag:
          type: string
          title: previous_tag
          maxLength: 64
          format: byte
        fields:
          type: array
          items:
            type: string
            maxLength: 63
          title: fields
          maxItems: 500
          description: The fields that the program uses. None means all.
      title: TriedSecret
      additionalProperties: false
      description: TriedSecret is a switch between two versions that reads have returned to the caller. They may be the same.
    warder.v1.UndeleteVaultSecretRequest:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        name:
          type: string
          title: name
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        vaultPath:
          type: string
          title: vault_path
          description: |
            Such as "secret/prod/db".
            string.max_bytes = 4096
            string.min_bytes = 1
        versions:
          type: array
          items:
            type: integer
          title: versions
          maxItems: 1000
          description: The numbers of versions that are unknown, destroyed or not deleted are ignored.
      title: UndeleteVaultSecretRequest
      additionalProperties: false
    warder.v1.UndeleteVaultSecretResponse:
      type: object
      title: UndeleteVaultSecretResponse
      additionalProperties: false
    warder.v1.UndoneRevocation:
      type: object
      properties:
        object:
          type: string
          title: object
          description: For example "identity workload:trading/bot".
        change:
          type: string
          title: change
          description: For example "was revoked".
      title: UndoneRevocation
      additionalProperties: false
      description: UndoneRevocation is a later change that took a right away or destroyed a key. The restored cluster does not have that change.
    warder.v1.UnknownOutcome:
      type: object
      properties:
        hosts:
          type: array
          items:
            type: string
          title: hosts
          description: The hosts that use this form.
        status:
          type: integer
          title: status
          format: int32
          description: The HTTP status.
        body:
          type: string
          title: body
          description: JSON, with {message} inside a string.
      title: UnknownOutcome
      additionalProperties: false
      description: UnknownOutcome is the response with which a broker says that it may have executed a request. An agent sends it when a node stops answering.
    warder.v1.UnlinkAccountRequest:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        name:
          type: string
          title: name
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        principal:
          title: principal
          $ref: '#/components/schemas/warder.v1.Principal'
      title: UnlinkAccountRequest
      required:
        - principal
      additionalProperties: false
    warder.v1.UnlinkAccountResponse:
      type: object
      title: UnlinkAccountResponse
      additionalProperties: false
    warder.v1.UnsealRequest:
      type: object
      title: UnsealRequest
      additionalProperties: false
    warder.v1.UnsealResponse:
      type: object
      properties:
        sealed:
          type: boolean
          title: sealed
      title: UnsealResponse
      additionalProperties: false
    warder.v1.UploadFileRequest:
      type: object
      properties:
        backupId:
          type: string
          title: backup_id
          description: |
            string.max_bytes = 64
        name:
          type: string
          title: name
          description: |
            One of the names that UploadManifest has returned.
            string.max_bytes = 128
        file:
          type: string
          title: file
          maxLength: 393216
          format: byte
      title: UploadFileRequest
      additionalProperties: false
    warder.v1.UploadFileResponse:
      type: object
      title: UploadFileResponse
      additionalProperties: false
    warder.v1.UploadManifestRequest:
      type: object
      properties:
        manifest:
          type: string
          title: manifest
          maxLength: 262144
          format: byte
      title: UploadManifestRequest
      additionalProperties: false
    warder.v1.UploadManifestResponse:
      type: object
      properties:
        missingFiles:
          type: array
          items:
            type: string
          title: missing_files
      title: UploadManifestResponse
      additionalProperties: false
    warder.v1.VaultCondition:
      type: object
      properties:
        path:
          type: string
          title: path
          description: |
            Such as "secret/prod/db": a secret with another path in Vault counts as missing. Policies see this path.
            string.max_bytes = 4096
            string.min_bytes = 1
        versions:
          type: array
          items:
            type: integer
          title: versions
          maxItems: 1000
          description: |-
            Optional: the request fails with CONFLICT unless Vault's clients see one of these numbers for the current version.
             That number is 0 if the path has no version.
      title: VaultCondition
      additionalProperties: false
      description: VaultCondition says which secret a client of Vault means.
    warder.v1.VaultDeletion:
      type: string
      title: VaultDeletion
      enum:
        - VAULT_DELETION_UNSPECIFIED
        - VAULT_DELETION_VERSIONS
        - VAULT_DELETION_DESTROY_VERSIONS
        - VAULT_DELETION_PATH
      description: |-
        VaultDeletion is one of Vault's ways to delete. The last two destroy values for good only if the policies permit credential.destroy,
         and credential.delete with context.destroys. They then fail with ILLEGAL_STATE if a value would live on: see Ending.holders.
    warder.v1.VaultLabel:
      type: object
      properties:
        key:
          type: string
          title: key
          description: |
            string.max_bytes = 128
            string.min_bytes = 1
        value:
          type: string
          title: value
          description: |
            string.max_bytes = 512
      title: VaultLabel
      additionalProperties: false
      description: VaultLabel is one pair of what Vault calls custom_metadata. It is not secret.
    warder.v1.VaultVersion:
      type: object
      properties:
        number:
          type: integer
          title: number
        createdAt:
          title: created_at
          $ref: '#/components/schemas/google.protobuf.Timestamp'
        deletedAt:
          title: deleted_at
          description: When a client of Vault has deleted it.
          $ref: '#/components/schemas/google.protobuf.Timestamp'
        destroyed:
          type: boolean
          title: destroyed
          description: No client of Vault can get its value any more.
      title: VaultVersion
      additionalProperties: false
      description: VaultVersion is a version as Vault's clients see it.
    warder.v1.VerifiedBackup:
      type: object
      properties:
        backup:
          title: backup
          $ref: '#/components/schemas/warder.v1.Backup'
        records:
          type:
            - integer
            - string
          title: records
          format: int64
          description: The number of records that were decrypted in a sandbox. It is 0 if only the files of an incremental backup were read.
      title: VerifiedBackup
      additionalProperties: false
      description: VerifiedBackup is a backup that was read back from its storage.
    warder.v1.VerifyBackupRequest:
      type: object
      properties:
        id:
          type: string
          title: id
          description: |
            Empty means the newest backup.
            string.max_bytes = 64
      title: VerifyBackupRequest
      additionalProperties: false
    warder.v1.VerifyBackupResponse:
      type: object
      properties:
        progress:
          title: progress
          $ref: '#/components/schemas/warder.v1.Progress'
        result:
          title: result
          description: Set in the last message.
          $ref: '#/components/schemas/warder.v1.VerifiedBackup'
      title: VerifyBackupResponse
      additionalProperties: false
    warder.v1.VersionState:
      type: string
      title: VersionState
      enum:
        - VERSION_STATE_UNSPECIFIED
        - VERSION_STATE_ACTIVE
        - VERSION_STATE_RETIRED
        - VERSION_STATE_DESTROYED
      description: VersionState is the state of one version of a secret or a key (NIST SP 800-57 part 1, section 7).
    warder.v1.WaitForRotationStepRequest:
      type: object
      properties:
        namespace:
          type: string
          title: namespace
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
        name:
          type: string
          title: name
          maxLength: 63
          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
      title: WaitForRotationStepRequest
      additionalProperties: false
    warder.v1.WaitForRotationStepResponse:
      type: object
      properties:
        due:
          type: boolean
          title: due
      title: WaitForRotationStepResponse
      additionalProperties: false
    warder.v1.WaitForSecretsRequest:
      type: object
      properties:
        secrets:
          type: array
          items:
            $ref: '#/components/schemas/warder.v1.HeldSecret'
          title: secrets
          maxItems: 256
        timeout:
          title: timeout
          description: The node waits at most 25 seconds, and may respond up to a second earlier.
          $ref: '#/components/schemas/google.protobuf.Duration'
        consumer:
          type: string
          title: consumer
          description: |
            Optional: the request also shows that this consumer is running.
            string.max_bytes = 63
        sequence:
          type:
            - integer
            - string
          title: sequence
          format: int64
          description: The number of the consumer's last acknowledged report.
        lastQuestion:
          type: string
          title: last_question
          description: |
            The ID of the last question that the consumer has got. The node does not return that one again.
            string.max_bytes = 64
      title: WaitForSecretsRequest
      additionalProperties: false
    warder.v1.WaitForSecretsResponse:
      type: object
      properties:
        readAgain:
          type: array
          items:
            type: string
          title: read_again
          description: The names that the node does not confirm.
        reportAgain:
          type: boolean
          title: report_again
          description: The cluster lacks the consumer's report, and confirms nothing until it has a new one.
        waited:
          title: waited
          description: The confirmation is for a moment at least this long after the request's arrival.
          $ref: '#/components/schemas/google.protobuf.Duration'
        question:
          title: question
          description: Only for a consumer that has called ProbeService.OfferProbe.
          $ref: '#/components/schemas/warder.v1.ProbeQuestion'
        lacksProbe:
          type: boolean
          title: lacks_probe
          description: The cluster lacks that offer, and would accept it now.
      title: WaitForSecretsResponse
      additionalProperties: false
    warder.v1.WorstCase:
      type: object
      properties:
        amount:
          type: string
          title: amount
          description: Empty if Warder knows no number, as for the whole of an account that it does not value.
        currency:
          type: string
          title: currency
        perDay:
          type: boolean
          title: per_day
          description: True if the bot can lose the amount again on each day.
        summary:
          type: string
          title: summary
          description: 'For people: the amount, and what it consists of.'
        nextStep:
          type: string
          title: next_step
          description: 'For people: the one step that lowers it most. Empty if there is none.'
        otherCoins:
          type: string
          title: other_coins
          description: 'For people: the coins that the bot can sell although it has not bought them. They are not part of the amount. Empty for none.'
      title: WorstCase
      additionalProperties: false
      description: WorstCase is the most that a stolen bot can lose under its policies and its enforced limits.
paths:
  /warder.v1.ACMEService/CreateACMEKey:
    post:
      tags:
        - ACMEService
      summary: CreateACMEKey
      description: CreateACMEKey creates a key that binds one new account to a workload and a profile (RFC 8555, section 7.3.4).
      operationId: ACMEService_CreateACMEKey
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.CreateACMEKeyRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.CreateACMEKeyResponse'
  /warder.v1.ACMEService/ListACMEAccounts:
    post:
      tags:
        - ACMEService
      summary: ListACMEAccounts
      description: ListACMEAccounts returns a namespace's accounts, with their certificates that have neither expired nor been revoked.
      operationId: ACMEService_ListACMEAccounts
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.ListACMEAccountsRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.ListACMEAccountsResponse'
  /warder.v1.AlertService/AcknowledgeAlert:
    post:
      tags:
        - AlertService
      summary: AcknowledgeAlert
      description: AcknowledgeAlert closes an alert, and ends its throttle. It resumes no trading and enables no identity.
      operationId: AlertService_AcknowledgeAlert
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.AcknowledgeAlertRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.AcknowledgeAlertResponse'
  /warder.v1.AlertService/GetAlert:
    post:
      tags:
        - AlertService
      summary: GetAlert
      description: GetAlert returns one alert.
      operationId: AlertService_GetAlert
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.GetAlertRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.GetAlertResponse'
  /warder.v1.AlertService/GetAlertSettings:
    post:
      tags:
        - AlertService
      summary: GetAlertSettings
      description: GetAlertSettings returns the kinds of alerts, with a namespace's responses, mutes and decoys.
      operationId: AlertService_GetAlertSettings
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.GetAlertSettingsRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.GetAlertSettingsResponse'
  /warder.v1.AlertService/ListAlerts:
    post:
      tags:
        - AlertService
      summary: ListAlerts
      description: ListAlerts returns alerts in pages, the newest first.
      operationId: AlertService_ListAlerts
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.ListAlertsRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.ListAlertsResponse'
  /warder.v1.AlertService/MuteAlerts:
    post:
      tags:
        - AlertService
      summary: MuteAlerts
      description: MuteAlerts makes the cluster only record new alerts of a kind for some time.
      operationId: AlertService_MuteAlerts
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.MuteAlertsRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.MuteAlertsResponse'
  /warder.v1.AlertService/ReportAgent:
    post:
      tags:
        - AlertService
      summary: ReportAgent
      description: ReportAgent tells the cluster that the caller's agent is running, and what its bot does. It needs no policy.
      operationId: AlertService_ReportAgent
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.ReportAgentRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.ReportAgentResponse'
  /warder.v1.AlertService/SetAlertResponse:
    post:
      tags:
        - AlertService
      summary: SetAlertResponse
      description: SetAlertResponse sets what the cluster does about new alerts of a kind.
      operationId: AlertService_SetAlertResponse
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.SetAlertResponseRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.SetAlertResponseResponse'
  /warder.v1.AlertService/SetDecoy:
    post:
      tags:
        - AlertService
      summary: SetDecoy
      description: SetDecoy makes a credential a decoy, or an ordinary credential again. Each attempt to use a decoy raises an alert.
      operationId: AlertService_SetDecoy
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.SetDecoyRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.SetDecoyResponse'
  /warder.v1.AllowanceService/GetAllowance:
    post:
      tags:
        - AllowanceService
      summary: GetAllowance
      description: GetAllowance returns the caller's rights and limits for a credential. Like a lease, it needs only a policy that could permit credential.use.
      operationId: AllowanceService_GetAllowance
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.GetAllowanceRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.GetAllowanceResponse'
  /warder.v1.ApprovalService/Approve:
    post:
      tags:
        - ApprovalService
      summary: Approve
      description: Approve approves somebody else's request.
      operationId: ApprovalService_Approve
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.ApproveRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.ApproveResponse'
  /warder.v1.ApprovalService/BreakGlass:
    post:
      tags:
        - ApprovalService
      summary: BreakGlass
      description: BreakGlass lets the caller's own request run without approvals. Every node then warns of it.
      operationId: ApprovalService_BreakGlass
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.BreakGlassRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.BreakGlassResponse'
  /warder.v1.ApprovalService/GetApproval:
    post:
      tags:
        - ApprovalService
      summary: GetApproval
      description: GetApproval returns one request to its requester or to an approver.
      operationId: ApprovalService_GetApproval
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.GetApprovalRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.GetApprovalResponse'
  /warder.v1.ApprovalService/ListApprovals:
    post:
      tags:
        - ApprovalService
      summary: ListApprovals
      description: ListApprovals returns an operator's own requests and those that the operator may approve, in pages.
      operationId: ApprovalService_ListApprovals
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.ListApprovalsRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.ListApprovalsResponse'
  /warder.v1.ApprovalService/Reject:
    post:
      tags:
        - ApprovalService
      summary: Reject
      description: Reject ends a request. The requester and each approver may do so.
      operationId: ApprovalService_Reject
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.RejectRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.RejectResponse'
  /warder.v1.AuditService/AcknowledgeAuditLoss:
    post:
      tags:
        - AuditService
      summary: AcknowledgeAuditLoss
      description: |-
        AcknowledgeAuditLoss records that an operator knows about a lost audit log. Until then, warder audit verify fails
         for the node.
      operationId: AuditService_AcknowledgeAuditLoss
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.AcknowledgeAuditLossRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.AcknowledgeAuditLossResponse'
  /warder.v1.AuditService/GetAuditCheckpoint:
    post:
      tags:
        - AuditService
      summary: GetAuditCheckpoint
      description: GetAuditCheckpoint returns the node's latest signed checkpoint and the node's anchors.
      operationId: AuditService_GetAuditCheckpoint
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.GetAuditCheckpointRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.GetAuditCheckpointResponse'
  /warder.v1.AuditService/ListAuditAnchors:
    post:
      tags:
        - AuditService
      summary: ListAuditAnchors
      description: ListAuditAnchors returns the anchors in the replicated state, for one node or for all nodes.
      operationId: AuditService_ListAuditAnchors
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.ListAuditAnchorsRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.ListAuditAnchorsResponse'
  /warder.v1.AuditService/ListAuditEntries:
    post:
      tags:
        - AuditService
      summary: ListAuditEntries
      description: |-
        ListAuditEntries returns the leaves of the log's Merkle tree as they were hashed, so that the caller can verify the
         log.
      operationId: AuditService_ListAuditEntries
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.ListAuditEntriesRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.ListAuditEntriesResponse'
  /warder.v1.AuditService/SearchAudit:
    post:
      tags:
        - AuditService
      summary: SearchAudit
      description: SearchAudit returns one page of the node's records that match the request.
      operationId: AuditService_SearchAudit
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.SearchAuditRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.SearchAuditResponse'
  /warder.v1.AuditService/TailAudit: {}
  /warder.v1.BackupService/AcknowledgeRestore:
    post:
      tags:
        - BackupService
      summary: AcknowledgeRestore
      description: AcknowledgeRestore accepts that no revocation can list the certificates which the last restore or quorum recovery has forgotten.
      operationId: BackupService_AcknowledgeRestore
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.AcknowledgeRestoreRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.AcknowledgeRestoreResponse'
  /warder.v1.BackupService/CreateBackup: {}
  /warder.v1.BackupService/ExportBackup: {}
  /warder.v1.BackupService/GetBackupStatus:
    post:
      tags:
        - BackupService
      summary: GetBackupStatus
      description: GetBackupStatus returns the schedule and the result of the last backup.
      operationId: BackupService_GetBackupStatus
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.GetBackupStatusRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.GetBackupStatusResponse'
  /warder.v1.BackupService/ListBackups:
    post:
      tags:
        - BackupService
      summary: ListBackups
      description: ListBackups returns the newest backups in the destination, oldest first.
      operationId: BackupService_ListBackups
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.ListBackupsRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.ListBackupsResponse'
  /warder.v1.BackupService/ReadBackupAudit: {}
  /warder.v1.BackupService/SearchBackupAudit: {}
  /warder.v1.BackupService/SetBackupSchedule:
    post:
      tags:
        - BackupService
      summary: SetBackupSchedule
      description: SetBackupSchedule makes the cluster's leader create backups regularly.
      operationId: BackupService_SetBackupSchedule
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.SetBackupScheduleRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.SetBackupScheduleResponse'
  /warder.v1.BackupService/VerifyBackup: {}
  /warder.v1.BotCheckService/CheckBot:
    post:
      tags:
        - BotCheckService
      summary: CheckBot
      description: |-
        CheckBot runs each reading that the bot's limits need. A reading that fails is an item of the response, and no error.
         It needs the action limit.read, and a policy must also permit the caller limit.write.
      operationId: BotCheckService_CheckBot
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.CheckBotRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.CheckBotResponse'
  /warder.v1.BotCheckService/PlaceTestOrder:
    post:
      tags:
        - BotCheckService
      summary: PlaceTestOrder
      description: |-
        PlaceTestOrder bids for the smallest quantity, 5 % below the market, and cancels the bid, also if the caller has gone.
         It first cancels the test orders that earlier calls have left. No limit counts the order; the halts of the bot and the caller apply.
         It needs the action limit.write. A policy must also permit the caller credential.use for the order.
      operationId: BotCheckService_PlaceTestOrder
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.PlaceTestOrderRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.PlaceTestOrderResponse'
  /warder.v1.BotService/AddBot:
    post:
      tags:
        - BotService
      summary: AddBot
      description: |-
        AddBot stores a bot in one transaction, with one approval. The node writes its policy. It overwrites nothing.
         It needs policy.read on the namespace, and what the single requests for the missing parts need: PutCredential, CreateIdentity, SetLimit,
         AssignCoins, AssignOrders, PutPolicy and IssueCertificate. The audit log has a record for each of them.
         For the name of a removed bot, it needs the rights of RevokeIdentity and EnableIdentity instead of CreateIdentity.
         After a lost response, send only the names and the certificate request again.
      operationId: BotService_AddBot
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.AddBotRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.AddBotResponse'
  /warder.v1.BotService/InspectBot:
    post:
      tags:
        - BotService
      summary: InspectBot
      description: |-
        InspectBot returns what the policies could permit an identity to do with a credential, and who else could trade on the account.
         It needs the action policy.read on the namespace.
      operationId: BotService_InspectBot
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.InspectBotRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.InspectBotResponse'
  /warder.v1.BotService/ListBots:
    post:
      tags:
        - BotService
      summary: ListBots
      description: |-
        ListBots returns the bots that "warder bot add" has created, without the removed ones.
         It needs the action policy.read on the namespace.
      operationId: BotService_ListBots
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.ListBotsRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.ListBotsResponse'
  /warder.v1.BotService/PlanBot:
    post:
      tags:
        - BotService
      summary: PlanBot
      description: |-
        PlanBot checks an API key and symbols at the broker, and returns a limit with safe defaults for a budget.
         It fails if the broker says that the key or the account's mode rules out trading.
         It needs the action credential.read. With fields or without_key, a policy must also permit credential.write.
      operationId: BotService_PlanBot
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.PlanBotRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.PlanBotResponse'
  /warder.v1.BotStatusService/ListBotStatuses:
    post:
      tags:
        - BotStatusService
      summary: ListBotStatuses
      description: ListBotStatuses returns the bots, those that need attention first. It needs the action limit.read on the namespace.
      operationId: BotStatusService_ListBotStatuses
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.ListBotStatusesRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.ListBotStatusesResponse'
  /warder.v1.BrokerLoginService/BeginBrokerLogin:
    post:
      tags:
        - BrokerLoginService
      summary: BeginBrokerLogin
      description: BeginBrokerLogin returns the address at which a person logs in. If the broker needs no person, it logs in at once.
      operationId: BrokerLoginService_BeginBrokerLogin
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.BeginBrokerLoginRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.BeginBrokerLoginResponse'
  /warder.v1.BrokerLoginService/EndBrokerLogin:
    post:
      tags:
        - BrokerLoginService
      summary: EndBrokerLogin
      description: EndBrokerLogin deletes a credential's tokens. It does not revoke them at the broker.
      operationId: BrokerLoginService_EndBrokerLogin
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.EndBrokerLoginRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.EndBrokerLoginResponse'
  /warder.v1.BrokerLoginService/FinishBrokerLogin:
    post:
      tags:
        - BrokerLoginService
      summary: FinishBrokerLogin
      description: |-
        FinishBrokerLogin exchanges the code that the person's browser has brought back. The new login replaces any earlier one.
         The same caller must have begun the login, at most 15 minutes earlier.
      operationId: BrokerLoginService_FinishBrokerLogin
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.FinishBrokerLoginRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.FinishBrokerLoginResponse'
  /warder.v1.BrokerLoginService/ListBrokerLogins:
    post:
      tags:
        - BrokerLoginService
      summary: ListBrokerLogins
      description: ListBrokerLogins returns the logins of a namespace's credentials.
      operationId: BrokerLoginService_ListBrokerLogins
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.ListBrokerLoginsRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.ListBrokerLoginsResponse'
  /warder.v1.CertificateService/IssueServiceCertificate:
    post:
      tags:
        - CertificateService
      summary: IssueServiceCertificate
      description: IssueServiceCertificate certifies a public key. The profile must allow each name, and policies must permit certificate.issue for each.
      operationId: CertificateService_IssueServiceCertificate
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.IssueServiceCertificateRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.IssueServiceCertificateResponse'
  /warder.v1.CertificateService/ListServiceCertificates:
    post:
      tags:
        - CertificateService
      summary: ListServiceCertificates
      description: ListServiceCertificates returns a namespace's certificates that have not expired, in the order of their serial numbers.
      operationId: CertificateService_ListServiceCertificates
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.ListServiceCertificatesRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.ListServiceCertificatesResponse'
  /warder.v1.CertificateService/RevokeServiceCertificate:
    post:
      tags:
        - CertificateService
      summary: RevokeServiceCertificate
      description: RevokeServiceCertificate puts a certificate on its CA's revocation list.
      operationId: CertificateService_RevokeServiceCertificate
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.RevokeServiceCertificateRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.RevokeServiceCertificateResponse'
  /warder.v1.ChangeService/CheckChange:
    post:
      tags:
        - ChangeService
      summary: CheckChange
      description: |-
        CheckChange is the dry run of another request, and needs that request's permits. It writes nothing but its audit record, and
         neither stores nor uses approvals. It judges the request's effects: the request itself can still be refused as invalid.
      operationId: ChangeService_CheckChange
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.CheckChangeRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.CheckChangeResponse'
  /warder.v1.CloseService/ClosePositions:
    post:
      tags:
        - CloseService
      summary: ClosePositions
      description: |-
        ClosePositions halts a scope as reduce-only, unless it is halted already. Then it cancels the bots' orders, and closes their positions
         at the market's price. Neither halts nor limits refuse its orders. It is safe to repeat.
      operationId: CloseService_ClosePositions
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.ClosePositionsRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.ClosePositionsResponse'
  /warder.v1.ClusterService/CreateJoinToken:
    post:
      tags:
        - ClusterService
      summary: CreateJoinToken
      description: CreateJoinToken creates a single-use token with which one node can join the cluster.
      operationId: ClusterService_CreateJoinToken
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.CreateJoinTokenRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.CreateJoinTokenResponse'
  /warder.v1.ClusterService/DropOldAuthority:
    post:
      tags:
        - ClusterService
      summary: DropOldAuthority
      description: |-
        DropOldAuthority ends a rotation of the authority early: the nodes refuse all certificates of the old authority. The caller
         must use a certificate of the new one.
      operationId: ClusterService_DropOldAuthority
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.DropOldAuthorityRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.DropOldAuthorityResponse'
  /warder.v1.ClusterService/GetRotation:
    post:
      tags:
        - ClusterService
      summary: GetRotation
      description: GetRotation returns the progress of a rotation.
      operationId: ClusterService_GetRotation
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.GetRotationRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.GetRotationResponse'
  /warder.v1.ClusterService/JoinCluster:
    post:
      tags:
        - ClusterService
      summary: JoinCluster
      description: JoinCluster makes the calling node a member. The node calls it when an operator runs "warder operator join".
      operationId: ClusterService_JoinCluster
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.JoinClusterRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.JoinClusterResponse'
  /warder.v1.ClusterService/ListMembers:
    post:
      tags:
        - ClusterService
      summary: ListMembers
      description: ListMembers returns all members of the cluster.
      operationId: ClusterService_ListMembers
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.ListMembersRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.ListMembersResponse'
  /warder.v1.ClusterService/RemoveMember:
    post:
      tags:
        - ClusterService
      summary: RemoveMember
      description: RemoveMember removes a node, takes away its access to the keyring, and rotates the data keys.
      operationId: ClusterService_RemoveMember
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.RemoveMemberRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.RemoveMemberResponse'
  /warder.v1.ClusterService/RotateAuthority:
    post:
      tags:
        - ClusterService
      summary: RotateAuthority
      description: RotateAuthority replaces the certificate authority. Certificates of the old authority stay valid until they expire.
      operationId: ClusterService_RotateAuthority
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.RotateAuthorityRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.RotateAuthorityResponse'
  /warder.v1.ClusterService/RotateData:
    post:
      tags:
        - ClusterService
      summary: RotateData
      description: RotateData creates a new data key and encrypts all records again with it.
      operationId: ClusterService_RotateData
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.RotateDataRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.RotateDataResponse'
  /warder.v1.ClusterService/RotateRoot:
    post:
      tags:
        - ClusterService
      summary: RotateRoot
      description: RotateRoot replaces the root key in the HSM of one node or of every node.
      operationId: ClusterService_RotateRoot
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.RotateRootRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.RotateRootResponse'
  /warder.v1.ClusterService/StepDown:
    post:
      tags:
        - ClusterService
      summary: StepDown
      description: StepDown moves the leadership to another voter that can run the cluster's jobs.
      operationId: ClusterService_StepDown
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.StepDownRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.StepDownResponse'
  /warder.v1.ConsumerService/ForgetConsumers:
    post:
      tags:
        - ConsumerService
      summary: ForgetConsumers
      description: ForgetConsumers states that some consumers no longer use an old version. It needs the action credential.rotate.
      operationId: ConsumerService_ForgetConsumers
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.ForgetConsumersRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.ForgetConsumersResponse'
  /warder.v1.ConsumerService/ForgetMissingReads:
    post:
      tags:
        - ConsumerService
      summary: ForgetMissingReads
      description: |-
        ForgetMissingReads accepts that the reads of a node, or those before a restore, are unknown. It needs the action
         cluster.remove.
      operationId: ConsumerService_ForgetMissingReads
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.ForgetMissingReadsRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.ForgetMissingReadsResponse'
  /warder.v1.ConsumerService/ListConsumers:
    post:
      tags:
        - ConsumerService
      summary: ListConsumers
      description: ListConsumers returns who uses which version of a secret. It needs the action credential.read.
      operationId: ConsumerService_ListConsumers
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.ListConsumersRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.ListConsumersResponse'
  /warder.v1.ConsumerService/ReportMember:
    post:
      tags:
        - ConsumerService
      summary: ReportMember
      description: |-
        ReportMember tells a group what one of its members does, and returns which versions that member may take. A group is
         the supervised programs of a namespace with the same name and the same secrets. It needs no token and no policy, but
         a pass or a failure counts only while the caller may read the secret.
      operationId: ConsumerService_ReportMember
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.ReportMemberRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.ReportMemberResponse'
  /warder.v1.ConsumerService/ReportTrial:
    post:
      tags:
        - ConsumerService
      summary: ReportTrial
      description: |-
        ReportTrial says whether the previous versions of some secrets have ended, or are newer than what a restore has brought back.
         It stores nothing. The caller must have the right to read the secrets now, but needs no token.
      operationId: ConsumerService_ReportTrial
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.ReportTrialRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.ReportTrialResponse'
  /warder.v1.ConsumerService/ReportUse:
    post:
      tags:
        - ConsumerService
      summary: ReportUse
      description: ReportUse replaces what the cluster knows about one of the caller's consumers. It needs no token and no policy.
      operationId: ConsumerService_ReportUse
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.ReportUseRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.ReportUseResponse'
  /warder.v1.ConsumerService/WaitForSecrets:
    post:
      tags:
        - ConsumerService
      summary: WaitForSecrets
      description: |-
        WaitForSecrets returns when a secret has changed, or after the timeout. It confirms each secret for which a read
         would return the same version now. It needs no token and no policy, and only a refusal has an audit record.
      operationId: ConsumerService_WaitForSecrets
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.WaitForSecretsRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.WaitForSecretsResponse'
  /warder.v1.CredentialService/DeleteCredential:
    post:
      tags:
        - CredentialService
      summary: DeleteCredential
      description: |-
        DeleteCredential deletes a credential and destroys all its versions. Those of the profile "static" are first kept for the
         recovery window: see SecretService. A workload can make only a deletion that can be undone.
      operationId: CredentialService_DeleteCredential
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.DeleteCredentialRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.DeleteCredentialResponse'
  /warder.v1.CredentialService/DestroyCredentialVersion:
    post:
      tags:
        - CredentialService
      summary: DestroyCredentialVersion
      description: |-
        DestroyCredentialVersion destroys the secret of one version at once, without waiting for its grace period to end.
         It also destroys the other versions with a value of it that the active version lacks.
         It reaches versions that are kept for the recovery window, and refuses the active version of the profile "static".
      operationId: CredentialService_DestroyCredentialVersion
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.DestroyCredentialVersionRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.DestroyCredentialVersionResponse'
  /warder.v1.CredentialService/GetCredential:
    post:
      tags:
        - CredentialService
      summary: GetCredential
      description: GetCredential returns a credential without its secrets.
      operationId: CredentialService_GetCredential
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.GetCredentialRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.GetCredentialResponse'
  /warder.v1.CredentialService/ListCredentials:
    post:
      tags:
        - CredentialService
      summary: ListCredentials
      description: ListCredentials returns the credentials of a namespace without their secrets, in pages.
      operationId: CredentialService_ListCredentials
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.ListCredentialsRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.ListCredentialsResponse'
  /warder.v1.CredentialService/ListVaultFolder:
    post:
      tags:
        - CredentialService
      summary: ListVaultFolder
      description: |-
        ListVaultFolder returns what a folder of Vault's key-value engine has in a namespace, in pages. It needs the action credential.read
         on the namespace. Policies see the folder as context.vault_path.
      operationId: CredentialService_ListVaultFolder
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.ListVaultFolderRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.ListVaultFolderResponse'
  /warder.v1.CredentialService/PutCredential:
    post:
      tags:
        - CredentialService
      summary: PutCredential
      description: PutCredential stores a new credential.
      operationId: CredentialService_PutCredential
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.PutCredentialRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.PutCredentialResponse'
  /warder.v1.CredentialService/RevealCredential:
    post:
      tags:
        - CredentialService
      summary: RevealCredential
      description: RevealCredential returns the secrets of one version.
      operationId: CredentialService_RevealCredential
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.RevealCredentialRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.RevealCredentialResponse'
  /warder.v1.CredentialService/RevealCredentials:
    post:
      tags:
        - CredentialService
      summary: RevealCredentials
      description: |-
        RevealCredentials saves an operator the round trips of many calls of RevealCredential. The node decides and records each read
         as such a call.
      operationId: CredentialService_RevealCredentials
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.RevealCredentialsRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.RevealCredentialsResponse'
  /warder.v1.CredentialService/RotateCredential:
    post:
      tags:
        - CredentialService
      summary: RotateCredential
      description: |-
        RotateCredential stores a new version and makes it active. The previous version is retired, and its secret is
         destroyed when its grace period ends. Later rotations do not change that time.
      operationId: CredentialService_RotateCredential
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.RotateCredentialRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.RotateCredentialResponse'
  /warder.v1.CredentialService/SetCredentialEnvironment:
    post:
      tags:
        - CredentialService
      summary: SetCredentialEnvironment
      description: |-
        SetCredentialEnvironment changes the environment of a credential, and keeps its secrets. It needs the action
         credential.rotate.
      operationId: CredentialService_SetCredentialEnvironment
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.SetCredentialEnvironmentRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.SetCredentialEnvironmentResponse'
  /warder.v1.CredentialService/SignWithCredential:
    post:
      tags:
        - CredentialService
      summary: SignWithCredential
      description: |-
        SignWithCredential signs a request to a broker if a policy permits it. Signing does not change anything, so a
         caller that got no answer may repeat the call.
      operationId: CredentialService_SignWithCredential
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.SignWithCredentialRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.SignWithCredentialResponse'
  /warder.v1.DatabaseService/CreateDatabaseUser:
    post:
      tags:
        - DatabaseService
      summary: CreateDatabaseUser
      description: CreateDatabaseUser creates a user for the caller. If an endpoint holds the caller's session, the user ends with that session.
      operationId: DatabaseService_CreateDatabaseUser
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.CreateDatabaseUserRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.CreateDatabaseUserResponse'
  /warder.v1.DatabaseService/DeleteDatabase:
    post:
      tags:
        - DatabaseService
      summary: DeleteDatabase
      description: DeleteDatabase deletes a database that has no roles and no users.
      operationId: DatabaseService_DeleteDatabase
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.DeleteDatabaseRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.DeleteDatabaseResponse'
  /warder.v1.DatabaseService/DeleteDatabaseRole:
    post:
      tags:
        - DatabaseService
      summary: DeleteDatabaseRole
      description: DeleteDatabaseRole deletes a role, and ends its users.
      operationId: DatabaseService_DeleteDatabaseRole
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.DeleteDatabaseRoleRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.DeleteDatabaseRoleResponse'
  /warder.v1.DatabaseService/ListDatabaseUsers:
    post:
      tags:
        - DatabaseService
      summary: ListDatabaseUsers
      description: ListDatabaseUsers returns the users of a namespace, in pages.
      operationId: DatabaseService_ListDatabaseUsers
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.ListDatabaseUsersRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.ListDatabaseUsersResponse'
  /warder.v1.DatabaseService/ListDatabases:
    post:
      tags:
        - DatabaseService
      summary: ListDatabases
      description: ListDatabases returns the databases and roles of a namespace, without passwords.
      operationId: DatabaseService_ListDatabases
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.ListDatabasesRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.ListDatabasesResponse'
  /warder.v1.DatabaseService/PutDatabase:
    post:
      tags:
        - DatabaseService
      summary: PutDatabase
      description: PutDatabase stores a server with its administrator, or replaces its settings. It logs in first.
      operationId: DatabaseService_PutDatabase
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.PutDatabaseRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.PutDatabaseResponse'
  /warder.v1.DatabaseService/PutDatabaseRole:
    post:
      tags:
        - DatabaseService
      summary: PutDatabaseRole
      description: PutDatabaseRole stores a role, or replaces its settings. It first creates a user, logs in with it, and drops it.
      operationId: DatabaseService_PutDatabaseRole
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.PutDatabaseRoleRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.PutDatabaseRoleResponse'
  /warder.v1.DatabaseService/ReleaseDatabaseUser:
    post:
      tags:
        - DatabaseService
      summary: ReleaseDatabaseUser
      description: |-
        ReleaseDatabaseUser ends a user of the caller. It succeeds if the user is gone, or can no longer log in and has no session.
         The error is NOT_FOUND if the user belongs to another identity.
      operationId: DatabaseService_ReleaseDatabaseUser
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.ReleaseDatabaseUserRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.ReleaseDatabaseUserResponse'
  /warder.v1.DatabaseService/RenewDatabaseUser:
    post:
      tags:
        - DatabaseService
      summary: RenewDatabaseUser
      description: RenewDatabaseUser extends a user of the caller. The error is NOT_FOUND if the user has ended.
      operationId: DatabaseService_RenewDatabaseUser
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.RenewDatabaseUserRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.RenewDatabaseUserResponse'
  /warder.v1.DatabaseService/RevokeDatabaseUsers:
    post:
      tags:
        - DatabaseService
      summary: RevokeDatabaseUsers
      description: RevokeDatabaseUsers ends users of a role, whoever has them.
      operationId: DatabaseService_RevokeDatabaseUsers
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.RevokeDatabaseUsersRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.RevokeDatabaseUsersResponse'
  /warder.v1.DatabaseService/RotateDatabasePassword:
    post:
      tags:
        - DatabaseService
      summary: RotateDatabasePassword
      description: RotateDatabasePassword gives the administrator a random password that no request returns.
      operationId: DatabaseService_RotateDatabasePassword
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.RotateDatabasePasswordRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.RotateDatabasePasswordResponse'
  /warder.v1.DelegationService/ConfirmDelegationKey:
    post:
      tags:
        - DelegationService
      summary: ConfirmDelegationKey
      description: ConfirmDelegationKey publishes the keys that a restore has kept from a later backup, so that their tokens verify again.
      operationId: DelegationService_ConfirmDelegationKey
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.ConfirmDelegationKeyRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.ConfirmDelegationKeyResponse'
  /warder.v1.DelegationService/IssueDelegatedToken:
    post:
      tags:
        - DelegationService
      summary: IssueDelegatedToken
      description: IssueDelegatedToken signs a token that contains a public key of the caller. It never outlives the caller's certificate.
      operationId: DelegationService_IssueDelegatedToken
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.IssueDelegatedTokenRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.IssueDelegatedTokenResponse'
  /warder.v1.DelegationService/RotateDelegationKey:
    post:
      tags:
        - DelegationService
      summary: RotateDelegationKey
      description: RotateDelegationKey replaces the key that signs delegated tokens.
      operationId: DelegationService_RotateDelegationKey
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.RotateDelegationKeyRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.RotateDelegationKeyResponse'
  /warder.v1.DeviceCAService/ConfirmDeviceCA:
    post:
      tags:
        - DeviceCAService
      summary: ConfirmDeviceCA
      description: ConfirmDeviceCA brings back a CA that a restore has kept from a later backup.
      operationId: DeviceCAService_ConfirmDeviceCA
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.ConfirmDeviceCARequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.ConfirmDeviceCAResponse'
  /warder.v1.DeviceCAService/CountDependentDevices:
    post:
      tags:
        - DeviceCAService
      summary: CountDependentDevices
      description: CountDependentDevices says how many devices depend on a namespace's CAs and profiles, or on the cluster's CA and its key for delegated tokens.
      operationId: DeviceCAService_CountDependentDevices
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.CountDependentDevicesRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.CountDependentDevicesResponse'
  /warder.v1.DeviceCAService/CreateDeviceCA:
    post:
      tags:
        - DeviceCAService
      summary: CreateDeviceCA
      description: CreateDeviceCA generates a CA's key. The CA is self-signed, unless it is to be signed by another CA.
      operationId: DeviceCAService_CreateDeviceCA
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.CreateDeviceCARequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.CreateDeviceCAResponse'
  /warder.v1.DeviceCAService/DeleteDeviceCA:
    post:
      tags:
        - DeviceCAService
      summary: DeleteDeviceCA
      description: |-
        DeleteDeviceCA destroys a CA that has no profile and no unexpired certificate.
         After a restore, it also refuses while a device may need the CA for a certificate that the restore has lost.
      operationId: DeviceCAService_DeleteDeviceCA
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.DeleteDeviceCARequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.DeleteDeviceCAResponse'
  /warder.v1.DeviceCAService/DeleteDeviceProfile:
    post:
      tags:
        - DeviceCAService
      summary: DeleteDeviceProfile
      description: DeleteDeviceProfile deletes a profile that only revoked devices have.
      operationId: DeviceCAService_DeleteDeviceProfile
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.DeleteDeviceProfileRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.DeleteDeviceProfileResponse'
  /warder.v1.DeviceCAService/InstallDeviceCA:
    post:
      tags:
        - DeviceCAService
      summary: InstallDeviceCA
      description: InstallDeviceCA stores the certificate that another CA has issued for a CA's key. It can also renew that certificate.
      operationId: DeviceCAService_InstallDeviceCA
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.InstallDeviceCARequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.InstallDeviceCAResponse'
  /warder.v1.DeviceCAService/ListDeviceCAs:
    post:
      tags:
        - DeviceCAService
      summary: ListDeviceCAs
      description: ListDeviceCAs returns a namespace's CAs and profiles.
      operationId: DeviceCAService_ListDeviceCAs
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.ListDeviceCAsRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.ListDeviceCAsResponse'
  /warder.v1.DeviceCAService/PutDeviceProfile:
    post:
      tags:
        - DeviceCAService
      summary: PutDeviceProfile
      description: PutDeviceProfile creates or replaces a profile. Devices get the change when they renew.
      operationId: DeviceCAService_PutDeviceProfile
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.PutDeviceProfileRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.PutDeviceProfileResponse'
  /warder.v1.DeviceService/ChallengeTPM:
    post:
      tags:
        - DeviceService
      summary: ChallengeTPM
      description: ChallengeTPM returns a credential that only the TPM with the given keys can activate. It leaves the enrolment token valid.
      operationId: DeviceService_ChallengeTPM
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.ChallengeTPMRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.ChallengeTPMResponse'
  /warder.v1.DeviceService/CreateEnrolmentToken:
    post:
      tags:
        - DeviceService
      summary: CreateEnrolmentToken
      description: CreateEnrolmentToken creates a token with which one device can enrol once.
      operationId: DeviceService_CreateEnrolmentToken
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.CreateEnrolmentTokenRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.CreateEnrolmentTokenResponse'
  /warder.v1.DeviceService/EnrolDevice:
    post:
      tags:
        - DeviceService
      summary: EnrolDevice
      description: |-
        EnrolDevice registers the calling device and issues its certificate. The device has no certificate yet, so the
         enrolment token authenticates it; the signature of its certificate request proves that it holds the key.
         A repeated request with the same token and key gets the same answer.
      operationId: DeviceService_EnrolDevice
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.EnrolDeviceRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.EnrolDeviceResponse'
  /warder.v1.DeviceService/RevokeEnrolmentTokens:
    post:
      tags:
        - DeviceService
      summary: RevokeEnrolmentTokens
      description: RevokeEnrolmentTokens ends a device's unused enrolment tokens, whatever its state. It needs the same action as creating one.
      operationId: DeviceService_RevokeEnrolmentTokens
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.RevokeEnrolmentTokensRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.RevokeEnrolmentTokensResponse'
  /warder.v1.DiagnosisService/Diagnose:
    post:
      tags:
        - DiagnosisService
      summary: Diagnose
      description: Diagnose checks the node, and names each fault with its remedy.
      operationId: DiagnosisService_Diagnose
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.DiagnoseRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.DiagnoseResponse'
  /warder.v1.DiagnosisService/GetDebugData:
    post:
      tags:
        - DiagnosisService
      summary: GetDebugData
      description: GetDebugData returns what a maintainer needs to examine a problem. It contains names and addresses, but no secrets.
      operationId: DiagnosisService_GetDebugData
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.GetDebugDataRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.GetDebugDataResponse'
  /warder.v1.EncryptionService/CreateEncryptionKey:
    post:
      tags:
        - EncryptionService
      summary: CreateEncryptionKey
      description: CreateEncryptionKey creates a key, or imports one. It needs the action key.create.
      operationId: EncryptionService_CreateEncryptionKey
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.CreateEncryptionKeyRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.CreateEncryptionKeyResponse'
  /warder.v1.EncryptionService/Decrypt:
    post:
      tags:
        - EncryptionService
      summary: Decrypt
      description: Decrypt needs the action key.decrypt.
      operationId: EncryptionService_Decrypt
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.DecryptRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.DecryptResponse'
  /warder.v1.EncryptionService/Encrypt:
    post:
      tags:
        - EncryptionService
      summary: Encrypt
      description: Encrypt needs the action key.encrypt.
      operationId: EncryptionService_Encrypt
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.EncryptRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.EncryptResponse'
  /warder.v1.EncryptionService/GenerateDataKey:
    post:
      tags:
        - EncryptionService
      summary: GenerateDataKey
      description: GenerateDataKey returns a random key for the caller's own encryption, both plain and encrypted. It needs the action key.encrypt.
      operationId: EncryptionService_GenerateDataKey
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.GenerateDataKeyRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.GenerateDataKeyResponse'
  /warder.v1.EncryptionService/Rewrap:
    post:
      tags:
        - EncryptionService
      summary: Rewrap
      description: |-
        Rewrap encrypts a ciphertext's data again with the active version, and does not reveal it. The node first asks the leader, so
         the result never has a version that was retired before the call. It needs the action key.rewrap.
      operationId: EncryptionService_Rewrap
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.RewrapRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.RewrapResponse'
  /warder.v1.EncryptionService/SetMinKeyVersion:
    post:
      tags:
        - EncryptionService
      summary: SetMinKeyVersion
      description: SetMinKeyVersion sets the lowest version that may be used. It destroys nothing, and needs the action key.rotate.
      operationId: EncryptionService_SetMinKeyVersion
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.SetMinKeyVersionRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.SetMinKeyVersionResponse'
  /warder.v1.EndpointService/CheckSession:
    post:
      tags:
        - EndpointService
      summary: CheckSession
      description: CheckSession succeeds if the caller is authenticated.
      operationId: EndpointService_CheckSession
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.CheckSessionRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.CheckSessionResponse'
  /warder.v1.EndpointService/GetEndpointKey:
    post:
      tags:
        - EndpointService
      summary: GetEndpointKey
      description: |-
        GetEndpointKey returns the key with which the caller's replicas seal their clients' tokens. It changes when the caller is revoked
         or disabled.
      operationId: EndpointService_GetEndpointKey
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.GetEndpointKeyRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.GetEndpointKeyResponse'
  /warder.v1.EndpointService/RenewSession:
    post:
      tags:
        - EndpointService
      summary: RenewSession
      description: |-
        RenewSession sets the end of the session in the header Warder-Session, within its issuer's max_ttl and the life of its secret ID.
         The certificate stays the same, and works after its own expiry.
      operationId: EndpointService_RenewSession
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.RenewSessionRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.RenewSessionResponse'
  /warder.v1.EndpointService/SignInThroughEndpoint:
    post:
      tags:
        - EndpointService
      summary: SignInThroughEndpoint
      description: |-
        SignInThroughEndpoint starts a workload's session, which only the endpoint in the client certificate can use. A request can be
         repeated with the same key.
      operationId: EndpointService_SignInThroughEndpoint
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.SignInThroughEndpointRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.SignInThroughEndpointResponse'
  /warder.v1.ExchangeService/DeleteExchangeProfile:
    post:
      tags:
        - ExchangeService
      summary: DeleteExchangeProfile
      description: DeleteExchangeProfile deletes versions to which no credential is pinned. It needs the action exchange.configure.
      operationId: ExchangeService_DeleteExchangeProfile
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.DeleteExchangeProfileRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.DeleteExchangeProfileResponse'
  /warder.v1.ExchangeService/GetExchangeProfile:
    post:
      tags:
        - ExchangeService
      summary: GetExchangeProfile
      description: GetExchangeProfile returns a stored version or a built-in profile, with its file. Every operator may call it.
      operationId: ExchangeService_GetExchangeProfile
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.GetExchangeProfileRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.GetExchangeProfileResponse'
  /warder.v1.ExchangeService/ListExchangeProfiles:
    post:
      tags:
        - ExchangeService
      summary: ListExchangeProfiles
      description: ListExchangeProfiles returns every stored version. Every operator may call it.
      operationId: ExchangeService_ListExchangeProfiles
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.ListExchangeProfilesRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.ListExchangeProfilesResponse'
  /warder.v1.ExchangeService/PutExchangeProfile:
    post:
      tags:
        - ExchangeService
      summary: PutExchangeProfile
      description: |-
        PutExchangeProfile stores a file as the next version of its profile. No credential moves to it. It needs the action
         exchange.configure.
      operationId: ExchangeService_PutExchangeProfile
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.PutExchangeProfileRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.PutExchangeProfileResponse'
  /warder.v1.ExchangeService/SetCredentialProfile:
    post:
      tags:
        - ExchangeService
      summary: SetCredentialProfile
      description: |-
        SetCredentialProfile pins a credential to another version of its profile. That version can send the secret to other hosts, so
         the call needs the actions credential.reveal and credential.rotate.
      operationId: ExchangeService_SetCredentialProfile
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.SetCredentialProfileRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.SetCredentialProfileResponse'
  /warder.v1.FactorService/AddFactor:
    post:
      tags:
        - FactorService
      summary: AddFactor
      description: AddFactor uses up an invitation and stores a factor. The caller needs no client certificate.
      operationId: FactorService_AddFactor
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.AddFactorRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.AddFactorResponse'
  /warder.v1.FactorService/ConfirmInvitation:
    post:
      tags:
        - FactorService
      summary: ConfirmInvitation
      description: ConfirmInvitation makes an invitation usable. Its creator must prove a factor. It needs no policy.
      operationId: FactorService_ConfirmInvitation
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.ConfirmInvitationRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.ConfirmInvitationResponse'
  /warder.v1.FactorService/CreateInvitation:
    post:
      tags:
        - FactorService
      summary: CreateInvitation
      description: CreateInvitation lets an operator add one factor. It replaces that operator's previous invitation.
      operationId: FactorService_CreateInvitation
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.CreateInvitationRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.CreateInvitationResponse'
  /warder.v1.FactorService/GetInvitation:
    post:
      tags:
        - FactorService
      summary: GetInvitation
      description: GetInvitation returns the invited operator. The caller needs no client certificate.
      operationId: FactorService_GetInvitation
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.GetInvitationRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.GetInvitationResponse'
  /warder.v1.FactorService/ListFactors:
    post:
      tags:
        - FactorService
      summary: ListFactors
      description: ListFactors returns an operator's factors.
      operationId: FactorService_ListFactors
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.ListFactorsRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.ListFactorsResponse'
  /warder.v1.FactorService/ListOwnFactors:
    post:
      tags:
        - FactorService
      summary: ListOwnFactors
      description: ListOwnFactors returns the caller's factors. It needs no policy.
      operationId: FactorService_ListOwnFactors
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.ListOwnFactorsRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.ListOwnFactorsResponse'
  /warder.v1.FactorService/ProveFactor:
    post:
      tags:
        - FactorService
      summary: ProveFactor
      description: ProveFactor records a fresh second factor for the caller's certificate. It needs no policy.
      operationId: FactorService_ProveFactor
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.ProveFactorRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.ProveFactorResponse'
  /warder.v1.FactorService/RemoveFactor:
    post:
      tags:
        - FactorService
      summary: RemoveFactor
      description: RemoveFactor removes one factor of an operator, and the open invitation.
      operationId: FactorService_RemoveFactor
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.RemoveFactorRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.RemoveFactorResponse'
  /warder.v1.FactorService/ResetFactors:
    post:
      tags:
        - FactorService
      summary: ResetFactors
      description: ResetFactors removes all factors of an operator, and the open invitation.
      operationId: FactorService_ResetFactors
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.ResetFactorsRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.ResetFactorsResponse'
  /warder.v1.FactorService/SignInWithFactor:
    post:
      tags:
        - FactorService
      summary: SignInWithFactor
      description: |-
        SignInWithFactor issues a certificate for ten hours. The caller needs no client certificate.
         A request without a proof is refused, and its ErrorInfo contains a nonce.
      operationId: FactorService_SignInWithFactor
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.SignInWithFactorRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.SignInWithFactorResponse'
  /warder.v1.FirmwareService/CertifyKey:
    post:
      tags:
        - FirmwareService
      summary: CertifyKey
      description: CertifyKey gives a version of a key a code-signing certificate, or returns a request for one.
      operationId: FirmwareService_CertifyKey
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.CertifyKeyRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.CertifyKeyResponse'
  /warder.v1.FirmwareService/CreateSigningGrant:
    post:
      tags:
        - FirmwareService
      summary: CreateSigningGrant
      description: CreateSigningGrant lets the caller sign some digests for a short time. If the policies demand approvals, they apply to the grant as a whole.
      operationId: FirmwareService_CreateSigningGrant
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.CreateSigningGrantRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.CreateSigningGrantResponse'
  /warder.v1.FirmwareService/ListSignatures:
    post:
      tags:
        - FirmwareService
      summary: ListSignatures
      description: ListSignatures returns everything that a key has signed, the oldest first, in pages.
      operationId: FirmwareService_ListSignatures
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.ListSignaturesRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.ListSignaturesResponse'
  /warder.v1.FirmwareService/ResetImageVersion:
    post:
      tags:
        - FirmwareService
      summary: ResetImageVersion
      description: ResetImageVersion forgets the highest version and security counter that a key has signed.
      operationId: FirmwareService_ResetImageVersion
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.ResetImageVersionRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.ResetImageVersionResponse'
  /warder.v1.FirmwareService/SignImage:
    post:
      tags:
        - FirmwareService
      summary: SignImage
      description: SignImage signs an MCUboot image. It refuses an image whose version or security counter is below one that the key has signed.
      operationId: FirmwareService_SignImage
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.SignImageRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.SignImageResponse'
  /warder.v1.FirmwareService/SignWithGrant:
    post:
      tags:
        - FirmwareService
      summary: SignWithGrant
      description: SignWithGrant uses one signature of a grant.
      operationId: FirmwareService_SignWithGrant
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.SignWithGrantRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.SignWithGrantResponse'
  /warder.v1.FleetService/DeleteDevice:
    post:
      tags:
        - FleetService
      summary: DeleteDevice
      description: DeleteDevice removes a device that has never enrolled, and ends its enrolment tokens.
      operationId: FleetService_DeleteDevice
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.DeleteDeviceRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.DeleteDeviceResponse'
  /warder.v1.FleetService/GetDevice:
    post:
      tags:
        - FleetService
      summary: GetDevice
      description: GetDevice returns one device.
      operationId: FleetService_GetDevice
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.GetDeviceRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.GetDeviceResponse'
  /warder.v1.FleetService/ImportDevices:
    post:
      tags:
        - FleetService
      summary: ImportDevices
      description: ImportDevices adds devices to the inventory, or changes their entries. It applies the valid entries, and reports the others.
      operationId: FleetService_ImportDevices
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.ImportDevicesRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.ImportDevicesResponse'
  /warder.v1.FleetService/ListDevices:
    post:
      tags:
        - FleetService
      summary: ListDevices
      description: ListDevices returns the devices of a namespace, in pages.
      operationId: FleetService_ListDevices
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.ListDevicesRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.ListDevicesResponse'
  /warder.v1.FleetService/SetDeviceState:
    post:
      tags:
        - FleetService
      summary: SetDeviceState
      description: SetDeviceState suspends, resumes, revokes or replaces a device.
      operationId: FleetService_SetDeviceState
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.SetDeviceStateRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.SetDeviceStateResponse'
  /warder.v1.GrantService/EndGrant:
    post:
      tags:
        - GrantService
      summary: EndGrant
      description: EndGrant deletes a grant, both with and without an end. A plan cannot store the permanent one again.
      operationId: GrantService_EndGrant
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.EndGrantRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.EndGrantResponse'
  /warder.v1.GrantService/ListGrants:
    post:
      tags:
        - GrantService
      summary: ListGrants
      description: ListGrants returns the grants that apply in a namespace, in pages.
      operationId: GrantService_ListGrants
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.ListGrantsRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.ListGrantsResponse'
  /warder.v1.GrantService/PreviewGrant:
    post:
      tags:
        - GrantService
      summary: PreviewGrant
      description: PreviewGrant returns the policy that PutGrant would store. It reads nothing, so an operator needs no permit.
      operationId: GrantService_PreviewGrant
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.PreviewGrantRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.PreviewGrantResponse'
  /warder.v1.GrantService/PutGrant:
    post:
      tags:
        - GrantService
      summary: PutGrant
      description: PutGrant stores a grant. It refuses one that would have no effect. A grant that ends replaces only another that ends.
      operationId: GrantService_PutGrant
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.PutGrantRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.PutGrantResponse'
  /warder.v1.IdentityService/CreateIdentity:
    post:
      tags:
        - IdentityService
      summary: CreateIdentity
      description: CreateIdentity registers an identity. If the request contains a certificate request, it also issues a certificate.
      operationId: IdentityService_CreateIdentity
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.CreateIdentityRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.CreateIdentityResponse'
  /warder.v1.IdentityService/DisableIdentity:
    post:
      tags:
        - IdentityService
      summary: DisableIdentity
      description: DisableIdentity makes nodes refuse all requests of an identity until it is enabled again.
      operationId: IdentityService_DisableIdentity
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.DisableIdentityRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.DisableIdentityResponse'
  /warder.v1.IdentityService/EnableIdentity:
    post:
      tags:
        - IdentityService
      summary: EnableIdentity
      description: EnableIdentity enables a disabled identity.
      operationId: IdentityService_EnableIdentity
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.EnableIdentityRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.EnableIdentityResponse'
  /warder.v1.IdentityService/EndSession:
    post:
      tags:
        - IdentityService
      summary: EndSession
      description: |-
        EndSession signs the caller out: its certificate, and the tokens bound to it, stop working. It needs no policy. It refuses
         a certificate that does not come from a sign-in.
      operationId: IdentityService_EndSession
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.EndSessionRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.EndSessionResponse'
  /warder.v1.IdentityService/GetIdentity:
    post:
      tags:
        - IdentityService
      summary: GetIdentity
      description: GetIdentity returns one identity.
      operationId: IdentityService_GetIdentity
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.GetIdentityRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.GetIdentityResponse'
  /warder.v1.IdentityService/IssueCertificate:
    post:
      tags:
        - IdentityService
      summary: IssueCertificate
      description: IssueCertificate issues a certificate for an identity and registers the certificate's key with that identity.
      operationId: IdentityService_IssueCertificate
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.IssueCertificateRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.IssueCertificateResponse'
  /warder.v1.IdentityService/ListIdentities:
    post:
      tags:
        - IdentityService
      summary: ListIdentities
      description: ListIdentities returns the identities of a namespace, in pages.
      operationId: IdentityService_ListIdentities
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.ListIdentitiesRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.ListIdentitiesResponse'
  /warder.v1.IdentityService/RenewCertificate:
    post:
      tags:
        - IdentityService
      summary: RenewCertificate
      description: |-
        RenewCertificate issues a new certificate to the caller. It needs no policy: the caller's current certificate is
         enough. The new certificate has the same validity period as the current one. The certificate of a sign-in cannot be renewed.
      operationId: IdentityService_RenewCertificate
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.RenewCertificateRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.RenewCertificateResponse'
  /warder.v1.IdentityService/RevokeIdentity:
    post:
      tags:
        - IdentityService
      summary: RevokeIdentity
      description: RevokeIdentity invalidates all tokens and certificates of an identity. The identity can get new ones.
      operationId: IdentityService_RevokeIdentity
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.RevokeIdentityRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.RevokeIdentityResponse'
  /warder.v1.IdentityService/SetIdentityGroups:
    post:
      tags:
        - IdentityService
      summary: SetIdentityGroups
      description: SetIdentityGroups replaces all groups of an identity.
      operationId: IdentityService_SetIdentityGroups
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.SetIdentityGroupsRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.SetIdentityGroupsResponse'
  /warder.v1.InventoryService/GetNodeExposure: {}
  /warder.v1.InventoryService/RotateTokenKeys:
    post:
      tags:
        - InventoryService
      summary: RotateTokenKeys
      description: RotateTokenKeys replaces the key that signs access tokens.
      operationId: InventoryService_RotateTokenKeys
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.RotateTokenKeysRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.RotateTokenKeysResponse'
  /warder.v1.IssuerService/AddIssuer:
    post:
      tags:
        - IssuerService
      summary: AddIssuer
      description: |-
        AddIssuer registers an issuer. The caller must hold all rights of the issuer's identity. Only administrators can
         register an issuer without an identity.
      operationId: IssuerService_AddIssuer
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.AddIssuerRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.AddIssuerResponse'
  /warder.v1.IssuerService/ExchangeProof:
    post:
      tags:
        - IssuerService
      summary: ExchangeProof
      description: |-
        ExchangeProof issues a short-lived certificate. The caller needs no client certificate. Every refused proof gets
         the same error, with the reason UNAUTHENTICATED. Only a genuine ID token whose groups are the cause gets that cause.
         A request can be repeated with the same key.
      operationId: IssuerService_ExchangeProof
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.ExchangeProofRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.ExchangeProofResponse'
  /warder.v1.IssuerService/GetIssuer:
    post:
      tags:
        - IssuerService
      summary: GetIssuer
      description: GetIssuer returns an issuer, its links, and the reasons for which this node has refused its proofs.
      operationId: IssuerService_GetIssuer
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.GetIssuerRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.GetIssuerResponse'
  /warder.v1.IssuerService/LinkAccount:
    post:
      tags:
        - IssuerService
      summary: LinkAccount
      description: LinkAccount lets one account of an issuer sign in as an operator or a workload. The caller must hold all its rights.
      operationId: IssuerService_LinkAccount
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.LinkAccountRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.LinkAccountResponse'
  /warder.v1.IssuerService/ListIssuers:
    post:
      tags:
        - IssuerService
      summary: ListIssuers
      description: ListIssuers returns the issuers of a namespace, without their keys and CA certificates.
      operationId: IssuerService_ListIssuers
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.ListIssuersRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.ListIssuersResponse'
  /warder.v1.IssuerService/RemoveIssuer:
    post:
      tags:
        - IssuerService
      summary: RemoveIssuer
      description: RemoveIssuer removes an issuer and ends its sessions.
      operationId: IssuerService_RemoveIssuer
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.RemoveIssuerRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.RemoveIssuerResponse'
  /warder.v1.IssuerService/UnlinkAccount:
    post:
      tags:
        - IssuerService
      summary: UnlinkAccount
      description: UnlinkAccount removes an identity's link, and ends the sessions that began with it.
      operationId: IssuerService_UnlinkAccount
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.UnlinkAccountRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.UnlinkAccountResponse'
  /warder.v1.JournalService/GetResults:
    post:
      tags:
        - JournalService
      summary: GetResults
      description: GetResults returns the equity and the result of each day. Warder records them for credentials with a daily loss limit.
      operationId: JournalService_GetResults
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.GetResultsRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.GetResultsResponse'
  /warder.v1.JournalService/ListFills:
    post:
      tags:
        - JournalService
      summary: ListFills
      description: ListFills returns the latest 500 fills that Warder has learned of.
      operationId: JournalService_ListFills
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.ListFillsRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.ListFillsResponse'
  /warder.v1.KeyService/ConfirmKey:
    post:
      tags:
        - KeyService
      summary: ConfirmKey
      description: ConfirmKey trusts versions that a restore has kept from a later backup. The newest one becomes active, unless the active one is newer.
      operationId: KeyService_ConfirmKey
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.ConfirmKeyRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.ConfirmKeyResponse'
  /warder.v1.KeyService/CreateKey:
    post:
      tags:
        - KeyService
      summary: CreateKey
      description: CreateKey creates a key.
      operationId: KeyService_CreateKey
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.CreateKeyRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.CreateKeyResponse'
  /warder.v1.KeyService/DestroyKeyVersion:
    post:
      tags:
        - KeyService
      summary: DestroyKeyVersion
      description: DestroyKeyVersion permanently destroys the private key of one version. If the key encrypts, the version must be below its minimum.
      operationId: KeyService_DestroyKeyVersion
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.DestroyKeyVersionRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.DestroyKeyVersionResponse'
  /warder.v1.KeyService/GetKey:
    post:
      tags:
        - KeyService
      summary: GetKey
      description: GetKey returns a key's properties and public keys.
      operationId: KeyService_GetKey
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.GetKeyRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.GetKeyResponse'
  /warder.v1.KeyService/ListKeys:
    post:
      tags:
        - KeyService
      summary: ListKeys
      description: ListKeys returns the keys of a namespace, in pages.
      operationId: KeyService_ListKeys
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.ListKeysRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.ListKeysResponse'
  /warder.v1.KeyService/RotateKey:
    post:
      tags:
        - KeyService
      summary: RotateKey
      description: |-
        RotateKey creates a new version of a key and makes it active. The previous version's public key can still verify old signatures.
         It signs no more, unless the key is for firmware and a request names the version.
      operationId: KeyService_RotateKey
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.RotateKeyRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.RotateKeyResponse'
  /warder.v1.KeyService/SignWithKey:
    post:
      tags:
        - KeyService
      summary: SignWithKey
      description: |-
        SignWithKey signs a digest or a message. Signing does not change anything, so a caller that got no answer may repeat the
         call. Each call counts as one use of the caller's token.
      operationId: KeyService_SignWithKey
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.SignWithKeyRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.SignWithKeyResponse'
  /warder.v1.LeaseService/CreateLease:
    post:
      tags:
        - LeaseService
      summary: CreateLease
      description: CreateLease issues a lease for a credential to the caller.
      operationId: LeaseService_CreateLease
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.CreateLeaseRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.CreateLeaseResponse'
  /warder.v1.LeaseService/ListBrokers:
    post:
      tags:
        - LeaseService
      summary: ListBrokers
      description: ListBrokers returns the brokers that Warder knows, with their hosts.
      operationId: LeaseService_ListBrokers
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.ListBrokersRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.ListBrokersResponse'
  /warder.v1.LeaseService/RenewLease:
    post:
      tags:
        - LeaseService
      summary: RenewLease
      description: RenewLease extends a valid lease. The bot's key pair stays the same.
      operationId: LeaseService_RenewLease
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.RenewLeaseRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.RenewLeaseResponse'
  /warder.v1.LeaseService/RevokeLease:
    post:
      tags:
        - LeaseService
      summary: RevokeLease
      description: |-
        RevokeLease ends a lease on every node, with all its renewals.
         It fails with PERMISSION_DENIED unless the caller is the owner, or an operator of the owner's namespace or of system.
      operationId: LeaseService_RevokeLease
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.RevokeLeaseRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.RevokeLeaseResponse'
  /warder.v1.NotificationService/DeleteReceiver:
    post:
      tags:
        - NotificationService
      summary: DeleteReceiver
      description: DeleteReceiver deletes a receiver with its unsent messages. Its credential stays.
      operationId: NotificationService_DeleteReceiver
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.DeleteReceiverRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.DeleteReceiverResponse'
  /warder.v1.NotificationService/ListReceivers:
    post:
      tags:
        - NotificationService
      summary: ListReceivers
      description: ListReceivers returns the receivers of a namespace.
      operationId: NotificationService_ListReceivers
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.ListReceiversRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.ListReceiversResponse'
  /warder.v1.NotificationService/PutReceiver:
    post:
      tags:
        - NotificationService
      summary: PutReceiver
      description: PutReceiver adds or replaces a receiver. The caller must also be allowed to reveal its credential.
      operationId: NotificationService_PutReceiver
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.PutReceiverRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.PutReceiverResponse'
  /warder.v1.NotificationService/TestReceiver:
    post:
      tags:
        - NotificationService
      summary: TestReceiver
      description: TestReceiver sends one message from the node that gets the request, and fails unless the receiver accepts it.
      operationId: NotificationService_TestReceiver
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.TestReceiverRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.TestReceiverResponse'
  /warder.v1.PlanService/ApplyPlan: {}
  /warder.v1.PlanService/CheckPlan: {}
  /warder.v1.PolicyService/DeletePolicy:
    post:
      tags:
        - PolicyService
      summary: DeletePolicy
      description: DeletePolicy deletes a policy.
      operationId: PolicyService_DeletePolicy
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.DeletePolicyRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.DeletePolicyResponse'
  /warder.v1.PolicyService/GetPolicy:
    post:
      tags:
        - PolicyService
      summary: GetPolicy
      description: GetPolicy returns one policy.
      operationId: PolicyService_GetPolicy
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.GetPolicyRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.GetPolicyResponse'
  /warder.v1.PolicyService/GetPolicySchema:
    post:
      tags:
        - PolicyService
      summary: GetPolicySchema
      description: GetPolicySchema returns the entity types, actions and attributes that policies can use.
      operationId: PolicyService_GetPolicySchema
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.GetPolicySchemaRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.GetPolicySchemaResponse'
  /warder.v1.PolicyService/ListOwnActions:
    post:
      tags:
        - PolicyService
      summary: ListOwnActions
      description: |-
        ListOwnActions tells an operator which actions the policies may permit them, so that a user interface can leave out the others.
         It needs no permit.
      operationId: PolicyService_ListOwnActions
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.ListOwnActionsRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.ListOwnActionsResponse'
  /warder.v1.PolicyService/ListPolicies:
    post:
      tags:
        - PolicyService
      summary: ListPolicies
      description: ListPolicies returns the policies of a namespace without their text, in pages.
      operationId: PolicyService_ListPolicies
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.ListPoliciesRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.ListPoliciesResponse'
  /warder.v1.PolicyService/PutPolicy:
    post:
      tags:
        - PolicyService
      summary: PutPolicy
      description: PutPolicy checks a policy against the schema and stores it. It replaces an existing policy with the same name.
      operationId: PolicyService_PutPolicy
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.PutPolicyRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.PutPolicyResponse'
  /warder.v1.PolicyService/TestCall:
    post:
      tags:
        - PolicyService
      summary: TestCall
      description: |-
        TestCall authorizes the request of another RPC as if a workload had sent it through an endpoint, with the token that it needs. It
         does not perform the request, which can still fail, for example because its resource does not exist. The caller needs policy.test
         and credential.read in the workload's namespace.
      operationId: PolicyService_TestCall
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.TestCallRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.TestCallResponse'
  /warder.v1.PolicyService/TestPolicy:
    post:
      tags:
        - PolicyService
      summary: TestPolicy
      description: |-
        TestPolicy returns the decision that a request would get, and the policies that decide it. It does not perform the
         request.
      operationId: PolicyService_TestPolicy
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.TestPolicyRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.TestPolicyResponse'
  /warder.v1.ProbeService/OfferProbe:
    post:
      tags:
        - ProbeService
      summary: OfferProbe
      description: OfferProbe says that a consumer which has reported can test its program.
      operationId: ProbeService_OfferProbe
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.OfferProbeRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.OfferProbeResponse'
  /warder.v1.ProbeService/ReportProbe:
    post:
      tags:
        - ProbeService
      summary: ReportProbe
      description: ReportProbe stores a result, unless the question has been answered or replaced.
      operationId: ProbeService_ReportProbe
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.ReportProbeRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.ReportProbeResponse'
  /warder.v1.ProductService/SetProduct:
    post:
      tags:
        - ProductService
      summary: SetProduct
      description: SetProduct turns a product on or off. It refuses to turn off a product that is in use.
      operationId: ProductService_SetProduct
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.SetProductRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.SetProductResponse'
  /warder.v1.QuorumService/PlanQuorumRecovery:
    post:
      tags:
        - QuorumService
      summary: PlanQuorumRecovery
      description: PlanQuorumRecovery returns what RecoverQuorum would do. It changes nothing.
      operationId: QuorumService_PlanQuorumRecovery
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.PlanQuorumRecoveryRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.PlanQuorumRecoveryResponse'
  /warder.v1.QuorumService/RecoverQuorum:
    post:
      tags:
        - QuorumService
      summary: RecoverQuorum
      description: |-
        RecoverQuorum makes this node the only member, and rotates the data keys. It returns when the node has stored the
         request. The node then completes it, even after a crash. GetStatus reports a problem until the rotation has started.
      operationId: QuorumService_RecoverQuorum
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.RecoverQuorumRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.RecoverQuorumResponse'
  /warder.v1.RecoveryService/FinishDrill:
    post:
      tags:
        - RecoveryService
      summary: FinishDrill
      description: |-
        FinishDrill opens the sealed keyring with the answer to a challenge, and stores the time of the drill. The audit log
         records a wrong answer as a denied request.
      operationId: RecoveryService_FinishDrill
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.FinishDrillRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.FinishDrillResponse'
  /warder.v1.RecoveryService/GetRecovery:
    post:
      tags:
        - RecoveryService
      summary: GetRecovery
      description: GetRecovery returns the recovery set-up.
      operationId: RecoveryService_GetRecovery
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.GetRecoveryRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.GetRecoveryResponse'
  /warder.v1.RecoveryService/SetUpRecovery:
    post:
      tags:
        - RecoveryService
      summary: SetUpRecovery
      description: |-
        SetUpRecovery seals the keyring to a new recovery key. If it replaces a key, the cluster then rotates its data keys.
         It is available only on the local unix socket.
      operationId: RecoveryService_SetUpRecovery
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.SetUpRecoveryRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.SetUpRecoveryResponse'
  /warder.v1.RecoveryService/StartDrill:
    post:
      tags:
        - RecoveryService
      summary: StartDrill
      description: StartDrill returns a challenge that only the recovery key can answer. The challenge is valid for 5 minutes.
      operationId: RecoveryService_StartDrill
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.StartDrillRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.StartDrillResponse'
  /warder.v1.RestoreService/ApplyRestore: {}
  /warder.v1.RestoreService/PlanRestore: {}
  /warder.v1.RestoreService/UploadFile:
    post:
      tags:
        - RestoreService
      summary: UploadFile
      description: UploadFile gives the node one file of that backup.
      operationId: RestoreService_UploadFile
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.UploadFileRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.UploadFileResponse'
  /warder.v1.RestoreService/UploadManifest:
    post:
      tags:
        - RestoreService
      summary: UploadManifest
      description: UploadManifest gives the node the manifest of a backup, and returns how much of that backup the node already has.
      operationId: RestoreService_UploadManifest
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.UploadManifestRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.UploadManifestResponse'
  /warder.v1.ReviewService/ListReviewNodes:
    post:
      tags:
        - ReviewService
      summary: ListReviewNodes
      description: ListReviewNodes returns the nodes to ask, or none if the caller lacks the right. It needs no permit, so asking causes no refusal.
      operationId: ReviewService_ListReviewNodes
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.ListReviewNodesRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.ListReviewNodesResponse'
  /warder.v1.ReviewService/ReplayPolicies: {}
  /warder.v1.ReviewService/ReviewAccess: {}
  /warder.v1.ReviewService/ReviewExposure: {}
  /warder.v1.RiskService/AssignCoins:
    post:
      tags:
        - RiskService
      summary: AssignCoins
      description: AssignCoins sets how many coins of a spot symbol are a bot's own. The bot may sell them under any limit.
      operationId: RiskService_AssignCoins
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.AssignCoinsRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.AssignCoinsResponse'
  /warder.v1.RiskService/AssignOrders:
    post:
      tags:
        - RiskService
      summary: AssignOrders
      description: |-
        AssignOrders gives a bot open spot orders that it has not placed through Warder. Their further fills change its own coins.
         The node reads the orders from the exchange. It refuses sales of more coins than the bot has, unless the account is dedicated.
      operationId: RiskService_AssignOrders
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.AssignOrdersRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.AssignOrdersResponse'
  /warder.v1.RiskService/CancelOpenOrders:
    post:
      tags:
        - RiskService
      summary: CancelOpenOrders
      description: |-
        CancelOpenOrders cancels the orders that are open at the brokers. It does not halt trading, so call HaltTrading first.
         The caller also needs the action credential.use for the requests that the node sends.
      operationId: RiskService_CancelOpenOrders
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.CancelOpenOrdersRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.CancelOpenOrdersResponse'
  /warder.v1.RiskService/DeleteLimit:
    post:
      tags:
        - RiskService
      summary: DeleteLimit
      description: DeleteLimit deletes a limit, and forgets what was used of it.
      operationId: RiskService_DeleteLimit
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.DeleteLimitRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.DeleteLimitResponse'
  /warder.v1.RiskService/GetAccount:
    post:
      tags:
        - RiskService
      summary: GetAccount
      description: 'GetAccount returns what Warder knows about the account of a credential: positions, the bots'' own coins, and the day''s loss.'
      operationId: RiskService_GetAccount
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.GetAccountRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.GetAccountResponse'
  /warder.v1.RiskService/GetLimit:
    post:
      tags:
        - RiskService
      summary: GetLimit
      description: GetLimit returns one limit, with what is used of it.
      operationId: RiskService_GetLimit
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.GetLimitRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.GetLimitResponse'
  /warder.v1.RiskService/HaltTrading:
    post:
      tags:
        - RiskService
      summary: HaltTrading
      description: |-
        HaltTrading stops trading in a scope on every node. Orders can still be canceled.
         A scope that matches nothing fails with NOT_FOUND. If only its symbol is unknown, or if it matches only credentials of
         services without orders, the halt is stored nevertheless.
      operationId: RiskService_HaltTrading
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.HaltTradingRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.HaltTradingResponse'
  /warder.v1.RiskService/ListHalts:
    post:
      tags:
        - RiskService
      summary: ListHalts
      description: ListHalts returns the halts that concern the caller's namespace. Operators of the namespace system get all halts.
      operationId: RiskService_ListHalts
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.ListHaltsRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.ListHaltsResponse'
  /warder.v1.RiskService/ListLimits:
    post:
      tags:
        - RiskService
      summary: ListLimits
      description: ListLimits returns the limits of a namespace's credentials, with what is used of them.
      operationId: RiskService_ListLimits
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.ListLimitsRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.ListLimitsResponse'
  /warder.v1.RiskService/ResumeTrading:
    post:
      tags:
        - RiskService
      summary: ResumeTrading
      description: ResumeTrading ends the halt of exactly this scope.
      operationId: RiskService_ResumeTrading
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.ResumeTradingRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.ResumeTradingResponse'
  /warder.v1.RiskService/SetLimit:
    post:
      tags:
        - RiskService
      summary: SetLimit
      description: |-
        SetLimit stores a limit. It replaces an existing one of the same credential and identity, but what was used still
         counts.
      operationId: RiskService_SetLimit
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.SetLimitRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.SetLimitResponse'
  /warder.v1.RotationService/CheckCredential:
    post:
      tags:
        - RotationService
      summary: CheckCredential
      description: |-
        CheckCredential sends a harmless request with a credential's active version now. It needs the action
         credential.rotate. If the request fails, the response says so in ExchangeKey.failure.
      operationId: RotationService_CheckCredential
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.CheckCredentialRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.CheckCredentialResponse'
  /warder.v1.RotationService/GetRotationStatus:
    post:
      tags:
        - RotationService
      summary: GetRotationStatus
      description: GetRotationStatus returns the entries for all credentials and keys that the caller may read.
      operationId: RotationService_GetRotationStatus
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.GetRotationStatusRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.GetRotationStatusResponse'
  /warder.v1.RotationService/SetDatabaseSchedule:
    post:
      tags:
        - RotationService
      summary: SetDatabaseSchedule
      description: SetDatabaseSchedule does the same for the password of a database's administrator. It needs the action database.write.
      operationId: RotationService_SetDatabaseSchedule
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.SetDatabaseScheduleRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.SetDatabaseScheduleResponse'
  /warder.v1.RotationService/SetKeySchedule:
    post:
      tags:
        - RotationService
      summary: SetKeySchedule
      description: SetKeySchedule makes the cluster rotate a signing key by itself, or ends that. It needs the action key.rotate.
      operationId: RotationService_SetKeySchedule
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.SetKeyScheduleRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.SetKeyScheduleResponse'
  /warder.v1.SecretIDService/AddSecretID:
    post:
      tags:
        - SecretIDService
      summary: AddSecretID
      description: AddSecretID lets the holder of a secret sign in as the issuer's workload. The caller needs the rights to issue it a certificate.
      operationId: SecretIDService_AddSecretID
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.AddSecretIDRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.AddSecretIDResponse'
  /warder.v1.SecretIDService/ListSecretIDs:
    post:
      tags:
        - SecretIDService
      summary: ListSecretIDs
      description: ListSecretIDs returns an issuer's secret IDs without their secrets, the oldest first.
      operationId: SecretIDService_ListSecretIDs
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.ListSecretIDsRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.ListSecretIDsResponse'
  /warder.v1.SecretIDService/RevokeSecretID:
    post:
      tags:
        - SecretIDService
      summary: RevokeSecretID
      description: RevokeSecretID deletes a secret ID, and ends its sessions.
      operationId: SecretIDService_RevokeSecretID
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.RevokeSecretIDRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.RevokeSecretIDResponse'
  /warder.v1.SecretService/AnnotateSecret:
    post:
      tags:
        - SecretService
      summary: AnnotateSecret
      description: AnnotateSecret changes the description, the owner or the expiry date, without a new version. It needs credential.rotate.
      operationId: SecretService_AnnotateSecret
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.AnnotateSecretRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.AnnotateSecretResponse'
  /warder.v1.SecretService/GetRecoveryWindow:
    post:
      tags:
        - SecretService
      summary: GetRecoveryWindow
      description: GetRecoveryWindow returns how long the cluster keeps deleted and replaced values. An operator needs no permit for it.
      operationId: SecretService_GetRecoveryWindow
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.GetRecoveryWindowRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.GetRecoveryWindowResponse'
  /warder.v1.SecretService/GetSecretHistory:
    post:
      tags:
        - SecretService
      summary: GetSecretHistory
      description: GetSecretHistory returns the versions under a name, also those that are kept of deleted secrets. It needs credential.read.
      operationId: SecretService_GetSecretHistory
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.GetSecretHistoryRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.GetSecretHistoryResponse'
  /warder.v1.SecretService/ListSecretReaders:
    post:
      tags:
        - SecretService
      summary: ListSecretReaders
      description: ListSecretReaders returns who has credential.reveal on a name, in pages. It needs policy.test on the namespace.
      operationId: SecretService_ListSecretReaders
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.ListSecretReadersRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.ListSecretReadersResponse'
  /warder.v1.SecretService/ListSecrets:
    post:
      tags:
        - SecretService
      summary: ListSecrets
      description: |-
        ListSecrets returns the secrets of all namespaces on which an operator has credential.read or credential.reveal, in pages.
         It needs no permit of its own. It leaves out a namespace whose list a policy forbids.
      operationId: SecretService_ListSecrets
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.ListSecretsRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.ListSecretsResponse'
  /warder.v1.SecretService/RestoreSecret:
    post:
      tags:
        - SecretService
      summary: RestoreSecret
      description: |-
        RestoreSecret stores a deleted or replaced value as a new version. It needs credential.restore, and also credential.rotate if
         the name is in use.
      operationId: SecretService_RestoreSecret
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.RestoreSecretRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.RestoreSecretResponse'
  /warder.v1.SecretService/SetRecoveryWindow:
    post:
      tags:
        - SecretService
      summary: SetRecoveryWindow
      description: SetRecoveryWindow changes that time, also for what is kept already. It destroys what is past the new window.
      operationId: SecretService_SetRecoveryWindow
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.SetRecoveryWindowRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.SetRecoveryWindowResponse'
  /warder.v1.SignerService/ActivateSignerKey:
    post:
      tags:
        - SignerService
      summary: ActivateSignerKey
      description: ActivateSignerKey chooses the key that signs. The earlier one stays in exports. Unconfirmed keys are dropped.
      operationId: SignerService_ActivateSignerKey
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.ActivateSignerKeyRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.ActivateSignerKeyResponse'
  /warder.v1.SignerService/ConfirmSigner:
    post:
      tags:
        - SignerService
      summary: ConfirmSigner
      description: ConfirmSigner lets the keys from a restored backup be used again.
      operationId: SignerService_ConfirmSigner
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.ConfirmSignerRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.ConfirmSignerResponse'
  /warder.v1.SignerService/DeleteSigner:
    post:
      tags:
        - SignerService
      summary: DeleteSigner
      description: DeleteSigner destroys a signer with all its keys.
      operationId: SignerService_DeleteSigner
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.DeleteSignerRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.DeleteSignerResponse'
  /warder.v1.SignerService/DropSignerKey:
    post:
      tags:
        - SignerService
      summary: DropSignerKey
      description: DropSignerKey destroys a key. If it was the active one, nothing is signed until another is activated.
      operationId: SignerService_DropSignerKey
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.DropSignerKeyRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.DropSignerKeyResponse'
  /warder.v1.SignerService/ExportSigner:
    post:
      tags:
        - SignerService
      summary: ExportSigner
      description: ExportSigner returns the public files for verifiers. It fails while a restored key is unconfirmed.
      operationId: SignerService_ExportSigner
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.ExportSignerRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.ExportSignerResponse'
  /warder.v1.SignerService/FederateToken:
    post:
      tags:
        - SignerService
      summary: FederateToken
      description: FederateToken returns an OIDC token about the caller. It cannot be revoked, and Warder never accepts it.
      operationId: SignerService_FederateToken
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.FederateTokenRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.FederateTokenResponse'
  /warder.v1.SignerService/ListSigners:
    post:
      tags:
        - SignerService
      summary: ListSigners
      description: ListSigners returns the signers of a namespace, which has at most 100.
      operationId: SignerService_ListSigners
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.ListSignersRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.ListSignersResponse'
  /warder.v1.SignerService/PrepareSignerKey:
    post:
      tags:
        - SignerService
      summary: PrepareSignerKey
      description: PrepareSignerKey adds the next key, unless there is one. That key is exported, but does not sign.
      operationId: SignerService_PrepareSignerKey
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.PrepareSignerKeyRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.PrepareSignerKeyResponse'
  /warder.v1.SignerService/PutSigner:
    post:
      tags:
        - SignerService
      summary: PutSigner
      description: PutSigner creates a signer with its first key, or changes its issuer_url.
      operationId: SignerService_PutSigner
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.PutSignerRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.PutSignerResponse'
  /warder.v1.SignerService/SignSSHKey:
    post:
      tags:
        - SignerService
      summary: SignSSHKey
      description: SignSSHKey returns an SSH user certificate. It cannot be revoked.
      operationId: SignerService_SignSSHKey
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.SignSSHKeyRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.SignSSHKeyResponse'
  /warder.v1.SourceService/ChangeRotation:
    post:
      tags:
        - SourceService
      summary: ChangeRotation
      description: ChangeRotation needs credential.rotate.
      operationId: SourceService_ChangeRotation
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.ChangeRotationRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.ChangeRotationResponse'
  /warder.v1.SourceService/ClaimRotationStep:
    post:
      tags:
        - SourceService
      summary: ClaimRotationStep
      description: ClaimRotationStep reserves the due step for the caller, and returns its values. It needs rotation.run and credential.reveal.
      operationId: SourceService_ClaimRotationStep
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.ClaimRotationStepRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.ClaimRotationStepResponse'
  /warder.v1.SourceService/DeleteSource:
    post:
      tags:
        - SourceService
      summary: DeleteSource
      description: DeleteSource ends a running rotation, and revokes nothing. It needs rotation.configure.
      operationId: SourceService_DeleteSource
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.DeleteSourceRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.DeleteSourceResponse'
  /warder.v1.SourceService/GetSource:
    post:
      tags:
        - SourceService
      summary: GetSource
      description: GetSource needs credential.read.
      operationId: SourceService_GetSource
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.GetSourceRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.GetSourceResponse'
  /warder.v1.SourceService/ListSources:
    post:
      tags:
        - SourceService
      summary: ListSources
      description: ListSources needs credential.read for the namespace.
      operationId: SourceService_ListSources
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.ListSourcesRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.ListSourcesResponse'
  /warder.v1.SourceService/PutSource:
    post:
      tags:
        - SourceService
      summary: PutSource
      description: |-
        PutSource sets a secret's source, unless a rotation would miss or break the login in its fields.
         It needs rotation.configure, and database.write for a database role.
      operationId: SourceService_PutSource
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.PutSourceRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.PutSourceResponse'
  /warder.v1.SourceService/ReportRotationStep:
    post:
      tags:
        - SourceService
      summary: ReportRotationStep
      description: ReportRotationStep stores a step's result, unless the rotation has moved on. It needs rotation.run.
      operationId: SourceService_ReportRotationStep
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.ReportRotationStepRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.ReportRotationStepResponse'
  /warder.v1.SourceService/SetSecretSchedule:
    post:
      tags:
        - SourceService
      summary: SetSecretSchedule
      description: SetSecretSchedule needs credential.rotate.
      operationId: SourceService_SetSecretSchedule
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.SetSecretScheduleRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.SetSecretScheduleResponse'
  /warder.v1.SourceService/StartRotation:
    post:
      tags:
        - SourceService
      summary: StartRotation
      description: StartRotation returns before the rotation has ended. It needs credential.rotate.
      operationId: SourceService_StartRotation
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.StartRotationRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.StartRotationResponse'
  /warder.v1.SourceService/WaitForRotationStep:
    post:
      tags:
        - SourceService
      summary: WaitForRotationStep
      description: WaitForRotationStep waits a second, unless a step for a program is due. It needs rotation.run. Only its refusals are recorded.
      operationId: SourceService_WaitForRotationStep
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.WaitForRotationStepRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.WaitForRotationStepResponse'
  /warder.v1.SystemService/GetStatus:
    post:
      tags:
        - SystemService
      summary: GetStatus
      description: GetStatus returns the node's state, its problems and its warnings.
      operationId: SystemService_GetStatus
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.GetStatusRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.GetStatusResponse'
  /warder.v1.SystemService/InitCluster:
    post:
      tags:
        - SystemService
      summary: InitCluster
      description: |-
        InitCluster creates a cluster with this node as its first member, and registers the first operator. It is available
         only on the local unix socket.
      operationId: SystemService_InitCluster
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.InitClusterRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.InitClusterResponse'
  /warder.v1.SystemService/IssueOperatorCertificate:
    post:
      tags:
        - SystemService
      summary: IssueOperatorCertificate
      description: |-
        IssueOperatorCertificate issues a certificate to an operator of the namespace system. It is for clusters in which no
         operator has a valid certificate any more. Every node's status shows the operator for 30 days. It is available only
         on the local unix socket.
      operationId: SystemService_IssueOperatorCertificate
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.IssueOperatorCertificateRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.IssueOperatorCertificateResponse'
  /warder.v1.SystemService/JoinCluster:
    post:
      tags:
        - SystemService
      summary: JoinCluster
      description: JoinCluster makes this node a member of an existing cluster. It is available only on the local unix socket.
      operationId: SystemService_JoinCluster
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.SystemServiceJoinClusterRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.SystemServiceJoinClusterResponse'
  /warder.v1.SystemService/Seal:
    post:
      tags:
        - SystemService
      summary: Seal
      description: |-
        Seal deletes the cluster's keys from the node's memory. The node still replicates changes, but answers only status
         requests until it is unsealed.
      operationId: SystemService_Seal
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.SealRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.SealResponse'
  /warder.v1.SystemService/Unseal:
    post:
      tags:
        - SystemService
      summary: Unseal
      description: |-
        Unseal decrypts the cluster's keys with the node's HSM, so that the node can serve requests. It is available only on
         the local unix socket.
      operationId: SystemService_Unseal
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.UnsealRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.UnsealResponse'
  /warder.v1.TokenService/InspectToken:
    post:
      tags:
        - TokenService
      summary: InspectToken
      description: InspectToken verifies a token and returns its contents.
      operationId: TokenService_InspectToken
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.InspectTokenRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.InspectTokenResponse'
  /warder.v1.TokenService/IssueToken:
    post:
      tags:
        - TokenService
      summary: IssueToken
      description: IssueToken issues a token to the caller. A request with the token must still be permitted by a policy.
      operationId: TokenService_IssueToken
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.IssueTokenRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.IssueTokenResponse'
  /warder.v1.TokenService/RevokeToken:
    post:
      tags:
        - TokenService
      summary: RevokeToken
      description: |-
        RevokeToken revokes one token on every node.
         It fails with PERMISSION_DENIED unless the caller is the owner, or an operator of the owner's namespace or of system.
      operationId: TokenService_RevokeToken
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.RevokeTokenRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.RevokeTokenResponse'
  /warder.v1.TurnService/TakeTurn:
    post:
      tags:
        - TurnService
      summary: TakeTurn
      description: TakeTurn reserves a moment that lies apart from those of the group's other programs. It needs no policy.
      operationId: TurnService_TakeTurn
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.TakeTurnRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.TakeTurnResponse'
  /warder.v1.UpgradeService/GetUpgradeStatus:
    post:
      tags:
        - UpgradeService
      summary: GetUpgradeStatus
      description: GetUpgradeStatus asks every node what it supports, and returns the answers with the features that the cluster uses.
      operationId: UpgradeService_GetUpgradeStatus
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.GetUpgradeStatusRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.GetUpgradeStatusResponse'
  /warder.v1.UpgradeService/SetUpgradeHold:
    post:
      tags:
        - UpgradeService
      summary: SetUpgradeHold
      description: |-
        SetUpgradeHold keeps the cluster's data readable by a release, or ends such a hold. Features of later releases stay off.
         If some are on, the cluster begins to switch them off.
      operationId: UpgradeService_SetUpgradeHold
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.SetUpgradeHoldRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.SetUpgradeHoldResponse'
  /warder.v1.VaultSecretService/AnnotateVaultSecret:
    post:
      tags:
        - VaultSecretService
      summary: AnnotateVaultSecret
      description: AnnotateVaultSecret changes a path's metadata. It needs credential.rotate, or credential.write if the path is new.
      operationId: VaultSecretService_AnnotateVaultSecret
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.AnnotateVaultSecretRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.AnnotateVaultSecretResponse'
  /warder.v1.VaultSecretService/DeleteVaultSecret:
    post:
      tags:
        - VaultSecretService
      summary: DeleteVaultSecret
      description: |-
        DeleteVaultSecret deletes some versions, or the whole path. It needs credential.delete. With its current version, the credential
         is deleted for all other clients. Values are kept for the recovery window, unless the request destroys them.
      operationId: VaultSecretService_DeleteVaultSecret
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.DeleteVaultSecretRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.DeleteVaultSecretResponse'
  /warder.v1.VaultSecretService/GetVaultSecret:
    post:
      tags:
        - VaultSecretService
      summary: GetVaultSecret
      description: GetVaultSecret returns a path's metadata and versions, without values. It needs credential.read.
      operationId: VaultSecretService_GetVaultSecret
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.GetVaultSecretRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.GetVaultSecretResponse'
  /warder.v1.VaultSecretService/ListVaultRights:
    post:
      tags:
        - VaultSecretService
      summary: ListVaultRights
      description: |-
        ListVaultRights tells any caller which of the actions behind Vault's API the policies may permit it on a resource, which need not
         exist. It needs no permit.
      operationId: VaultSecretService_ListVaultRights
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.ListVaultRightsRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.ListVaultRightsResponse'
  /warder.v1.VaultSecretService/UndeleteVaultSecret:
    post:
      tags:
        - VaultSecretService
      summary: UndeleteVaultSecret
      description: UndeleteVaultSecret undoes VAULT_DELETION_VERSIONS, and no other deletion. It needs credential.rotate and credential.delete.
      operationId: VaultSecretService_UndeleteVaultSecret
      parameters:
        - name: Connect-Protocol-Version
          in: header
          required: true
          schema:
            $ref: '#/components/schemas/connect-protocol-version'
        - name: Connect-Timeout-Ms
          in: header
          schema:
            $ref: '#/components/schemas/connect-timeout-header'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/warder.v1.UndeleteVaultSecretRequest'
        required: true
      responses:
        default:
          description: Error
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/connect.error'
        "200":
          description: Success
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/warder.v1.UndeleteVaultSecretResponse'
tags:
  - name: ACMEService
    description: ACMEService admits the ACME clients (RFC 8555) of servers. They get their certificates from a device CA, at /acme/NAMESPACE/PROFILE/directory.
  - name: AlertService
    description: AlertService shows what the cluster has noticed, and sets how it responds. Each alert belongs to a namespace.
  - name: ApprovalService
    description: |-
      ApprovalService manages requests that need approval by others. A node stores such a request, and refuses it with
       APPROVAL_REQUIRED. When it is approved, the requester sends the same request again, and it runs once.
  - name: RiskService
    description: |-
      RiskService controls trading beyond what policies permit. A halt stops trading; a limit bounds the orders of a credential.
       Both apply to orders that nodes send to brokers, and to nothing else.
  - name: AllowanceService
    description: AllowanceService tells a bot what it may still do. An agent shows the answer at /limits.
  - name: PolicyService
    description: PolicyService manages and tests Cedar policies.
  - name: AuditService
    description: |-
      AuditService reads the audit log of the node that receives the request. Each node has its own log, a Merkle tree (RFC 6962). The
       node signs checkpoints of it (C2SP tlog-checkpoint). The cluster stores some of them as anchors, so that no node can change
       its log unnoticed.
  - name: BackupService
    description: |-
      BackupService makes and verifies backups. "The destination" is the storage that the node's configuration file names. A request cannot
       name another one.
  - name: RestoreService
    description: |-
      RestoreService creates a cluster from a backup. It is available only on the local unix socket of a node that belongs to no cluster.
       Call the methods in the order in which they are listed.
  - name: CredentialService
    description: CredentialService stores credentials, such as API keys, and signs requests to brokers with them.
  - name: IdentityService
    description: IdentityService registers the identities that may call Warder.
  - name: BotService
    description: BotService adds bots, and answers the questions of "warder bot". A bot has a credential, an identity, a policy and a limit.
  - name: BotCheckService
    description: BotCheckService tries a bot's set-up at its exchange. It stores nothing.
  - name: BotStatusService
    description: BotStatusService says what state each bot is in. All nodes give the same answer, which is a few seconds behind the bots' requests.
  - name: BrokerLoginService
    description: BrokerLoginService logs credentials in at brokers that want OAuth or a password. The cluster keeps and renews the tokens. No RPC returns one.
  - name: CertificateService
    description: |-
      CertificateService gives services their TLS certificates, by the profiles that have ServiceRules. No node accepts such a certificate as
       an identity. Revoking the identity that has asked for one revokes it, and disabling that identity puts it on hold.
  - name: ChangeService
    description: ChangeService says what a request would do.
  - name: CloseService
    description: CloseService closes the positions of bots without the bots.
  - name: ClusterService
    description: ClusterService manages the cluster's members and rotates the cluster's encryption keys.
  - name: ProbeService
    description: |-
      ProbeService lets a rotation ask consumers whether their programs work, before and while it locks a database's old login.
       A consumer gets each question from ConsumerService.WaitForSecrets. Both calls need no token and no policy.
  - name: SourceService
    description: SourceService rotates a secret at its source, which is the system that accepts it. Each request names the secret.
  - name: ConsumerService
    description: |-
      ConsumerService tells programs when their secrets change, and knows which program uses which version.
       A consumer is one run of a program. It chooses a random ID, and numbers its reads and reports from one counter.
  - name: DatabaseService
    description: DatabaseService gives callers short-lived users of PostgreSQL, MySQL and MariaDB servers.
  - name: KeyService
    description: |-
      KeyService creates signing keys for devices and signs with them. The private keys never leave the cluster.
       It also lists, rotates and destroys the keys of EncryptionService.
  - name: DelegationService
    description: |-
      DelegationService issues tokens with which a caller signs by itself, also offline. What verifies a namespace's tokens is public at
       /delegation/NAMESPACE. The Go package api/feed has the formats.
  - name: DeviceService
    description: |-
      DeviceService enrols devices: a new device sends a certificate request and receives a certificate. Devices renew
       their certificates with IdentityService.RenewCertificate.
  - name: DeviceCAService
    description: |-
      DeviceCAService manages the certificate authorities for a namespace's devices, and the profiles of their certificates.
       A CA's certificates are public at /device-ca/NAMESPACE/NAME.pem, and its revocation list at /device-ca/NAMESPACE/NAME.crl (DER).
  - name: DiagnosisService
    description: |-
      DiagnosisService examines the node that receives the request. It needs no leader. A node that is sealed or belongs to no
       cluster serves it only on the local unix socket.
  - name: EncryptionService
    description: |-
      EncryptionService encrypts and decrypts with keys that never leave the cluster. KeyService lists, rotates and destroys them.

       A ciphertext has the form of Vault's transit engine: "vault:v", the key's version, a colon, and the base64 of nonce, encrypted data
       and tag. Each node serves Encrypt, Decrypt and GenerateDataKey from its own copy of the key.
  - name: EndpointService
    description: |-
      EndpointService serves "warder agent vault". Such an endpoint is a workload that signs other workloads in, and makes their requests.
       It needs no permit, and has the rights of a session only after somebody has given it a proof for that session.
  - name: SecretIDService
    description: SecretIDService manages the shared secrets of the issuers with the preset "approle". Nodes store only their hashes.
  - name: LeaseService
    description: |-
      LeaseService issues leases. A lease is a key pair in the form that a broker's client library expects. A bot signs its requests
       with it, and the gateway sends them to the broker with the real credential. Only Warder accepts a lease, and only from the identity
       that it was issued to.
  - name: ExchangeService
    description: ExchangeService stores the cluster's own profiles, and its additions to the built-in ones. A stored version never changes.
  - name: FactorService
    description: |-
      FactorService manages the security keys (WebAuthn) and authenticator apps (TOTP) of operators.
       docs/develop/formats.md defines the challenges that security keys sign.
  - name: FirmwareService
    description: FirmwareService signs with the keys of KeyService that have the purpose firmware. Signing needs the action key.sign, as it does there.
  - name: FleetService
    description: FleetService keeps the inventory of devices.
  - name: GrantService
    description: |-
      GrantService gives access without Cedar. The node writes one policy for each grant. A caller needs the right to write or read that
       policy, or the role owner for a part that includes the grant.
  - name: ReviewService
    description: |-
      ReviewService compares the policies with the requests in the audit log of the node that answers. Ask each node, and add the answers up.
       It changes nothing. The caller needs audit.read, or policy.review if the request is about one namespace other than system.
  - name: InventoryService
    description: InventoryService knows all kinds of key material that an unsealed node has.
  - name: IssuerService
    description: IssuerService registers other systems that identify workloads and people, and exchanges their proofs for certificates.
  - name: JournalService
    description: JournalService returns what the cluster has recorded of an account in the last 90 days. It asks no broker.
  - name: NotificationService
    description: NotificationService manages where the cluster sends messages about alerts, halts, loss limits and pending approvals.
  - name: SignerService
    description: 'SignerService issues what other systems accept: OIDC tokens and SSH certificates. A signer has the keys for one of the two.'
  - name: PlanService
    description: |-
      PlanService makes several changes of the configuration in one request. Each step needs the permits of its own RPC, in the state that
       the earlier steps leave. Steps for policies that follow each other are one transaction. If an error is about one step, its
       ErrorInfo.field begins with "steps[N]". The methods refuse tokens.
  - name: ProductService
    description: ProductService turns trading and devices off and on, for the whole cluster. GetStatus says which are off.
  - name: QuorumService
    description: |-
      QuorumService lets one node continue after a majority of the voters is lost for good. It is available only on the local
       unix socket of an unsealed node. Its methods fail with ILLEGAL_STATE while the node knows a leader, or while a majority
       of the voters responds.
  - name: RecoveryService
    description: |-
      RecoveryService manages the recovery key, which opens the cluster's keyring and backups without an HSM. No message of
       this service contains the recovery key or a share. docs/develop/formats.md describes the keys and ciphertexts.
  - name: RotationService
    description: RotationService says which keys need replacing, and rotates signing keys on a schedule.
  - name: SecretService
    description: |-
      SecretService finds, describes and restores secrets: the credentials of the profile "static". No response has a value.
       CredentialService stores, reads and deletes them.
  - name: SystemService
    description: SystemService manages the node that receives the request.
  - name: TokenService
    description: |-
      TokenService issues short-lived tokens. A token allows only the actions in its grants, and works only with the certificate of
       the caller that it was issued to. The public keys that verify tokens are at /.well-known/jwks.json.
  - name: TurnService
    description: TurnService lets the replicas of a program restart one after another.
  - name: UpgradeService
    description: UpgradeService shows which releases the nodes run, and controls when the features of a new release switch on.
  - name: VaultSecretService
    description: |-
      VaultSecretService has what version 2 of Vault's key-value engine adds to a secret: metadata, and versions that are deleted one by one.
       Warder's agents call it. A request names a path and a credential; a credential with another path counts as missing. Policies see the
       path as context.vault_path. All numbers of versions are those that Vault's clients see.
