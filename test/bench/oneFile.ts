import assert from 'node:assert/strict';
import { randomBytes, randomInt } from 'node:crypto';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { run } from '../programs/processes';
import { fill, ONE_GB, type Shape } from './files';
import { memory, type BenchRow } from './measure';
import { VOLUME, withSite, type Site } from './site';

const GPG =
  'gpg --batch --no-autostart --no-symkey-cache --pinentry-mode loopback --passphrase "$PASSPHRASE" -q';
/** Each gets the volume's folder, a file of its own, the address of the engine, and its command line. */
const SCRIPTS = {
  pipeBackup: `tar -C "$0" -cf - . | zstd -q -T0 | ${GPG} --s2k-count 65011712 -z 0 -o "$1" -c && sync "$1"`,
  pipeRestore: `${GPG} -d "$1" | zstd -q -d | tar -C "$0" -xf - && sync`,
  dockerRead: '"$3" -H "$2" cp db:/data - > /dev/null',
  dockerWrite: '"$3" -H "$2" cp - db:/data < "$1.tar"',
  plainTar: 'tar -C "$0" -cf "$1.tar" .',
  empty: 'find "$0" -mindepth 1 -delete',
  checksum: 'cd "$0" && find . -type f -print0 | sort -z | xargs -0 cksum | cksum',
};
const LIMIT_MB = 250;

/** A row with a ceiling needs a name that can be searched for. */
const ROWS = {
  media: {
    backup: 'Back up media into one file',
    restore: 'Restore media from one file, less 3 s',
    memory: 'Memory for media in one file',
  },
  logs: {
    backup: 'Back up logs into one file',
    restore: 'Restore logs from one file, less 3 s',
    memory: 'Memory for logs in one file',
  },
};

/** Compares the default backup of a volume, and its restore into the emptied volume, with restic and with a pipe. */
export const bench = (): Promise<BenchRow[]> => compareBoth(ONE_GB);

/** `oneFile:small` only shows that the benchmark works: starting a process takes most of its time. */
export const parts = { small: () => compareBoth({ ...ONE_GB, title: '20 MB', folders: 4 }) };

async function compareBoth(shape: Shape): Promise<BenchRow[]> {
  const media = await withSite(
    (site) => compare(site, ROWS.media),
    (site) => fill(site, shape),
  );
  const logs = await withSite(
    (site) => compare(site, ROWS.logs),
    (site) => fillWithLogs(site, shape),
  );
  return [...media, ...logs];
}

async function compare(site: Site, names: typeof ROWS.media): Promise<BenchRow[]> {
  const { folder } = site.volume;
  const file = join(site.at.folder, 'pipe.gpg');
  const script = (name: keyof typeof SCRIPTS) =>
    site.measure('sh', ['-c', SCRIPTS[name], folder, file, site.engine.host, site.engine.cli]);
  const refill = async <T>(write: () => Promise<T>) => {
    await script('empty');
    return write();
  };
  const saved = (await script('checksum')).out;
  const resticMs = (await site.restic('init')).ms + (await site.restic('backup', folder)).ms;
  const pipeBackup = await script('pipeBackup');
  const dockerRead = await script('dockerRead');
  const backup = await site.cli('backup', 'whole');

  await script('plainTar');
  const dockerWrite = await refill(() => script('dockerWrite'));
  const pipeRestore = await refill(() => script('pipeRestore'));
  const choices = ['--to', 'whole', '--only', VOLUME, '--conflict', 'replace', '--yes'];
  const restore = await refill(() => site.cli('restore', backup.out.trim(), ...choices));
  // The pipe's time includes this too.
  const syncStart = performance.now();
  await run('sync', []);
  const syncMs = performance.now() - syncStart;
  assert.equal((await script('checksum')).out, saved);

  const beside = (what: string, ms: number) => `${what}, ${ms.toFixed(0)} ms`;
  const pipe = beside('the pipe', pipeBackup.ms);
  return [
    {
      what: names.backup,
      floor: `restic [${pipe}; ${beside('docker cp', dockerRead.ms)}]`,
      floorValue: resticMs,
      ours: backup.ms,
      unit: 'ms',
      atMost: 1,
    },
    {
      what: names.restore,
      floor: `the pipe [${beside('docker cp', dockerWrite.ms)}]`,
      floorValue: pipeRestore.ms,
      ours: restore.ms + syncMs - 3000,
      unit: 'ms',
      atMost: 2,
    },
    { ...memory(names.memory, backup, restore), floorValue: LIMIT_MB },
  ];
}

/** As `fill`, with lines of a log in all files. */
async function fillWithLogs(site: Site, shape: Shape): Promise<void> {
  await fill(site, { ...shape, folders: 0 });
  const words = Array.from({ length: 3000 }, () => randomBytes(randomInt(2, 6)).toString('hex'));
  const word = () => words[Math.floor(Math.random() ** 3 * words.length)];
  const number = (limit: number) => Math.floor(Math.random() * limit);
  const log = (bytes: number) => {
    let text = '';
    for (let time = 1.8e12; text.length < bytes; time += number(900))
      text += `${time} INFO ${word()} /${word()}/${word()} user=${number(9999)} took ${number(500)} ms\n`;
    return text;
  };
  for (let at = 0; at < shape.folders; at++) {
    const folder = join(site.volume.folder, `${at}`);
    mkdirSync(folder);
    writeFileSync(join(folder, 'large'), log(shape.mediaBytes));
    for (let file = 0; file < 100; file++)
      writeFileSync(join(folder, `${file}`), log(shape.textBytes));
  }
}
