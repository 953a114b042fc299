// Command go-upkeep is a long-lived user of etcd's Go client, with mutual TLS and a password.
//
// Usage: go-upkeep CA CERTIFICATE KEY USER PASSWORD ENDPOINT...
//
// It takes the lock "lock/go", watches the prefixes "busy/" and "quiet/", and prints "started". It then writes each key
// that it reads from standard input, and prints the key of each event. The loss of the lock or of a watch ends it with
// exit code 1. As in etcd's programs, the certificate is read for each handshake, and the CA file once.
package main

import (
	"bufio"
	"context"
	"fmt"
	"log"
	"os"
	"time"

	"go.etcd.io/etcd/client/pkg/v3/transport"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
)

const attemptTimeout = 5 * time.Second

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func main() {
	if len(os.Args) < 7 {
		log.Fatal("usage: go-upkeep CA CERTIFICATE KEY USER PASSWORD ENDPOINT...")
	}
	files := transport.TLSInfo{TrustedCAFile: os.Args[1], CertFile: os.Args[2], KeyFile: os.Args[3]}
	client := must(clientv3.New(clientv3.Config{
		TLS: must(files.ClientConfig()), Username: os.Args[4], Password: os.Args[5], Endpoints: os.Args[6:],
	}))
	session := must(concurrency.NewSession(client))
	if err := concurrency.NewMutex(session, "lock/go").Lock(context.Background()); err != nil {
		log.Fatal(err)
	}
	go func() {
		<-session.Done()
		log.Fatal("the lock is lost")
	}()
	for _, prefix := range []string{"busy/", "quiet/"} {
		responses := client.Watch(context.Background(), prefix, clientv3.WithPrefix(), clientv3.WithCreatedNotify())
		<-responses
		go printEvents(responses)
	}
	fmt.Println("started")
	for keys := bufio.NewScanner(os.Stdin); keys.Scan(); {
		for put(client, keys.Text()) != nil {
			time.Sleep(100 * time.Millisecond)
		}
	}
}

func put(client *clientv3.Client, key string) error {
	attempt, cancel := context.WithTimeout(context.Background(), attemptTimeout)
	defer cancel()
	_, err := client.Put(attempt, key, "value")
	return err
}

func printEvents(responses clientv3.WatchChan) {
	for response := range responses {
		if err := response.Err(); err != nil {
			log.Fatal(err)
		}
		for _, event := range response.Events {
			fmt.Println(string(event.Kv.Key))
		}
	}
	log.Fatal("the watch has ended")
}
