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
	keyCount   = 100_000
	valueBytes = 256

	// commandTimeout ends a command whose server has stopped responding.
	commandTimeout = 10 * time.Minute
)

var value = strings.Repeat("v", valueBytes)

type operation func(context.Context, *clientv3.Client) error

// closedLoop runs clients that each have one request in flight, until count requests are done or the duration has
// passed. A limit of 0 is no limit.
func closedLoop(
	connections []*clientv3.Client, clients, count int, duration time.Duration, results *recorder, send operation,
) error {
	ctx, cancel := context.WithTimeout(context.Background(), duration+commandTimeout)
	defer cancel()
	end := time.Now().Add(duration)
	var started atomic.Int64
	var group sync.WaitGroup
	for i := range clients {
		group.Go(func() {
			for count == 0 || started.Add(1) <= int64(count) {
				start := time.Now()
				if duration > 0 && start.After(end) {
					return
				}
				if err := send(ctx, connections[i%len(connections)]); err != nil {
					results.fail(err)
					return
				}
				results.add(time.Since(start))
			}
		})
	}
	group.Wait()
	return results.err()
}

// keySpace writes keyCount keys of 8 bytes in turn, and reads those that it has written at random.
type keySpace struct {
	puts atomic.Int64
}

func key(number int64) string {
	// A multiplier that is coprime to keyCount scatters consecutive writes over the index.
	return fmt.Sprintf("%08d", number*7919%keyCount)
}

func (k *keySpace) put(ctx context.Context, client *clientv3.Client) error {
	_, err := client.Put(ctx, key(k.puts.Add(1)-1), value)
	return err
}

func (k *keySpace) get(ctx context.Context, client *clientv3.Client) error {
	name := key(rand.Int64N(max(1, k.puts.Load())))
	response, err := client.Get(ctx, name)
	if err == nil && len(response.Kvs) != 1 {
		return fmt.Errorf("key %s is missing", name)
	}
	return err
}
