export { KafkaPort, type KafkaPortOptions } from "./port/kafka-port.ts";
export type {
  Broker,
  KafkaAccess,
  KafkaHost,
  KafkaPeer,
  PartitionReplicas,
  TopicChange,
  WantedTopic,
} from "./kafka-host.ts";
export { ProtocolError } from "./protocol/protocol-error.ts";
