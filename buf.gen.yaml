version: v2
plugins:
  - local: .build/bin/protoc-gen-go
    out: api
    opt: paths=source_relative
  - local: .build/bin/protoc-gen-connect-go
    out: api
    opt: paths=source_relative
  - local: .build/bin/protoc-gen-connect-openapi
    out: api
    strategy: all
    opt:
      - path=openapi/warder.yaml
      - base=api/openapi/base.yaml
      - override=api/openapi/override.yaml
      - features=connectrpc;protovalidate
      - short-operation-ids
      - short-service-tags
      - trim-unused-types
inputs:
  - directory: .
    paths:
      - api/warder
