import { isCancellation, messageOf } from '../../../../core/errors';
import type { RunContext } from '../../../../core/ports';
import type { NodeEngine } from '../../cluster/engines';
import type { DockerEngine } from '../../engine/engine';
import type { Definition } from '../../archive/layout';
import type { ContentSink } from '../../archive/walkArchive';
import type { RunState } from './runState';
import type { PlanInput } from '../../changes/model';
import { serviceImage } from '../../swarm/restore/decideService';
import { findImage, inspectImage } from '../../images/engineImages';
import { pullImage } from '../../engine/pullImage';
import { nodesToLoad } from '../../changes/images/nodesToLoad';
import { mountedImages, recordedImage, type RecordedImage } from '../../images/imageRecord';
import { loadImage } from '../../images/loadImage';
import { allowsTag, locateImages, nameToRun } from '../../changes/images/locateImage';
import type { ImageLocation } from '../../changes/images/imageLocation';
import { imageLostError } from '../../changes/images/withEngineImage';

type Input = Pick<PlanInput, 'source' | 'choices'>;

/** Brings the images of a restore onto the engines. */
export class ImageRun {
  private locations = new Map<string, ImageLocation>();

  constructor(private readonly run: RunState) {}

  /** Pulls the images of containers. Runs before any change, so that a failed pull changes nothing. */
  async pull(): Promise<void> {
    const { run } = this;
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
