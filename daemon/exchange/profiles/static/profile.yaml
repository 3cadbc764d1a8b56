# For secrets that do not belong to a broker, such as a database password or a TLS key. Fields can have any name and any content,
# which is stored unchanged. Such a credential cannot sign. Callers whom a policy permits credential.reveal can read it.
name: static
title: A secret of any kind, such as a password or a private key
any_fields: true
