/** The location of a stored message. */
export interface Delivery {
  readonly partition: number;
  readonly offset: number;
}

/** Messages stored at consecutive offsets. */
export interface StoredRun extends Delivery {
  readonly count: number;
}

/** The location of a stored job. See `JobRef.history`. */
export interface StoredJob extends Delivery {
  readonly history: string;
}
