import { messageOf } from "@dt/codec/internal";
import type { ClusterView } from "./cluster-view.ts";

/** A failed call, with the cluster's status immediately after it. */
export class CallFailure extends Error {
  override readonly name = "CallFailure" as const;
  readonly view: ClusterView;
  /** The source of the addresses. */
  readonly from: string;

  /** The call was read-only, so a lost response leaves no write in doubt. */
  readonly isRead: boolean;

  constructor(cause: unknown, view: ClusterView, from: string, isRead: boolean = false) {
    super(messageOf(cause), { cause });
    this.view = view;
    this.from = from;
    this.isRead = isRead;
  }
}
