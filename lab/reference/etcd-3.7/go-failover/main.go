// Command go-failover reports what etcd's Go client notices of a fault. `bin/lab failover` drives it.
//
// Usage: go-failover SECONDS ENDPOINT...
//
// It prints "started", and then sends 100 puts and 20 linearizable gets a second to all endpoints. It also holds a
// lock and watches the puts, on streams that begin at the first endpoint. At the end it prints one NAME=NUMBER a line.
// A write that is lost or applied twice, or an event that is missed or repeated, ends it with exit code 1.
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"strconv"
	"sync"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
	"go.uber.org/zap"
)

const (
	attemptTimeout = 5 * time.Second
	maxAttempts    = 4
	lockTTLSeconds = 5
)

// outcome is the result of one request, with all its attempts.
type outcome struct {
	latency time.Duration
	errors  int64
}

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func dial(endpoints ...string) *clientv3.Client {
	return must(clientv3.New(clientv3.Config{Endpoints: endpoints, Logger: zap.NewNop()}))
}

func main() {
	if len(os.Args) < 3 {
		log.Fatal("usage: go-failover SECONDS ENDPOINT...")
	}
	seconds, endpoints := must(strconv.Atoi(os.Args[1])), os.Args[2:]
	ctx, cancel := context.WithTimeout(context.Background(), time.Duration(seconds)*time.Second+2*time.Minute)
	defer cancel()
	prefix := fmt.Sprint("failover/", time.Now().UnixNano(), "/")
	writer, reader, holder := dial(endpoints...), dial(endpoints...), dial(endpoints[0])

	session := must(concurrency.NewSession(holder, concurrency.WithTTL(lockTTLSeconds), concurrency.WithContext(ctx)))
	if err := concurrency.NewMutex(session, "lock/"+prefix).Lock(ctx); err != nil {
		log.Fatal(err)
	}
	events := holder.Watch(ctx, prefix, clientv3.WithPrefix(), clientv3.WithCreatedNotify())
	<-events
	holder.SetEndpoints(endpoints...)
	watched := newWatchLog()
	go watched.read(events)
	fmt.Println("started")

	var gets []outcome
	var readers sync.WaitGroup
	readers.Go(func() {
		gets = send(20, seconds, func(attempt context.Context, _ int) error {
			_, err := reader.Get(attempt, prefix)
			return err
		})
	})
	time.AfterFunc(time.Duration(seconds)*time.Second, watched.stopTiming)
	puts := send(100, seconds, func(attempt context.Context, i int) error {
		_, err := writer.Put(attempt, prefix+strconv.Itoa(i), "value")
		return err
	})
	readers.Wait()
	report("put", puts)
	report("get", gets)
	lostLocks := 0
	select {
	case <-session.Done():
		lostLocks++
	default:
	}
	fmt.Printf("lost locks=%d\nlongest watch pause, ms=%d\nfinished\n", lostLocks, watched.longestPause().Milliseconds())
	verify(ctx, reader, prefix, puts, watched)
}

// send starts requests at a fixed rate, repeats those that fail, and times each from when it was due.
func send(perSecond, seconds int, request func(context.Context, int) error) []outcome {
	outcomes := make([]outcome, perSecond*seconds)
	var calls sync.WaitGroup
	begin := time.Now()
	for i := range outcomes {
		due := begin.Add(time.Duration(i) * time.Second / time.Duration(perSecond))
		time.Sleep(time.Until(due))
		calls.Go(func() {
			result := &outcomes[i]
			for ; result.errors < maxAttempts; result.errors++ {
				attempt, cancel := context.WithTimeout(context.Background(), attemptTimeout)
				err := request(attempt, i)
				cancel()
				result.latency = time.Since(due)
				if err == nil {
					return
				}
			}
		})
	}
	calls.Wait()
	return outcomes
}

func report(kind string, outcomes []outcome) {
	var errors, slow, longest int64
	for _, result := range outcomes {
		errors += result.errors
		longest = max(longest, result.latency.Milliseconds())
		if result.latency > 100*time.Millisecond {
			slow++
		}
	}
	fmt.Printf("%[1]s errors=%[2]d\n%[1]ss over 100 ms=%[3]d\nlongest %[1]s, ms=%[4]d\n", kind, errors, slow, longest)
}

// verify checks each key's version against its attempts, and waits for its events. The fault must have ended.
func verify(ctx context.Context, client *clientv3.Client, prefix string, puts []outcome, watched *watchLog) {
	versions := map[string]int64{}
	for _, kv := range must(client.Get(ctx, prefix, clientv3.WithPrefix())).Kvs {
		versions[string(kv.Key)] = kv.Version
	}
	for i, put := range puts {
		key := prefix + strconv.Itoa(i)
		if versions[key] > put.errors+1 || (versions[key] == 0 && put.errors < maxAttempts) {
			log.Fatalf("%s was written %d times, with %d errors", key, versions[key], put.errors)
		}
		for watched.version(key) < versions[key] {
			if ctx.Err() != nil {
				log.Fatalf("the watch has missed an event of %s", key)
			}
			time.Sleep(10 * time.Millisecond)
		}
	}
}
