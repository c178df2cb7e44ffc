// Commands 64 to 95 are for administration, and `mayUse` decides who may send them. The cluster
// metadata uses 72 to 79 and 84 to 87.

export const REPORT_COMMANDS = { report: 88, drain: 89, takeOver: 95 } as const;
export const REPLICA_COMMANDS = { digest: 83 } as const;
/** Every client may send these. The service itself checks the caller. */
export const ACL_COMMANDS = { canI: 80, show: 81, change: 82 } as const;
/** A command of the node. Every number is in use, so it shares that of `takeOver`, which belongs to the config group. */
export const RECOVER_COMMAND = 95;
