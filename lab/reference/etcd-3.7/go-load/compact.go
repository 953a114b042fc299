package main

import (
	"context"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

// compactor keeps the history of one interval between its runs.
type compactor struct {
	previousRevision int64
}

func (c *compactor) run(client *clientv3.Client, results *recorder) error {
	ctx, cancel := context.WithTimeout(context.Background(), commandTimeout)
	defer cancel()
	start := time.Now()
	response, err := client.Get(ctx, "absent")
	if err != nil {
		return err
	}
	if c.previousRevision > 0 {
		_, err = client.Compact(ctx, c.previousRevision, clientv3.WithCompactPhysical())
	}
	c.previousRevision = response.Header.Revision
	results.add(time.Since(start))
	return err
}
