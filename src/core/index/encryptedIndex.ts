import { createCipheriv, createDecipheriv, createHmac, randomBytes } from 'node:crypto';
import * as z from 'zod';
import { parseJson } from '../util/parseJson';
import { IndexTable } from './table';

/*
 * The file with a cluster's index:
 *
 *   header   one line of JSON
 *   body     AES-256-GCM with the file's key: one line of JSON, then the rows
 *
 * The header has the file's key several times, each encrypted with the secret of one backup. So the index opens only for
 * someone who can open such a backup, and it needs no passphrase or key of its own.
 */

/** Raise it whenever a fingerprint or a rule of coverage changes. A file of another version is made again. */
const VERSION = 6;
const CIPHER = 'aes-256-gcm';
const NONCE_BYTES = 12;
const TAG_BYTES = 16;
const NEWLINE = 0x0a;

const headerSchema = z.object({
  version: z.literal(VERSION),
  /** The IDs of all backups in the index. */
  noted: z.array(z.string()),
  /** The file's key, encrypted for each of these backups. Newest first. */
  keys: z.array(z.object({ id: z.string(), key: z.base64() })),
});
export type IndexHeader = z.infer<typeof headerSchema>;

const ruleSchema = z.object({
  prefix: z.string(),
  depth: z.number(),
  patterns: z.array(z.string()).readonly().optional(),
  except: z.array(z.string()).readonly().optional(),
  isCovered: z.boolean(),
  sharedAs: z.array(z.string()).readonly().optional(),
  server: z
    .object({
      part: z.enum(['files', 'dump']),
      digest: z.string().optional(),
      hasDump: z.boolean(),
    })
    .optional(),
});
const snapshotSchema = z.object({
  id: z.string(),
  repository: z.string(),
  snapshot: z.hash('sha256'),
  path: z.string(),
});
const bodySchema = z.object({
  backups: z.array(
    z.object({
      id: z.string(),
      created: z.iso.datetime({ offset: true }),
      undated: z.literal(true).optional(),
      sha256: z.string(),
      coverage: z.array(ruleSchema).optional(),
      snapshots: z.array(snapshotSchema).optional(),
    }),
  ),
  kinds: z.array(z.string()),
  key: z.base64().length(44),
});

export function encryptIndex(
  table: IndexTable,
  keys: IndexHeader['keys'],
  fileKey: Buffer,
): Buffer {
  const { backups, kinds, rows } = table;
  const header = jsonLine({ version: VERSION, noted: backups.map(({ id }) => id), keys });
  const key = table.key.toString('base64');
  const body = jsonLine({ backups, kinds, key });
  return Buffer.concat([header, ...encrypt(fileKey, [body, rows], header)]);
}

/** Returns undefined if the file is damaged, or of another version. */
export function readIndexHeader(file: Buffer): IndexHeader | undefined {
  return parseLine(headerSchema, file)?.value;
}

/** Returns undefined if the file is damaged, or has another key. */
export function decryptIndex(file: Buffer, fileKey: Buffer): IndexTable | undefined {
  const headerEnd = file.indexOf(NEWLINE) + 1;
  const plain = decrypt(fileKey, file.subarray(headerEnd), file.subarray(0, headerEnd));
  const body = plain && parseLine(bodySchema, plain);
  if (body === undefined) return undefined;
  const { backups, kinds, key } = body.value;
  return new IndexTable(backups, kinds, body.rest, Buffer.from(key, 'base64'));
}

/** Encrypts the file's key with the secret of a backup. */
export function wrapKey(fileKey: Buffer, secret: Uint8Array): string {
  return Buffer.concat(encrypt(wrappingKey(secret), [fileKey])).toString('base64');
}

export function unwrapKey(wrapped: string, secret: Uint8Array): Buffer | undefined {
  return decrypt(wrappingKey(secret), Buffer.from(wrapped, 'base64'));
}

function wrappingKey(secret: Uint8Array): Buffer {
  // This text is part of the file's format.
  return createHmac('sha256', 'cluster-backup notes').update(secret).digest();
}

/** @param header is authenticated, but not encrypted */
function encrypt(key: Buffer, parts: Buffer[], header: Buffer = Buffer.alloc(0)): Buffer[] {
  const nonce = randomBytes(NONCE_BYTES);
  const cipher = createCipheriv(CIPHER, key, nonce).setAAD(header);
  return [nonce, ...parts.map((part) => cipher.update(part)), cipher.final(), cipher.getAuthTag()];
}

function decrypt(key: Buffer, bytes: Buffer, header: Buffer = Buffer.alloc(0)): Buffer | undefined {
  try {
    const nonce = bytes.subarray(0, NONCE_BYTES);
    const decipher = createDecipheriv(CIPHER, key, nonce, { authTagLength: TAG_BYTES });
    decipher.setAAD(header).setAuthTag(bytes.subarray(-TAG_BYTES));
    const plain = decipher.update(bytes.subarray(NONCE_BYTES, -TAG_BYTES));
    decipher.final();
    return plain;
  } catch {
    return undefined;
  }
}

function jsonLine(value: object): Buffer {
  return Buffer.from(`${JSON.stringify(value)}\n`);
}

function parseLine<T>(schema: z.ZodType<T>, bytes: Buffer): { value: T; rest: Buffer } | undefined {
  const end = bytes.indexOf(NEWLINE) + 1;
  const value = parseJson(bytes.toString('utf8', 0, end), schema);
  return value === undefined ? undefined : { value, rest: bytes.subarray(end) };
}
