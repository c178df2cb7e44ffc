import { RaftAdmin } from "@dt/raft";
import { findPython, runPython, TIMEOUT_MS, until } from "@dt/test-kit";
import { expect, test, vi } from "vitest";
import { startBrokers } from "./start-brokers.ts";

vi.setConfig({ testTimeout: 4 * TIMEOUT_MS });

/** Each line that a program prints triggers a leadership transfer. */
const PROGRAMS = {
  confluent_kafka: `
import sys
from confluent_kafka import Consumer, KafkaException, Producer, TopicPartition
from confluent_kafka.admin import AdminClient, ConfigResource, NewPartitions, NewTopic

servers = {"bootstrap.servers": sys.argv[1]}
admin = AdminClient(servers)
done = lambda futures: [future.result(60) for future in futures.values()]
done(admin.create_topics([NewTopic("orders", 2, 3)]))

try:
    Producer({**servers, "transactional.id": "one"}).init_transactions(60)
    raise AssertionError("transactions were accepted")
except KafkaException as error:
    assert error.args[0].fatal() and "not supported" in str(error), error

sent = []
failed = []
for codec in ["none", "gzip", "snappy", "lz4", "zstd"]:
    producer = Producer({**servers, "enable.idempotence": True, "compression.type": codec})
    for at in range(200):
        value = f"{codec} {at}"
        sent.append(value)
        producer.produce("orders", value, key=codec, on_delivery=lambda error, _: error and failed.append(error))
        if at == 100:
            producer.poll(0)
            print(codec)
    assert producer.flush(60) == 0 and failed == [], failed
    sys.stdin.readline()

consumer = Consumer({**servers, "group.id": "billing", "auto.offset.reset": "earliest", "enable.auto.commit": False})
consumer.subscribe(["orders"])
seen = {}
while sum(map(len, seen.values())) < len(sent):
    message = consumer.poll(60)
    assert message is not None and message.error() is None, message and message.error()
    seen.setdefault(message.partition(), []).append(message.value().decode())
for values in seen.values():
    assert values == [value for value in sent if value in set(values)], values
consumer.commit(asynchronous=False)
consumer.close()
positions = Consumer({**servers, "group.id": "billing"}).committed([TopicPartition("orders", at) for at in range(2)], 60)
assert sum(max(0, position.offset) for position in positions) == len(sent), positions

reader = Consumer({**servers, "group.id": "seeking"})
ends = [reader.get_watermark_offsets(TopicPartition("orders", at), 60)[1] for at in range(2)]
position, end = max(enumerate(ends), key=lambda each: each[1])
reader.assign([TopicPartition("orders", position, end - 1)])
assert reader.poll(60).offset() == end - 1
assert reader.offsets_for_times([TopicPartition("orders", position, 1)], 60)[0].offset == 0
reader.close()

done(admin.create_partitions([NewPartitions("orders", 3)]))
[configs] = done(admin.describe_configs([ConfigResource("topic", "orders")]))
assert configs["retention.ms"].value == "604800000", configs
done(admin.alter_configs([ConfigResource("topic", "orders", set_config={"retention.ms": "60000"})]))
done(admin.delete_topics(["orders"]))
`,
  kafka: `
import sys, threading, time
from kafka import KafkaAdminClient, KafkaConsumer, KafkaProducer, TopicPartition
from kafka.admin import NewPartitions, NewTopic

servers = sys.argv[1].split(",")
admin = KafkaAdminClient(bootstrap_servers=servers)
admin.create_topics([NewTopic("orders", 2, 3)])
assert admin.list_topics() == ["orders"]

sent = []
for codec in [None, "gzip"]:
    producer = KafkaProducer(bootstrap_servers=servers, compression_type=codec, acks="all", retries=100)
    futures = []
    for at in range(200):
        value = f"{codec} {at}"
        sent.append(value)
        futures.append(producer.send("orders", value.encode(), headers=[("at", str(at).encode())]))
        if at == 100:
            print(codec)
    for future in futures:
        future.get(60)
    sys.stdin.readline()

positions = [TopicPartition("orders", at) for at in range(2)]
reader = KafkaConsumer(bootstrap_servers=servers)
reader.assign(positions)
ends = reader.end_offsets(positions)
assert sum(ends.values()) >= len(sent), ends
position = max(positions, key=lambda each: ends[each])
for each in positions:
    reader.seek(each, ends[each] - (each == position))
[[last]] = reader.poll(60000).values()
assert last.offset == ends[position] - 1, last
assert reader.offsets_for_times({position: 1})[position].offset == 0
reader.close()

# Whoever joins waits for the others to join again: each has its own thread.
seen = set()
isOver = threading.Event()
members = []
def read():
    member = KafkaConsumer(
        "orders", bootstrap_servers=servers, auto_offset_reset="earliest", group_id="billing", heartbeat_interval_ms=200
    )
    members.append(member)
    while not isOver.is_set():
        for messages in member.poll(100).values():
            seen.update(message.value.decode() for message in messages)
    member.close()
threads = [threading.Thread(target=read) for _ in range(2)]
for thread in threads:
    thread.start()
while len(seen) < len(sent) or len(members) < 2 or not all(member.assignment() for member in members):
    time.sleep(0.01)
isOver.set()
for thread in threads:
    thread.join()
assert seen == set(sent), seen ^ set(sent)
assert [group for group, _ in admin.list_consumer_groups()] == ["billing"]
assert sum(position.offset for position in admin.list_consumer_group_offsets("billing").values()) >= len(sent)
admin.delete_consumer_groups(["billing"])
assert admin.list_consumer_groups() == []
admin.create_partitions({"orders": NewPartitions(3)})
admin.delete_topics(["orders"])
`,
} as const;

test.for(Object.entries(PROGRAMS))(
  "the Python client %s produces, consumes and administers across leader changes",
  async ([module, program], context) => {
    const python = await findPython(module);
    if (python === null) {
      context.skip(`needs ${module} of Python`);
      return;
    }
    const { addresses, raft, topics } = await startBrokers(3);
    let changes = 0;
    await runPython(python, program, [addresses.join(",")], async () => {
      const { entry } = await topics.get("orders");
      for (const groupId of entry.groups) {
        const admin = new RaftAdmin(raft, groupId);
        await until("another leader", () => admin.transferLeadership().catch(() => null));
        changes++;
      }
    });
    expect(changes).toBeGreaterThan(0);
  },
);
