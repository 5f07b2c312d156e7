/** pg_dump makes up a key for each run, and mysqldump ends with the time. */
const NOISE = /\n(\\(un)?restrict \w{20,100}|-- Dump completed on [\d :-]{1,30})(?=\n)/g;

/** Removes the lines that differ between two dumps of the same data. */
export function withoutDumpNoise(bytes: Buffer): Buffer {
  if (!bytes.includes('restrict ') && !bytes.includes('Dump completed')) return bytes;
  return Buffer.from(bytes.toString('latin1').replace(NOISE, ''), 'latin1');
}
