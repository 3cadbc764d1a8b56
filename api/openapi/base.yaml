# What the .proto files do not say. "make generate" merges it into warder.yaml.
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
