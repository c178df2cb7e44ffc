import { CodecError } from "@dt/codec";
import {
  decodeJson,
  encodeJson,
  is,
  isPromise,
  isStandardSchema,
  type StandardSchema,
  validateInput,
} from "@dt/codec/internal";
import { checker } from "../util/option-check.ts";
import type { RequestRejectionCode } from "../wire/response-code.ts";
import { Status } from "../wire/status.ts";
import type { UnaryFunction } from "./served-unary.ts";
import type { MethodDefinition } from "./service-definition.ts";
import { ServiceError } from "./service-error.ts";
import { TextCodec } from "./typed-message.ts";

interface JsonType<Sent, Received> {
  readonly jsonSchema: StandardSchema<Sent, Received> | null;
  encode(message: Sent): { finish(): Uint8Array };
  decode(bytes: Uint8Array): Received;
}

/** A method of a `jsonService`. The caller sends `Input`, and the handler receives what the schema makes of it. */
export interface JsonMethod<
  Input,
  Validated,
  Output,
  Sends extends boolean,
  Receives extends boolean,
> {
  readonly name: string;
  readonly requestType: JsonType<Input, Validated>;
  readonly requestStream: Sends;
  readonly responseType: JsonType<Output, Output>;
  readonly responseStream: Receives;
  /** Sets the type of the response. */
  returns<T>(): JsonMethod<Input, Validated, T, Sends, Receives>;
}

interface MethodBuilder<Sends extends boolean, Receives extends boolean> {
  /** Without a schema, the server does not check the input. */
  <Input = void, Output = void>(): NoInfer<JsonMethod<Input, Input, Output, Sends, Receives>>;
  /** The server validates each input with this Standard Schema, such as one of zod, valibot or ArkType. */
  <Input, Validated>(
    schema: StandardSchema<Input, Validated>,
  ): JsonMethod<Input, Validated, void, Sends, Receives>;
}

class Captured {
  readonly text: string;

  constructor(text: string) {
    this.text = text;
  }
}

class JsonCodec extends TextCodec {
  readonly jsonSchema: StandardSchema | null;

  constructor(subject: string, schema: StandardSchema | null) {
    super(read, (message) =>
      message instanceof Captured ? message.text : encodeJson(message, subject, TypeError),
    );
    this.jsonSchema = schema;
  }
}

/** Encodes a JSON request now, because the caller may change it before it is sent. */
export function captured(codec: unknown, message: unknown): unknown {
  try {
    return codec instanceof JsonCodec ? new Captured(codec.toText(message)) : message;
  } catch {
    // The call fails with this error when it is sent.
    return message;
  }
}

function read(body: Buffer, start: number, end: number): unknown {
  try {
    return decodeJson(body, start, end);
  } catch (cause) {
    throw new CodecError(
      { code: "DT_CODEC_MESSAGE", reason: "invalid JSON", offset: 0 },
      { cause },
    );
  }
}

const SCHEMA = is.optional(is.matching("a Standard Schema", isStandardSchema));

function builder<Sends extends boolean, Receives extends boolean>(
  requestStream: Sends,
  responseStream: Receives,
): MethodBuilder<Sends, Receives> {
  return (schema?: StandardSchema) => {
    checker.check({ schema }, { schema: SCHEMA });
    const method = {
      name: "",
      requestType: new JsonCodec("the input", schema ?? null),
      requestStream,
      responseType: new JsonCodec("the result", null),
      responseStream,
      returns: (): unknown => method,
    };
    return method as never;
  };
}

/** A method with one request and one response, as in `unary<string, number>()` or `unary(schema).returns<number>()`. */
export const unary: MethodBuilder<false, false> = builder(false, false);
/** A method with one request and a stream of responses. */
export const serverStream: MethodBuilder<false, true> = builder(false, true);
/** A method with a stream of requests and one response. */
export const clientStream: MethodBuilder<true, false> = builder(true, false);
/** A method with a stream in each direction. */
export const bidiStream: MethodBuilder<true, true> = builder(true, true);

/**
 * Defines a service for `addService` and `createClient` without a .proto file. Messages are JSON. A value that JSON would change,
 * such as a `Date` or a `Map`, fails the call. The names of the service and its methods identify them in requests.
 */
export function jsonService<M extends Readonly<Record<string, MethodDefinition>>>(
  name: string,
  methods: M,
): { readonly name: string; readonly fullName: string; readonly methods: M } {
  checker.check({ name, methods }, { name: is.string, methods: is.object });
  const named = Object.entries(methods).map(([key, method]) => [key, { ...method, name: key }]);
  return { name, fullName: name, methods: Object.fromEntries(named) as M };
}

/** Makes an implementation validate its requests, if the method has a schema. */
export function withValidation(
  { requestType, requestStream }: MethodDefinition,
  run: UnaryFunction,
): UnaryFunction {
  const schema = requestType instanceof JsonCodec ? requestType.jsonSchema : null;
  if (schema === null) {
    return run;
  }
  const code: RequestRejectionCode = requestStream ? "DT_RPC_STREAM_MESSAGE" : "DT_RPC_BAD_REQUEST";
  const toError = (message: string, options?: ErrorOptions): Error =>
    new ServiceError(Status.invalid, code, message, options);
  const validate = (input: unknown): unknown => validateInput(schema, input, toError);
  async function* validateEach(inputs: unknown): AsyncGenerator {
    for await (const input of inputs as AsyncIterable<unknown>) {
      yield validate(input);
    }
  }
  return (input, context) => {
    const valid = requestStream ? validateEach(input) : validate(input);
    return isPromise(valid) ? valid.then((value) => run(value, context)) : run(valid, context);
  };
}
