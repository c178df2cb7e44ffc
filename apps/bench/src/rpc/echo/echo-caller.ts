/** The client side of an echo workload. */
export interface EchoCaller {
  /** Makes one call. Resolves with the length of the response in bytes. */
  call(): Promise<number>;
  close(): Promise<void>;
}
