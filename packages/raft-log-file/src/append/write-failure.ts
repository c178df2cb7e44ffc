import { isOutOfFiles, isOutOfSpace, LogError } from "../log-error.ts";

/** Nothing was stored, and the write can be retried. */
export function noSpace(file: string, cause: Error): LogError {
  const lacks = isOutOfFiles(cause) || isOutOfFiles(cause.cause) ? { lacks: "files" as const } : {};
  return new LogError({ code: "DT_LOG_NO_SPACE", file, ...lacks }, { cause });
}

/** The contents of the file are unknown. */
export function poisoned(file: string, operation: string, cause: unknown): LogError {
  return new LogError({ code: "DT_LOG_POISONED", file, operation }, { cause });
}

/** Classifies a failure that needs no cleanup when the disk is full. */
export function writeFailure(file: string, operation: string, cause: Error): LogError {
  return isOutOfSpace(cause) ? noSpace(file, cause) : poisoned(file, operation, cause);
}
