import pLimit from 'p-limit';
import { hasCode, throwIfCancelled, toErrorInfo, coreErrors } from '../../../core/errors';
import { parentOf } from '../../../core/incremental/parent';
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
import { dataFilePatterns } from '../../shared/databases/dataFiles';
import { scannedDump } from '../../shared/databases/dumpContents';
import { NoticedDatabases } from '../../shared/databases/noticedDatabases';
import type { DumpContents } from '../../shared/databases/record';
import { databaseTypeOf } from '../../shared/databases/types';
import { textAt } from '../../shared/jsonValues';
import type { Gap } from '../archive/layout';
import { kubernetesErrors } from '../errors';
import { Refusal } from '../cluster/cluster';
import type { DataRun } from '../data/dataRun';
import { afterOtherHelpers, exceedsQuota, readerOf, withHelper } from '../data/helper/withHelper';
import { MOUNT, refusedError } from '../data/helper/helperPod';
import { claimNameOf, podsUsing } from '../data/site/claimUsers';
import { databaseDumpsOf, dumpId, volumeId } from '../archive/storedData';
import type { StoredData, StoredDump } from '../archive/storedData';
import { assertMountable, isExclusive } from '../data/chosenClaims';
import { annotatedOutput, dumpOutput } from '../data/dumps';
import type { Dump } from '../data/dumps';
import type { FoundDatabase } from './findDatabases';

interface Volume {
  id: string;
  claim: KubernetesObject;
}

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
  readonly noticed = new NoticedDatabases();
  readonly #opened = new Map<string, Promise<NodeRepository>>();

  constructor(
    private readonly run: DataRun,
    private readonly repositories: Repositories,
    /** A safety backup has no use for a part of a claim. */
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
    await this.#saveAll(
      volumes.filter((one) => !stopped.includes(one)),
      dumps,
    );
    if (standstill && stopped.length > 0) await this.#saveAtStandstill(stopped, standstill);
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
    // A quota may have room for one helper at a time.
    for (const volume of crowded) {
      const { namespace } = claimNameOf(volume.claim);
      await afterOtherHelpers(this.run, namespace, () => this.#saveVolume(volume, stop)).catch(
        (error: unknown) => this.#fail(volume.id, error),
      );
    }
  }

  /** As many helpers as may work at once read ahead. Nothing is stopped once the backup is known to be incomplete. */
  async #saveAtStandstill(volumes: readonly Volume[], standstill: Standstill): Promise<void> {
    const early = volumes.filter(({ claim }) => !isExclusive(claim)).slice(0, this.run.parallel);
    const late = volumes.filter((one) => !early.includes(one));
    const begin = afterAll(early.length + 1, async () => {
      throwIfCancelled(this.run.context.signal);
      const [gap] = this.gaps;
      if (gap === undefined) return standstill.begin();
      throw coreErrors.notRestorable({
        message: `The safety backup is incomplete, so nothing was changed. ${gap.resource}: ${gap.detail ?? ''}`,
        ...defined({ next: gap.next }),
      });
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

  /** @param crowded gets the volume if a quota has no room for its helper */
  async #tryVolume(volume: Volume, stop: SaveStop | undefined, crowded: Volume[]): Promise<void> {
    await this.#saveVolume(volume, stop).catch((error: unknown) => {
      if (exceedsQuota(error)) crowded.push(volume);
      else this.#fail(volume.id, error);
    });
  }

  async #saveVolume({ id, claim }: Volume, stop: SaveStop | undefined): Promise<void> {
    const { cluster, context } = this.run;
    const volume = claimNameOf(claim);
    const reader = await readerOf(cluster, volume);
    const wasInUse = reader.node !== undefined;
    assertMountable(claim, wasInUse);
    const dumped = databaseDumpsOf(this.data, id).flatMap(({ database }) =>
      dataFilePatterns(database, MOUNT),
    );
    await withHelper(this.run, reader, async ({ shell, confirmedShell, isRoot }) => {
      const repository = await this.#repositoryOf(volume.namespace);
      const saved = await this.noticed.save(
        { save: (_, ...rest) => repository.save(shell, ...rest) },
        confirmedShell,
        {
          contents: [{ id, path: MOUNT }],
          exclude: [`${MOUNT}/lost+found`, ...dumped],
          parent: parentOf([id], repository.earlier),
          stop: stop && { ...stop, readsAhead: stop.readsAhead && wasInUse },
          phase: `Reading ${id}`,
        },
        context,
      );
      const message = saved.problems.get(id);
      if (message !== undefined) {
        const next = isRoot
          ? 'Check the disk. On NFS, root must be allowed to read all files.'
          : 'The namespace\'s Pod Security level or policy refuses a helper as root. Allow the level "baseline", or set runAsUser of the pod to the owner of the files.';
        const hasFiles = saved.contents.some(({ files }) => files > 0);
        if (this.needsAll || !hasFiles) {
          await repository.discard(saved.snapshot, context.signal);
          throw kubernetesErrors.helperFailed({ message, next });
        }
        const unread = [...(saved.unread.get(id) ?? [''])];
        for (const content of saved.contents) content.unread = unread;
        const names = unread.map((name) => name || 'others').join(', ');
        const detail = unread.length > 1 ? `${message} Not read: ${names}.` : message;
        this.gaps.push({ reason: 'dataFailed', resource: id, isPartial: true, detail, next });
      }
      const isInUse = (await podsUsing(cluster, volume)).some((pod) =>
        textAt(pod, 'spec', 'nodeName'),
      );
      if (stop && isInUse) {
        await repository.discard(saved.snapshot, context.signal);
        throw coreErrors.placeInUse({ message: `A pod began to use ${id} while it was saved.` });
      }
      this.data.volumes.push({
        ...volume,
        user: reader.user,
        wasInUse: !stop && (wasInUse || isInUse),
      });
      this.#add(repository, saved);
    });
  }

  async #saveDump({ command, ...dump }: Dump): Promise<void> {
    await this.#saveStream(dump, annotatedOutput(this.run, { ...dump, command }));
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
