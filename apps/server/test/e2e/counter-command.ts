/** Increments the counter of a group and returns the count. See counter-server.kit.ts. */
export const COUNT_COMMAND = 256;
