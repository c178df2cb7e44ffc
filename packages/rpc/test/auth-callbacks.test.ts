import {
  certificateAuth,
  certificateCredentials,
  scramAuth,
  type ClientCredentials,
  type ClientExchange,
  type ServerMechanism,
} from "../src/index.ts";
import { Authority } from "./support/certificates.ts";
import { ALICE, alice, ci, tokens } from "./support/credentials.ts";
import { outcome, testFunctions, type Fn, type Row } from "./support/own-functions.ts";

const startTokens: Fn = (context) => tokens.start(context);

/** A row for a callback of the client's credentials. */
function credentialsRow(hook: "start" | keyof ClientExchange, right: Fn): Row {
  return {
    name: `ClientCredentials ${hook}`,
    async: "ok",
    thrown: "DT_RPC_UNAUTHENTICATED",
    nonsense: hook === "finish" ? "ok" : "DT_RPC_UNAUTHENTICATED",
    right,
    counter: "callbackErrors",
    countsNonsense: hook !== "finish",
    async run(fn, start) {
      const exchange = { ...ci.start(), ...(hook === "start" ? {} : { [hook]: fn }) };
      const auth = { ...ci, start: hook === "start" ? fn : () => exchange };
      const challenging: ServerMechanism = {
        name: ci.name,
        start() {
          let steps = 0;
          return {
            step(data) {
              steps++;
              return steps === 1
                ? { kind: "challenge", data }
                : { kind: "accept", identity: { kind: "own", name: "x" }, data };
            },
          };
        },
      };
      const mechanism = hook === "step" ? challenging : tokens;
      const { client } = await start({
        connects: false,
        serverOptions: { auth: { mechanisms: [mechanism] } },
        clientOptions: { auth: auth as ClientCredentials },
      });
      return outcome(client.connect());
    },
  };
}

/** A row for a callback of the server's authentication mechanism. */
function mechanismRow(name: string, right: Fn, mechanismOf: (fn: Fn) => ServerMechanism): Row {
  return {
    name,
    async: "ok",
    thrown: "DT_RPC_REFUSED DT_RPC_UNAUTHENTICATED",
    nonsense: "DT_RPC_REFUSED DT_RPC_UNAUTHENTICATED",
    right,
    counter: "callbackErrors",
    countsNonsense: true,
    async run(fn, start) {
      const mechanism = mechanismOf(fn);
      const isScram = mechanism.name.startsWith("SCRAM");
      const { client } = await start({
        connects: false,
        serverOptions: { auth: { mechanisms: [mechanism] } },
        clientOptions: { auth: isScram ? alice : ci },
      });
      return outcome(client.connect());
    },
  };
}

const authority = await Authority.create("ours");
const holder = await authority.issue("alice");

testFunctions([
  credentialsRow("start", () => ci.start()),
  credentialsRow("first", () => Buffer.from("t0ken")),
  credentialsRow("step", () => Buffer.from("a response")),
  credentialsRow("finish", () => {}),
  mechanismRow("ServerMechanism.start", startTokens, (fn) => ({ ...tokens, start: fn })),
  mechanismRow(
    "ServerExchange.step",
    (data) => startTokens().step(data),
    (fn) => ({ ...tokens, start: () => ({ step: fn }) }),
  ),
  {
    ...mechanismRow("users of scramAuth", () => ALICE, scramAuth),
  },
  {
    ...mechanismRow(
      "nameOf of certificateAuth",
      () => "alice",
      (fn) => certificateAuth({ nameOf: fn }),
    ),
    async run(fn, start) {
      const { client } = await start({
        connects: false,
        serverOptions: {
          auth: { mechanisms: [certificateAuth({ nameOf: fn })] },
          tls: { ...holder, ca: authority.cert, clientCertificate: "required" },
        },
        clientOptions: {
          auth: certificateCredentials(),
          tls: { ...holder, ca: authority.cert },
        },
      });
      return outcome(client.connect());
    },
  },
]);
