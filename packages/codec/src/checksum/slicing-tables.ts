/** Builds the slicing-by-16 tables in one array. Table n advances a byte through n further zero bytes. */
export function slicingTables(polynomial: number): Int32Array {
  const all = new Int32Array(16 * 256);
  for (let byte = 0; byte < 256; byte++) {
    let crc = byte;
    for (let bit = 0; bit < 8; bit++) {
      crc = (crc & 1) === 0 ? crc >>> 1 : (crc >>> 1) ^ polynomial;
    }
    all[byte] = crc;
  }
  for (let at = 256; at < all.length; at++) {
    const before = all[at - 256] as number;
    all[at] = (all[before & 255] as number) ^ (before >>> 8);
  }
  return all;
}
