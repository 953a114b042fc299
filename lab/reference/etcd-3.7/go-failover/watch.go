package main

import (
	"log"
	"sync"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

// watchLog records the events of a watch, and the pauses between them.
type watchLog struct {
	sync.Mutex
	versions map[string]int64
	last     time.Time
	longest  time.Duration
	stopped  bool
}

func newWatchLog() *watchLog {
	return &watchLog{versions: map[string]int64{}, last: time.Now()}
}

func (w *watchLog) read(responses clientv3.WatchChan) {
	for response := range responses {
		w.Lock()
		w.endPause()
		for _, event := range response.Events {
			key := string(event.Kv.Key)
			if w.versions[key]++; w.versions[key] != event.Kv.Version {
				log.Fatalf("event %d of %s has version %d", w.versions[key], key, event.Kv.Version)
			}
		}
		w.Unlock()
	}
}

func (w *watchLog) endPause() {
	if !w.stopped {
		w.longest, w.last = max(w.longest, time.Since(w.last)), time.Now()
	}
}

func (w *watchLog) stopTiming() {
	w.Lock()
	defer w.Unlock()
	w.endPause()
	w.stopped = true
}

func (w *watchLog) longestPause() time.Duration {
	w.stopTiming()
	return w.longest
}

func (w *watchLog) version(key string) int64 {
	w.Lock()
	defer w.Unlock()
	return w.versions[key]
}
