/* A hold is a validator, as read.script.js describes. A saved collection must have its own options instead. */
import * as z from 'zod';
import { STAGING } from './mongoDatabase';

const MAGIC_BYTES = 4;
const METADATA_FIELD = Buffer.from('\x02metadata\0', 'latin1');
const JSON_STRING = /"(?:[^"\\]|\\.)*"/g;

/** Each string has a prefix while it is parsed, because JavaScript would sort the keys of an index that are numbers. */
const heldSchema = z.object({
  _options: z.object({
    _validator: z.object({
      _$comment: z.string().startsWith(`_${STAGING}`),
      _$or: z.array(z.unknown()),
    }),
  }),
});
const definitionSchema = z.looseObject({ _options: z.looseObject({}) });

/** @param metadata the options and indexes of a collection, as JSON */
export function withoutHold(metadata: string): string {
  if (!metadata.includes(STAGING)) return metadata;
  const parsed: unknown = JSON.parse(metadata.replace(JSON_STRING, (text) => `"_${text.slice(1)}`));
  const hold = heldSchema.safeParse(parsed).data?._options._validator;
  if (hold === undefined) return metadata;
  const [, hasValidator, level, action] = hold._$comment.split(' ');
  const definition = definitionSchema.parse(parsed);
  Object.assign(definition._options, {
    _validator: hasValidator ? hold._$or[0] : undefined,
    _validationLevel: level ? `_${level}` : undefined,
    _validationAction: action ? `_${action}` : undefined,
  });
  return JSON.stringify(definition).replace(JSON_STRING, (text) => `"${text.slice(2)}`);
}

function int32(value: number): Buffer {
  const bytes = Buffer.alloc(4);
  bytes.writeInt32LE(value);
  return bytes;
}

/** @param header a BSON document from the beginning of an archive */
function headerWithoutHold(header: Buffer): Buffer {
  const field = header.indexOf(METADATA_FIELD);
  if (field < 0) return header;
  const start = field + METADATA_FIELD.length;
  const end = start + 4 + header.readInt32LE(start);
  const metadata = Buffer.from(`${withoutHold(header.toString('utf8', start + 4, end - 1))}\0`);
  const fields = [
    header.subarray(4, start),
    int32(metadata.length),
    metadata,
    header.subarray(end),
  ];
  const body = Buffer.concat(fields);
  return Buffer.concat([int32(4 + body.length), body]);
}

/** Changes the headers with which an archive of mongodump begins. No checksum covers them. */
export async function* withoutHolds(archive: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
  let pending: Buffer = Buffer.alloc(0);
  let part: 'magic' | 'headers' | 'documents' = 'magic';
  for await (const chunk of archive) {
    pending = pending.length > 0 ? Buffer.concat([pending, chunk]) : chunk;
    while (pending.length >= 4 && part !== 'documents') {
      const length = part === 'magic' ? MAGIC_BYTES : pending.readInt32LE();
      if (length > pending.length) break;
      // The headers end with -1.
      if (length < MAGIC_BYTES) {
        part = 'documents';
        break;
      }
      yield headerWithoutHold(pending.subarray(0, length));
      pending = pending.subarray(length);
      part = 'headers';
    }
    if (part !== 'documents') continue;
    yield pending;
    pending = Buffer.alloc(0);
  }
  if (pending.length > 0) yield pending;
}
