// The broker side of the queue. The client entry point does not load it.
export { addBroker, type Broker } from "./add-broker.ts";
export { startBroker, type BrokerOptions, type EmbeddedBroker } from "./start-broker.ts";
export { offlineQueue } from "./offline-queue.ts";
export { LocalTopics } from "./local-topics.ts";
export {
  TopicAdmin,
  type ListedTopic,
  type NewTopic,
  type TopicChange,
} from "../topic/topic-admin.ts";
export type { TopicEntry } from "../topic/topic-entry.ts";
