import { mkdir, rename, writeFile } from 'node:fs/promises';
import { createHash } from 'node:crypto';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { ulid } from 'ulid';
import { kv, stateBin } from '../snapshots/records';
import { snapOf } from '../snapshots/archives';
import type { Manifest } from '../../../src/core/model/model';
import { IDENTITY_FILE } from '../../../src/backupFolder/names';

/** Options for a small sample backup with a matching manifest, as another program might have written it. */
export interface SampleBackupOptions {
  created: Date;
  origin?: Manifest['origin'];
  check?: 'ok' | 'damaged';
  pin?: boolean;
  label?: string;
  /** What it lacks. */
  incomplete?: string[];
  /** Encrypts it. */
  passphrase?: string;
  /** Replaces the small snapshot. */
  snapshot?: Buffer;
}

/** Returns a small Consul snapshot, whole or cut off. The editor reads backups in the background, and records damage. */
export async function sampleSnapshot(value: string, isIntact: boolean): Promise<Buffer> {
  const bytes = await snapOf(stateBin([kv('made', value)]));
  return isIntact ? bytes : bytes.subarray(0, -40);
}

async function encrypt(content: Buffer, passphrase: string): Promise<Buffer> {
  const { createEncryptor } = await import('../../../src/openpgp/encryptor');
  const request = { kind: 'passphrase', passphrase } as const;
  return buffer((await createEncryptor().encrypt(Readable.from([content]), request)).stream);
}

/** Writes a sample backup into a cluster's subfolder of a backup folder. */
export async function writeSampleBackup(
  backupFolder: string,
  cluster: string,
  {
    created,
    origin = { kind: 'manual' },
    check,
    pin,
    label,
    incomplete,
    passphrase,
    snapshot,
  }: SampleBackupOptions,
): Promise<Manifest> {
  const folder = join(backupFolder, cluster);
  const id = ulid(created.getTime());
  const content = snapshot ?? (await sampleSnapshot(created.toISOString(), check === 'ok'));
  const bytes = passphrase === undefined ? content : await encrypt(content, passphrase);
  const sumOf = (data: Buffer) => createHash('sha256').update(data).digest('hex');
  const at = created.toISOString();
  const manifest: Manifest = {
    version: 1,
    id,
    cluster,
    system: { kind: 'consul' },
    format: 'consul',
    file: `${id}.snap`,
    mode: 'consistent',
    origin,
    created: at,
    finished: at,
    bytes: bytes.length,
    sha256: { content: sumOf(content), stored: sumOf(bytes) },
    encryption: { kind: passphrase === undefined ? 'none' : 'passphrase' },
    ...(check === undefined ? {} : { verification: { at, by: 'test', result: check } }),
    ...(pin === true ? { pin } : {}),
    ...(label === undefined ? {} : { label }),
    ...(incomplete === undefined ? {} : { incomplete }),
  };
  await mkdir(folder, { recursive: true });
  // All tests use the same backup folder identity. Otherwise a late listing from the previous test would remember the
  // wrong one.
  const mark = join(backupFolder, IDENTITY_FILE);
  await writeFile(`${mark}.new`, JSON.stringify({ version: 1, vault: 'laid-down' }));
  await rename(`${mark}.new`, mark);
  await writeFile(join(folder, manifest.file), bytes);
  await writeFile(join(folder, `${manifest.file}.manifest.json`), JSON.stringify(manifest));
  return manifest;
}
