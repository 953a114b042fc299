package main

import (
	"context"
	"fmt"
	"math/rand/v2"
	"strings"
	"sync/atomic"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

const (
	leasePrefix = "/registry/leases/"
	objectBytes = 1000

	// A large store is created with small values in transactions, which saves minutes and gives the same index.
	createdBytes  = 64
	createdPerTxn = 100

	// inFlight replaces the revision of an object while it is written.
	inFlight = -1
)

var payload = strings.Repeat("x", objectBytes)

// object is a key that is written as kube-apiserver writes it: by a transaction on its last revision.
type object struct {
	key      string
	revision int64
}

func (o *object) update(ctx context.Context, client *clientv3.Client) error {
	response, err := client.Txn(ctx).
		If(clientv3.Compare(clientv3.ModRevision(o.key), "=", o.revision)).
		Then(clientv3.OpPut(o.key, payload)).
		Else(clientv3.OpGet(o.key)).
		Commit()
	if err != nil {
		return err
	}
	if !response.Succeeded {
		return fmt.Errorf("%s is not at revision %d", o.key, o.revision)
	}
	o.revision = response.Header.Revision
	return nil
}

// nodeLeases are the Lease objects of Kubernetes nodes, which are written in random order.
type nodeLeases struct {
	revisions []atomic.Int64
}

// leaseKey returns a key of 60 bytes. The odd multiplier permutes the numbers.
func leaseKey(number int) string {
	return fmt.Sprintf("%skube-node-lease/node-%08x.pool.internal", leasePrefix, uint32(number)*2654435761)
}

func (n *nodeLeases) create(connections []*clientv3.Client, count int, results *recorder) error {
	n.revisions = make([]atomic.Int64, count)
	var taken atomic.Int64
	return closedLoop(connections, len(connections), (count+createdPerTxn-1)/createdPerTxn, 0, results,
		func(ctx context.Context, client *clientv3.Client) error {
			first := int(taken.Add(createdPerTxn)) - createdPerTxn
			var puts []clientv3.Op
			for number := first; number < min(count, first+createdPerTxn); number++ {
				puts = append(puts, clientv3.OpPut(leaseKey(number), payload[:createdBytes]))
			}
			response, err := client.Txn(ctx).Then(puts...).Commit()
			for i := 0; err == nil && i < len(puts); i++ {
				n.revisions[first+i].Store(response.Header.Revision)
			}
			return err
		})
}

// write returns when one watcher has all events. With compare, it writes and watches as kube-apiserver does.
func (n *nodeLeases) write(connections []*clientv3.Client, clients, count int, compare bool, results *recorder) error {
	if len(n.revisions) < clients {
		return fmt.Errorf("expected at least %d objects", clients)
	}
	ctx, cancel := context.WithTimeout(context.Background(), commandTimeout)
	defer cancel()
	options := []clientv3.OpOption{clientv3.WithPrefix()}
	if compare {
		options = append(options, clientv3.WithPrevKV())
	}
	responses := connections[0].Watch(ctx, leasePrefix, options...)
	var events atomic.Int64
	go func() {
		for response := range responses {
			events.Add(int64(len(response.Events)))
		}
		cancel()
	}()
	err := closedLoop(connections, clients, count, 0, results,
		func(ctx context.Context, client *clientv3.Client) error { return n.writeOne(ctx, client, compare) })
	for err == nil && events.Load() < int64(count) {
		if ctx.Err() != nil {
			return fmt.Errorf("the watch delivered %d of %d events", events.Load(), count)
		}
		time.Sleep(time.Millisecond)
	}
	return err
}

func (n *nodeLeases) writeOne(ctx context.Context, client *clientv3.Client, compare bool) error {
	number, revision := 0, int64(inFlight)
	for revision == inFlight {
		number = rand.IntN(len(n.revisions))
		revision = n.revisions[number].Swap(inFlight)
	}
	target := object{key: leaseKey(number), revision: revision}
	defer func() { n.revisions[number].Store(target.revision) }()
	if compare {
		return target.update(ctx, client)
	}
	response, err := client.Put(ctx, target.key, payload)
	if err == nil {
		target.revision = response.Header.Revision
	}
	return err
}
