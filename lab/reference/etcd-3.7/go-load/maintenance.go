package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"strings"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
)

const (
	putsPerTransaction = 100
	rootPassword       = "sesame"
)

// fill writes each of count keys twice, in random order.
func fill(client *clientv3.Client, count, size int, results *recorder) error {
	order, content := rand.Perm(count), strings.Repeat("v", size)
	for first := 0; first < 2*count; first += putsPerTransaction {
		var puts []clientv3.Op
		for i := first; i < min(2*count, first+min(count, putsPerTransaction)); i++ {
			puts = append(puts, clientv3.OpPut(fmt.Sprintf("/filled/%016d", order[i%count]), content))
		}
		start := time.Now()
		ctx, cancel := context.WithTimeout(context.Background(), commandTimeout)
		_, err := client.Txn(ctx).Then(puts...).Commit()
		cancel()
		if err != nil {
			return err
		}
		results.add(time.Since(start))
	}
	return nil
}

func (g *generator) hash(ctx context.Context, client *clientv3.Client) error {
	return failure(client.HashKV(ctx, g.endpoints[0], 0))
}

func download(ctx context.Context, client *clientv3.Client) error {
	snapshot, err := client.SnapshotWithVersion(ctx)
	if err != nil {
		return err
	}
	defer snapshot.Snapshot.Close()
	return failure(io.Copy(io.Discard, snapshot.Snapshot))
}

// enableAuth creates the user root and enables authentication, unless that is done.
func enableAuth(ctx context.Context, client *clientv3.Client) error {
	if err := login(ctx, client); !errors.Is(err, rpctypes.ErrAuthNotEnabled) {
		return err
	}
	return errors.Join(
		failure(client.UserAdd(ctx, "root", rootPassword)),
		failure(client.UserGrantRole(ctx, "root", "root")),
		failure(client.AuthEnable(ctx)))
}

func login(ctx context.Context, client *clientv3.Client) error {
	return failure(client.Authenticate(ctx, "root", rootPassword))
}
