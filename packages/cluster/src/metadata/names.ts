/** The id of the config group, which holds the configuration tree and the cluster metadata. */
export const CONFIG_GROUP_ID = 1;

/** The group kind for a key-value store with directories. */
export const TREE_KIND = "tree";
/** The group kind for a key-value store without directories. */
export const FLAT_KIND = "flat";

// @dt/mq implements the following. Their names are part of the stored cluster metadata.

/** The group kind for a topic partition. */
export const PARTITION_KIND = "partition";
/** The group kind for a consumer group coordinator. */
export const COORDINATOR_KIND = "consumers";
/** The parent key of the topics in the cluster metadata: `topics/<name>`. */
export const TOPICS = "topics";

export const BUILT_IN_KINDS: readonly string[] = [
  TREE_KIND,
  FLAT_KIND,
  PARTITION_KIND,
  COORDINATOR_KIND,
];

/** The parent key of the ACL in the cluster metadata. */
export const ACL_ROOT = "rights";
