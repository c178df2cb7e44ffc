import type { StoredValues } from "@dt/kv";
import { canonicalOf, propertyOf } from "@dt/kv/internal";
import { ON_PROFILE } from "../../documents/spring/spring-order.ts";
import type { Document } from "./document.ts";
import { propertiesOf } from "./flat-formats.ts";

/** A number that YAML reads as a float. */
const FLOAT = /^[-+]?[\d_]*(?:\.[\d_]*(?:e[-+]?\d+)?|e[-+]?\d+)$/iu;

/**
 * Writes the properties of one source as Spring's server does. A float keeps its decimal point, so that Java prints `1.0` as `1.0`.
 * Spring Boot keeps the sources that it got for the default profile, unless their `condition` does not match the active ones.
 */
export async function writeSpring(
  document: Document,
  values: StoredValues,
  condition: string | undefined,
): Promise<string> {
  const floats = new Set(
    [...values]
      .filter(([, value]) => canonicalOf(value) !== undefined && FLOAT.test(String(value)))
      .map(([key]) => propertyOf(key)),
  );
  const properties = new Map(await propertiesOf(document, true));
  if (condition !== undefined) {
    properties.set(ON_PROFILE, condition);
  }
  const members = Array.from(properties, ([name, value]) => {
    const json = JSON.stringify(value);
    return `${JSON.stringify(name)}:${json}${floats.has(name) && /^-?\d+$/u.test(json) ? ".0" : ""}`;
  });
  return `{${members.join()}}`;
}
