/** A payload whose content and size depend on its index. */
export function payloadOf(index: number): Buffer {
  return Buffer.alloc(4 + ((index * 37) % 900), `${index};`);
}
