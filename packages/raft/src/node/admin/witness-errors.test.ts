import { expect, test } from "vitest";
import { PendingAdminRequests } from "./pending-admin-requests.ts";

const WITNESS = 0xffff_ffff;

test("a rejected change names a witness as such", () => {
  const requests = new PendingAdminRequests({
    onInput: () => {},
    onWaiting: () => {},
    leader: () => null,
    witnesses: () => [WITNESS],
  });
  const silent = requests.errorOf({ reason: "silent", ids: [2, WITNESS] });
  expect(silent.message).toMatch(/no response from node 2, the witness$/u);
  expect(silent.fault).toMatchObject({ ids: [2, WITNESS], witnesses: [WITNESS] });
  const other = requests.errorOf({ reason: "oldMembers", voters: [1, 2, WITNESS], observers: [] });
  expect(other.message).toContain("the voters are 1, 2, the witness (");
});
