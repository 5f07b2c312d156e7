import { createReadStream } from 'node:fs';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { openScratch } from '../../src/app/state/scratch';
import { compare } from '../../src/core/contents/compare';
import { search } from '../../src/core/contents/search';
import type { Contents } from '../../src/core/ports';
import { ConsulContentsReader } from '../../src/systems/consul/contents/reader';
import { inspect } from '../support/snapshots/inspect';
import { benchSnapshot, KEYS, KEYS_OF_LARGE } from '../support/snapshots/benchSnapshot';
import { answerMeasure, benchFolder, measure, sideBySide } from './measure';
import type { BenchRow, Measured } from './measure';

const READ_BYTES = 256 * 1024;
const MAX_MEMORY_MB = 300;
/** The time of an inspection on the machine where the time limits were set. The limits are checked as ratios to it. */
const INSPECT_MS = 800;

/** Compares opening and querying a snapshot's contents with inspecting it. */
export async function bench(): Promise<BenchRow[]> {
  const path = await benchSnapshot(await benchFolder(), KEYS);
  const best = async (name: string): Promise<{ floor: Measured; ours: Measured }> =>
    sideBySide(
      () => measure(__filename, 'inspect', path),
      () => measure(__filename, name, path),
      3,
    );
  const opened = await best('open');
  const row = (what: string, { floor, ours }: typeof opened, atMost: number): BenchRow => ({
    what: `${what}, ${KEYS.toLocaleString('en')} keys`,
    floor: 'inspect',
    floorValue: floor.ms,
    ours: ours.ms,
    unit: 'ms',
    atMost,
  });
  const rows = [row('open the contents', opened, 1.5)];
  const asked = [
    ['a folder of 1,000 keys', 'folder', 50],
    ['a key', 'key', 50],
    ['find a value', 'value', 500],
    ['compare two', 'compare', 5000],
  ] as const;
  for (const [what, name, most] of asked) {
    rows.push(row(what, await best(name), most / INSPECT_MS));
  }
  const keys = process.argv.includes('--large') ? KEYS_OF_LARGE : KEYS;
  const large = await benchSnapshot(await benchFolder(), keys);
  const { rss } = await measure(__filename, 'compare', large);
  return [
    ...rows,
    {
      what: `peak memory of that, ${keys.toLocaleString('en')} keys`,
      floor: 'the limit',
      floorValue: MAX_MEMORY_MB,
      ours: rss,
      unit: 'MB',
      atMost: 1,
    },
  ];
}

async function inspectFile(path: string): Promise<void> {
  await inspect(createReadStream(path, { highWaterMark: READ_BYTES }), { depth: 2, filter: '' });
}

/** Opens a snapshot and runs a query. Returns the milliseconds of the query alone. */
async function ask(
  path: string,
  question: (contents: Contents) => unknown = () => undefined,
): Promise<number> {
  const folder = await mkdtemp(join(tmpdir(), 'cluster-backup-bench-'));
  const scratch = openScratch(folder);
  try {
    const reader = new ConsulContentsReader(scratch);
    for await (const chunk of createReadStream(path, { highWaterMark: READ_BYTES })) {
      await reader.push(chunk as Buffer);
    }
    await reader.finish();
    const contents = reader.contents();
    const started = performance.now();
    await question(contents);
    return performance.now() - started;
  } finally {
    scratch.close();
    await rm(folder, { recursive: true });
  }
}

const { signal } = new AbortController();
const absent = 'compressible text that is nowhere';

void answerMeasure({
  inspect: (path = '') => inspectFile(path),
  open: async (path = '') => {
    await ask(path);
  },
  folder: (path = '') => ask(path, (all) => all.list('kv/teams/00107/services/', { limit: 1000 })),
  key: (path = '') =>
    ask(path, (all) => all.find('kv/teams/00107/services/config-107005')?.content(false)),
  value: (path = '') =>
    ask(path, (all) => search(all, absent, { limit: 10, by: 'value', secrets: false }, signal)),
  compare: async (path = '') => {
    let ms = 0;
    await ask(path, async (before) => {
      ms = await ask(path, (after) => compare(before, after, { limit: 10 }, signal));
    });
    return ms;
  },
});
