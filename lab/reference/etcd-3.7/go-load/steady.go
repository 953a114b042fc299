package main

import (
	"context"
	"sync"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

const (
	retryPause = 10 * time.Millisecond

	// retryLimit outlasts a member's stop and an election.
	retryLimit = 20 * time.Second
)

// openLoop sends requests at a fixed rate. A latency counts from the time at which its request was due, and includes
// the retries after a member has stopped or the leader has changed.
func openLoop(client *clientv3.Client, perSecond int, duration time.Duration, results *recorder, send operation) error {
	ctx, cancel := context.WithTimeout(context.Background(), duration+commandTimeout)
	defer cancel()
	var group sync.WaitGroup
	start := time.Now()
	for offset := time.Duration(0); offset < duration; offset += time.Second / time.Duration(perSecond) {
		due := start.Add(offset)
		time.Sleep(time.Until(due))
		group.Go(func() {
			err := send(ctx, client)
			for err != nil && time.Since(due) < retryLimit {
				time.Sleep(retryPause)
				err = send(ctx, client)
			}
			if err != nil {
				results.fail(err)
			}
			results.add(time.Since(due))
		})
	}
	group.Wait()
	return results.err()
}
