import { execFile } from 'node:child_process';
import crypto, { randomBytes } from 'node:crypto';
import { createReadStream, createWriteStream, existsSync } from 'node:fs';
import { mkdir, mkdtemp, rename, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable, Writable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { promisify } from 'node:util';
import { ulid } from 'ulid';
import { ensureGpg } from '../programs/tools/gpg';
import { ensureNewerGpg } from '../programs/tools/newerGpg';
import { createEncryptor } from '../../src/openpgp/encryptor';
import { openBackupFolder } from '../../src/backupFolder/backupFolder';
import { runMeasuredTask, benchFolder, measure, sideBySide, type BenchRow } from './measure';

const READ_BYTES = 256 * 1024;
const MEGABYTES = 112;
const passphrase = 'bench';
const run = promisify(execFile);

/** Compares encrypting into a backup folder, and decrypting, with gpg without compression. */
export async function bench(): Promise<BenchRow[]> {
  const gpg = await ensureGpg();
  const plain = await randomFile();
  const folder = await mkdtemp(join(tmpdir(), 'bench-'));
  try {
    const encrypted = join(folder, 'ours.gpg');
    await encryptToFile(plain, encrypted);
    const encrypt = await sideBySide(
      () => measure(__filename, 'gpgEncrypt', gpg, folder, plain),
      () => measure(__filename, 'encrypt', plain, join(folder, 'vault')),
    );
    const decrypt = await sideBySide(
      () => measure(__filename, 'gpgDecrypt', gpg, folder, encrypted),
      () => measure(__filename, 'decrypt', encrypted),
    );
    const newer = join(folder, 'newer');
    const ocb = join(folder, 'ocb.gpg');
    const asOcb = ['--force-ocb', '--output', ocb, '--symmetric', plain];
    await gpgRun((await ensureNewerGpg()).gpg, newer, ...asOcb);
    await stopAgent(newer);
    const decryptOcb = await sideBySide(
      () => measure(__filename, 'decrypt', encrypted),
      () => measure(__filename, 'decrypt', ocb),
    );
    const withGpg = await sideBySide(
      () => measure(__filename, 'decrypt', encrypted),
      () => measure(__filename, 'decryptWithoutOcb', ocb),
    );
    const memory = Math.max(...[encrypt, decrypt, decryptOcb, withGpg].map(({ ours }) => ours.rss));
    const against = (what: string, { floor, ours }: typeof encrypt): BenchRow => ({
      what: `${what}, ${MEGABYTES} MB`,
      floor: 'gpg, no compression',
      floorValue: floor.ms,
      ours: ours.ms,
      unit: 'ms',
    });
    return [
      against('encrypt into a backup folder', encrypt),
      against('decrypt', decrypt),
      {
        ...against('Decrypt a file of gpg 2.4', decryptOcb),
        floor: 'our own encryption',
        atMost: 3,
      },
      {
        ...against('Decrypt a file of gpg 2.4 as desktop VS Code does', withGpg),
        floor: 'our own encryption',
        atMost: 3,
      },
      { what: 'encrypt and decrypt: peak memory', ours: memory, unit: 'MB' },
    ];
  } finally {
    await stopAgent(folder);
    await rm(folder, { recursive: true, force: true, maxRetries: 5, retryDelay: 100 });
  }
}

async function randomFile(): Promise<string> {
  const path = join(await benchFolder(), `random-${MEGABYTES}.bin`);
  if (!existsSync(path)) {
    const blocks = Readable.from(Array.from({ length: MEGABYTES }, () => randomBytes(1_000_000)));
    await pipeline(blocks, createWriteStream(`${path}.part`));
    await rename(`${path}.part`, path);
  }
  return path;
}

function read(path: string): Readable {
  return createReadStream(path, { highWaterMark: READ_BYTES });
}

async function encryptToFile(plain: string, target: string): Promise<void> {
  const request = { kind: 'passphrase' as const, passphrase };
  const { stream } = await createEncryptor().encrypt(read(plain), request);
  await pipeline(stream, createWriteStream(target));
}

/** Encrypts as a backup does, including the checksum and the sync. */
async function encrypt(plain: string, folder: string): Promise<void> {
  const backupFolder = openBackupFolder({ folder, clock: { now: () => new Date() } });
  const id = ulid();
  const created = new Date();
  const writer = await backupFolder.create({ id, cluster: 'bench', created, ending: '.snap.gpg' });
  const request = { kind: 'passphrase' as const, passphrase };
  const { stream } = await createEncryptor().encrypt(read(plain), request);
  for await (const chunk of stream) await writer.write(chunk as Buffer);
  await writer.commit({
    version: 1,
    id,
    cluster: 'bench',
    system: { kind: 'consul' },
    format: 'consul',
    origin: { kind: 'manual' },
    created: created.toISOString(),
    finished: created.toISOString(),
    sha256: {},
    encryption: { kind: 'passphrase' },
  });
  await backupFolder.remove(id);
}

async function decrypt(path: string): Promise<void> {
  const plain = await createEncryptor().decrypt(read(path), { passphrase });
  await pipeline(plain, new Writable({ write: (_chunk, _encoding, done) => done() }));
}

async function gpgRun(gpg: string, folder: string, ...args: string[]): Promise<void> {
  const home = join(folder, 'gnupg');
  await mkdir(home, { recursive: true, mode: 0o700 });
  await writeFile(join(home, 'pass'), passphrase);
  const pass = ['--pinentry-mode', 'loopback', '--passphrase-file', join(home, 'pass')];
  const env = { ...process.env, GNUPGHOME: home };
  await run(gpg, ['--batch', '--yes', '--quiet', ...pass, ...args], { env });
}

/** gpg starts an agent in the home folder it was given. */
async function stopAgent(folder: string): Promise<void> {
  const env = { ...process.env, GNUPGHOME: join(folder, 'gnupg') };
  await run('gpgconf', ['--kill', 'all'], { env }).catch(() => undefined);
}

void runMeasuredTask({
  encrypt: (plain = '', folder = '') => encrypt(plain, folder),
  decrypt: (path = '') => decrypt(path),
  decryptWithoutOcb: (path = '') => {
    const ciphers = crypto.getCiphers().filter((name) => !name.endsWith('-ocb'));
    crypto.getCiphers = () => ciphers;
    return decrypt(path);
  },
  gpgEncrypt: (gpg = '', folder = '', plain = '') =>
    gpgRun(gpg, folder, '-z', '0', '--output', join(folder, 'gpg.gpg'), '--symmetric', plain),
  gpgDecrypt: (gpg = '', folder = '', path = '') =>
    gpgRun(gpg, folder, '--output', '/dev/null', '--decrypt', path),
});
