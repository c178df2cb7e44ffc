// Types that turn a mistake into a compile error. Each is used by an overload that matches only the mistake and returns a `Mistake`.
// A constraint on the ordinary overload would also reject generic code, whose types the compiler cannot examine.

/** What a definition with a mistake returns. It is accepted nowhere, so the compiler shows `Message`. */
export interface Mistake<Message extends string> {
  readonly mistake: Message;
}

type IsUnknown<T> = unknown extends T ? true : false;

type NeverJson =
  | bigint
  | symbol
  | Date
  | RegExp
  | ReadonlyMap<unknown, unknown>
  | ReadonlySet<unknown>
  | ArrayBufferView
  | PromiseLike<unknown>
  | ((...args: never[]) => unknown);

/** True if no value of this type is JSON, apart from `Ignored`. The first four levels are examined. */
type IsNotJson<T, Ignored, Depth extends unknown[] = []> =
  IsUnknown<T> extends true
    ? false
    : [NonNullable<T>] extends [never]
      ? false
      : false extends IsMemberNotJson<Exclude<T, Ignored>, Ignored, Depth>
        ? false
        : true;

type IsMemberNotJson<T, Ignored, Depth extends unknown[]> = T extends
  | string
  | number
  | boolean
  | null
  | undefined
  ? false
  : T extends NeverJson
    ? true
    : true extends IsTooDeep<Depth> | MayStayEmpty<T, Ignored>
      ? false
      : T extends readonly (infer Item)[]
        ? IsNotJson<Item, Ignored, [...Depth, 0]>
        : true extends { [Key in keyof T]: IsPropertyNotJson<T, Key, Ignored, Depth> }[keyof T]
          ? true
          : false;

type IsTooDeep<Depth extends unknown[]> = Depth["length"] extends 4 ? true : false;

/** An empty array or record is JSON, whatever the type of its items. It is ignored where null is. */
type MayStayEmpty<T, Ignored> = null extends Ignored
  ? false
  : (T extends readonly unknown[] ? [] : Record<never, never>) extends T
    ? true
    : false;

/** An optional property may always be absent. */
type IsPropertyNotJson<
  T,
  Key extends keyof T,
  Ignored,
  Depth extends unknown[],
> = Key extends symbol
  ? false
  : undefined extends T[Key]
    ? false
    : IsNotJson<T[Key], Ignored, [...Depth, 0]>;

/** `unknown` if a method with this result fails for every value but `Ignored`, and `never` otherwise. */
export type IfNotJson<Result, Ignored> = IsNotJson<Result, Ignored> extends true ? unknown : never;

/** The fields of an input. An input of unknown type may have any. */
type FieldsOf<Input> =
  IsUnknown<Input> extends true ? string : Input extends object ? keyof Input : never;

/** `unknown` if some inputs are objects and none has the field `Key`, and `never` otherwise. */
export type IfNoField<Key extends string, Inputs> = string extends Key
  ? never
  : [FieldsOf<Inputs>] extends [never]
    ? never
    : [Extract<Key, FieldsOf<Inputs> | `${FieldsOf<Inputs> & number}`>] extends [never]
      ? unknown
      : never;
