/** The config group. It holds the configuration tree and the cluster metadata. */
export const CONFIG_GROUP_ID = 1;

/** The kind of the groups that are a key-value store with directories. */
export const TREE_KIND = "tree";
/** The kind of the groups that are a key-value store without directories. */
export const FLAT_KIND = "flat";

// @dt/mq implements the following. Their names are part of the stored cluster metadata.

/** The kind of the groups that are partitions of topics. */
export const PARTITION_KIND = "partition";
/** The kind of the groups that coordinate consumer groups. */
export const COORDINATOR_KIND = "consumers";
/** The parent key of the topics in the cluster metadata: `topics/<name>`. */
export const TOPICS = "topics";
