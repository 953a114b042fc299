package main

import (
	"context"
	"fmt"
	"math/rand/v2"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

const (
	// period is the time between two updates of an object, two lists of all pods, and two compactions.
	period = 10 * time.Second

	leasePrefix = "/registry/leases/"
	podPrefix   = "/registry/pods/"
	otherTypes  = 298

	objectsPerNode = 3
	leaseBytes     = 500
	minObjectBytes = 2 << 10
	maxObjectBytes = 10 << 10
	pageSize       = 500
	fillClients    = 100
)

var payload = strings.Repeat("x", maxObjectBytes)

// object is a key that is written as kube-apiserver writes it: by a transaction on its last revision.
type object struct {
	key      string
	size     int
	mutex    sync.Mutex
	revision int64
}

func (o *object) update(ctx context.Context, client *clientv3.Client) error {
	o.mutex.Lock()
	defer o.mutex.Unlock()
	response, err := client.Txn(ctx).
		If(clientv3.Compare(clientv3.ModRevision(o.key), "=", o.revision)).
		Then(clientv3.OpPut(o.key, payload[:o.size])).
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

// kubernetes is the storage traffic of a cluster. Each node has a lease, a pod and an object of another type, and each
// type has a prefix watch. The load is open-loop: a latency counts from the time at which its request was due.
type kubernetes struct {
	objects []*object
	next    int
	// compactTo is the revision at the previous compaction.
	compactTo int64
}

func otherPrefix(number int) string {
	return fmt.Sprintf("/registry/type-%d/", number%otherTypes)
}

func (k *kubernetes) grow(connections []*clientv3.Client, nodes int, results *recorder) error {
	first := len(k.objects)
	for node := first / objectsPerNode; node < nodes; node++ {
		name := fmt.Sprintf("node-%06d", node)
		random := rand.New(rand.NewPCG(uint64(node), 0))
		k.objects = append(k.objects, &object{key: leasePrefix + name, size: leaseBytes})
		for _, prefix := range []string{podPrefix, otherPrefix(node)} {
			size := minObjectBytes + random.IntN(maxObjectBytes-minObjectBytes)
			k.objects = append(k.objects, &object{key: prefix + name, size: size})
		}
	}
	added := k.objects[first:]
	if len(added) == 0 {
		return nil
	}
	var taken atomic.Int64
	return closedLoop(connections, fillClients, len(added), 0, results,
		func(ctx context.Context, client *clientv3.Client) error {
			return added[taken.Add(1)-1].update(ctx, client)
		})
}

// run records the latency of each update, and returns when the watches have delivered all of them.
func (k *kubernetes) run(connections []*clientv3.Client, duration time.Duration, results *recorder) error {
	if len(k.objects) == 0 {
		return fmt.Errorf("expected nodes first")
	}
	ctx, cancel := context.WithTimeout(context.Background(), duration+commandTimeout)
	defer cancel()
	var events atomic.Int64
	watch(ctx, connections, &events, results)

	var group sync.WaitGroup
	start := time.Now()
	at := func(offset time.Duration, task func() error) {
		group.Go(func() {
			time.Sleep(time.Until(start.Add(offset)))
			if err := task(); err != nil {
				results.fail(err)
			}
		})
	}
	for offset := time.Duration(0); offset < duration; offset += period {
		rest := min(period, duration-offset)
		at(offset+rest/4, func() error { return list(ctx, connections[0]) })
		at(offset+rest/2, func() error { return k.compact(ctx, connections[0]) })
	}
	var updates int64
	for offset := time.Duration(0); offset < duration; offset += period / time.Duration(len(k.objects)) {
		time.Sleep(time.Until(start.Add(offset)))
		k.next = (k.next + 1) % len(k.objects)
		target, client := k.objects[k.next], connections[k.next%len(connections)]
		updates++
		at(offset, func() error {
			err := target.update(ctx, client)
			results.add(time.Since(start.Add(offset)))
			return err
		})
	}
	group.Wait()
	for events.Load() < updates && results.err() == nil {
		if ctx.Err() != nil {
			return fmt.Errorf("the watches delivered %d of %d events", events.Load(), updates)
		}
		time.Sleep(time.Millisecond)
	}
	return results.err()
}

// watch returns when all watches exist.
func watch(ctx context.Context, connections []*clientv3.Client, events *atomic.Int64, results *recorder) {
	prefixes := []string{leasePrefix, podPrefix}
	for number := range otherTypes {
		prefixes = append(prefixes, otherPrefix(number))
	}
	for i, prefix := range prefixes {
		responses := connections[i%len(connections)].Watch(ctx, prefix, clientv3.WithPrefix(), clientv3.WithPrevKV())
		go func() {
			for response := range responses {
				if err := response.Err(); err != nil && ctx.Err() == nil {
					results.fail(err)
				}
				events.Add(int64(len(response.Events)))
			}
		}()
	}
}

// list reads all pods in pages, at one revision.
func list(ctx context.Context, client *clientv3.Client) error {
	from, end := podPrefix, clientv3.GetPrefixRangeEnd(podPrefix)
	var revision int64
	for {
		page, err := client.Get(ctx, from,
			clientv3.WithRange(end), clientv3.WithLimit(pageSize), clientv3.WithRev(revision))
		if err != nil || !page.More {
			return err
		}
		if revision == 0 {
			revision = page.Header.Revision
		}
		from = string(page.Kvs[len(page.Kvs)-1].Key) + "\x00"
	}
}

// compact keeps the history since the previous call, as kube-apiserver does.
func (k *kubernetes) compact(ctx context.Context, client *clientv3.Client) error {
	response, err := client.Get(ctx, "absent")
	if err == nil && k.compactTo > 0 {
		_, err = client.Compact(ctx, k.compactTo)
	}
	if err == nil {
		k.compactTo = response.Header.Revision
	}
	return err
}
