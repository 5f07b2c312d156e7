import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import {
  appendFileSync,
  readdirSync,
  readFileSync,
  rmSync,
  statfsSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { runInNode, type LabNode } from '../../programs/docker/labNode';
import { PLACES, withWrites, type Files } from './files';
import type { Observation } from './world';

/** The node's folder to mount at `/journal`. No backup reads it. */
export const JOURNAL_FOLDER = '/dev/shm';

const DISK_BYTES = 32 * 2 ** 20;
const IDLE_SECONDS = '86399';

/** Its places are `/a` and `/b`. The write at a stop needs no new block, so it succeeds on a full disk. */
export const APPLICATION_COMMAND = [
  'sh',
  '-c',
  `stop() {
  name=s$(head -c 8 /proc/sys/kernel/random/uuid)
  for place in a b; do : > $place/$name && echo >> $place/log || exit 1; done
  echo write $name >> /journal/events
  exit
}
cd /
trap stop TERM
echo start $(stat -c %n=%s a/* b/*) >> /journal/events
/bin/sleep ${IDLE_SECONDS} & wait`,
];

/** Gives a node a small file system. */
export async function mountDisk(node: LabNode, path: string): Promise<void> {
  await runInNode(
    node,
    'mount',
    '--mkdir',
    '-t',
    'tmpfs',
    '-o',
    `size=${DISK_BYTES}`,
    'tmpfs',
    path,
  );
}

export interface ApplicationPaths {
  node: LabNode;
  folderOf(place: string): string;
  disks: string[];
}

/** The application's files and processes, seen from its node without the engine or the product. */
export class Application {
  private readonly root: string;
  private readonly journal: string;

  constructor(private readonly paths: ApplicationPaths) {
    this.root = `/proc/${paths.node.pid}/root`;
    this.journal = join(this.root, JOURNAL_FOLDER, 'events');
  }

  files(): Files {
    const files: Files = {};
    for (const place of PLACES) {
      for (const name of unlessGone(() => readdirSync(this.pathOf(place))) ?? []) {
        const stats = unlessGone(() => statSync(this.pathOf(`${place}/${name}`)));
        if (stats !== undefined) files[`${place}/${name}`] = stats.size;
      }
    }
    return files;
  }

  write(name: string): void {
    const before = this.files();
    const after = withWrites(before, name);
    for (const path of Object.keys(before))
      if (!(path in after)) rmSync(this.pathOf(path), { recursive: true });
    for (const [path, size] of Object.entries(after))
      if (before[path] !== size) writeFileSync(this.pathOf(path), Buffer.alloc(size, name));
  }

  /** Like the write at a stop, it needs no new block. */
  writeAlong(): void {
    const name = `s${randomBytes(4).toString('hex')}`;
    for (const place of PLACES) {
      writeFileSync(this.pathOf(`${place}/${name}`), '');
      appendFileSync(this.pathOf(`${place}/log`), '\n');
    }
    appendFileSync(this.journal, `write ${name}\n`);
  }

  fillDisks(spareBytes: number): void {
    for (const disk of this.paths.disks) {
      const { bavail, blocks, bsize } = statfsSync(join(this.root, disk));
      assert.equal(blocks * bsize, DISK_BYTES, `${disk} is not the small disk.`);
      try {
        writeFileSync(join(this.root, disk, 'filler'), Buffer.alloc(bavail * bsize - spareBytes));
      } catch (error) {
        // A restore may be writing too.
        if ((error as NodeJS.ErrnoException).code !== 'ENOSPC') throw error;
      }
    }
  }

  freeDisks(): void {
    for (const disk of this.paths.disks) rmSync(join(this.root, disk, 'filler'), { force: true });
  }

  clearEvents(): void {
    writeFileSync(this.journal, '');
  }

  events(): Pick<Observation, 'starts' | 'ownWrites'> {
    const lines = readFileSync(this.journal, 'utf8')
      .split('\n')
      .map((line) => line.split(' '));
    const wordsOf = (event: string) =>
      lines.filter(([first]) => first === event).map((words) => words.slice(1));
    const filesOf = (words: string[]) =>
      Object.fromEntries(
        words.map((word) => word.split('=')).map(([path = '', size]) => [path, Number(size)]),
      );
    return { starts: wordsOf('start').map(filesOf), ownWrites: wordsOf('write').flat() };
  }

  /** `busy`: it is starting, or the restic of a killed restore still writes. */
  state(): 'running' | 'stopped' | 'busy' {
    const commands = readdirSync(join(this.root, 'proc'))
      .filter((name) => /^\d+$/.test(name))
      .map(
        (pid) =>
          unlessGone(() => readFileSync(join(this.root, 'proc', pid, 'cmdline'), 'utf8')) ?? '',
      );
    if (commands.some((one) => /^[\w/]*restic\0(.*\0)?restore\0/.test(one))) return 'busy';
    if (commands.includes(`/bin/sleep\0${IDLE_SECONDS}\0`)) return 'running';
    return commands.some((one) => one.includes('/journal/events')) ? 'busy' : 'stopped';
  }

  private pathOf(path: string): string {
    return join(this.root, this.paths.folderOf(path.charAt(0)), path.slice(1));
  }
}

function unlessGone<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch (error) {
    if (['ENOENT', 'ESRCH'].includes((error as NodeJS.ErrnoException).code ?? '')) return undefined;
    throw error;
  }
}
