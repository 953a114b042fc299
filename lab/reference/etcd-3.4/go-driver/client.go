package main

import (
	"go.etcd.io/etcd/clientv3"
	"go.etcd.io/etcd/clientv3/concurrency"
	"go.etcd.io/etcd/pkg/transport"
)

// The import paths differ between 3.4 and later releases, so main.go uses these names.
type (
	client  = clientv3.Client
	config  = clientv3.Config
	tlsInfo = transport.TLSInfo
)

var (
	newClient         = clientv3.New
	withCreatedNotify = clientv3.WithCreatedNotify
	withRequireLeader = clientv3.WithRequireLeader
	newElection       = concurrency.NewElection
	newMutex          = concurrency.NewMutex
	newSession        = concurrency.NewSession
	withContext       = concurrency.WithContext
	withTTL           = concurrency.WithTTL
)
