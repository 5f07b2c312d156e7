import { createHash } from 'node:crypto';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { ulid } from 'ulid';
import { IDENTITY_FILE, KNOWN_IDS_FOLDER, MANIFEST_SUFFIX } from '../../src/backupFolder/names';
import { temporaryFolder } from '../programs/folders';
import { sampleSnapshot } from '../support/editor/folderBackups';
import { measureInEditor } from './inEditor';
import type { BenchRow } from './measure';

const CLUSTERS = 50;
const BACKUPS = 200;
/** Volumes, folders and namespaces in each manifest. */
const PLACES = 20;
const LIMIT_MS = 3000;
const HOUR_MS = 3_600_000;

/** Measures how soon a new window with the overview has all verdicts. No cluster responds. */
export async function bench(): Promise<BenchRow[]> {
  const folder = await temporaryFolder('verdicts');
  try {
    writeFileSync(join(folder.path, IDENTITY_FILE), JSON.stringify({ version: 1, vault: ulid() }));
    const bytes = await sampleSnapshot('sample', true);
    for (let at = 0; at < CLUSTERS; at++) writeBackups(folder.path, `c${at}`, bytes);
    const {
      all = Infinity,
      first = Infinity,
      cpu = Infinity,
      main = Infinity,
    } = await measureInEditor('verdicts', {
      BENCH_FOLDER: folder.path,
    });
    const what = `The verdicts of ${CLUSTERS} clusters with ${BACKUPS} backups each in the editor`;
    return [
      { what, floor: 'the limit', floorValue: LIMIT_MS, ours: all, unit: 'ms', atMost: 1 },
      { what: 'The first of these verdicts', ours: first, unit: 'ms' },
      { what: 'CPU time of the main thread', ours: main, unit: 'ms' },
      { what: 'CPU time of the extension host and its processes', ours: cpu, unit: 'ms' },
    ];
  } finally {
    await folder.remove();
  }
}

function writeBackups(backupFolder: string, cluster: string, bytes: Buffer): void {
  const ids = join(backupFolder, KNOWN_IDS_FOLDER, cluster);
  for (const folder of [ids, join(backupFolder, cluster)]) mkdirSync(folder, { recursive: true });
  const sum = createHash('sha256').update(bytes).digest('hex');
  for (let at = 0; at < BACKUPS; at++) {
    const created = new Date(Date.now() - at * HOUR_MS).toISOString();
    const id = ulid(Date.parse(created));
    const file = `${cluster}-${created.replace(/\.\d+|[-:]/g, '')}-${id.slice(-6).toLowerCase()}.snap`;
    const manifest = {
      version: 1,
      id,
      cluster,
      system: { kind: 'consul', version: '1.20.1' },
      format: 'consul',
      file,
      mode: 'consistent',
      source: { node: 'consul-1', datacenter: 'dc1' },
      origin: { kind: 'schedule', schedule: '1h' },
      created,
      finished: created,
      bytes: bytes.length,
      sha256: { stored: sum, content: sum },
      encryption: { kind: 'none' },
      snapshot: { id: `2-${at}-1`, index: at, term: 2, formatVersion: 1, time: created, size: 9 },
      counts: { Register: 3, KVS: 10, Node: 1, Service: 2, Check: 2, Index: 8, Tombstone: 1 },
      inventory: {
        stored: Object.fromEntries(
          Array.from({ length: PLACES }, (_, place) => [
            `volume/node1/${cluster}_data${place}`,
            { files: 1000 + at, bytes: 50_000_000 + at },
          ]),
        ),
      },
      verification: { at: created, by: '0.1.0', result: 'ok' },
    };
    const path = join(backupFolder, cluster, file);
    writeFileSync(path, bytes);
    writeFileSync(path + MANIFEST_SUFFIX, JSON.stringify(manifest, undefined, 2));
    writeFileSync(join(ids, `.${id}`), '');
  }
}
