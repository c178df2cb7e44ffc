import { findPython, runPython } from "@dt/test-kit";
import { expect, test } from "vitest";
import { startEtcd } from "./start-etcd.ts";
import { startStore } from "./start-store.ts";

/** Prints the result of each call. */
const PROGRAM = `
import sys, threading
import etcd3

host, port = sys.argv[1].split(":")
etcd = etcd3.client(host=host, port=int(port), timeout=60)
tx = etcd.transactions

def plain(found):
    value, about = found
    return value, about and (about.key, about.create_revision, about.mod_revision, about.version)

def tell(*what):
    print(what)

for at in range(5):
    etcd.put(f"/app/{at}", str(at))
tell(plain(etcd.get("/app/1")), plain(etcd.get("none")))
tell([plain(found) for found in etcd.get_prefix("/app/", sort_order="descend", sort_target="mod")])
tell([plain(found) for found in etcd.get_range("/app/1", "/app/3")])
tell(etcd.replace("/app/1", "1", "one"), etcd.replace("/app/1", "1", "two"), etcd.put_if_not_exists("/app/1", "x"))
tell(etcd.transaction(
    compare=[tx.value("/app/1") == "one", tx.version("/app/2") > 0],
    success=[tx.put("/app/1", "three"), tx.get("/app/1")],
    failure=[tx.delete("/app/1")],
)[0])

events, cancel = etcd.watch_prefix("/app/", start_revision=2)
tell([(type(event).__name__, event.key, event.value) for _, event in zip(range(7), events)])
cancel()
try:
    etcd.compact(4)
    events, cancel = etcd.watch("/app/1", start_revision=2)
    next(events)
except etcd3.exceptions.RevisionCompactedError as error:
    tell("compacted", error.compacted_revision)

lease = etcd.lease(60, 77)
etcd.put("/lease", "1", lease=lease)
tell(lease.granted_ttl, list(lease.keys), [reply.TTL for reply in lease.refresh()])
lease.revoke()
tell(plain(etcd.get("/lease")))

first, second = etcd.lock("job", ttl=60), etcd.lock("job", ttl=60)
tell(first.acquire(), first.is_acquired(), second.is_acquired(), first.release(), second.acquire(), second.release())
tell(etcd.delete("/app/0"), etcd.delete("/app/0"), etcd.delete_prefix("/").deleted)
try:
    etcd.get("/app/1", revision=10000)
except Exception as error:
    tell(type(error).__name__)
tell([alarm for alarm in etcd.list_alarms()], len(list(etcd.members)), etcd.status().version[0])
`;

test("the Python client gets the same results as from etcd", async (context) => {
  const python = await findPython("etcd3");
  if (python === null) {
    context.skip("needs etcd3 of Python");
    return;
  }
  const etcd = await startEtcd(context);
  const addresses = await startStore();
  const seen: string[][] = [];
  for (const address of [addresses[0] ?? "", etcd]) {
    const lines: string[] = [];
    await runPython(python, PROGRAM, [address], async (line) => void lines.push(line));
    seen.push(lines);
  }
  const [mine = [], theirs] = seen;
  expect(mine.length).toBeGreaterThan(10);
  expect(mine).toEqual(theirs);
});
