apiVersion: v2
name: warder
description: A cluster of Warder nodes, which store secrets and keys
version: 0.10.0
appVersion: "0.10.0"
