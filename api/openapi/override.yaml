# These replace the generator's schemas. Its "format: duration" would make clients send ISO 8601.
openapi: 3.1.0
components:
  schemas:
    google.protobuf.Duration:
      type: string
      pattern: '^-?[0-9]+(\.[0-9]{1,9})?s$'
      description: Seconds, such as "300s".
    google.protobuf.Timestamp:
      type: string
      format: date-time
      description: A time in RFC 3339.
