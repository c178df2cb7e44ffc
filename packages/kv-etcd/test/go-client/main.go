// Runs the recipes of etcd's Go client against the endpoints in the arguments, and prints their results.
package main

import (
	"context"
	"fmt"
	"os"
	"strconv"
	"strings"
	"sync"

	"go.etcd.io/etcd/clientv3"
	"go.etcd.io/etcd/clientv3/concurrency"
)

const workers, rounds = 4, 5

var ctx = context.Background()

func check(err error) {
	if err != nil {
		panic(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

func inParallel(work func()) {
	var group sync.WaitGroup
	for i := 0; i < workers; i++ {
		group.Add(1)
		go func() {
			defer group.Done()
			for round := 0; round < rounds; round++ {
				work()
			}
		}()
	}
	group.Wait()
}

func read(client *clientv3.Client, key string) int {
	return must(strconv.Atoi(string(must(client.Get(ctx, key)).Kvs[0].Value)))
}

func transfer(client *clientv3.Client) {
	must(client.Put(ctx, "from", "100"))
	must(client.Put(ctx, "to", "0"))
	inParallel(func() {
		must(concurrency.NewSTM(client, func(stm concurrency.STM) error {
			from, to := must(strconv.Atoi(stm.Get("from"))), must(strconv.Atoi(stm.Get("to")))
			if from+to != 100 {
				return fmt.Errorf("%d and %d are not from one snapshot", from, to)
			}
			stm.Put("from", strconv.Itoa(from-1))
			stm.Put("to", strconv.Itoa(to+1))
			return nil
		}))
	})
	fmt.Println("balances", read(client, "from"), read(client, "to"))
}

func count(client *clientv3.Client) {
	must(client.Put(ctx, "counter", "0"))
	inParallel(func() {
		session := must(concurrency.NewSession(client))
		defer session.Close()
		mutex := concurrency.NewMutex(session, "lock")
		check(mutex.Lock(ctx))
		must(client.Put(ctx, "counter", strconv.Itoa(read(client, "counter")+1)))
		check(mutex.Unlock(ctx))
	})
	fmt.Println("counter", read(client, "counter"))
}

func elect(client *clientv3.Client) {
	session := must(concurrency.NewSession(client))
	first := concurrency.NewElection(session, "election")
	second := concurrency.NewElection(must(concurrency.NewSession(client)), "election")
	check(first.Campaign(ctx, "first"))
	elected := make(chan error)
	go func() { elected <- second.Campaign(ctx, "second") }()
	leaders := second.Observe(ctx)
	fmt.Println("leader", string((<-leaders).Kvs[0].Value))
	check(first.Proclaim(ctx, "renamed"))
	fmt.Println("leader", string((<-leaders).Kvs[0].Value))
	check(session.Close())
	check(<-elected)
	fmt.Println("leader", string((<-leaders).Kvs[0].Value))
}

// The events of one revision exceed the size that this client accepts in a message.
func watchFragments(client *clientv3.Client) {
	for i := 0; i < 5; i++ {
		must(client.Put(ctx, fmt.Sprint("large/", i), strings.Repeat("v", 1e6)))
	}
	from := clientv3.WithRev(must(client.Delete(ctx, "large/", clientv3.WithPrefix())).Header.Revision)
	response := <-client.Watch(ctx, "large/", from, clientv3.WithPrefix(), clientv3.WithPrevKV(), clientv3.WithFragment())
	check(response.Err())
	fmt.Println("events", len(response.Events))
}

func main() {
	client := must(clientv3.New(clientv3.Config{Endpoints: os.Args[1:], MaxCallRecvMsgSize: 2 << 20}))
	transfer(client)
	count(client)
	elect(client)
	watchFragments(client)
}
