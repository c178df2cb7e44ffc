import { RpcClient, RpcServer, makeScramSecret, parseScramSecret, scramAuth } from "@dt/rpc";
import { expect, it, onTestFinished } from "vitest";
import { endsInSpace, passwordLogin } from "./password-login.ts";

it.each([
  ["pw", "pw"],
  ["pw", "pw\r\n\n"],
  ["pw ", "pw \n"],
])("the password %j is found in a file with %j", async (password, file) => {
  const secret = parseScramSecret(await makeScramSecret(password, { iterations: 4096 }));
  const server = new RpcServer({ auth: { mechanisms: [scramAuth(() => secret)] } });
  onTestFinished(() => server.close());
  const address = await server.listen({ host: "127.0.0.1", port: 0 });
  const auth = passwordLogin("node", file);
  await using client = new RpcClient({ address, auth });
  await client.connect();
  expect(endsInSpace(auth)).toBe(password.endsWith(" "));
});
