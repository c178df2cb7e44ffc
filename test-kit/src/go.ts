import { tmpdir } from "node:os";
import { join } from "node:path";

/** The environment for compiling Go programs against Debian's libraries. Tests that use it share their compiled libraries. */
export const GO_ENV = {
  GOPATH: "/usr/share/gocode",
  GOCACHE: process.env["GOCACHE"] ?? join(tmpdir(), "dt-go-cache"),
  GO111MODULE: "off",
  CGO_ENABLED: "0",
} as const;
