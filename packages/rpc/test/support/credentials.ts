import {
  RpcClient,
  makeScramSecret,
  parseScramSecret,
  scramAuth,
  scramCredentials,
  tokenAuth,
  tokenCredentials,
  tokenDigest,
  type Address,
  type ClientCredentials,
  type RpcError,
} from "../../src/index.ts";
import { failureOf } from "./failure.ts";

export const ALICE = parseScramSecret(await makeScramSecret("wonderland", { iterations: 4096 }));
export const scram = scramAuth((name) => (name === "alice" ? ALICE : null), {
  decoyIterations: 4096,
});
export const alice = scramCredentials("alice", "wonderland");
export const tokens = tokenAuth([
  { name: "ci", sha256: tokenDigest("t0ken") },
  { name: "bob", sha256: tokenDigest("other") },
]);
export const ci = tokenCredentials("t0ken", { allowPlaintext: true });

/** The error with which the client fails to connect. */
export async function rejectionOf(address: Address, auth?: ClientCredentials): Promise<RpcError> {
  const client = new RpcClient({ address, ...(auth === undefined ? {} : { auth }) });
  const error = await failureOf(client.connect());
  await client.close();
  return error;
}
