import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createDockerAdapter } from '../../../../src/systems/docker/adapter';
import { swarmConnectionSchema } from '../../../../src/systems/docker/config/schema';
import type {
  BackupRequest,
  ItemisedAdapter,
  RunContext,
  EncryptedTempFile,
  SnapshotReport,
} from '../../../../src/core/ports';
import type { RunningEngine } from '../../../programs/docker/engine';
import { engineRequest } from '../../../support/swarm/engineApi';
import { run } from '../../../programs/processes';
import type { SwarmManifest } from '../../../../src/systems/docker/archive/layout';
import { formatById } from '../../../../src/systems/formats';
import { FILES_ONLY } from '../../../support/filesOnly';

const silent = () => undefined;
/** Delays between attempts. In production they add up to 15 seconds. */
const RETRY_DELAYS_MS = [50, 100, 200, 400];

/** A context that records the reported phases. */
export function context(signal = new AbortController().signal): RunContext & { phases: string[] } {
  const phases: string[] = [];
  return {
    signal,
    phases,
    progress: ({ phase }) => {
      if (phases.at(-1) !== phase) phases.push(phase);
    },
    log: { debug: silent, info: silent, warn: silent, error: silent },
    clock: { now: () => new Date() },
  };
}

/** A temporary state folder, and adapters that are closed with it. */
export class AdapterFixture {
  readonly #opened: ItemisedAdapter[] = [];

  private constructor(readonly state: string) {}

  static async make(): Promise<AdapterFixture> {
    return new AdapterFixture(await mkdtemp(join(tmpdir(), 'cb-swarm-')));
  }

  adapter(
    connection: Record<string, unknown>,
    openTempFile?: () => EncryptedTempFile,
  ): ItemisedAdapter {
    const cluster = {
      name: 'prod',
      system: 'swarm',
      connection: swarmConnectionSchema.parse({
        ...FILES_ONLY,
        secretValues: false,
        ...connection,
      }),
      secrets: {},
    };
    const places = { state: this.state, ...(openTempFile && { openTempFile }) };
    const adapter = createDockerAdapter(cluster, {}, places, RETRY_DELAYS_MS);
    this.#opened.push(adapter);
    return adapter;
  }

  async close(): Promise<void> {
    await Promise.all(this.#opened.splice(0).map((adapter) => adapter.close()));
  }

  async remove(): Promise<void> {
    await this.close();
    await rm(this.state, { recursive: true, force: true });
  }
}

export interface SavedBackup {
  bytes: Buffer;
  report: SnapshotReport;
  notes: string[];
  incomplete: string[];
  readLive: string[];
}

/** Takes a backup, checks it as the core does and keeps its bytes. It ends the operation, as the runtime does. */
export async function save(
  adapter: ItemisedAdapter,
  request: BackupRequest = { mode: 'live' },
  run = context(),
): Promise<SavedBackup> {
  const source = await adapter.backup(request, run);
  const checker = (await formatById('swarm')).checker();
  const chunks: Buffer[] = [];
  try {
    for await (const chunk of source.stream as AsyncIterable<Buffer>) {
      chunks.push(chunk);
      await checker.push(chunk);
    }
    const report = await checker.finish();
    const { notes, incomplete = [], readLive = [] } = source;
    return { bytes: Buffer.concat(chunks), report, notes, incomplete, readLive };
  } finally {
    checker.destroy();
    await adapter.close();
  }
}

/** The manifest is the first member of an archive. */
export function manifestOf({ bytes }: SavedBackup): SwarmManifest {
  const text = bytes.subarray(512, 512 + 100_000).toString();
  return JSON.parse(text.slice(0, text.indexOf('\n}\n') + 2)) as SwarmManifest;
}

export { expectError } from '../../../support/expectError';
export { createService, countRunningTasks, untilRunning } from '../../../support/swarm/services';

/** Returns the IDs of all containers and images that we created and did not remove, as one text. */
export async function leftoverIds(engine: RunningEngine): Promise<string> {
  const filters = encodeURIComponent(JSON.stringify({ label: ['cluster-backup.run'] }));
  const list = async (path: string) =>
    (await engineRequest(engine.socket, 'GET', path)) as {
      Id: string;
      RepoTags?: string[] | null;
    }[];
  const containers = await list(`/containers/json?all=1&filters=${filters}`);
  const labelled = await list(`/images/json?all=1&filters=${filters}`);
  const named = (await list('/images/json')).filter(({ RepoTags }) =>
    RepoTags?.some((tag) => tag.startsWith('cluster-backup-empty:')),
  );
  return [...containers, ...labelled, ...named].map(({ Id }) => Id).join('\n');
}

/** Runs a shell in a volume's folder, creating the volume if needed. A container would take a second longer. */
export async function inVolume(
  engine: RunningEngine,
  volume: string,
  script: string,
): Promise<string> {
  await engineRequest(engine.socket, 'POST', '/volumes/create', { Name: volume });
  return run('sh', ['-ec', script], { cwd: join(engine.dataRoot, 'volumes', volume, '_data') });
}

/** Returns a service's spec from the engine, without the defaults that Docker's own tool adds. */
export async function specOf(
  engine: RunningEngine,
  service: string,
): Promise<Record<string, unknown>> {
  const { Spec } = (await engineRequest(engine.socket, 'GET', `/services/${service}`)) as {
    Spec: Record<string, unknown>;
  };
  return Spec;
}
