import { describe, expect, test } from "vitest";
import { Socket } from "node:net";
import { AuthFailure, type ServerExchange, type ServerStep } from "./mechanism.ts";
import { scramCredentials } from "./scram-client.ts";
import { clientKeyOf, saltPassword, sign, storedKeyOf, xor } from "./scram-keys.ts";
import { makeScramSecret, parseScramSecret, type ScramSecret } from "./scram-secret.ts";
import { scramAuth } from "./scram-server.ts";

/** The example of RFC 7677, section 3. */
const RFC = {
  user: "user",
  password: "pencil",
  clientNonce: "rOprNGfwEbeRWgbNEkqO",
  serverNonce: "%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0",
  salt: Buffer.from("W22ZaJ0SNY7soEsUEjb6gQ==", "base64"),
  clientFirst: "n,,n=user,r=rOprNGfwEbeRWgbNEkqO",
  serverFirst:
    "r=rOprNGfwEbeRWgbNEkqO%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0,s=W22ZaJ0SNY7soEsUEjb6gQ==,i=4096",
  clientFinal:
    "c=biws,r=rOprNGfwEbeRWgbNEkqO%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0," +
    "p=dHzbZapWIk4jUhN+Ute9ytag9zjfMHgsqmmiz7AndVQ=",
  serverFinal: "v=6rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4=",
};

const context = { socket: new Socket() };
const secret = parse(await makeScramSecret(RFC.password, { iterations: 4096, salt: RFC.salt }));

function parse(text: string): ScramSecret {
  const parsed = parseScramSecret(text);
  if (parsed === null) {
    throw new Error("no secret");
  }
  return parsed;
}

function exchange(serverNonce = RFC.serverNonce): ServerExchange {
  const users = (name: string) => (name === RFC.user ? secret : null);
  return scramAuth(users, { random: () => serverNonce, decoyIterations: 4096 }).start(context);
}

async function say(to: ServerExchange, text: string): Promise<string> {
  const step: ServerStep = await to.step(Buffer.from(text));
  return step.kind === "reject" ? "rejected" : Buffer.from(step.data).toString();
}

describe("SCRAM-SHA-256", () => {
  test("the server matches the RFC's example", async () => {
    const server = exchange();
    expect(await say(server, RFC.clientFirst)).toBe(RFC.serverFirst);
    expect(await server.step(Buffer.from(RFC.clientFinal))).toEqual({
      kind: "accept",
      identity: { kind: "scram", name: "user" },
      data: Buffer.from(RFC.serverFinal),
    });
  });

  test("accepts a final message that contains the client nonce twice", async () => {
    const server = exchange();
    await say(server, RFC.clientFirst);
    const withoutProof = `c=biws,r=${RFC.clientNonce}${RFC.clientNonce}${RFC.serverNonce}`;
    const authMessage = `n=user,r=${RFC.clientNonce},${RFC.serverFirst},${withoutProof}`;
    const clientKey = clientKeyOf(await saltPassword(RFC.password, RFC.salt, 4096));
    const proof = xor(clientKey, sign(storedKeyOf(clientKey), authMessage)).toString("base64");
    expect(await say(server, `${withoutProof},p=${proof}`)).toMatch(/^v=/u);
  });

  test("the client matches the RFC's example", async () => {
    const random = () => RFC.clientNonce;
    const client = scramCredentials(RFC.user, RFC.password, { random }).start();
    expect(Buffer.from(client.first()).toString()).toBe(RFC.clientFirst);
    const response = await client.step(Buffer.from(RFC.serverFirst));
    expect(Buffer.from(response).toString()).toBe(RFC.clientFinal);
    expect(() => client.finish(Buffer.from(RFC.serverFinal))).not.toThrow();
  });

  test("rejects a replayed exchange", async () => {
    const server = exchange("another");
    await say(server, RFC.clientFirst);
    expect(await say(server, RFC.clientFinal)).toBe("rejected");
  });

  test("allows only one proof per exchange", async () => {
    const server = exchange();
    await say(server, RFC.clientFirst);
    expect(await say(server, RFC.clientFinal.replace("dHzb", "AAAA"))).toBe("rejected");
    expect(await say(server, RFC.clientFinal)).toBe("rejected");
  });

  test("returns a stable salt for an unknown user, as for a known one", async () => {
    const mechanism = scramAuth(() => null, { random: () => "x", decoyIterations: 4096 });
    const first = "n,,n=nobody,r=abc";
    const shown = await say(mechanism.start(context), first);
    expect(shown).toMatch(/^r=abcx,s=[A-Za-z0-9+/]{22}==,i=4096$/u);
    expect(await say(mechanism.start(context), first)).toBe(shown);
    expect(await say(mechanism.start(context), "n,,n=other,r=abc")).not.toBe(shown);
  });

  test("accepts an authorization identity that equals the user", async () => {
    const first = RFC.clientFirst.replace("n,,", "n,a=user,");
    expect(await say(exchange(), first)).toBe(RFC.serverFirst);
  });

  test.each([
    ["nothing", ""],
    ["bytes", "\u0000\uffff"],
    ["channel binding", "p=tls-unique,,n=user,r=abc"],
    ["an unknown mandatory extension", "n,,m=x,n=user,r=abc"],
    ["a different authorization identity", "n,a=root,n=user,r=abc"],
    ["no nonce", "n,,n=user,r="],
    ["a nonce with spaces", "n,,n=user,r=a b"],
    ["no name", "n,,n=,r=abc"],
    ["a name with a bad escape", "n,,n=us=3Der=2,r=abc"],
    ["a name with a control character", "n,,n=us\u0007er,r=abc"],
    ["the proof first", RFC.clientFinal],
    ["too many bytes", `n,,n=${"u".repeat(5000)},r=abc`],
  ])("rejects a first message with %s", async (_name, text) => {
    expect(await say(exchange(), text)).toBe("rejected");
  });

  test.each([
    ["the first message again", RFC.clientFirst],
    ["another nonce", RFC.clientFinal.replace("r=rOpr", "r=rOps")],
    ["another channel", RFC.clientFinal.replace("biws", "eSws")],
    ["a proof that is not base64", RFC.clientFinal.replace("p=dHzb", "p=d*zb")],
    ["a proof of the wrong length", RFC.clientFinal.replace(/p=.*/u, "p=AAAA")],
    ["no proof", RFC.clientFinal.replace(/,p=.*/u, "")],
    ["an extension that changes the signed message", RFC.clientFinal.replace(",p=", ",x=1,p=")],
  ])("rejects a final message with %s", async (_name, text) => {
    const server = exchange();
    await say(server, RFC.clientFirst);
    expect(await say(server, text)).toBe("rejected");
  });

  test.each([
    ["a malformed message", "hello"],
    ["a nonce of another client", RFC.serverFirst.replace("r=rOpr", "r=xOpr")],
    ["no server nonce", RFC.serverFirst.replace(RFC.serverNonce, "")],
    ["too few iterations", RFC.serverFirst.replace("4096", "4095")],
    ["too many iterations", RFC.serverFirst.replace("4096", "1000001")],
    ["no salt", RFC.serverFirst.replace(/s=[^,]*/u, "s=")],
    ["a mandatory extension", `m=x,${RFC.serverFirst}`],
  ])("aborts on a challenge with %s", async (_name, text) => {
    const random = () => RFC.clientNonce;
    const client = scramCredentials(RFC.user, RFC.password, { random }).start();
    await expect(client.step(Buffer.from(text))).rejects.toThrow(AuthFailure);
  });

  test.each([
    ["a wrong signature", RFC.serverFinal.replace("6rri", "7rri")],
    ["a short signature", "v=AAAA"],
    ["an error", "e=other-error"],
    ["nothing", ""],
  ])("aborts if the server's final message is %s", async (_name, text) => {
    const random = () => RFC.clientNonce;
    const client = scramCredentials(RFC.user, RFC.password, { random }).start();
    await client.step(Buffer.from(RFC.serverFirst));
    expect(() => client.finish(Buffer.from(text))).toThrow(AuthFailure);
  });

  test("aborts if the server accepts without a challenge, or sends two challenges", async () => {
    const random = () => RFC.clientNonce;
    const client = scramCredentials(RFC.user, RFC.password, { random }).start();
    expect(() => client.finish(Buffer.from(RFC.serverFinal))).toThrow(AuthFailure);
    await client.step(Buffer.from(RFC.serverFirst));
    await expect(client.step(Buffer.from(RFC.serverFirst))).rejects.toThrow(AuthFailure);
  });

  test("supports names with commas, equal signs and non-Latin scripts", async () => {
    const name = "a=b,c=2C ⓷ 한";
    const seen: string[] = [];
    const users = (asked: string) => {
      seen.push(asked);
      return Promise.resolve(secret);
    };
    const server = scramAuth(users).start(context);
    const client = scramCredentials(name, RFC.password).start();
    const challenge = await say(server, Buffer.from(client.first()).toString());
    const response = await client.step(Buffer.from(challenge));
    const last = await say(server, Buffer.from(response).toString());
    expect(() => client.finish(Buffer.from(last))).not.toThrow();
    expect(seen).toEqual([name.normalize("NFKC")]);
  });
});

describe("the stored form of a password", () => {
  test("can be parsed, and differs each time for the same password", async () => {
    const [one, other] = await Promise.all([makeScramSecret("x"), makeScramSecret("x")]);
    expect(one).not.toBe(other);
    expect(parse(one).iterations).toBe(15_000);
    expect(parse(one).salt).toHaveLength(16);
  });

  test.each(["", "\u0000", "a\u0007"])(
    "cannot be created for the password %j",
    async (password) => {
      await expect(makeScramSecret(password)).rejects.toThrow(RangeError);
    },
  );

  test("cannot be created with too few iterations", async () => {
    await expect(makeScramSecret("x", { iterations: 1000 })).rejects.toThrow(RangeError);
  });

  test.each([
    "",
    "SCRAM-SHA-1$4096:W22ZaJ0SNY7soEsUEjb6gQ==$AAAA:AAAA",
    "SCRAM-SHA-256$4096:W22ZaJ0SNY7soEsUEjb6gQ==$AAAA:AAAA",
    "SCRAM-SHA-256$1:W22ZaJ0SNY7soEsUEjb6gQ==$AAAA:AAAA",
  ])("cannot be parsed from %j", (text) => {
    expect(parseScramSecret(text)).toBeNull();
  });
});
