import { posix } from 'node:path';
import { messageOf, throwIfCancelled } from '../../../core/errors';
import type { DatabaseState, DatabaseEntry } from '../../../core/model/inventory';
import type { RunContext } from '../../../core/ports';
import { SQLITE } from '../../../core/protection/databaseFiles';
import { counted, listText } from '../../../text/figures';
import { databaseInventory } from '../../../databases/backup/databaseInventory';
import { serverSettingsOf } from '../../../databases/field';
import {
  NoticedDatabases,
  type NoticedDatabase,
  STORE,
} from '../../../databases/files/noticedDatabases';
import type { ServerOutcome } from '../../../databases/backup/serverBackup';
import type { Definition } from '../archive/layout';
import type { DockerConnections } from '../cluster/connections';
import { databaseKeysOf } from '../data/databases/findDatabases';
import { ownerId } from '../data/dumps/dumpOwners';
import { isPlannedFolder } from '../data/folders/backup/planFolders';
import { listRunningContainers, type RunningContainer } from '../data/pause/containers';
import { pauseLimitHint } from '../data/pause/pauseLimit';
import { findPauseExclusion } from '../data/pause/pauseRules';
import type { PausingReader } from '../data/pause/pausingReader';
import type { SqlitePause } from '../data/pause/sqlitePause';
import { sharedStorageKey, wantsPause } from '../data/pause/volumeGroups';
import { writersOf } from '../data/pause/volumeWatch';
import type { DockerEngine } from '../engine/engine';
import type { BackupPlan } from './backupPlan';
import { placesUsedBy } from '../changes/placeIds';
import { valueAt } from '../../shared/jsonValues';
import { isPausedWhole } from './planStages';
import { isWithin } from '../../../core/util/posixPaths';
import { isLocalFolder } from '../inventory/volumes';

/** Finds out which databases a backup has read while a program could write to them. */
export class DatabaseWatch {
  readonly noticed: NoticedDatabases;
  /** The containers that ran before or after the reading. An engine is missing if it did not list them. */
  readonly #containers = new Map<DockerEngine, RunningContainer[]>();
  /** For SQLite files: why no pause has protected them, or undefined if one has. */
  readonly #pauses = new Map<string, string | undefined>();
  readonly #places: ReadonlyMap<string, Definition>;

  constructor(
    private readonly plan: BackupPlan,
    private readonly connection: DockerConnections['connection'],
    /** As `BackupRequest.knownDatabases`. */
    private readonly known: readonly DatabaseEntry[] = [],
  ) {
    this.noticed = new NoticedDatabases(
      plan.serviceParts.servers.map(({ backup }) => backup.database),
    );
    const places = plan.groups.flatMap(({ volumes }) => volumes);
    this.#places = new Map(places.map((one) => [one.id, one]));
  }

  /** Call it before the places are read. */
  async listContainers({ signal, log }: RunContext): Promise<void> {
    const engines = new Set([...this.#places.values()].map(this.plan.engineOf));
    const list = async (engine: DockerEngine) => {
      try {
        const now = await listRunningContainers(engine, signal);
        const gone = this.#containers.get(engine)?.filter(({ id }) => !now.some(hasId(id)));
        this.#containers.set(engine, [...now, ...(gone ?? [])]);
      } catch (error) {
        throwIfCancelled(signal);
        log.info(`It is not known who writes on ${engine.where}: ${messageOf(error)}`);
      }
    };
    await Promise.all([...engines].map(list));
  }

  /** @param pausing undefined if `databases` is off, so that nothing is paused */
  sqlitePause(pausing: { reader: PausingReader; limit: number } | undefined): SqlitePause {
    return {
      noticed: this.noticed,
      lookAgain: async (place, look, context) => {
        if (this.#writersOf(place)?.length !== 0)
          await this.noticed.lookAgain(place.id, look, context, this.#unmappedAt(place));
      },
      appliesTo: (place) => pausing !== undefined && this.#writersOf(place)?.length !== 0,
      accepts: (place, file, seconds) => {
        if (pausing === undefined || this.#stateOf(file) !== 'live') return false;
        const obstacle = this.#obstacleOf(place, file, seconds, pausing.limit);
        if (obstacle !== undefined) this.#pauses.set(keyOf(file), obstacle);
        return obstacle === undefined;
      },
      read: async (place, read) => pausing?.reader.read({ volumes: [place] }, read),
      record: (files, liveReason) => {
        for (const file of files) this.#pauses.set(keyOf(file), liveReason);
      },
    };
  }

  /** @param live why the pauses of some places have failed */
  outcomes(live: ReadonlyMap<string, string>): ServerOutcome[] {
    return this.plan.serviceParts.servers.map(({ backup }) =>
      backup.outcome((place) => this.#wasStill(place, live)),
    );
  }

  /**
   * @param live as for `outcomes`
   * @param incomplete the verdict reports these anyway
   */
  async inventory(
    live: ReadonlyMap<string, string>,
    incomplete: readonly string[],
    context: RunContext,
  ) {
    const noticed = [...this.noticed.all(), ...this.#pausedStores(live)].filter(
      ({ place }) => !incomplete.includes(place),
    );
    if (noticed.length > 0) await this.listContainers(context);
    return databaseInventory({
      noticed,
      servers: this.outcomes(live),
      unasked: this.plan.serviceParts.unasked,
      areDumpsOn: Boolean(this.connection.databases),
      readingOf: (files) => {
        const problem = this.#pauses.get(keyOf(files));
        const hadOwnPause = this.#pauses.has(keyOf(files)) && problem === undefined;
        const isPaused = hadOwnPause || this.#wasStill(files.place, live);
        const state = this.#stateOf(files);
        const ifPaused = state === 'live' && files.title !== SQLITE ? 'paused' : 'quiet';
        return {
          state: isPaused && state !== 'ownDump' ? ifPaused : state,
          problem:
            problem ??
            live.get(files.place) ??
            (files.title === STORE ? undefined : this.#scopeProblemOf(files)),
          hasCrashed: state === 'quiet' && this.#hasCrashed(files),
          needsPause:
            !this.connection.pause && !this.#wantsPause(files.place) && files.title !== SQLITE,
        };
      },
    });
  }

  /** Whether a backup that knew these databases would give one of them the pause that it has not had. */
  hasMissedPause(databases: readonly DatabaseEntry[]): boolean {
    return (
      this.connection.pause &&
      databases.some((entry) => isPausedWhole(entry) && !this.#wantsPause(entry.id))
    );
  }

  /** As in `RewrittenFiles.find`. Only for a plain volume are all writers and the clock known. */
  #unmappedAt(place: Definition): number {
    const writers = place.kind === 'volume' && isLocalFolder(place) && this.#writersOf(place);
    if (!writers) return 0;
    return Math.min(...writers.map(({ id }) => this.plan.serviceParts.unmappedAt.get(id) ?? 0));
  }

  #wantsPause(place: string): boolean {
    return this.plan.groups.some(
      (group) => wantsPause(group) && group.volumes.some(({ id }) => id === place),
    );
  }

  #wasStill(place: string, live: ReadonlyMap<string, string>): boolean {
    return this.#wantsPause(place) && !live.has(place);
  }

  /** A paused store does not show how it writes, so each backup passes it on to the next. */
  #pausedStores(live: ReadonlyMap<string, string>): NoticedDatabase[] {
    return this.known
      .filter(({ id, title }) => title === STORE && this.#wasStill(id, live))
      .filter(({ id }) => !this.noticed.in(id).some(({ title }) => title === STORE))
      .map(({ id: place }) => ({ place, title: STORE, path: '', bytes: 0 }));
  }

  /** Without regard to pauses. */
  #stateOf(database: NoticedDatabase): DatabaseState {
    const writers = this.#writersOfDatabase(database);
    if (writers === undefined) return 'live';
    if (writers.length === 0) return 'quiet';
    const { dumps, tasks } = this.plan.serviceParts;
    const dumping = dumps.map(({ serviceId }) =>
      tasks.find((task) => task.service === serviceId && task.engine),
    );
    if (writers.some(({ id }) => dumping.some((task) => task?.container === id))) return 'ownDump';
    const isDeclined = (one: RunningContainer) => {
      const owner = this.#ownerOf(one);
      const keys = owner ? databaseKeysOf(owner) : [one.service ?? one.name];
      return serverSettingsOf(this.connection.databases, keys) === undefined;
    };
    return this.connection.databases && writers.some(isDeclined) ? 'declined' : 'live';
  }

  /** Whether a program of a place that nothing writes to has failed, or should run. */
  #hasCrashed({ place }: NoticedDatabase): boolean {
    const { definitions } = this.plan;
    const hasFailed = ({ kind, value }: Definition) =>
      kind === 'service'
        ? Number(valueAt(value, 'Spec', 'Mode', 'Replicated', 'Replicas')) > 0 &&
          !this.plan.serviceParts.tasks.some(({ service }) => service === value['ID'])
        : kind === 'container' && Number(valueAt(value, 'State', 'ExitCode')) > 0;
    return definitions.some(
      (one) => hasFailed(one) && placesUsedBy(one, [place], definitions).length > 0,
    );
  }

  #scopeProblemOf(database: NoticedDatabase): string | undefined {
    if (!this.plan.serviceParts.wantsDumps) return 'The backup was made without the part "dumps".';
    const isInBackup = this.#writersOfDatabase(database)?.some((one) => this.#ownerOf(one));
    return isInBackup === false ? 'The backup was made without its container.' : undefined;
  }

  #obstacleOf(place: Definition, file: NoticedDatabase, seconds: number, limit: number) {
    const { pauseRules, manifest } = this.plan;
    const writers = this.#writersOf(place) ?? [];
    const paths = machinePathsOf(place, file.path);
    const alone = writers.find(({ writesPaths }) => writesPaths.some((one) => paths.includes(one)));
    if (alone !== undefined)
      return `Container ${alone.name} mounts only the file, so its logs are not backed up. Mount its folder instead.`;
    if (place.kind === 'volume' && (manifest.swarm?.nodes ?? 1) > 1 && sharedStorageKey(place))
      return 'It is on a share, so other nodes may write to it.';
    const [exclusion] = writers.flatMap(
      (one) => (pauseRules && findPauseExclusion(one, pauseRules)) ?? [],
    );
    if (exclusion !== undefined || seconds <= limit) return exclusion;
    const names = listText(writers.map(({ name }) => name));
    return `A safe copy would pause ${names} for about ${counted(Math.ceil(seconds), 'second')}, and the limit is ${limit}. ${pauseLimitHint(Math.ceil(seconds))}`;
  }

  #ownerOf({ id, service }: RunningContainer): Definition | undefined {
    return this.plan.definitions.find((one) =>
      one.kind === 'service' ? one.name === service : ownerId(one) === id,
    );
  }

  /** Returns undefined if they are not known. */
  #writersOf(place: Definition): RunningContainer[] | undefined {
    const containers = this.#containers.get(this.plan.engineOf(place));
    return containers && writersOf(containers, [place]);
  }

  /** Containers often mount different parts of one folder. */
  #writersOfDatabase({ place: id, path }: NoticedDatabase): RunningContainer[] | undefined {
    const place = this.#places.get(id);
    const writers = place && this.#writersOf(place);
    if (place === undefined || !isPlannedFolder(place)) return writers;
    const overlaps = (mounted: string) =>
      machinePathsOf(place, path).some((own) => isWithin(own, mounted) || isWithin(mounted, own));
    return writers?.filter(({ writesPaths }) => writesPaths.some(overlaps));
  }
}

/** Returns the names under which containers can mount a path of a folder. */
function machinePathsOf(place: Definition, path: string): string[] {
  if (!isPlannedFolder(place)) return [];
  const isFile = place.source.folder.Type === 'file';
  return [...place.offsets].flatMap(([name, offset]) => {
    if (isFile || isWithin(`/${offset}`, `/${path}`)) return name;
    return isWithin(`/${path}`, `/${offset}`) ? posix.join(name, path.slice(offset.length)) : [];
  });
}

function keyOf({ place, path }: NoticedDatabase): string {
  return `${place}\0${path}`;
}

function hasId(id: string): (container: RunningContainer) => boolean {
  return (container) => container.id === id;
}
