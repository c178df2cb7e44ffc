/** Below this feature level, nodes and coordinators have not cleaned up after deleted partitions. */
export const FORGET_LEVEL = 5;
/** The feature level from which all nodes read `creationTerm`. */
export const CREATION_TERM_LEVEL = 6;
/** From this feature level, every leader of the config group can abandon nodes through consensus. */
export const ABANDON_LEVEL = 6;
/** From this feature level, every node can list and revoke a grant on a byte prefix. */
export const BYTE_PREFIX_LEVEL = 6;
/** Below this level, a leader may ignore the `only` of a membership change, so a repeated change could undo another one. */
export const PARTIAL_CHANGE_LEVEL = 6;
