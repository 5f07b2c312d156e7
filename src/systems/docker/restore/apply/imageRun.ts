import { coreErrors, isCancellation, messageOf } from '../../../../core/errors';
import type { PlannedChange } from '../../../../core/model/plan';
import type { RunContext } from '../../../../core/ports';
import type { NodeEngine } from '../../cluster/engines';
import type { DockerEngine } from '../../engine/engine';
import type { Definition } from '../../archive/layout';
import type { ContentSink } from '../../archive/walkArchive';
import type { RunState } from './runState';
import type { PlanInput } from '../../changes/model';
import { serviceImage } from '../../swarm/restore/decideService';
import { decideTag, keptName } from '../../swarm/restore/rebuiltTag';
import { emptyPlanning } from '../plan/planner';
import { findBuild, locateBuilds } from '../../changes/images/locateBuilds';
import { findImage, inspectImage, tagImage } from '../../images/engineImages';
import { pullImage } from '../../engine/pullImage';
import { nodesToLoad } from '../../changes/images/nodesToLoad';
import { mountedImages, recordedImage, type RecordedImage } from '../../images/imageRecord';
import { loadImage } from '../../images/loadImage';
import { allowsTag, locateImages, nameToRun } from '../../changes/images/locateImage';
import type { BuildLocation, ImageLocation } from '../../changes/images/imageLocation';
import { imageLostError } from '../../changes/images/withEngineImage';

type Input = Pick<PlanInput, 'source' | 'choices'>;

/** Brings the images of a restore onto the engines. */
export class ImageRun {
  private locations = new Map<string, ImageLocation>();
  private builds = new Map<string, BuildLocation>();

  constructor(private readonly run: RunState) {}

  /** Pulls the images of containers. Runs before any change, so that a failed pull changes nothing. */
  async pull(): Promise<void> {
    const { run } = this;
    if (this.definitionsOf('service').length > 0)
      this.builds = await locateBuilds(
        run.request.changes,
        run.source,
        run.live,
        run.context.signal,
      );
    const input = { source: run.source, choices: run.request.choices };
    const containers = this.definitionsOf('container');
    this.locations = await locateImages(containers, (one) => run.engineOf(one), input, run.context);
    for (const container of containers) {
      const location = this.locations.get(container.id);
      if (location === undefined) continue;
      const { engine } = run.engineOf(container);
      await pullFor(recordedImage(container.value), location, engine, input, run.context);
    }
    for (const name of new Set(containers.flatMap(({ value }) => mountedImages(value)))) {
      if (run.source.manifest.images?.some((one) => one.name === name) === true) continue;
      for (const { engine } of await this.enginesLackingMount(name)) {
        await pullImage(engine, name, run.context);
      }
    }
  }

  /**
   * Sets a service's tag to the build of the backup. Call it after the images are loaded.
   *
   * @returns whether the service has tasks of another build
   */
  async restoreTag(change: PlannedChange, placed: Definition): Promise<boolean> {
    const { builds } = this;
    const location = builds.get(change.id);
    if (location === undefined) return false;
    const { tag, wanted, runsOther } = location;
    const { live, context, planning } = this.run;
    const knowing = emptyPlanning({ ...planning, facts: { ...planning.facts, builds } });
    const { moves, difference = '' } = decideTag(placed, change.target ?? change.name, knowing);
    const isPlanned = change.action === 'create' || change.differences?.includes(difference);
    for (const { node, current } of moves) {
      if (current !== undefined && !isPlanned) continue;
      const on = live.engines.get(node);
      const image = on && (await findBuild(on, wanted, context.signal));
      if (on === undefined || image === undefined) {
        throw coreErrors.planChanged({
          message: `The build of ${tag} that the service ran is not on ${node}.`,
          next: 'See the log for why it was not loaded, then restore again.',
        });
      }
      if (current) await tagImage(on.engine, current, keptName(tag, current), context.signal);
      await tagImage(on.engine, image.id, tag, context.signal);
    }
    return runsOther;
  }

  /** Returns a sink that loads an image of the backup, if a restored container or service needs it. */
  async openSink(
    folder: string,
    name: string,
    forLoads: readonly NodeEngine[],
  ): Promise<ContentSink | undefined> {
    const { run } = this;
    const { request, live, context } = run;
    const engines = this.definitionsOf('container').flatMap((container) => {
      const { source, storedTag } = this.locations.get(container.id) ?? {};
      const needed = source?.from === 'backup' ? source.folder : storedTag;
      return needed === folder ? run.engineOf(container) : [];
    });
    for (const { id } of this.definitionsOf('service')) {
      const build = this.builds.get(id);
      if (build?.folder !== folder) continue;
      const lacking = build.wrongTags.filter(({ hasBuild }) => !hasBuild);
      engines.push(...lacking.flatMap(({ node }) => live.engines.get(node) ?? []));
    }
    engines.push(...forLoads, ...(await this.enginesLackingMount(name)));
    if (this.definitionsOf('service').some((service) => serviceImage(service, request) === name)) {
      const nodes = await nodesToLoad(name, live, context.signal);
      engines.push(...nodes.values());
    }
    const targets = [...new Set(engines)];
    return targets.length === 0 ? undefined : loadImage(name, targets, context);
  }

  private async enginesLackingMount(image: string): Promise<NodeEngine[]> {
    const { run } = this;
    const users = this.definitionsOf('container').filter(({ value }) =>
      mountedImages(value).includes(image),
    );
    const lacking: NodeEngine[] = [];
    for (const on of new Set(users.map((one) => run.engineOf(one)))) {
      if ((await inspectImage(on.engine, image, run.context.signal)) === undefined)
        lacking.push(on);
    }
    return lacking;
  }

  private definitionsOf(kind: 'container' | 'service'): Definition[] {
    const { run } = this;
    return run.active.flatMap((one) => (one.kind === kind ? run.definition(one.id) : []));
  }
}

async function pullFor(
  image: RecordedImage,
  { source, storedTag }: ImageLocation,
  engine: DockerEngine,
  input: Input,
  context: RunContext,
): Promise<void> {
  const { signal, log } = context;
  const name = nameToRun(image, input);
  const isPresent = async () => (await findImage(engine, image, signal)) !== undefined;
  if (source?.from === 'engine' || source?.from === 'backup') return;
  if (storedTag !== undefined && allowsTag(image, input)) return;
  if (source?.from === 'registry') {
    try {
      // Another container may have the same image.
      if (!(await isPresent()))
        await pullImage(engine, source.name, context, { platform: image.platform });
      return;
    } catch (error) {
      if (isCancellation(error) || !allowsTag(image, input)) throw error;
      log.warn(messageOf(error));
    }
  }
  const mayPull = source !== undefined || allowsTag(image, input);
  if (mayPull && (await inspectImage(engine, name, signal)) === undefined) {
    await pullImage(engine, name, context, { platform: image.platform });
  }
  if (!allowsTag(image, input) && !(await isPresent())) throw imageLostError(image);
}
