import { expect, test, vi } from "vitest";
import { forgetAbort, listenForAbort } from "./abort-listeners.ts";

test("many listeners of a signal share one event listener, and each is called once", () => {
  const { signal, adding, abort } = watched();
  const heard: number[] = [];
  const listeners = Array.from({ length: 1000 }, (_, i) => () => void heard.push(i));
  for (const listener of listeners) {
    listenForAbort(signal, listener);
    listenForAbort(signal, listener);
  }
  expect(adding).toHaveBeenCalledTimes(1);
  forgetAbort(signal, listeners[500] as () => void);
  abort();
  abort();
  expect(heard).toEqual(Array.from({ length: 1000 }, (_, i) => i).filter((i) => i !== 500));
});

test("removes the event listener with the last listener, and accepts new ones", () => {
  const { signal, adding, removing, abort } = watched();
  const heard: AbortSignal[] = [];
  const listener = (by: AbortSignal): void => void heard.push(by);
  listenForAbort(signal, listener);
  forgetAbort(signal, listener);
  forgetAbort(signal, listener);
  expect(adding).toHaveBeenCalledTimes(1);
  expect(removing).toHaveBeenCalledTimes(1);
  listenForAbort(signal, listener);
  abort();
  expect(heard).toEqual([signal]);
});

test("a listener that is removed by an earlier listener is not called", () => {
  const { signal, abort } = watched();
  const heard: string[] = [];
  const second = (): void => void heard.push("second");
  listenForAbort(signal, () => {
    heard.push("first");
    forgetAbort(signal, second);
  });
  listenForAbort(signal, second);
  abort();
  expect(heard).toEqual(["first"]);
});

/** A signal with spies on its listener methods. */
function watched() {
  const controller = new AbortController();
  const { signal } = controller;
  const adding = vi.spyOn(signal, "addEventListener");
  const removing = vi.spyOn(signal, "removeEventListener");
  return { signal, adding, removing, abort: () => controller.abort() };
}
