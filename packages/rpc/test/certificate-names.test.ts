import { X509Certificate } from "node:crypto";
import { expect, test } from "vitest";
import { certificateAuth, certificateCredentials } from "../src/index.ts";
import { Authority } from "./support/certificates.ts";
import { startClient, startServer } from "./support/pair.ts";

const authority = await Authority.create("ours");
const CA = { ca: authority.cert };

test.each([
  ["Doe\\, John", "Doe, John"],
  ["Zoë \\<z@example\\>", "Zoë <z@example>"],
])("a certificate with the subject CN=%s has the identity %s", async (written, name) => {
  const certificate = await authority.issue(written);
  expect(new X509Certificate(certificate.cert).subject).toBe(`CN=${written}`);
  const { server, address } = await startServer({
    tls: { ...(await authority.issue("server")), ...CA, clientCertificate: "required" },
    auth: { mechanisms: [certificateAuth()] },
  });
  await startClient({ address, tls: { ...CA, ...certificate }, auth: certificateCredentials() });
  const [connection] = server.connections;
  expect(connection?.peer.identity).toEqual({ kind: "mtls", name });
});
