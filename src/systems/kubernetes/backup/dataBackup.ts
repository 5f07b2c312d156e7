import pLimit from 'p-limit';
import {
  hasCode,
  messageOf,
  throwIfCancelled,
  toErrorInfo,
  coreErrors,
} from '../../../core/errors';
import { incrementalSettingsOf } from '../../../core/incremental/settings';
import type {
  NodeRepository,
  Repositories,
  SavedSnapshot,
  SaveStop,
  Standstill,
} from '../../../core/ports';
import { afterAll } from '../../../core/util/afterAll';
import { defined } from '../../../core/util/defined';
import type { KubernetesObject } from '../objects/object';
import { scannedDump } from '../../shared/databases/dumpContents';
import { NoticedDatabases } from '../../shared/databases/noticedDatabases';
import type { DumpContents } from '../../shared/databases/record';
import { databaseTypeOf } from '../../shared/databases/types';
import type { Gap } from '../archive/layout';
import { Refusal } from '../cluster/cluster';
import type { DataRun } from '../data/dataRun';
import { afterOtherHelpers, exceedsQuota } from '../data/helper/withHelper';
import { refusedError } from '../data/helper/helperPod';
import { claimNameOf } from '../data/site/claimUsers';
import { databaseDumpsOf, dumpId, volumeId } from '../archive/storedData';
import type { StoredData, StoredDump } from '../archive/storedData';
import { canMount, isExclusive } from '../data/chosenClaims';
import { annotatedOutput, dumpOutput } from '../data/dumps';
import type { Dump } from '../data/dumps';
import { saveVolume, type Volume } from './saveVolume';
import { planPauses, type Pause } from './pause/pause';
import { PausedReading } from './pause/pausedReading';
import type { FoundDatabase } from './findDatabases';

/** A proxy or the API server has closed the connection to a helper that still runs. */
const wasCut = (error: unknown) =>
  hasCode(error, 'kubernetes.commandFailed') && messageOf(error).includes('did not finish');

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
  readonly noticed = new NoticedDatabases();
  readonly #opened = new Map<string, Promise<NodeRepository>>();

  constructor(
    private readonly run: DataRun,
    private readonly repositories: Repositories,
    /** A safety backup has no use for a part of a claim, and its restore decides what is stopped. */
    private readonly needsAll: boolean,
  ) {}

  /** Call it before `save`, which leaves out only the files of those whose dump is stored. */
  async saveDatabases(all: readonly FoundDatabase[]): Promise<void> {
    await pLimit(this.run.parallel).map(all, (found) =>
      this.#saveDatabase(found).catch((error: unknown) => this.#fail(dumpId(found.dump), error)),
    );
    throwIfCancelled(this.run.context.signal);
  }

  async save(
    claims: readonly KubernetesObject[],
    dumps: readonly Dump[],
    standstill: Standstill | undefined,
  ): Promise<void> {
    const volumes = claims.map((claim) => ({ id: volumeId(claimNameOf(claim)), claim }));
    const stopped = volumes.filter(({ id }) => standstill?.places.includes(id));
    const pauses = this.needsAll ? [] : await planPauses(this.run, claims.filter(canMount));
    const paused = new Set(pauses.flatMap((one) => one.claims));
    await this.#saveAll(
      volumes.filter((one) => !stopped.includes(one) && !paused.has(one.claim)),
      dumps,
    );
    for (const one of pauses)
      await this.#savePaused(
        volumes.filter(({ claim }) => one.claims.includes(claim)),
        one.pause,
      );
    if (standstill && stopped.length > 0) await this.#saveAtStandstill(stopped, standstill);
    // Only now, so that a slow start holds up no other claim.
    await Promise.all(pauses.map((one) => this.#untilRunning(one.claims, one.pause)));
    throwIfCancelled(this.run.context.signal);
  }

  async #saveAll(
    volumes: readonly Volume[],
    dumps: readonly Dump[],
    stop?: SaveStop,
  ): Promise<void> {
    const limit = pLimit(this.run.parallel);
    const crowded: Volume[] = [];
    await Promise.all([
      ...volumes.map((volume) => limit(() => this.#tryVolume(volume, stop, crowded))),
      ...dumps.map((dump) =>
        limit(() => this.#saveDump(dump)).catch((error: unknown) =>
          this.#fail(dumpId(dump), error),
        ),
      ),
    ]);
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
    const problems = reading.problems.map(toErrorInfo);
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
    await this.#saveAll(late, [], { readsAhead: false, begin: () => stopping });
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
    const dumped = databaseDumpsOf(this.data, id).map(({ database }) => database);
    const { namespace } = claimNameOf(claim);
    const open = () => this.#repositoryOf(namespace);
    // An error comes again when the helper needs the repository.
    const opening = this.#openExisting(namespace).catch(() => undefined);
    await saveVolume(run, { ...volume, stop, dumped, needsAll, noticed, open }, (result) => {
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

  async #saveDatabase(found: FoundDatabase): Promise<void> {
    const { dump } = found;
    let contents: DumpContents = { databases: [], tables: [] };
    const output = dumpOutput(this.run, found);
    const type = databaseTypeOf(dump.database);
    await this.#saveStream(
      dump,
      scannedDump(type, output, (all) => (contents = all)),
    );
    this.data.dumps.push({ ...dump, contents });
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
