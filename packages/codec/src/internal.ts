// For the other packages of dt. These exports may change in any release.
export {
  checkNames,
  definedFields,
  OptionChecker,
  pickKnown,
  type Remedies,
} from "./options/option-checker.ts";
export * as is from "./options/rules.ts";
export {
  ANY,
  checkFields,
  describeValue,
  FLAG,
  type OptionRules,
  type Rule,
  type Rules,
} from "./options/rules.ts";
export { encodeBytes, encodeNothing, writeBigUint64 } from "./bytes/encoders.ts";
export { checkUnsigned } from "./bytes/uint64.ts";
export { readInt32, writeInt32 } from "./bytes/words.ts";
export { backoffMs } from "./util/backoff.ts";
export { bisect } from "./util/bisect.ts";
export { CodedError } from "./util/coded-error.ts";
export {
  asError,
  errorCodeOf,
  isError,
  messageOf,
  rejectAtCaller,
  settled,
  unlessMissing,
} from "./util/thrown.ts";
export { ignore, isCount, isPromise, isRecord, tryParseJson } from "./util/values.ts";
export { formatAddress, parseAddress, parseAddresses, type HostPort } from "./util/address.ts";
export { describeJsonExcess } from "./util/json-excess.ts";
export { describeJsonError, describeYamlError, parseJson } from "./util/syntax-errors.ts";
export { describeIssue, isStandardSchema, pathOf } from "./util/standard-schema.ts";
export type { SchemaIssue, SchemaResult, StandardSchema } from "./util/standard-schema.ts";
export { decodeJson, encodeJson, rejectInput, validateInput } from "./util/json-values.ts";
export { crc32c } from "./checksum/crc32c.ts";
export { readUint64, writeUint64 } from "./bytes/uint64.ts";
export { readUtf8, utf8Length, writeUtf8 } from "./bytes/utf8.ts";
export { varintLength } from "./bytes/varint.ts";
