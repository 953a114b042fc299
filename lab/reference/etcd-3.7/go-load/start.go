package main

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"strings"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

const (
	healthPause          = 50 * time.Millisecond
	healthRequestTimeout = 5 * time.Second
	healthTimeout        = time.Minute
)

// awaitHealthy polls each endpoint in turn until it is healthy.
func (g *generator) awaitHealthy() error {
	config, err := g.tls.ClientConfig()
	if err != nil {
		return err
	}
	client := &http.Client{Transport: &http.Transport{TLSClientConfig: config}, Timeout: healthRequestTimeout}
	defer client.CloseIdleConnections()
	start := time.Now()
	for _, endpoint := range g.endpoints {
		for err := checkHealth(client, endpoint); err != nil; err = checkHealth(client, endpoint) {
			if time.Since(start) > healthTimeout {
				return err
			}
			time.Sleep(healthPause)
		}
	}
	return nil
}

func checkHealth(client *http.Client, endpoint string) error {
	response, err := client.Get(endpoint + "/health")
	if err != nil {
		return err
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if err == nil && !strings.Contains(string(body), `"true"`) {
		return fmt.Errorf("%s is not healthy: %s", endpoint, body)
	}
	return err
}

// arrive opens connections and writes at once, so that the first latencies include the handshakes. The rate is
// an upper limit, as in etcd's benchmark: time that is lost is not made up.
func (g *generator) arrive(connections, clients, count, perSecond int, results *recorder) error {
	for range connections {
		client, err := g.dial(g.endpoints...)
		if err != nil {
			return err
		}
		g.connections = append(g.connections, client)
	}
	results.restart()
	if perSecond == 0 {
		return closedLoop(g.connections, clients, count, 0, results, g.keys.put)
	}
	turns := time.NewTicker(time.Second / time.Duration(perSecond))
	defer turns.Stop()
	// The loop's own latencies would include the wait for a turn.
	return closedLoop(g.connections, clients, count, 0, newRecorder(), func(ctx context.Context, c *clientv3.Client) error {
		<-turns.C
		start := time.Now()
		err := g.keys.put(ctx, c)
		results.add(time.Since(start))
		return err
	})
}
