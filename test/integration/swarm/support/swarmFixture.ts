import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { swarmConnectionSchema } from '../../../../src/systems/docker/config/schema';
import { withClusterDependencies } from '../../../../src/runtime/cluster/createClusterDependencies';
import type { SourceRef } from '../../../../src/runtime/storage/sourceRef';
import { readSource } from '../../../../src/runtime/reading/readSource';
import type { ResolvedCluster } from '../../../../src/runtime/cluster/resolvedCluster';
import type { BackupScope, RestoreChoices, ChangeResult } from '../../../../src/core/model/model';
import { backUp } from '../../../../src/core/operations/backup/backup';
import { planRestore } from '../../../../src/core/operations/restore/planRestore';
import { resumeInterrupted } from '../../../../src/core/operations/interruptedRuns';
import { restore } from '../../../../src/core/operations/restore/restore';
import type { RestoreResult } from '../../../../src/core/operations/restore/preparedRestore';
import type { StoredSource } from '../../../../src/core/operations/storedSource';
import type { RestorePlan } from '../../../../src/core/model/plan';
import type { Log, RunContext } from '../../../../src/core/ports';
import type { RunningEngine } from '../../../programs/docker/engine';
import { waitFor } from '../../../programs/wait';
import { expectStored } from '../../../support/expectResult';
import { FILES_ONLY } from '../../../support/filesOnly';
import { engineRequest } from '../../../support/swarm/engineApi';

/** Records log lines, so that tests can search them for secrets. */
export class RecordingLog implements Log {
  readonly all: string[] = [];
  private readonly note = (line: string) => void this.all.push(line);
  debug = this.note;
  info = this.note;
  warn = this.note;
  error = this.note;
}

export const PASSPHRASE = 'a long made-up passphrase';
const DECRYPTION = { passphrase: PASSPHRASE };

/** A cluster's entry: the main engine, and those of its other nodes. */
export interface EngineHosts {
  host: string;
  engines?: { host: string; node?: string }[];
  /** Further fields of the entry. */
  fields?: Record<string, unknown>;
  /** Backups are encrypted with `PASSPHRASE`. */
  isEncrypted?: boolean;
  /** Backups look for databases, may pause, and read secrets, as a user's do. */
  hasDefaults?: boolean;
}

export interface RestoreTestOptions {
  choices?: RestoreChoices;
  payloads?: Record<string, string>;
  signal?: AbortSignal;
  progress?: RunContext['progress'];
  safetyBackup?: boolean;
  /** An earlier plan with other choices. */
  known?: RestorePlan;
}

/** A backup folder and a state folder, and the core's operations on clusters in it. */
export class SwarmFixture {
  readonly log = new RecordingLog();

  private constructor(readonly folder: string) {}

  static async make(): Promise<SwarmFixture> {
    return new SwarmFixture(await mkdtemp(join(tmpdir(), 'cluster-backup-swarm-')));
  }

  /** Opens an existing folder. */
  static at(folder: string): SwarmFixture {
    return new SwarmFixture(folder);
  }

  get state(): string {
    return join(this.folder, 'state');
  }

  remove(): Promise<void> {
    return rm(this.folder, { recursive: true, force: true });
  }

  cluster(engine: EngineHosts, name = 'prod'): ResolvedCluster {
    return {
      connected: {
        name,
        system: 'swarm',
        connection: swarmConnectionSchema.parse({
          host: engine.host,
          ...(!engine.hasDefaults && { ...FILES_ONLY, secretValues: false }),
          ...engine.fields,
          ...(engine.engines === undefined ? {} : { engines: engine.engines }),
        }),
        secrets: {},
      },
      backupFolder: join(this.folder, 'vault'),
      encryption: engine.isEncrypted
        ? { kind: 'passphrase', passphrase: PASSPHRASE }
        : { kind: 'none' },
      decryption: DECRYPTION,
    };
  }

  backUp(engine: EngineHosts, scope?: BackupScope, mode = 'live'): Promise<SourceRef> {
    return this.with(engine, async (deps) => {
      const { manifest } = await expectStored(
        backUp(deps, { mode, scope, origin: { kind: 'manual' } }, this.context({})),
      );
      return { kind: 'backup', backupFolder: join(this.folder, 'vault'), id: manifest.id };
    });
  }

  /**
   * Returns a backup's first file. Its damage is not recorded, so that a test can repair it. As with a failing disk,
   * only its bytes show a change.
   */
  open(ref: SourceRef): Promise<StoredSource> {
    return readSource(ref, this.context({}), ({ onDamage: _, version: _version, ...stored }) =>
      Promise.resolve(stored),
    );
  }

  plan(ref: SourceRef, engine: EngineHosts, given: RestoreTestOptions = {}): Promise<RestorePlan> {
    return this.with(engine, async (deps) =>
      planRestore(
        await this.open(ref),
        deps,
        {
          safetyBackup: given.safetyBackup ?? false,
          choices: given.choices,
          payloads: given.payloads,
          known: given.known,
        },
        this.context(given),
      ),
    );
  }

  runPlan(
    ref: SourceRef,
    engine: EngineHosts,
    plan: RestorePlan,
    given: RestoreTestOptions = {},
  ): Promise<RestoreResult> {
    return this.with(engine, async (deps) =>
      restore(await this.open(ref), deps, { plan, payloads: given.payloads }, this.context(given)),
    );
  }

  /** Plans and runs a restore. */
  async restore(
    ref: SourceRef,
    engine: EngineHosts,
    given: RestoreTestOptions = {},
  ): Promise<ChangeResult[]> {
    const plan = await this.plan(ref, engine, given);
    return (await this.runPlan(ref, engine, plan, given)).changes ?? [];
  }

  /** Cleans up after a killed run, as the next start does. */
  resume(engine: EngineHosts): Promise<string[]> {
    return this.with(engine, (deps) => resumeInterrupted(deps, this.context({})));
  }

  context({ signal, progress }: RestoreTestOptions): RunContext {
    return {
      signal: signal ?? new AbortController().signal,
      progress: progress ?? (() => undefined),
      log: this.log,
      clock: { now: () => new Date() },
    };
  }

  private with<T>(
    engine: EngineHosts,
    run: Parameters<typeof withClusterDependencies<T>>[3],
  ): Promise<T> {
    return withClusterDependencies(
      this.cluster(engine),
      { env: {}, state: this.state },
      this.log,
      run,
    );
  }
}

/** `id action` of the chosen changes. */
export function actions(plan: RestorePlan): string[] {
  return (plan.changes ?? [])
    .filter(({ chosen }) => chosen)
    .map(({ id, action }) => `${id} ${action}`);
}

/** One change of a plan. */
export function changeOf(plan: RestorePlan, id: string) {
  const change = plan.changes?.find((one) => one.id === id);
  if (change === undefined) throw new Error(`no ${id}`);
  return change;
}

const BUILT_IN = ['bridge', 'host', 'none', 'ingress', 'docker_gwbridge'];

/** Removes everything from an engine except its images and its swarm. */
export async function wipeEngine({ socket }: RunningEngine): Promise<void> {
  type Item = Record<'ID' | 'Id' | 'Name', string>;
  const info = (await engineRequest(socket, 'GET', '/info')) as {
    Swarm: { LocalNodeState: string };
  };
  const isSwarm = info.Swarm.LocalNodeState !== 'inactive';
  const list = async (path: string) =>
    ((await engineRequest(socket, 'GET', path)) as Item[] | null) ?? [];
  const everything = async (): Promise<string[]> => {
    const { Volumes } = (await engineRequest(socket, 'GET', '/volumes')) as {
      Volumes: Item[] | null;
    };
    const own = (await list('/networks')).filter(({ Name }) => !BUILT_IN.includes(Name));
    const ofSwarm = async (kind: string) =>
      isSwarm ? (await list(`/${kind}`)).map(({ ID }) => `/${kind}/${ID}`) : [];
    return [
      ...(await ofSwarm('services')),
      ...(await ofSwarm('configs')),
      ...(await ofSwarm('secrets')),
      ...(await list('/containers/json?all=1')).map(({ Id }) => `/containers/${Id}?force=1`),
      ...own.map(({ Id }) => `/networks/${Id}`),
      ...(Volumes ?? []).map(({ Name }) => `/volumes/${Name}`),
      // Tasks can't be removed. While one exists, it may still create its container and a volume.
      ...(await ofSwarm('tasks')),
    ];
  };
  let left: string[] = [];
  await waitFor(
    'the engine to be empty',
    async () => {
      left = await everything();
      for (const path of left) {
        if (!path.startsWith('/tasks/'))
          await engineRequest(socket, 'DELETE', path).catch(() => undefined);
      }
      return left.length === 0 || undefined;
    },
    { timeoutMs: 120_000, everyMs: 50 },
  ).catch((error: unknown) => {
    throw new Error(`${String(error)}; there is ${left.join('; ')}`);
  });
}
