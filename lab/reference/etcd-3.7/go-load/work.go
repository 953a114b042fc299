package main

import (
	"context"
	"fmt"
	"strings"
	"sync/atomic"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
)

const sizedKeys = 500

// work prepares a kind of work, and then repeats it through the client that has all endpoints.
func (g *generator) work(kind string, clients, size, durationMillis int, results *recorder) error {
	client, err := g.balancedClient()
	if err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	send, err := g.prepare(ctx, client, kind, clients, strings.Repeat("w", size))
	if err != nil {
		return err
	}
	results.restart()
	return closedLoop([]*clientv3.Client{client}, clients, 0, millis(durationMillis), results, send)
}

func (g *generator) prepare(
	ctx context.Context, client *clientv3.Client, kind string, clients int, content string,
) (operation, error) {
	switch kind {
	case "read":
		_, err := client.Put(ctx, "sized", content)
		return read("sized"), err
	case "write":
		var count atomic.Int64
		return func(ctx context.Context, client *clientv3.Client) error {
			_, err := client.Put(ctx, fmt.Sprintf("sized/%d", count.Add(1)%sizedKeys), content)
			return err
		}, nil
	case "renew":
		lease, err := client.Grant(ctx, int64(commandTimeout.Seconds()))
		return func(ctx context.Context, client *clientv3.Client) error {
			_, err := client.KeepAliveOnce(ctx, lease.ID)
			return err
		}, err
	case "reconnect":
		return g.reconnect, nil
	case "hash":
		return g.hash, nil
	case "snapshot":
		return download, nil
	case "login":
		return login, enableAuth(ctx, client)
	case "lock":
		return contendedLock(ctx, client, clients)
	}
	return nil, fmt.Errorf("unknown command")
}

func read(key string) operation {
	return func(ctx context.Context, client *clientv3.Client) error {
		response, err := client.Get(ctx, key)
		if err == nil && len(response.Kvs) == 0 {
			return fmt.Errorf("key %s is missing", key)
		}
		return err
	}
}

func (g *generator) reconnect(ctx context.Context, _ *clientv3.Client) error {
	client, err := g.dial(g.endpoints...)
	if err != nil {
		return err
	}
	defer client.Close()
	_, err = client.Get(ctx, "absent")
	return err
}

// contendedLock returns an operation that takes and releases one lock, with a session that no other client is using.
func contendedLock(ctx context.Context, client *clientv3.Client, clients int) (operation, error) {
	idle := make(chan *concurrency.Session, clients)
	for range clients {
		session, err := concurrency.NewSession(client, concurrency.WithContext(ctx))
		if err != nil {
			return nil, err
		}
		idle <- session
	}
	return func(ctx context.Context, _ *clientv3.Client) error {
		session := <-idle
		defer func() { idle <- session }()
		mutex := concurrency.NewMutex(session, "contended")
		if err := mutex.Lock(ctx); err != nil {
			return err
		}
		return mutex.Unlock(ctx)
	}, nil
}
