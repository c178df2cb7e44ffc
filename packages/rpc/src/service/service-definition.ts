/** A MessageCodec of @dt/codec for any message type. */
interface AnyMessageCodec {
  encode(message: never): { finish(): Uint8Array };
  decode(bytes: Uint8Array): unknown;
}

/** One method of a service, as ts-proto generates it with `outputServices=generic-definitions`. */
export interface MethodDefinition {
  /** The name in the .proto file. */
  readonly name: string;
  readonly requestType: AnyMessageCodec;
  readonly requestStream: boolean;
  readonly responseType: AnyMessageCodec;
  readonly responseStream: boolean;
}

/** A service of a .proto file, or from `jsonService`. The keys of `methods` are the TypeScript method names. */
export interface ServiceDefinition {
  readonly name: string;
  /** The name with its package, such as "examples.chat.Chat". */
  readonly fullName: string;
  readonly methods: Readonly<Record<string, MethodDefinition>>;
}

type MessageOf<Codec> = Codec extends { decode(...input: never): infer T } ? T : never;

/** The request message type of a method. */
export type RequestOf<M extends MethodDefinition> = MessageOf<M["requestType"]>;
/** What a caller sends. It differs from the request if a schema has defaults or transforms. */
export type InputOf<M extends MethodDefinition> = M extends { returns: unknown }
  ? Parameters<M["requestType"]["encode"]>[0]
  : RequestOf<M>;
/** The response message type of a method. */
export type ResponseOf<M extends MethodDefinition> = MessageOf<M["responseType"]>;

/** The keys of a service's methods. */
export type MethodKey<D extends ServiceDefinition> = keyof D["methods"] & string;
