// Callers that use etcd's Go client, each with one call in flight, for `dt bench load etcd`.
// Arguments: ENDPOINTS OPERATION IN_FLIGHT VALUE_BYTES WARM_UP_MS MEASURE_MS. The output is described in src/loads/foreign-client.ts.
package main

import (
	"context"
	"fmt"
	"log"
	"math/rand"
	"os"
	"strconv"
	"strings"
	"sync"
	"time"

	etcd "go.etcd.io/etcd/clientv3"
)

const keyCount, pageSize, clientCount = 10000, 100, 20

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func argument(n int) int { return must(strconv.Atoi(os.Args[n])) }
func key(n int) string   { return fmt.Sprintf("/bench/%05d", n) }

// Returns the function that makes one call. An update compares the revision of the caller's own key and then writes it.
func operation(client *etcd.Client, own, value string) func() error {
	ctx := context.Background()
	var revision int64
	return func() (err error) {
		n := rand.Intn(keyCount - pageSize)
		switch os.Args[2] {
		case "put":
			_, err = client.Put(ctx, key(n), value)
		case "get":
			_, err = client.Get(ctx, key(n))
		case "list":
			_, err = client.Get(ctx, key(n), etcd.WithRange(key(n+pageSize)))
		case "update":
			unchanged := etcd.Compare(etcd.ModRevision(own), "=", revision)
			response, err := client.Txn(ctx).If(unchanged).Then(etcd.OpPut(own, value)).Else(etcd.OpGet(own)).Commit()
			if err != nil {
				return err
			}
			revision = response.Header.Revision
			if !response.Succeeded {
				revision = response.Responses[0].GetResponseRange().Kvs[0].ModRevision
			}
		}
		return err
	}
}

func main() {
	value := strings.Repeat("x", argument(4))
	var clients [clientCount]*etcd.Client
	for i := range clients {
		clients[i] = must(etcd.New(etcd.Config{Endpoints: strings.Split(os.Args[1], ",")}))
	}
	setup, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	var puts []etcd.Op
	for n := 0; n < keyCount; n++ {
		if puts = append(puts, etcd.OpPut(key(n), value)); len(puts) == pageSize {
			must(clients[0].Txn(setup).Then(puts...).Commit())
			puts = nil
		}
	}

	var lock sync.Mutex
	counts, errors := map[int64]int{}, 0
	for i := 0; i < argument(3); i++ {
		call := operation(clients[i%clientCount], key(i), value)
		go func() {
			for {
				start := time.Now()
				err := call()
				lock.Lock()
				if err == nil {
					counts[time.Since(start).Microseconds()]++
				} else {
					errors++
				}
				lock.Unlock()
			}
		}()
	}
	time.Sleep(time.Duration(argument(5)) * time.Millisecond)
	lock.Lock()
	counts = map[int64]int{}
	lock.Unlock()
	fmt.Println("start")
	time.Sleep(time.Duration(argument(6)) * time.Millisecond)
	lock.Lock()
	fmt.Println("end\nerrors", errors)
	for us, count := range counts {
		fmt.Println(us, count)
	}
}
