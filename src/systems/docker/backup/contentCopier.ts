import type { RawName } from '../../../core/util/fileName';
import { type ClusterBackupError, throwIfCancelled } from '../../../core/errors';
import type { RunContext } from '../../../core/ports';
import { retry, type RetryPolicy } from '../../../core/util/retry';
import type { LookAtFiles } from '../../../databases/files/rewrittenFiles';
import type { ContentWriter, SwarmArchiveWriter } from '../archive/archiveWriter';
import { RAFT_FOLDER, type Definition } from '../archive/layout';
import { FolderFilter } from '../data/folders/backup/folderFilter';
import { isPlannedFolder } from '../data/folders/backup/planFolders';
import { contentFolderOf, contentsText } from '../data/contents';
import { JoinedTar } from '../../../archives/tar/joinedTar';
import type { DockerEngine } from '../engine/engine';
import { swarmErrors } from '../errors';
import type { HelperContainers, HelperMount } from '../helperContainers/helperContainers';
import { ContentSpool } from '../data/pause/contentSpool';
import type { SqlitePause } from '../data/pause/sqlitePause';
import type { DockerConnections } from '../cluster/connections';
import { storeKey, type VolumeComparison } from '../cluster/preparation';
import { lookThroughEngine } from './lookThroughEngine';
import { SqliteFilter } from './sqliteFilter';
import { isPermanentFailure, isVolumeFailure } from '../cluster/volumeRetries';
import { type EngineOf, isLocalFolder } from '../inventory/volumes';
import { type PlaceAttributes, readAttributes } from '../data/attributes/readAttributes';
import { withAttributes } from '../data/attributes/withAttributes';
import { bindDeviceOf } from '../data/folders/write/pathsInUse';
import { dumpedFoldersOf, dumpedPathTest } from '../data/databases/serverFiles';
import { mapConcurrently } from '../../../core/util/concurrent';
import { PARALLEL_REQUESTS } from '../helperContainers/pathContainers';
import { pathsIn } from '../archive/savedPaths';
import { tarOfPaths } from './tarOfPaths';
import { excludedOf } from '../data/volumePaths';
import { leftOutTest } from '../../shared/excludedPaths';

/** The maximum number of attempts to read a volume, even if each gets further than the last. */
const MAX_ATTEMPTS = 20;
/** How many contents may still be watched for rewritten files while the next is read. */
const MAX_WATCHED = 8;

interface PausedRead {
  /** Called when the last byte has arrived from the engine. */
  done?: () => Promise<void>;
  /** Stores the contents until then. */
  buffer?: ContentSpool | undefined;
  isPaused?: () => boolean;
}

/** A content that is being copied. */
interface ContentCopy {
  id: string;
  /** For messages: "volume data on node1". */
  subject: string;
  content: ContentWriter;
  /** Whether the content is buffered until the containers are resumed. */
  isBuffered: boolean;
  tar: JoinedTar;
  /** For a mounted folder, and for a volume with excluded paths or a database that has a log or a copy. */
  filter?: FolderFilter | undefined;
  /** Comes after `filter`. */
  sqlite?: SqliteFilter | undefined;
  /** Notices files that were rewritten meanwhile. */
  lookAgain?: (look: LookAtFiles) => Promise<void>;
}

/**
 * Copies volumes and folders from engines into an archive, one at a time. If an engine is busy or does not respond, the
 * copy is retried and continued. A content that still can't be read is marked in the archive, and the rest follow.
 */
export class ContentCopier {
  /** The errors of the contents that could not be read, by ID. */
  readonly failed = new Map<string, Error>();
  /** The paths of the files in mounted folders that look like keys. */
  readonly keyFiles: string[] = [];
  /** Helper containers that were created in advance, by volume ID. */
  readonly #prepared = new Map<string, Promise<string | undefined>>();
  /** By the IDs of the places that have any. */
  readonly #attributes = new Map<string, PlaceAttributes>();
  readonly #looks = new Set<Promise<void>>();
  readonly #removals = new Set<Promise<void>>();

  /**
   * @param note adds a note to the backup
   * @param options.files as `SwarmManifest.files`
   * @param options.comparisons as in `Preparation`, if the programs are stopped
   */
  constructor(
    private readonly archive: SwarmArchiveWriter,
    readonly helpersOn: (engine: DockerEngine) => HelperContainers,
    private readonly connections: Pick<DockerConnections, 'retryDelaysMs' | 'openTempFile'>,
    private readonly context: RunContext,
    private readonly note: (text: string) => void,
    private readonly options: {
      sqlite?: SqlitePause | undefined;
      files?: string[] | undefined;
      comparisons?: ReadonlyMap<string, VolumeComparison> | undefined;
    } = {},
  ) {}

  /** Copies volumes and mounted folders, one at a time. */
  async copyVolumes(
    volumes: readonly Definition[],
    engineOf: EngineOf,
    { done, buffer, isPaused = () => false }: PausedRead = {},
  ): Promise<void> {
    const ends: Promise<void>[] = [];
    for (const volume of volumes) {
      const reading = this.#begin(volume, isPaused, buffer);
      const end = await this.#read(engineOf(volume), mountOf(volume), reading);
      if (volume === volumes.at(-1)) await done?.();
      const ended = end();
      // `release` reports the error.
      ended.catch(() => undefined);
      if (buffer?.isSpooling === true) ends.push(ended);
      else await ended;
    }
    await buffer?.flush();
    await Promise.all(ends);
  }

  /** Lists the ACLs and extended attributes of an engine's places, for their tars. Call it before any pause. */
  async findAttributes(engine: DockerEngine, volumes: readonly Definition[]): Promise<void> {
    // Mounting other storage could take long, or fail for all places.
    const places = volumes
      .filter((place) => isPlannedFolder(place) || isLocalFolder(place) || bindDeviceOf(place))
      .map((place) => ({
        id: place.id,
        mount: mountOf(place),
        paths: pathsIn(place.id, this.options.files),
      }));
    if (places.length === 0) return;
    const found = await readAttributes(engine, this.helpersOn(engine), places, this.context);
    for (const [id, attributes] of found) this.#attributes.set(id, attributes);
  }

  /** Creates helper containers in advance. An error is reported when the volume is read. */
  async prepare(volumes: readonly Definition[], engineOf: EngineOf): Promise<void> {
    await mapConcurrently(volumes, PARALLEL_REQUESTS, (volume) => this.#prepare(volume, engineOf));
    throwIfCancelled(this.context.signal);
  }

  /** Waits until no content is watched any more. Call it before a pause, which would hide how a program writes. */
  async finishLooks(): Promise<void> {
    await Promise.all(this.#looks);
    throwIfCancelled(this.context.signal);
  }

  /** Copies the Raft state from a folder on the engine's machine. */
  async copyRaftFolder(engine: DockerEngine, folder: string): Promise<void> {
    const reading = this.#open('raft', `the Raft state on ${engine.where}`, RAFT_FOLDER);
    const end = await this.#read(engine, { folder }, reading);
    await end();
  }

  /** Waits for the removal of the helper containers that were read through. */
  async close(): Promise<void> {
    await Promise.all(this.#removals);
  }

  #prepare(volume: Definition, engineOf: EngineOf): Promise<string | undefined> {
    const helpers = this.helpersOn(engineOf(volume));
    const container =
      this.#prepared.get(volume.id) ??
      helpers.take(mountOf(volume), this.context.signal).catch(() => undefined);
    this.#prepared.set(volume.id, container);
    return container;
  }

  #begin(volume: Definition, isPaused: () => boolean, buffer?: ContentSpool): ContentCopy {
    const copy = this.#open(volume.id, contentsText([volume]), contentFolderOf(volume), buffer);
    const filter = filterOf(volume);
    const pause = this.options.sqlite;
    const sqlite = pause && new SqliteFilter(volume, pause, isPaused());
    const lookAgain = async (look: LookAtFiles) =>
      isPaused() ? undefined : pause?.lookAgain(volume, look, this.context);
    return { ...copy, filter, sqlite, lookAgain };
  }

  #open(id: string, subject: string, folder: string, buffer?: ContentSpool): ContentCopy {
    const plain = (buffer ?? this.archive).content(folder);
    const attributes = this.#attributes.get(id);
    const content = attributes ? withAttributes(plain, attributes, id) : plain;
    const tar = new JoinedTar(`The tar of ${folder}`);
    return { id, subject, content, isBuffered: buffer !== undefined, tar };
  }

  /** @returns a function that ends the content; call it once */
  async #read(
    engine: DockerEngine,
    mount: HelperMount,
    reading: ContentCopy,
  ): Promise<() => Promise<void>> {
    const { signal, progress, log } = this.context;
    const { subject, content, tar } = reading;
    const canContinue = (error: unknown): error is ClusterBackupError =>
      !signal.aborted && isVolumeFailure(error);
    let retries = 0;
    const read = async () => {
      signal.throwIfAborted();
      progress({ phase: `Reading ${subject}` });
      const before = tar.resumeKey;
      try {
        await this.#readOnce(engine, mount, reading);
      } catch (error) {
        if (!canContinue(error)) throw error;
        for (const zeros of tar.abortAttempt()) await write(reading, zeros);
        // Progress resets the retry count.
        if (tar.resumeKey !== before) retries = 0;
        throw error;
      }
    };
    const policy: RetryPolicy = (error, failures) => {
      if (!canContinue(error) || isPermanentFailure(error) || failures === MAX_ATTEMPTS)
        return undefined;
      const delayMs = this.connections.retryDelaysMs[retries++];
      if (delayMs === undefined) return undefined;
      log.info(`Reading ${subject} again in ${delayMs / 1000} s: ${error.message}`);
      progress({ phase: `Waiting to read ${subject} again` });
      return delayMs;
    };
    try {
      await retry(read, policy, signal);
      await this.#completeFolder(engine, mount, reading);
      await this.#completeSqlite(engine, mount, reading);
    } catch (error) {
      if (!canContinue(error)) throw error;
      const reason = error.code === 'snapshot.truncated' ? fileShrankError(subject, error) : error;
      await this.#giveUp(reading, reason);
      return async () => {
        await content.end(reason.message);
      };
    }
    for (const path of tar.truncatedFiles) {
      this.note(
        `In ${subject}, ${JSON.stringify(path)} became shorter while it was read, and was then deleted.`,
      );
    }
    return async () => {
      const { bytes, files } = await content.end();
      log.info(`Read ${subject}: ${files} files, ${bytes} bytes of tar.`);
    };
  }

  /** Makes one attempt to read the content. */
  async #readOnce(engine: DockerEngine, mount: HelperMount, reading: ContentCopy) {
    const { id, subject, isBuffered, tar } = reading;
    const { signal, progress, log } = this.context;
    const helpers = this.helpersOn(engine);
    const container = (await this.#prepared.get(id)) ?? (await helpers.create(mount, signal));
    this.#prepared.delete(id);
    let looking: Promise<void> | undefined;
    let bytes = 0;
    try {
      const paths = pathsIn(id, this.options.files);
      const readEntry = (name: RawName) => helpers.readEntry(container, name, signal);
      const body = paths ? tarOfPaths(paths, readEntry) : await helpers.read(container, signal);
      const compared = this.#comparisonOf(engine, mount, id)?.observe(body);
      for await (const chunk of compared ?? (body as AsyncIterable<Buffer>)) {
        bytes += chunk.length;
        for (const part of tar.push(chunk)) await write(reading, part);
        // While the content is buffered, nothing else reports progress.
        if (isBuffered) progress({ phase: `Reading ${subject}` });
      }
      for (const part of tar.end()) await write(reading, part);
      const look = lookThroughEngine({ helpers, container, bytes }, signal);
      // It fails only if the backup is cancelled.
      looking = reading.lookAgain?.(look).catch(() => undefined);
      if (looking) keepUntilEnd(this.#looks, looking);
      if (this.#looks.size > MAX_WATCHED) await Promise.race(this.#looks);
    } finally {
      // Not awaited. If this fails, the container is deleted at the end of this run or by the next one.
      const removal = Promise.resolve(looking)
        .then(() => helpers.remove(container))
        .catch((error: unknown) => {
          log.warn(
            `The container that ${subject} was read through could not be removed: ${String(error)}`,
          );
        });
      keepUntilEnd(this.#removals, removal);
    }
  }

  /** Only if the engine's tar shows all of the volume. It lacks ACLs, so these would stay on equal files. */
  #comparisonOf(engine: DockerEngine, mount: HelperMount, id: string) {
    const { comparisons, files } = this.options;
    if (!('volume' in mount) || mount.covered || files || this.#attributes.has(id))
      return undefined;
    return comparisons?.get(storeKey(engine, mount));
  }

  /** Adds the files that a folder's filter has held back, and ends the tar. */
  async #completeFolder(engine: DockerEngine, mount: HelperMount, reading: ContentCopy) {
    const { filter } = reading;
    if (filter === undefined) return;
    const { signal } = this.context;
    const helpers = this.helpersOn(engine);
    if (filter.hasOrphans) {
      await helpers.use(mount, signal, async (container) => {
        const read = (name: RawName) => helpers.readEntry(container, name, signal);
        for await (const bytes of filter.orphans(read)) await store(reading, bytes);
      });
    }
    await store(reading, filter.end());
    this.keyFiles.push(...filter.keyFiles);
  }

  async #completeSqlite(engine: DockerEngine, mount: HelperMount, reading: ContentCopy) {
    const { content, sqlite } = reading;
    if (sqlite === undefined) return;
    const { signal, log } = this.context;
    for (const bytes of sqlite.flush()) await content.write(bytes);
    const helpers = this.helpersOn(engine);
    if (sqlite.hasTaken) {
      await this.finishLooks();
      await helpers.use(mount, signal, (container) => {
        const { openTempFile } = this.connections;
        const spool = ContentSpool.open({ content: () => content }, openTempFile, log);
        return sqlite.addTaken(content, spool, (name) =>
          helpers.readEntry(container, name, signal),
        );
      });
    }
    for (const bytes of sqlite.end()) await content.write(bytes);
  }

  async #giveUp(
    { id, subject, content, tar, sqlite }: ContentCopy,
    reason: ClusterBackupError,
  ): Promise<void> {
    for (const bytes of sqlite?.flush() ?? []) await content.write(bytes);
    await content.write(await tar.giveUp());
    this.failed.set(id, reason);
    this.context.log.info(`Left out: ${subject}. ${reason.message}`);
    const advice =
      reason.code === 'swarm.changedMeanwhile'
        ? ' To pause its writers, back up with --mode consistent.'
        : '';
    this.note(`Left out: ${subject}. ${reason.message}${advice}`);
  }
}

function keepUntilEnd(running: Set<Promise<void>>, work: Promise<void>): void {
  running.add(work);
  void work.then(() => running.delete(work));
}

function filterOf(place: Definition): FolderFilter | undefined {
  const folder = isPlannedFolder(place) ? place.source.folder : undefined;
  const isDumped = dumpedPathTest(place);
  const excluded = excludedOf(place);
  if (!folder && !isDumped && !excluded) return undefined;
  const isExcluded = leftOutTest(excluded);
  return new FolderFilter(
    folder,
    (name, isFolder) => isDumped?.(name) === true || isExcluded(name, isFolder),
  );
}

function mountOf(volume: Definition): HelperMount {
  const mount = isPlannedFolder(volume) ? volume.source.mount : { volume: volume.name };
  const dumped = dumpedFoldersOf(volume);
  if (dumped.length === 0) return mount;
  return {
    ...mount,
    covered: [...new Set([...('covered' in mount ? mount.covered : []), ...dumped])],
  };
}

function write(copy: ContentCopy, bytes: Buffer): Promise<void> {
  return store(copy, copy.filter?.push(bytes) ?? bytes);
}

async function store({ content, sqlite }: ContentCopy, bytes: Buffer): Promise<void> {
  for (const part of sqlite?.push(bytes) ?? [bytes]) await content.write(part);
}

/** The engine cuts off the tar without an error if a file shrinks while it is read. */
function fileShrankError(subject: string, cause: unknown) {
  return swarmErrors.changedMeanwhile({
    message: `The engine stopped reading ${subject}, because a file became shorter while it was read.`,
    cause,
  });
}
