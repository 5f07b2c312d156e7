import {
  coreErrors,
  isCancellation,
  messageOf,
  rewordError,
  throwIfCancelled,
} from '../../../core/errors';
import { isOnShare } from '../../../core/model/changeGuards';
import type { PlannedChange } from '../../../core/model/plan';
import type { ChangeResult } from '../../../core/model/model';
import type { RunContext } from '../../../core/ports';
import type { SwarmHead } from '../archive/headReader';
import type { ContentSink } from '../archive/walkArchive';
import type { DockerConnections } from '../cluster/connections';
import { applyLocalNetwork } from '../compose/containers/apply';
import { FileRun } from './apply/fileRun';
import { isMountedFileId } from '../objects/mountedFiles';
import { ContainerRun } from './apply/containerRun';
import { RunState } from './apply/runState';
import { ImageRun } from './apply/imageRun';
import { NodeRestic } from '../data/incremental/restore/nodeRestic';
import {
  repositoryContents,
  type RepositoryContents,
} from '../data/incremental/restore/repositoryContent';
import { walkBackup, type WalkContents } from '../data/incremental/restore/walkBackup';
import { applyNetwork } from '../swarm/restore/applyNetwork';
import {
  applySecretOrConfig,
  applyNode,
  createSwarm,
  updateSwarm,
} from '../swarm/restore/applyObjects';
import { namedServices, nameUnnamedVolumes } from './volumes/nameVolumes';
import { checkApplied, equalObjects, reportLostNodes, reportUnnamedMounts } from './apply/results';
import { reportTasks } from './apply/reportTasks';
import { readTarget } from '../changes/target';
import type { ChangeTask } from '../changes/changeTask';
import { definitionId, isPlainContent } from '../archive/layout';
import { hasChosenSubnet } from '../changes/subnets';
import { isInMemoryVolume } from '../objects/volumeStorage';
import { DatabaseRun } from './databases/databaseRun';
import { PlaceRun } from './apply/placeRun';
import { TargetVolume } from './apply/targetVolume';
import { VolumeLanes } from './apply/volumeLanes';
import type { ApplyRequest } from './request';
import { Lanes, type LaneStep } from './lanes';
import { withShareNodes } from '../changes/shares';
import { withPlannedShares } from './places/targetStorage';
import { ServiceRun } from './apply/serviceRun';
import { listText } from '../../../text/figures';

/** One run of a restore. */
class RestoreRun extends RunState {
  private readonly containers = new ContainerRun(this);
  private readonly images = new ImageRun(this);
  private readonly services = new ServiceRun(this, this.images);
  private readonly files = new FileRun(this);
  private readonly databases = new DatabaseRun(this);
  private readonly lanes = new Lanes(this.context);
  /** Set when the backup's head has been read. */
  private restic!: NodeRestic;
  /** The IDs of the chosen objects that needed no write. */
  private equalAtFirst: string[] = [];

  private get comparison() {
    const { choices, payloads } = this.request;
    return { source: this.source, target: { ...this.live.target, records: [] }, choices, payloads };
  }

  async run(): Promise<ChangeResult[]> {
    try {
      await walkBackup(this.request, this.lanes.context, {
        head: (head) => this.begin(head),
        content: (folder) => this.openContentSink(folder),
        schedule: (contents, walk) => this.walkTogether(contents, walk),
        end: async () => {
          await this.databases.failUnloaded();
          throwIfCancelled(this.context.signal);
          await this.files.restore();
          await this.services.changeStopped();
          await this.completeWrites();
          await this.request.replacement.settle();
          await this.readTargetAgain();
          await this.services.restore();
          await this.containers.restore();
        },
      });
      await this.verifyRestored();
    } catch (error) {
      await this.databases.failUnloaded();
      await this.completeWrites();
      this.handleAbort(error);
    } finally {
      await this.containers.close();
    }
    return this.results.all();
  }

  /** Handles an error that ended the run. It is reported for each remaining change, or thrown if nothing was done. */
  private handleAbort(error: unknown): void {
    const changes = this.results.soFar();
    const hasUnknown = this.results.hasUnknown();
    if (this.context.signal.aborted || isCancellation(error)) {
      const done = this.results.doneIds();
      throw coreErrors.cancelled({
        message:
          done.length > 0
            ? `The restore was cancelled. Done before: ${done.join(', ')}.`
            : `The restore was cancelled${this.writes.size === 0 && !hasUnknown ? ' before anything was changed' : ''}.`,
        next: 'Restored objects stay. To restore the rest, restore again.',
        cause: error,
        changes,
      });
    }
    if (this.results.doneIds().length === 0 && this.writes.size === 0)
      throw hasUnknown ? rewordError(error, () => ({ changes })) : error;
    this.results.markRestNotReached(messageOf(error));
  }

  /** Restores the objects that do not need the archive's contents. */
  private async begin(head: SwarmHead): Promise<void> {
    const { request, context } = this;
    const contents = repositoryContents(head, request.content.incremental, request.data, context);
    this.restic = new NodeRestic(this.swarm, this.helpers, contents, this.lanes.context);
    let reached = await this.swarm.reach(context.signal, context.log);
    const definition = this.source.definitions.find(({ kind }) => kind === 'swarm');
    const address = request.choices.answers?.['initSwarm'] ?? '';
    const create = async (): Promise<string> => {
      context.progress({ phase: 'Creating a swarm' });
      reached = await createSwarm(this.swarm, reached, definition, this.source, address, context);
      return `A swarm was created on ${reached.main.node}; other nodes can join it.`;
    };
    const init = this.active.find(({ kind, action }) => kind === 'swarm' && action === 'create');
    if (init !== undefined) {
      await this.applyChange(init, create);
      if (this.results.failure(init.id) !== undefined) {
        const reason = 'The swarm was not created.';
        for (const { id, kind } of this.active)
          if (kind !== 'volume' && kind !== 'folder') this.results.notReached(id, reason);
      }
    } else if (address !== '' && definition === undefined && reached.manager === undefined) {
      // A backup of selected objects does not contain the swarm's settings.
      await create();
    }
    this.live = await readTarget(reached, context);
    this.source = withShareNodes({
      source: withPlannedShares(this.source, request.changes),
      target: this.live.target,
      choices: request.choices,
    });
    await this.images.pull();
    await this.databases.pullImages();
    await this.databases.checkMounts();
    const { target } = this.live;
    const named = namedServices(this.source, request.changes);
    this.source = nameUnnamedVolumes(
      { source: this.source, target, choices: request.choices },
      named,
    );
    this.equalAtFirst = equalObjects(this.comparison, request.changes);
    await this.files.resolveLinks();
    this.containers.begin();
    // Otherwise the engine may choose a subnet that another network has to keep.
    const choosesSubnet = ({ id, kind }: PlannedChange) =>
      Number(kind === 'network' && hasChosenSubnet(this.definition(id), this.source.definitions));
    for (const change of [...this.active].sort((a, b) => choosesSubnet(a) - choosesSubnet(b))) {
      if (change.kind === 'swarm' && change.action === 'update')
        await this.applyChange(change, () => updateSwarm(this.changeTask(change)));
      const apply = APPLY_BEFORE_VOLUMES[change.kind];
      if (change.kind === 'network' && this.definition(change.id).node !== undefined) {
        await this.applyChange(change, () => applyLocalNetwork(this.containers.nodeTask(change)));
      } else if (apply !== undefined && !isMountedFileId(change.id))
        await this.applyChange(change, () => apply(this.changeTask(change)));
    }
    for (const change of this.active) {
      if (change.kind !== 'volume' || this.source.contents.has(change.id)) continue;
      await this.applyChange(change, async () => {
        await new TargetVolume(this, change, this.containers).create();
        if (isOnShare(change)) return 'Created. The files on its share were not changed.';
        return isInMemoryVolume(this.definition(change.id))
          ? 'Created. It is in memory, so it is empty.'
          : 'Created without content: the backup has none.';
      });
    }
  }

  private async walkTogether(contents: RepositoryContents, walk: WalkContents): Promise<void> {
    const volumeLanes = new VolumeLanes(this, this.restic);
    const steps: LaneStep[] = [];
    for (const [folder, content] of contents) {
      const { change } = this.placeAt(folder);
      // What is not restored must not keep the others apart.
      if (change === undefined && content.isFolder) continue;
      const lane = change && (await volumeLanes.assign(change, content));
      const work = async () => {
        await walk(new Map([[folder, content]]));
        // Its engine may be lost while other lanes still work.
        if (lane !== undefined) await this.completeWrites();
      };
      steps.push({ stored: content.stored, lane, work });
    }
    await this.lanes.run(steps);
  }

  /** @param folder a content's, in the archive */
  private placeAt(folder: string) {
    const [id, content] =
      [...this.source.contents].find(([, saved]) => saved.folder === folder) ?? [];
    return { content, change: this.active.find((change) => change.id === id) };
  }

  private async openContentSink(folder: string): Promise<ContentSink | undefined> {
    const { change, content } = this.placeAt(folder);
    const image = this.source.manifest.images?.find((one) => one.folder === folder);
    if (image !== undefined)
      return this.images.openSink(folder, image.name, await this.databases.enginesLacking(image));
    if (isPlainContent(folder)) return this.databases.openSink(folder);
    if (!change || !content || this.results.has(change.id)) return undefined;
    // Completing a place needs its engine, which may be lost during the next one.
    await this.completeWrites();
    try {
      const volume = new TargetVolume(this, change, this.containers);
      return await new PlaceRun(this, change, content, volume, this.restic).open();
    } catch (error) {
      throwIfCancelled(this.context.signal);
      this.fail(change.id, error);
      return undefined;
    }
  }

  private async verifyRestored(): Promise<void> {
    const { source, active, results, context } = this;
    // Until its update has ended, Swarm can revert a service.
    const notWorking = await reportTasks(this);
    context.progress({ phase: 'Checking the restored objects' });
    await this.readTargetAgain();
    const moved = new Set([...this.moved].map((name) => definitionId('service', name)));
    const equal = this.equalAtFirst.filter((id) => !moved.has(id));
    checkApplied(this.comparison, active, equal, results);
    const working = this.services.released.filter(({ name }) => !notWorking.includes(name));
    for (const [change, services] of Map.groupBy(working, (service) => service.change)) {
      const names = listText(services.map(({ name }) => name));
      const subject =
        services.length === 1 ? `The service ${names} was` : `The services ${names} were`;
      results.appendMessage(change, `${subject} started again.`);
    }
    reportUnnamedMounts(source, active, results);
    reportLostNodes(this.planning, results);
  }
}

const APPLY_BEFORE_VOLUMES: Readonly<Record<string, (work: ChangeTask) => Promise<string>>> = {
  node: applyNode,
  network: applyNetwork,
  secret: applySecretOrConfig,
  config: applySecretOrConfig,
};

/**
 * Applies the chosen changes while the backup is streamed: first the swarm and objects without content, then volumes as
 * they arrive, and services after the whole backup has been verified. Finally checks the result.
 *
 * @throws `core.cancelled`, or the error that ended the run before anything was done
 */
export function applyObjects(
  swarm: DockerConnections,
  request: ApplyRequest,
  context: RunContext,
): Promise<ChangeResult[]> {
  return new RestoreRun(swarm, request, context).run();
}
