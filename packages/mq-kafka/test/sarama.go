// Runs everyday tasks with sarama against the brokers in the arguments, and prints the results.
package main

import (
	"context"
	"fmt"
	"os"
	"time"

	"github.com/Shopify/sarama"
)

func check(err error) {
	if err != nil {
		panic(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

func configFor(version sarama.KafkaVersion) *sarama.Config {
	config := sarama.NewConfig()
	config.Version = version
	config.Net.MaxOpenRequests = 1
	config.Producer.RequiredAcks = sarama.WaitForAll
	config.Producer.Return.Successes = true
	config.Producer.Timeout = time.Minute
	config.Consumer.Offsets.Initial = sarama.OffsetOldest
	config.Consumer.Group.Session.Timeout = time.Minute
	return config
}

// reader ends its session after count messages.
type reader struct{ count int }

func (reader) Setup(sarama.ConsumerGroupSession) error   { return nil }
func (reader) Cleanup(sarama.ConsumerGroupSession) error { return nil }
func (r reader) ConsumeClaim(session sarama.ConsumerGroupSession, claim sarama.ConsumerGroupClaim) error {
	for i := 0; i < r.count; i++ {
		message := <-claim.Messages()
		fmt.Println("read", message.Offset, string(message.Value))
		session.MarkMessage(message, "")
	}
	return nil
}

func main() {
	version := must(sarama.ParseKafkaVersion(os.Args[1]))
	name, brokers := os.Args[1], os.Args[2:]
	admin := must(sarama.NewClusterAdmin(brokers, configFor(version)))
	retention := "3600000"
	configs := map[string]*string{"retention.ms": &retention}
	check(admin.CreateTopic(name, &sarama.TopicDetail{NumPartitions: 1, ReplicationFactor: 3, ConfigEntries: configs}, false))
	topic := must(admin.ListTopics())[name]
	fmt.Println("created", topic.ReplicationFactor, *topic.ConfigEntries["retention.ms"])

	codecs := []sarama.CompressionCodec{sarama.CompressionNone, sarama.CompressionGZIP, sarama.CompressionSnappy, sarama.CompressionLZ4}
	for i, codec := range codecs {
		config := configFor(version)
		config.Producer.Compression = codec
		config.Producer.Idempotent = i%2 == 1
		producer := must(sarama.NewSyncProducer(brokers, config))
		_, _, err := producer.SendMessage(&sarama.ProducerMessage{Topic: name, Value: sarama.StringEncoder(codec.String())})
		check(err)
		check(producer.Close())
	}

	// The second member continues at the offset that the first one committed.
	for i := 0; i < 2; i++ {
		group := must(sarama.NewConsumerGroup(brokers, name, configFor(version)))
		check(group.Consume(context.Background(), []string{name}, reader{count: 2}))
		check(group.Close())
	}
	offsets := must(admin.ListConsumerGroupOffsets(name, map[string][]int32{name: {0}}))
	fmt.Println("group", must(admin.DescribeConsumerGroups([]string{name}))[0].State, offsets.GetBlock(name, 0).Offset)
	check(admin.DeleteTopic(name))
}
