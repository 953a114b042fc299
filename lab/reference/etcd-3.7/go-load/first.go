package main

import (
	"context"
	"fmt"
	"os"
	"slices"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

// laterRequests is the number of requests of each kind with which the first is compared.
const laterRequests = 5

const pageSize = 500

// kind is one kind of request.
type kind struct {
	name string
	send func() error
}

// first records the most by which the first request of a kind was slower than the median of the later ones, and names
// that kind on standard error.
func (g *generator) first(results *recorder) error {
	client, err := g.dial(g.endpoints[0])
	if err != nil {
		return err
	}
	defer client.Close()
	ctx, cancel := context.WithTimeout(context.Background(), dialTimeout)
	defer cancel()
	connection := client.ActiveConnection()
	connection.Connect()
	for state := connection.GetState(); state.String() != "READY"; state = connection.GetState() {
		if !connection.WaitForStateChange(ctx, state) {
			return ctx.Err()
		}
	}
	all := kinds(ctx, client)
	latencies := make([][]time.Duration, len(all))
	for range 1 + laterRequests {
		for i, each := range all {
			start := time.Now()
			if err := each.send(); err != nil {
				return fmt.Errorf("%s: %w", each.name, err)
			}
			latencies[i] = append(latencies[i], time.Since(start))
		}
	}
	slowest, most := "none", time.Duration(0)
	for i, each := range all {
		later := slices.Sorted(slices.Values(latencies[i][1:]))
		if extra := latencies[i][0] - later[laterRequests/2]; extra > most {
			slowest, most = each.name, extra
		}
	}
	fmt.Fprintln(os.Stderr, "slowest first request:", slowest)
	results.add(most)
	return nil
}

// kinds returns requests that depend on each other in this order, and leave no key.
func kinds(ctx context.Context, client *clientv3.Client) []kind {
	const prefix, name = "/first/", "/first/key"
	var lease clientv3.LeaseID
	var revision int64
	return []kind{
		{"get", func() error { return failure(client.Get(ctx, name)) }},
		{"put", func() error {
			response, err := client.Put(ctx, name, value)
			if err == nil {
				revision = response.Header.Revision
			}
			return err
		}},
		{"lease grant", func() error {
			response, err := client.Grant(ctx, 60)
			if err == nil {
				lease = response.ID
			}
			return err
		}},
		{"transaction", func() error {
			return failure(client.Txn(ctx).
				If(clientv3.Compare(clientv3.ModRevision(name), "=", revision)).
				Then(clientv3.OpPut(name, value, clientv3.WithLease(lease))).
				Else(clientv3.OpGet(name)).
				Commit())
		}},
		{"list", func() error {
			return failure(client.Get(ctx, prefix, clientv3.WithPrefix(), clientv3.WithLimit(pageSize)))
		}},
		{"watch", func() error {
			watching, cancel := context.WithCancel(ctx)
			defer cancel()
			response := <-client.Watch(watching, prefix, clientv3.WithPrefix(), clientv3.WithRev(revision))
			return response.Err()
		}},
		{"keep-alive", func() error { return failure(client.KeepAliveOnce(ctx, lease)) }},
		{"delete", func() error { return failure(client.Delete(ctx, name)) }},
		{"lease revoke", func() error { return failure(client.Revoke(ctx, lease)) }},
		{"compaction", func() error { return failure(client.Compact(ctx, revision)) }},
		{"member list", func() error { return failure(client.MemberList(ctx)) }},
	}
}

func failure[T any](_ T, err error) error {
	return err
}
