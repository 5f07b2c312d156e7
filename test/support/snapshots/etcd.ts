import { createHash } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { crc32, deflateRawSync, gunzipSync } from 'node:zlib';
import { fnv1a } from '../../../src/systems/etcd/database/bolt/meta';
import { readKeys } from '../../../src/systems/etcd/database/keyReader';
import { repositoryRoot } from '../../programs/folders';
import { memoryTempFile } from './reading';

/** Saved by etcd 3.5: /app/0 to /app/59, /large, and /gone, which was deleted and compacted away. */
export async function storedEtcdSnapshot(): Promise<Buffer> {
  return gunzipSync(await readFile(join(repositoryRoot, 'test/support/stored/etcd1/3.5.db.gz')));
}

/** Changes both headers. */
export function withPageCount(file: Buffer, count: number): Buffer {
  for (const at of [0, 4096]) {
    file.writeBigUInt64LE(BigInt(count), at + 56);
    file.writeBigUInt64LE(fnv1a(file.subarray(at + 16, at + 72)), at + 72);
  }
  return file;
}

/** Adds free pages that look valid. */
export async function paddedEtcdSnapshot(pages: number): Promise<Buffer> {
  const stored = (await storedEtcdSnapshot()).subarray(0, -32);
  const file = Buffer.concat([stored, Buffer.alloc(pages * 4096, stored)]);
  for (let at = stored.length; at < file.length; at += 4096) file.writeUInt32LE(at / 4096, at);
  withPageCount(file, file.length / 4096);
  return Buffer.concat([file, createHash('sha256').update(file).digest()]);
}

/** In the form of `RunningEtcd.listing`. */
export async function listingOf(bytes: Buffer, chunkBytes = 65_536): Promise<string[]> {
  const chunks = [];
  for (let at = 0; at < bytes.length; at += chunkBytes)
    chunks.push(bytes.subarray(at, at + chunkBytes));
  const lines = [];
  for await (const { key, value, modRevision } of readKeys(Readable.from(chunks), memoryTempFile()))
    lines.push(`${key.toString('base64')} ${value.toString('base64')} ${modRevision}`);
  return lines.sort();
}

/** As Go's archive/zip writes it for k3s: the sizes follow the data. */
export function zipped(bytes: Buffer): Buffer {
  const name = Buffer.from('etcd-snapshot');
  const data = deflateRawSync(bytes);
  const words = (...values: number[]) => Buffer.from(Uint32Array.from(values).buffer);
  const halves = (...values: number[]) => Buffer.from(Uint16Array.from(values).buffer);
  const sizes = words(crc32(bytes), data.length, bytes.length);
  const method = halves(20, 8, 8, 0, 0);
  const file = Buffer.concat([
    words(0x04034b50),
    method,
    words(0, 0, 0, name.length),
    name,
    data,
    words(0x08074b50),
    sizes,
  ]);
  const entry = Buffer.concat([
    words(0x02014b50),
    halves(20),
    method,
    sizes,
    words(name.length),
    Buffer.alloc(14),
    name,
  ]);
  return Buffer.concat([
    file,
    entry,
    words(0x06054b50),
    halves(0, 0, 1, 1),
    words(entry.length, file.length),
    halves(0),
  ]);
}
