import { describe, expect, it } from "vitest";
import { isRejectionCode, Rejection, rejectionCode, rejectionFromWire } from "./rejection.ts";
import { rejectionReason } from "./rejection-reason.ts";

describe("a rejection", () => {
  it("keeps its number", () => {
    expect(Rejection).toEqual({
      keyEmptySegment: -1,
      keyTooLong: -2,
      keyNotUtf8: -3,
      valueTooLarge: -4,
      requestMalformed: -5,
      batchTooLarge: -6,
      unknownCommand: -7,
      isDirectory: -8,
      notDirectory: -9,
      parentIsValue: -10,
      notEmpty: -11,
      isRoot: -12,
      storeFull: -13,
      compacted: -14,
      tooManyWatches: -15,
      denied: -16,
      keyUnknown: -17,
      keyWrittenTwice: -18,
      tooManyOperations: -19,
      answerTooLarge: -20,
      leaseUnknown: -21,
      leaseExists: -22,
      leaseTtl: -23,
      futureRevision: -24,
      quota: -25,
    });
  });

  it("has a unique code and reason", () => {
    const all = Object.values(Rejection);
    expect(new Set(all.map(rejectionCode)).size).toBe(all.length);
    expect(new Set(all.map(rejectionReason)).size).toBe(all.length);
    expect(all.every((rejection) => isRejectionCode(rejectionCode(rejection)))).toBe(true);
    expect(isRejectionCode("DT_KV_OPTIONS")).toBe(false);
  });

  it("is sent as its unsigned number", () => {
    for (const rejection of Object.values(Rejection)) {
      expect(rejectionFromWire(-rejection)).toBe(rejection);
    }
    expect(() => rejectionFromWire(0)).toThrow(RangeError);
    expect(() => rejectionFromWire(99)).toThrow(RangeError);
  });
});
