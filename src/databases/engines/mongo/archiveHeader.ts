// A header is a flat document. Its encoding follows bsonspec.org/spec.html.

/** The fields of a header in an archive of mongodump. */
export interface ArchiveHeader {
  /** Empty for the oplog. */
  database: string;
  collection: string;
  /** In a definition: the options and indexes, as JSON. */
  metadata: string | undefined;
  /** In a definition. */
  isView: boolean;
  /** Whether this is the last block of its collection. */
  isLast: boolean;
  /** In the last block: the checksum of the collection's documents, in hexadecimal. */
  checksum: string | undefined;
}

const TYPES = { double: 1, string: 2, boolean: 8, null: 10, int32: 16, int64: 18 };
const FIXED_SIZES = new Map([
  [TYPES.double, 8],
  [TYPES.boolean, 1],
  [TYPES.null, 0],
  [TYPES.int32, 4],
  [TYPES.int64, 8],
]);
const TRUE = 1;

/** @param body the document without its length */
export function parseHeader(body: Buffer): ArchiveHeader {
  const values = valuesOf(body);
  // A string is its length in four bytes, its text, and a NUL.
  const text = (name: string) => values.get(name)?.subarray(4, -1).toString();
  return {
    database: text('db') ?? '',
    collection: text('collection') ?? '',
    metadata: text('metadata'),
    isView: text('type') === 'view',
    isLast: values.get('EOF')?.[0] === TRUE,
    checksum: values.get('CRC')?.toString('hex'),
  };
}

/** Each field is a type in one byte, a name that ends with a NUL, and a value. Stops at a field that it can't measure. */
function valuesOf(body: Buffer): Map<string, Buffer> {
  const values = new Map<string, Buffer>();
  let at = 0;
  while (at < body.length) {
    const nameEnd = body.indexOf(0, at);
    const start = nameEnd + 1;
    const size = valueSize(body.readUInt8(at), body, start);
    if (nameEnd < 0 || size === undefined) break;
    values.set(body.toString('utf8', at + 1, nameEnd), body.subarray(start, start + size));
    at = start + size;
  }
  return values;
}

function valueSize(type: number, body: Buffer, start: number): number | undefined {
  if (type !== TYPES.string) return FIXED_SIZES.get(type);
  return start + 4 <= body.length ? 4 + body.readUInt32LE(start) : undefined;
}
