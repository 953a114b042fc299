// Command go-client exercises a cluster through etcd's newest Go client.
//
// Usage: go-client ENDPOINT...
//
// It prints "ok NAME" for each check that passes. The first failure goes to standard error and ends the program
// with exit code 1. All keys are below "go-client/".
package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
)

const (
	prefix  = "go-client/"
	timeout = time.Minute
)

var checks = []struct {
	name string
	run  func(context.Context, *clientv3.Client) error
}{
	{"txn", checkTxn},
	{"range-stream", checkRangeStream},
	{"watch", checkWatch},
	{"lease", checkLease},
	{"mutex", checkMutex},
	{"compaction", checkCompaction},
	{"maintenance", checkMaintenance},
}

func main() {
	if len(os.Args) < 2 {
		fmt.Fprintln(os.Stderr, "usage: go-client ENDPOINT...")
		os.Exit(2)
	}
	if err := run(os.Args[1:]); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func run(endpoints []string) error {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	client, err := clientv3.New(clientv3.Config{Endpoints: endpoints, DialTimeout: timeout})
	if err != nil {
		return err
	}
	defer client.Close()
	if _, err := client.Delete(ctx, prefix, clientv3.WithPrefix()); err != nil {
		return err
	}
	for _, check := range checks {
		if err := check.run(ctx, client); err != nil {
			return fmt.Errorf("%s: %w", check.name, err)
		}
		fmt.Println("ok", check.name)
	}
	return nil
}

func expect[T comparable](what string, got, want T) error {
	if got != want {
		return fmt.Errorf("%s is %v, expected %v", what, got, want)
	}
	return nil
}

func checkTxn(ctx context.Context, client *clientv3.Client) error {
	key := prefix + "txn"
	for _, first := range []bool{true, false} {
		response, err := client.Txn(ctx).
			If(clientv3.Compare(clientv3.CreateRevision(key), "=", 0)).
			Then(clientv3.OpPut(key, "created")).
			Commit()
		if err != nil {
			return err
		}
		if err := expect("success", response.Succeeded, first); err != nil {
			return err
		}
	}
	return nil
}

func checkRangeStream(ctx context.Context, client *clientv3.Client) error {
	const keys = 50
	for i := range keys {
		if _, err := client.Put(ctx, fmt.Sprintf("%sstream/%02d", prefix, i), "value"); err != nil {
			return err
		}
	}
	stream, err := client.GetStream(ctx, prefix+"stream/", clientv3.WithPrefix())
	if err != nil {
		return err
	}
	response, err := clientv3.GetStreamToGetResponse(stream)
	if err != nil {
		return err
	}
	return errors.Join(expect("number of keys", len(response.Kvs), keys), expect("count", response.Count, keys))
}

func checkWatch(ctx context.Context, client *clientv3.Client) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	key := prefix + "watch"
	put, err := client.Put(ctx, key, "watched")
	if err != nil {
		return err
	}
	responses := client.Watch(ctx, key, clientv3.WithRev(put.Header.Revision))
	if first := <-responses; len(first.Events) != 1 || string(first.Events[0].Kv.Value) != "watched" {
		return fmt.Errorf("expected the put, got %v (error: %v)", first.Events, first.Err())
	}
	// A member drops a progress request while a watcher is catching up.
	for {
		if err := client.RequestProgress(ctx); err != nil {
			return err
		}
		select {
		case response := <-responses:
			return expect("progress notification", response.IsProgressNotify(), true)
		case <-time.After(100 * time.Millisecond):
		}
	}
}

func checkLease(ctx context.Context, client *clientv3.Client) error {
	key := prefix + "lease"
	lease, err := client.Grant(ctx, 600)
	if err != nil {
		return err
	}
	if _, err := client.Put(ctx, key, "leased", clientv3.WithLease(lease.ID)); err != nil {
		return err
	}
	renewed, err := client.KeepAliveOnce(ctx, lease.ID)
	if err != nil {
		return err
	}
	if _, err := client.Revoke(ctx, lease.ID); err != nil {
		return err
	}
	left, err := client.Get(ctx, key)
	if err != nil {
		return err
	}
	return errors.Join(expect("TTL", renewed.TTL, 600), expect("keys of the revoked lease", left.Count, 0))
}

func checkMutex(ctx context.Context, client *clientv3.Client) error {
	for _, want := range []error{nil, concurrency.ErrLocked} {
		session, err := concurrency.NewSession(client)
		if err != nil {
			return err
		}
		defer session.Close()
		if err := expect("TryLock", concurrency.NewMutex(session, prefix+"mutex").TryLock(ctx), want); err != nil {
			return err
		}
	}
	return nil
}

func checkCompaction(ctx context.Context, client *clientv3.Client) error {
	put, err := client.Put(ctx, prefix+"compaction", "value")
	if err != nil {
		return err
	}
	if _, err := client.Compact(ctx, put.Header.Revision); err != nil {
		return err
	}
	_, err = client.Get(ctx, prefix, clientv3.WithRev(put.Header.Revision-1))
	return expect[error]("error", err, rpctypes.ErrCompacted)
}

func checkMaintenance(ctx context.Context, client *clientv3.Client) error {
	members, err := client.MemberList(ctx)
	if err != nil {
		return err
	}
	listed := map[uint64]bool{}
	for _, member := range members.Members {
		listed[member.ID] = true
	}
	for _, endpoint := range client.Endpoints() {
		status, err := client.Status(ctx, endpoint)
		if err != nil {
			return err
		}
		if !listed[status.Header.MemberId] || !listed[status.Leader] || status.DbSize == 0 {
			return fmt.Errorf("the status of %s does not fit the members %v: %v", endpoint, members.Members, status)
		}
	}
	auth, err := client.AuthStatus(ctx)
	if err != nil {
		return err
	}
	return expect("auth enabled", auth.Enabled, false)
}
