// Command go-driver makes calls with etcd's Go client for `bin/lab failover check`. The modules of older releases link
// to this file, and client.go selects the client's packages.
//
// Each line of standard input is a call: its ID, the ID of the call that connected its client, and one of:
//
//	connect ENDPOINTS REQUIRE_LEADER
//	put KEY SECONDS
//	get KEY SECONDS
//	watch KEY
//	lock NAME TTL
//	campaign NAME TTL
//
// Calls run concurrently. Each prints its ID with "ok" or "error TEXT". After that, a watch prints "event VERSION" and
// "progress", and a watch or a lock prints "ended TEXT". The program exits at the end of its input.
package main

import (
	"bufio"
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"strconv"
	"strings"
	"sync"
	"time"
)

var (
	user     = flag.String("user", "", "user name")
	password = flag.String("password", "", "password")
	caFile   = flag.String("cacert", "", "CA file")
	certFile = flag.String("cert", "", "client certificate file")
	keyFile  = flag.String("key", "", "client key file")

	connections sync.Map
)

type connection struct {
	*client
	ctx context.Context
}

// A call is the ID of a line of input.
type call string

func (id call) report(kind string, detail any) {
	fmt.Println(id, kind, strings.ReplaceAll(fmt.Sprint(detail), "\n", " "))
}

func main() {
	flag.Parse()
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		words := strings.Fields(lines.Text())
		go func() {
			id := call(words[0])
			if err := id.run(call(words[1]), words[2], words[3:]); err != nil {
				id.report("error", err)
			} else {
				id.report("ok", "")
			}
		}()
	}
}

func (id call) run(owner call, verb string, arguments []string) error {
	if verb == "connect" {
		return id.connect(strings.Split(arguments[0], ","), arguments[1] == "true")
	}
	found, _ := connections.Load(owner)
	c, key := found.(connection), arguments[0]
	if verb == "watch" {
		return id.watch(c, key)
	}
	seconds, err := strconv.Atoi(arguments[1])
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(c.ctx, time.Duration(seconds)*time.Second)
	defer cancel()
	switch verb {
	case "put":
		_, err = c.Put(ctx, key, "")
	case "get":
		_, err = c.Get(ctx, key)
	case "lock", "campaign":
		err = id.acquire(c, verb, key, seconds)
	default:
		err = fmt.Errorf("unknown call %q", verb)
	}
	return err
}

func (id call) connect(endpoints []string, requireLeader bool) (err error) {
	settings := config{Endpoints: endpoints, DialTimeout: 30 * time.Second, Username: *user, Password: *password}
	if *caFile != "" {
		files := tlsInfo{TrustedCAFile: *caFile, CertFile: *certFile, KeyFile: *keyFile}
		if settings.TLS, err = files.ClientConfig(); err != nil {
			return err
		}
	}
	c := connection{ctx: context.Background()}
	if requireLeader {
		c.ctx = withRequireLeader(c.ctx)
	}
	if c.client, err = newClient(settings); err == nil {
		connections.Store(id, c)
	}
	return err
}

func (id call) watch(c connection, key string) error {
	responses := c.Watch(c.ctx, key, withCreatedNotify())
	if first := <-responses; !first.Created || first.Err() != nil {
		return fmt.Errorf("the watch was not created: %v", first.Err())
	}
	go func() {
		cause := errors.New("the channel was closed")
		for response := range responses {
			if response.Err() != nil {
				cause = response.Err()
			} else if len(response.Events) == 0 && !response.Created {
				id.report("progress", "")
			}
			for _, event := range response.Events {
				id.report("event", event.Kv.Version)
			}
		}
		id.report("ended", cause)
	}()
	return nil
}

func (id call) acquire(c connection, verb, name string, ttl int) error {
	session, err := newSession(c.client, withTTL(ttl), withContext(c.ctx))
	if err != nil {
		return err
	}
	go func() {
		<-session.Done()
		id.report("ended", "the session has ended")
	}()
	if verb == "campaign" {
		return newElection(session, name).Campaign(c.ctx, "")
	}
	return newMutex(session, name).Lock(c.ctx)
}
