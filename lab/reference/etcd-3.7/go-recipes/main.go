// Command go-recipes runs the recipes of etcd's Go client at the endpoint in its argument.
//
// Each input line is "ID ACTOR OPERATION OBJECT ARGUMENT". Operations run concurrently, and each prints
// "ID ok RESULT" or "ID error MESSAGE". The lab's JavaRecipes has the same operations.
package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"log"
	"os"
	"strconv"
	"strings"
	"sync"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
	recipe "go.etcd.io/etcd/client/v3/experimental/recipes"
	"go.etcd.io/etcd/client/v3/leasing"
)

// An actor is one participant, with its own session and leasing cache.
type actor struct {
	client   *clientv3.Client
	ctx      context.Context
	cancel   context.CancelFunc
	session  func() *concurrency.Session
	cache    func() clientv3.KV
	election *concurrency.Election
	release  func() error
}

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func newActor(client *clientv3.Client, object string) *actor {
	a := &actor{client: client}
	a.ctx, a.cancel = context.WithCancel(context.Background())
	a.session = sync.OnceValue(func() *concurrency.Session { return must(concurrency.NewSession(client)) })
	a.cache = sync.OnceValue(func() clientv3.KV {
		kv, _, err := leasing.NewKV(client, object+"/leasing/")
		return must(kv, err)
	})
	return a
}

func (a *actor) run(operation, object, argument string) (string, error) {
	switch operation {
	case "lock":
		mutex := concurrency.NewMutex(a.session(), object)
		a.release = func() error { return mutex.Unlock(a.ctx) }
		return "", mutex.Lock(a.ctx)
	case "read-lock":
		mutex := recipe.NewRWMutex(a.session(), object)
		a.release = mutex.RUnlock
		return "", mutex.RLock()
	case "write-lock":
		mutex := recipe.NewRWMutex(a.session(), object)
		a.release = mutex.Unlock
		return "", mutex.Lock()
	case "campaign":
		a.election = concurrency.NewElection(a.session(), object)
		a.release = func() error { return a.election.Resign(a.ctx) }
		return "", a.election.Campaign(a.ctx, argument)
	case "proclaim":
		return "", a.election.Proclaim(a.ctx, argument)
	case "enter":
		barrier := recipe.NewDoubleBarrier(a.session(), object, must(strconv.Atoi(argument)))
		a.release = barrier.Leave
		return "", barrier.Enter()
	case "release":
		return "", a.release()
	case "give-up":
		// The experimental recipes take no context, so only the end of the session removes their keys.
		a.cancel()
		return "", a.session().Close()
	case "hold":
		return "", recipe.NewBarrier(a.client, object).Hold()
	case "release-and-hold":
		barrier := recipe.NewBarrier(a.client, object)
		return "", errors.Join(barrier.Release(), barrier.Hold())
	case "await":
		return "", recipe.NewBarrier(a.client, object).Wait()
	case "enqueue":
		return "", recipe.NewQueue(a.client, object).Enqueue(argument)
	case "dequeue":
		return recipe.NewQueue(a.client, object).Dequeue()
	case "priority-enqueue":
		return "", recipe.NewPriorityQueue(a.client, object).Enqueue(argument, uint16(argument[0]-'0'))
	case "priority-dequeue":
		return recipe.NewPriorityQueue(a.client, object).Dequeue()
	case "append":
		_, err := concurrency.NewSTM(a.client, func(stm concurrency.STM) error {
			stm.Put(object, stm.Get(object)+argument)
			return nil
		})
		return "", err
	case "cached-put":
		_, err := a.cache().Put(a.ctx, object, argument)
		return "", err
	case "cached-get":
		return string(must(a.cache().Get(a.ctx, object)).Kvs[0].Value), nil
	}
	return "", fmt.Errorf("unknown operation %q", operation)
}

func main() {
	client := must(clientv3.New(clientv3.Config{Endpoints: os.Args[1:]}))
	actors := map[string]*actor{}
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		fields := strings.Split(lines.Text(), " ")
		id, name, operation, object, argument := fields[0], fields[1], fields[2], fields[3], fields[4]
		if actors[name] == nil {
			actors[name] = newActor(client, object)
		}
		a := actors[name]
		go func() {
			if result, err := a.run(operation, object, argument); err != nil {
				fmt.Printf("%s error %q\n", id, err)
			} else {
				fmt.Println(id, "ok", result)
			}
		}()
	}
}
