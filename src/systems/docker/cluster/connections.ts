import type { ConnectedCluster, EncryptedTempFile, Log } from '../../../core/ports';
import { RunHelpers } from '../helperContainers/runHelpers';
import type { RunKind } from '../helperContainers/runJournal';
import { ClusterEngines, type NodeEngine, type ReachedEngines } from './engines';
import { swarmConnectionSchema, type SwarmConnection } from '../config/schema';
import { DOCKER_TYPE } from '../typeNames';
import { VOLUME_RETRY_DELAYS_MS } from './volumeRetries';
import { Preparation } from './preparation';
import type { Environment } from '../../../core/util/environment';

/** What the stages of one operation share: the engines, the settings, and the helper containers. */
export class DockerConnections extends ClusterEngines {
  readonly connection: SwarmConnection;
  readonly preparation = new Preparation();
  /** The sizes that a backup's plan has measured, by ID. They only predict a pause, whose limit applies anyway. */
  plannedSizes: ReadonlyMap<string, { bytes: number; isPartial?: boolean }> = new Map();
  #main: NodeEngine | undefined;
  #helpers: RunHelpers | undefined;

  /**
   * @param retryDelaysMs the delays between attempts when an engine is busy or does not respond
   * @param backupFolder the backup folder, if known
   * @param openTempFile opens a temporary file for data that is read during a pause
   */
  constructor(
    cluster: ConnectedCluster,
    env: Environment,
    state: string,
    readonly retryDelaysMs = VOLUME_RETRY_DELAYS_MS,
    readonly backupFolder?: string,
    readonly openTempFile?: () => EncryptedTempFile,
  ) {
    super(cluster, env, state);
    const connection = swarmConnectionSchema.parse(cluster.connection);
    // The type Docker has no such field, and its projects' secrets have their own.
    this.connection =
      cluster.system === DOCKER_TYPE ? { ...connection, secretValues: false } : connection;
  }

  /** The engine is asked once. */
  override async main(signal: AbortSignal): Promise<NodeEngine> {
    return (this.#main ??= await super.main(signal));
  }

  /** As `reach`, where the main engine may have changed its state or stopped responding. */
  reachAgain(signal: AbortSignal, log?: Log): Promise<ReachedEngines> {
    this.#main = undefined;
    return this.reach(signal, log);
  }

  /** As `Adapter.reuse`. */
  reuse(): void {
    this.#main = undefined;
  }

  /** Returns the operation's helper containers, which `close` removes. @param kind of the stage that begins */
  helpersFor(kind: RunKind, log: Log): RunHelpers {
    this.#helpers ??= new RunHelpers(this.journals, kind, log);
    this.#helpers.kind = kind;
    return this.#helpers;
  }

  /** Begins to remove the helper containers. A later stage gets new ones. */
  dismissHelpers(): void {
    this.keepOpenUntil(this.cleanUp());
  }

  protected override async cleanUp(): Promise<void> {
    const helpers = this.#helpers;
    this.#helpers = undefined;
    await helpers?.close();
  }

  /** The configuration's `folders`, for the names of this engine. Read the containers first. */
  get folders(): { include: string[]; exclude: string[] } {
    const { include = [], exclude = [] } = this.connection.folders ?? {};
    const { nameOf, patternsOf } = this.folderNames;
    return { include: include.map(nameOf), exclude: exclude.flatMap(patternsOf) };
  }
}
