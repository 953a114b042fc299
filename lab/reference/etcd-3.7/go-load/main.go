// Command go-load generates load with etcd's newest Go client. `bin/lab compare` drives it.
//
// Usage: go-load [-ca FILE -cert FILE -key FILE] ENDPOINT...
//
// It runs one command per line of standard input, so that its caller can measure the server between two commands:
//
//	healthy                   waits until /health of every endpoint reports true
//	arrive N CLIENTS COUNT RATE
//	                          opens N connections that each have all endpoints, and meanwhile starts COUNT writes, at
//	                          most RATE per second; 0 is no limit
//	connect N                 opens N more connections, one at a time, and reads a key on each
//	first                     sends each kind of request several times; its latency is the most by which the first of
//	                          a kind was slower than the median of the others
//	put CLIENTS COUNT MILLIS  writes until COUNT requests are done or MILLIS have passed; 0 is no limit
//	get CLIENTS COUNT MILLIS  the same with linearizable reads of one key
//	steady RATE MILLIS        writes at a fixed rate per second, through one client that has all endpoints
//	compact                   compacts the history up to the previous compact command, as kube-apiserver does, and
//	                          waits until the first endpoint has removed it
//	objects N                 creates the N Lease objects that overwrite and update write, beside one watcher
//	overwrite CLIENTS COUNT   puts them in random order
//	update CLIENTS COUNT      the same by a transaction on the last revision; the watcher gets previous values
//	fill N BYTES              writes N keys with values of this size, each twice
//	KIND CLIENTS BYTES MILLIS repeats one of read, write, renew, lock, reconnect, hash, snapshot and login; BYTES is
//	                          the size of the value of read and write, and login enables authentication
//
// After each it prints the number of operations, the elapsed seconds and the 99th percentile of the latency in
// milliseconds. The first failure goes to standard error and ends the program with exit code 1.
package main

import (
	"bufio"
	"context"
	"flag"
	"fmt"
	"os"
	"strconv"
	"strings"
	"time"

	"go.etcd.io/etcd/client/pkg/v3/transport"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
)

const dialTimeout = 30 * time.Second

// generator holds the state that one command leaves for the next.
type generator struct {
	endpoints   []string
	tls         transport.TLSInfo
	connections []*clientv3.Client
	balanced    *clientv3.Client
	keys        keySpace
	leases      nodeLeases
	compactor   compactor
}

func main() {
	var g generator
	flag.StringVar(&g.tls.TrustedCAFile, "ca", "", "CA certificate")
	flag.StringVar(&g.tls.CertFile, "cert", "", "client certificate")
	flag.StringVar(&g.tls.KeyFile, "key", "", "private key of the client certificate")
	flag.Parse()
	if g.endpoints = flag.Args(); len(g.endpoints) == 0 {
		fmt.Fprintln(os.Stderr, "usage: go-load [-ca FILE -cert FILE -key FILE] ENDPOINT...")
		os.Exit(2)
	}
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		results := newRecorder()
		if err := g.run(lines.Text(), results); err != nil {
			fmt.Fprintf(os.Stderr, "%s: %v\n", lines.Text(), err)
			os.Exit(1)
		}
		fmt.Println(results.summary())
	}
}

func (g *generator) run(line string, results *recorder) error {
	name, rest, _ := strings.Cut(line, " ")
	var args []int
	for word := range strings.FieldsSeq(rest) {
		number, err := strconv.Atoi(word)
		if err != nil {
			return err
		}
		args = append(args, number)
	}
	switch {
	case name == "healthy" && len(args) == 0:
		return g.awaitHealthy()
	case name == "arrive" && len(args) == 4 && args[0] > 0:
		return g.arrive(args[0], args[1], args[2], args[3], results)
	case name == "connect" && len(args) == 1:
		return g.connect(args[0], results)
	case name == "steady" && len(args) == 2 && args[0] > 0:
		return g.steady(args[0], millis(args[1]), results)
	case name == "compact" && len(args) == 0:
		client, err := g.dial(g.endpoints[0])
		if err != nil {
			return err
		}
		defer client.Close()
		return g.compactor.run(client, results)
	case name == "first" && len(args) == 0:
		return g.first(results)
	case len(g.connections) == 0:
		return fmt.Errorf("expected connect as the first command")
	case name == "put" && len(args) == 3:
		return closedLoop(g.connections, args[0], args[1], millis(args[2]), results, g.keys.put)
	case name == "get" && len(args) == 3:
		return closedLoop(g.connections, args[0], args[1], millis(args[2]), results, g.keys.get)
	case name == "fill" && len(args) == 2 && args[0] > 0:
		return fill(g.connections[0], args[0], args[1], results)
	case name == "objects" && len(args) == 1 && args[0] > 0:
		return g.leases.create(g.connections, args[0], results)
	case (name == "overwrite" || name == "update") && len(args) == 2 && args[1] > 0:
		return g.leases.write(g.connections, args[0], args[1], name == "update", results)
	case len(args) == 3:
		return g.work(name, args[0], args[1], args[2], results)
	}
	return fmt.Errorf("unknown command or wrong number of arguments")
}

func millis(count int) time.Duration {
	return time.Duration(count) * time.Millisecond
}

// dial gives each client its own TLS configuration, so that no handshake resumes a session.
func (g *generator) dial(endpoints ...string) (*clientv3.Client, error) {
	config := clientv3.Config{Endpoints: endpoints, DialTimeout: dialTimeout, Logger: zap.NewNop()}
	if !g.tls.Empty() {
		var err error
		if config.TLS, err = g.tls.ClientConfig(); err != nil {
			return nil, err
		}
	}
	return clientv3.New(config)
}

func (g *generator) balancedClient() (*clientv3.Client, error) {
	var err error
	if g.balanced == nil {
		g.balanced, err = g.dial(g.endpoints...)
	}
	return g.balanced, err
}

func (g *generator) steady(perSecond int, duration time.Duration, results *recorder) error {
	client, err := g.balancedClient()
	if err != nil {
		return err
	}
	return openLoop(client, perSecond, duration, results, g.keys.put)
}

func (g *generator) connect(count int, results *recorder) error {
	for range count {
		start := time.Now()
		client, err := g.dial(g.endpoints[len(g.connections)%len(g.endpoints)])
		if err != nil {
			return err
		}
		ctx, cancel := context.WithTimeout(context.Background(), dialTimeout)
		_, err = client.Get(ctx, "absent")
		cancel()
		if err != nil {
			return err
		}
		g.connections = append(g.connections, client)
		results.add(time.Since(start))
	}
	return nil
}
