import { Status, type IncomingRequest } from "@dt/rpc";
import { Rejection, rejectionCode } from "../rejection.ts";
import { rejectionReason } from "../rejection-reason.ts";

/** Responds with a rejection. Nothing was changed. */
export function rejectRequest(
  request: IncomingRequest,
  rejection: Rejection,
  reason: string = rejectionReason(rejection),
): void {
  request.fail(rejectionStatus(rejection), rejectionCode(rejection), reason);
}

function rejectionStatus(rejection: Rejection): Status {
  switch (rejection) {
    case Rejection.keyTooLong:
    case Rejection.valueTooLarge:
    case Rejection.batchTooLarge:
      return Status.tooLarge;
    case Rejection.unknownCommand:
      return Status.notSupported;
    case Rejection.storeFull:
    case Rejection.denied:
    case Rejection.quota:
      return Status.denied;
    default:
      return Status.invalid;
  }
}
