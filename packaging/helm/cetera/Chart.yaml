apiVersion: v2
name: cetera
description: A cluster of Cetera, a key-value store compatible with etcd
type: application
# bin/package sets both versions.
version: 0.0.0
appVersion: 0.0.0
kubeVersion: ">=1.23.0-0"
keywords: [etcd, key-value, database]
