import { posix } from 'node:path';
import { hasCode, messageOf, throwIfCancelled } from '../../../../../core/errors';
import { incrementalSettingsOf, RESTIC_IMAGE } from '../../../../../core/incremental/settings';
import { DATA_ROOT, REPOSITORY_MOUNT, type RunContext } from '../../../../../core/ports';
import { succeeds } from '../../../../../core/util/catchErrors';
import { runScript } from '../../../../../restic/read/inPlace/helperFiles';
import type { NodeEngine } from '../../../cluster/engines';
import type { HelperMount } from '../../../helperContainers/helperContainers';
import type { RunHelpers } from '../../../helperContainers/runHelpers';
import type { DockerConnections } from '../../../cluster/connections';
import { isPodman } from '../../../images/engineImages';
import { mayBeLocal } from './localDisk';
import { ensureHelperImage } from '../backup/helperImage';
import { type HelperHost, startRestic } from '../backup/resticHelper';
import type { RepositoryContent, RepositoryContents } from './repositoryContent';
import { ContentOnNode } from './contentOnNode';
import { type ResticPlace, volumePlace } from './resticPlace';
import { type ResticRoute, storeKey } from '../../../cluster/preparation';

/** What a node's helper is started for. */
export interface HelperUse {
  /** Existing volumes, each with the folder of its content in the archive. */
  volumes: readonly { volume: string; folder: string }[];
  writes?: boolean;
}

/** Decides for each content whether restic restores it on its node. Otherwise a tar passes through this machine. */
export class NodeRestic {
  private readonly found = new Map<string, ContentOnNode>();
  /** The keys of the routes that `prepare` has tried. */
  private readonly prepared = new Set<string>();

  constructor(
    private readonly swarm: DockerConnections,
    private readonly helpers: RunHelpers,
    private readonly contents: RepositoryContents,
    private readonly context: RunContext,
  ) {}

  /**
   * Pulls restic's image if it is missing.
   *
   * @param folder the content's, in the archive
   * @param use counts for the first content of a repository, which starts the node's helper
   */
  async find(
    on: NodeEngine,
    folder: string | undefined,
    use: HelperUse = { volumes: [] },
  ): Promise<ContentOnNode | undefined> {
    const content = this.contents.get(folder ?? '');
    if (content === undefined || !isSuitable(on, content)) return undefined;
    await content.assertPresent();
    const { id } = content.stored;
    const host = { ...(await this.hostOn(on)), needsNetwork: content.bucket !== undefined };
    const { routes } = this.swarm.preparation;
    const { where } = on.engine;
    const probing = routes.get(routeKey(on, content)) ?? this.probe(on, host, content, use);
    routes.set(routeKey(on, content), probing);
    const route = await probing;
    if (route === undefined) return undefined;
    // The route may be that of a plan, which had another reader.
    await content
      .repositories()
      .allowBucketKeysInHelpers(content.stored, content.bucket, this.context.signal);
    const found =
      this.found.get(`${where} ${id}`) ?? new ContentOnNode(host, route, content, this.context);
    this.found.set(`${where} ${id}`, found);
    return found;
  }

  /**
   * Does all that need not wait for the stop, and starts the helper that will write the volumes.
   *
   * @param findFolder returns the existing folder that the content replaces
   * @returns false if the content has to pass through this machine, and so was not read
   */
  async prepare(
    on: NodeEngine,
    folder: string,
    volumes: HelperUse['volumes'],
    findFolder: () => Promise<ResticPlace | undefined>,
  ): Promise<boolean> {
    const content = this.contents.get(folder);
    if (content === undefined || !isSuitable(on, content)) return false;
    const { routes, writers } = this.swarm.preparation;
    const use = { volumes, writes: true };
    const key = routeKey(on, content);
    const isFirst = !this.prepared.has(key);
    this.prepared.add(key);
    const planned = (await routes.get(key))?.shared;
    if (isFirst && !planned?.canServe(this.placesOf(on, content, use))) {
      routes.delete(key);
      await planned?.close();
    }
    const found = await this.find(on, folder, use);
    if (found === undefined) return false;
    const { shared, mounts } = found.route;
    const volume = volumes.find((listed) => listed.folder === folder)?.volume;
    const isMounted = volume !== undefined && shared.hasVolume(volume);
    try {
      const read = await found.readAhead(async () =>
        isMounted ? volumePlace(volume, content.excluded) : findFolder(),
      );
      if (read) this.swarm.preparation.compared.set(storeKey(on.engine, read.store), read.compared);
    } catch (error) {
      // This was restic's first use of the mount. If the data is damaged, this machine finds that too.
      if (!isFirst || mounts.length === 0 || !hasCode(error, 'restic.failed')) throw error;
      this.logDetour(on, error);
      routes.set(key, Promise.resolve(undefined));
      return false;
    }
    writers.set(on.engine.where, { shared, needsNetwork: content.bucket !== undefined });
    return true;
  }

  /** As `ResticRoute.isDirect`. False if no route has been tried yet. */
  async isDirect(on: NodeEngine, content: RepositoryContent): Promise<boolean> {
    const route = await this.swarm.preparation.routes.get(routeKey(on, content));
    return route?.isDirect === true && isSuitable(on, content);
  }

  get image(): string {
    return incrementalSettingsOf(this.swarm.connection.incremental)?.image ?? RESTIC_IMAGE;
  }

  async hostOn({ node, engine }: NodeEngine): Promise<HelperHost> {
    const { image } = this;
    return { node, engine, image, helpers: await this.helpers.on(engine), needsNetwork: false };
  }

  private async probe(
    on: NodeEngine,
    host: HelperHost,
    content: RepositoryContent,
    use: HelperUse,
  ) {
    const { context } = this;
    const { signal } = context;
    const reader = content.repositories();
    try {
      await reader.assertPresent(content.stored, signal);
      await reader.allowBucketKeysInHelpers(content.stored, content.bucket, signal);
      await ensureHelperImage(host, context);
      const places = this.placesOf(on, content, use);
      const route = await this.openRoute(on, host, content, places).catch((error: unknown) => {
        if (places.length === 0) throw error;
        // A volume that can't be mounted fails later, and alone.
        return this.openRoute(on, host, content, []);
      });
      const { shared, mounts } = route;
      // A mounted repository was just read. Before data is deleted, restic itself reads it in `prepare`.
      if (mounts.length === 0)
        await shared.use((shell) => reader.assertReachable(shell, content.stored, context));
      return route;
    } catch (error) {
      throwIfCancelled(signal);
      this.logDetour(on, error);
      return undefined;
    }
  }

  private logDetour({ node }: NodeEngine, error: unknown): void {
    this.context.log.info(`The data for ${node} passes through this machine. ${messageOf(error)}`);
  }

  private placesOf(
    on: NodeEngine,
    { stored }: RepositoryContent,
    { volumes, writes }: HelperUse,
  ): HelperMount[] {
    return volumes.flatMap(({ volume, folder }) => {
      const content = this.contents.get(folder);
      if (content?.stored.repository !== stored.repository || !isSuitable(on, content)) return [];
      return { volume, target: content.stored.path, ...(writes && { writable: true }) };
    });
  }

  /** A mount is much quicker than the tunnel. It leads to the right folder if the helper can read the snapshot there. */
  private async openRoute(
    on: NodeEngine,
    host: HelperHost,
    content: RepositoryContent,
    places: readonly HelperMount[],
  ): Promise<ResticRoute> {
    const { signal } = this.context;
    const folder = await content.repositories().folderOf(content.stored, signal);
    if (folder !== undefined && mayBeLocal(this.swarm, on)) {
      const mounts = [{ folder, target: REPOSITORY_MOUNT }];
      const script = 'cd "$1" && cat config keys/* "snapshots/$2" > /dev/null';
      const reading = {
        purpose: 'read the repository',
        script,
        args: [REPOSITORY_MOUNT, content.stored.snapshot],
      };
      const shared = await startRestic(host, [...mounts, ...places], signal).catch(() => undefined);
      if (shared && (await succeeds(shared.use((shell) => runScript(shell, reading, signal)))))
        return { mounts, isDirect: true, shared };
    }
    const isDirect = await content.repositories().isHelpersBucket(content.stored, signal);
    return { mounts: [], isDirect, shared: await startRestic(host, places, signal) };
  }
}

function routeKey({ engine }: NodeEngine, { stored }: RepositoryContent): string {
  return `${engine.where} ${stored.repository}`;
}

function isSuitable(
  on: NodeEngine,
  { isFolder, stored: { path, special } }: RepositoryContent,
): boolean {
  // In a user namespace the engine skips devices, while restic would fail.
  const lacksDevices = /name=(rootless|userns)/.test(String(on.info['SecurityOptions']));
  const isMountable = path.startsWith(`${DATA_ROOT}/`) && posix.normalize(path) === path;
  return isFolder && isMountable && !isPodman(on) && !(lacksDevices && special > 0);
}
