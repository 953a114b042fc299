package main

import (
	"fmt"
	"slices"
	"sync"
	"time"
)

// recorder collects the latencies and the first failure of one command. It is safe for concurrent use.
type recorder struct {
	start     time.Time
	mutex     sync.Mutex
	latencies []time.Duration
	failure   error
}

func newRecorder() *recorder {
	return &recorder{start: time.Now()}
}

// restart excludes the time so far. No operation may be running.
func (r *recorder) restart() {
	r.start = time.Now()
}

func (r *recorder) add(latency time.Duration) {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	r.latencies = append(r.latencies, latency)
}

func (r *recorder) fail(err error) {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	if r.failure == nil {
		r.failure = err
	}
}

func (r *recorder) err() error {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	return r.failure
}

func (r *recorder) summary() string {
	elapsed := time.Since(r.start)
	r.mutex.Lock()
	defer r.mutex.Unlock()
	var p99 time.Duration
	if count := len(r.latencies); count > 0 {
		slices.Sort(r.latencies)
		p99 = r.latencies[(count-1)*99/100]
	}
	return fmt.Sprintf("%d %.6f %.3f", len(r.latencies), elapsed.Seconds(), p99.Seconds()*1000)
}
