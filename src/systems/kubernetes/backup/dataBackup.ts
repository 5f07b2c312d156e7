import pLimit from 'p-limit';
import { hasCode, throwIfCancelled, toErrorInfo, coreErrors } from '../../../core/errors';
import { incrementalSettingsOf } from '../../../core/incremental/settings';
import type {
  NodeRepository,
  Repositories,
  SavedSnapshot,
  SaveStop,
  Standstill,
  StoppedDump,
} from '../../../core/ports';
import { afterAll } from '../../../core/util/afterAll';
import { asError } from '../../../core/util/catchErrors';
import { defined } from '../../../core/util/defined';
import {
  type DataStore,
  type Stage,
  backUpData,
  stageOf,
} from '../../../databases/backup/backUpData';
import {
  type DatabaseStream,
  type ServerBackup,
  type ServerOutcome,
  streamFailures,
} from '../../../databases/backup/serverBackup';
import type { KubernetesObject } from '../objects/object';
import { NoticedDatabases } from '../../../databases/files/noticedDatabases';
import type { Gap } from '../archive/layout';
import { Refusal } from '../cluster/cluster';
import type { DataRun } from '../data/dataRun';
import { afterOtherHelpers, exceedsQuota } from '../data/helper/withHelper';
import { refusedError } from '../data/helper/helperPod';
import { claimNameOf } from '../data/site/claimUsers';
import {
  databaseDumpSchema,
  dumpId,
  type StoredData,
  type StoredDump,
  volumeId,
} from '../archive/storedData';
import { canMount, isExclusive } from '../data/chosenClaims';
import { annotatedOutput, type Dump } from '../data/dumps';
import type { PodServer } from './findDatabases';
import { wasCut } from '../data/helper/exec';
import { recordServers } from './recordServers';
import { saveVolume, type Volume } from './saveVolume';
import { planPauses, type Pause } from './pause/pause';
import { PausedReading } from './pause/pausedReading';

/** Stores volumes and dumps in the repositories of their namespaces. One that fails does not stop the others. */
export class DataBackup {
  readonly data: StoredData = {
    incremental: { repositories: [], contents: [], added: 0 },
    volumes: [],
    dumps: [],
  };
  readonly gaps: Gap[] = [];
  /** The IDs of those that may work next time. */
  readonly failed: string[] = [];
  /** The IDs of the dumps with a pipe that their shell can't check. */
  readonly unchecked: string[] = [];
  readonly notes: string[] = [];
  /** By the ID of each claim that was read: the patterns that match nothing in it. */
  readonly missingPaths = new Map<string, string[]>();
  readonly noticed: NoticedDatabases;
  /** Set by `save`. */
  outcomes: ServerOutcome[] = [];
  readonly #backups: readonly ServerBackup[];
  readonly #opened = new Map<string, Promise<NodeRepository>>();

  constructor(
    private readonly run: DataRun,
    private readonly repositories: Repositories,
    /** A safety backup has no use for a part of a claim, and its restore decides what is stopped. */
    private readonly needsAll: boolean,
    private readonly servers: readonly PodServer[],
  ) {
    this.#backups = servers.map(({ backup }) => backup);
    this.noticed = new NoticedDatabases(this.#backups.map(({ database }) => database));
  }

  async save(
    claims: readonly KubernetesObject[],
    dumps: readonly Dump[],
    standstill: Standstill | undefined,
  ): Promise<void> {
    const volumes = claims.map((claim) => ({ id: volumeId(claimNameOf(claim)), claim }));
    const stopped = volumes.filter(({ id }) => standstill?.places.includes(id));
    // A server whose copy has succeeded needs no lock, so the pauses are planned after the copies.
    let pauses: Awaited<ReturnType<typeof planPauses>> | undefined;
    const isIn = (stage: Stage, some: readonly Volume[]) =>
      stageOf(
        some.map(({ id }) => id),
        this.#backups,
      ) === stage;
    const limit = pLimit(this.run.parallel);
    const store: DataStore = {
      storeOwnDumps: async () => {
        await limit.map(dumps, (dump) =>
          this.#saveDump(dump).catch((error: unknown) => this.#fail(dumpId(dump), error)),
        );
      },
      storeStreams: async (streams) => {
        await limit.map(streams, (stream) => this.#saveOfServer(stream));
        throwIfCancelled(this.run.context.signal);
      },
      storePlaces: async (stage) => {
        pauses ??= this.needsAll
          ? []
          : await planPauses(this.run, claims.filter(canMount), this.#backups);
        const paused = new Set(pauses.flatMap((group) => group.claims));
        const live = volumes.filter(
          (volume) => !stopped.includes(volume) && !paused.has(volume.claim),
        );
        await this.#saveAll(live.filter((volume) => isIn(stage, [volume])));
        for (const { claims: together, pause } of pauses) {
          const own = volumes.filter(({ claim }) => together.includes(claim));
          if (isIn(stage, own)) await this.#savePaused(own, pause);
        }
      },
    };
    await backUpData(this.#backups, store, this.run.context);
    this.#recordServers();
    if (standstill && stopped.length > 0) await this.#saveAtStandstill(stopped, standstill);
    // No restore follows an incomplete safety backup.
    if (this.gaps.length === 0)
      for (const dump of standstill?.dumps ?? []) await this.#saveStopped(dump);
    // Only now, so that a slow start holds up no other claim.
    await Promise.all((pauses ?? []).map((one) => this.#untilRunning(one.claims, one.pause)));
    throwIfCancelled(this.run.context.signal);
  }

  async #saveAll(volumes: readonly Volume[], stop?: SaveStop): Promise<void> {
    const crowded: Volume[] = [];
    await pLimit(this.run.parallel).map(volumes, (volume) =>
      this.#tryVolume(volume, stop, crowded),
    );
    // A quota may have room for one helper at a time, and a cut connection may work again.
    for (const volume of crowded) {
      const { namespace } = claimNameOf(volume.claim);
      await afterOtherHelpers(this.run, namespace, () => this.#saveVolume(volume, stop)).catch(
        (error: unknown) => this.#fail(volume.id, error),
      );
    }
  }

  /** Nothing is stopped once the backup is known to be incomplete. */
  #saveAtStandstill(volumes: readonly Volume[], standstill: Standstill): Promise<void> {
    return this.#saveTogether(volumes, async () => {
      const [gap] = this.gaps;
      if (gap === undefined) return standstill.begin();
      throw coreErrors.notRestorable({
        message: `The safety backup is incomplete, so nothing was changed. ${gap.resource}: ${gap.detail ?? ''}`,
        ...defined({ next: gap.next }),
      });
    });
  }

  async #savePaused(volumes: readonly Volume[], pause: Pause): Promise<void> {
    const ids = volumes.map(({ id }) => id);
    const reading = new PausedReading(pause, ids, this.run.context);
    const hasFailed = (id: string) => this.gaps.some(({ resource }) => resource === id);
    await this.#saveTogether(
      volumes.map((one) => ({ ...one, reading })),
      async () => (ids.every(hasFailed) ? undefined : reading.begin()),
    ).finally(() => reading.end());
    // Without its lock, a server still has its dump. The inventory says what that means.
    const problems = pause.by === 'lock' ? [] : reading.problems.map(toErrorInfo);
    for (const id of ids) {
      const volume = this.data.volumes.find((one) => volumeId(one) === id);
      const content = this.data.incremental.contents.find((one) => one.id === id);
      const unmounted = this.gaps.findIndex(({ resource }) => resource === id);
      // A claim that only a stop frees is missing for the pause's reason, and may work next time.
      if (problems.length > 0 && !volume && unmounted >= 0 && !this.failed.includes(id)) {
        this.gaps.splice(unmounted, 1);
        this.failed.push(id);
      }
      for (const { message: detail, next } of problems)
        this.gaps.push({
          reason: 'dataFailed',
          resource: id,
          ...(volume && { isStored: true }),
          detail,
          next,
        });
      if (!volume || !content || !reading.wasStill(id)) continue;
      Object.assign(volume, { wasInUse: false, pausedBy: pause.by });
      content.flushed = true;
    }
  }

  async #untilRunning(claims: readonly KubernetesObject[], pause: Pause): Promise<void> {
    await pause.untilRunning?.().catch((error: unknown) => {
      throwIfCancelled(this.run.context.signal);
      const { message: detail, next } = toErrorInfo(error);
      for (const resource of claims.map(claimNameOf).map(volumeId))
        this.gaps.push({
          reason: 'dataFailed',
          resource,
          ...(this.data.volumes.some((one) => volumeId(one) === resource) && { isStored: true }),
          isDown: true,
          detail,
          next,
        });
    });
  }

  /** As many helpers as may work at once read ahead. The others start after the stop. */
  async #saveTogether(volumes: readonly Volume[], stop: () => Promise<void>): Promise<void> {
    const early = volumes.filter(({ claim }) => !isExclusive(claim)).slice(0, this.run.parallel);
    const late = volumes.filter((one) => !early.includes(one));
    const begin = afterAll(early.length + 1, async () => {
      throwIfCancelled(this.run.context.signal);
      await stop();
    });
    const stopping = begin();
    const reading = early.map(async (volume) => {
      let waiting: Promise<void> | undefined;
      const arrive = () => (waiting ??= begin());
      await this.#tryVolume(volume, { readsAhead: true, begin: arrive }, late);
      await arrive();
    });
    await Promise.allSettled([stopping, ...reading]);
    await stopping;
    await this.#saveAll(late, { readsAhead: false, begin: () => stopping });
  }

  /** @param crowded gets the volume if a second attempt may work */
  async #tryVolume(volume: Volume, stop: SaveStop | undefined, crowded: Volume[]): Promise<void> {
    await this.#saveVolume(volume, stop).catch((error: unknown) => {
      if (exceedsQuota(error) || (!stop && wasCut(error))) crowded.push(volume);
      else this.#fail(volume.id, error);
    });
  }

  async #saveVolume(volume: Volume, stop: SaveStop | undefined): Promise<void> {
    const { id, claim } = volume;
    const { run, needsAll, noticed } = this;
    const servers = this.#backups.filter(({ found }) => found.places.includes(id));
    const { namespace } = claimNameOf(claim);
    const open = () => this.#repositoryOf(namespace);
    // An error comes again when the helper needs the repository.
    const opening = this.#openExisting(namespace).catch(() => undefined);
    await saveVolume(run, { ...volume, stop, servers, needsAll, noticed, open }, (result) => {
      const { stored, paths, gaps, repository, saved } = result;
      this.data.volumes.push(stored);
      this.gaps.push(...gaps);
      this.notes.push(...paths.notes);
      this.missingPaths.set(id, paths.missing);
      this.#add(repository, saved);
    }).finally(() => opening);
  }

  /** It opens while the helper starts. A new repository is only created for a helper that runs. */
  async #openExisting(namespace: string): Promise<void> {
    if (this.#opened.has(namespace)) return;
    const { settings, context } = this.run;
    const { bucket } = incrementalSettingsOf(settings.incremental) ?? {};
    if ((await this.repositories.earlier(namespace, bucket, context.signal)).length > 0)
      await this.#repositoryOf(namespace);
  }

  async #saveDump({ command, ...dump }: Dump): Promise<void> {
    const onUnchecked = () => this.unchecked.push(dumpId(dump));
    await this.#saveStream(dump, annotatedOutput(this.run, { ...dump, command }, onUnchecked));
    this.data.dumps.push(dump);
  }

  async #saveStopped(dump: StoppedDump): Promise<void> {
    const record = () => databaseDumpSchema.parse(dump.record());
    await this.#saveStream(record(), dump.read(this.run.context));
    this.data.dumps.push(record());
  }

  async #saveOfServer(stream: DatabaseStream): Promise<void> {
    for (const { owner } of this.servers.filter(({ backup }) => backup === stream.server))
      await this.#saveStream(
        { ...owner, name: owner.name + stream.ending },
        stream.read(this.run.context),
      ).catch((error: unknown) => (stream.failure = asError(error)));
  }

  #recordServers(): void {
    this.outcomes = recordServers(this.data, this.servers);
    const { missing, warnings } = streamFailures(this.outcomes);
    this.notes.push(...warnings);
    for (const [id, error] of missing) this.#fail(id, error);
    for (const { server, state, loads } of this.outcomes) {
      const failure = state === 'live' ? loads.find((log) => log.failure)?.failure : undefined;
      if (failure !== undefined) this.#fail(server.database.place, failure);
    }
  }

  async #saveStream(dump: StoredDump, bytes: AsyncIterable<Buffer>): Promise<void> {
    const repository = await this.#repositoryOf(dump.namespace);
    const { signal } = this.run.context;
    this.#add(repository, await repository.saveStream(dumpId(dump), bytes, signal));
  }

  #repositoryOf(namespace: string): Promise<NodeRepository> {
    const { settings, context } = this.run;
    const opening =
      this.#opened.get(namespace) ??
      this.repositories.open(
        namespace,
        incrementalSettingsOf(settings.incremental)?.bucket,
        context,
      );
    this.#opened.set(namespace, opening);
    return opening;
  }

  #add({ ref }: NodeRepository, { contents, added }: SavedSnapshot): void {
    const { incremental } = this.data;
    if (!incremental.repositories.includes(ref)) incremental.repositories.push(ref);
    incremental.contents.push(...contents);
    incremental.added += added;
  }

  #fail(id: string, cause: unknown): void {
    const error = cause instanceof Refusal ? refusedError(cause.message) : cause;
    const { message: detail, next } = toErrorInfo(error);
    if (this.data.incremental.contents.some((one) => one.id === id)) {
      this.run.context.log.warn(`${detail} ${next}`);
      return;
    }
    this.gaps.push({ reason: 'dataFailed', resource: id, detail, next });
    if (!hasCode(error, 'kubernetes.notMountable')) this.failed.push(id);
  }
}
