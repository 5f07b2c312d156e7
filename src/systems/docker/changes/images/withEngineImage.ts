import { coreErrors } from '../../../../core/errors';
import type { RunContext } from '../../../../core/ports';
import type { DockerEngine } from '../../engine/engine';
import { objectAt, type JsonObject } from '../../../shared/jsonValues';
import type { Definition } from '../../archive/layout';
import type { PlanInput } from '../model';
import { findImage, inspectImage, isSameImage, tagImage } from '../../images/engineImages';
import { isTag, shortImageId } from '../../engine/imageNames';
import {
  pinnedToImage,
  recordedImage,
  withImageId,
  type RecordedImage,
} from '../../images/imageRecord';
import { allowsTag, leavesTagToNewer, nameToRun, wantsTag } from './locateImage';

type Input = Pick<PlanInput, 'source' | 'choices'>;

export function imageLostError({ id, name }: RecordedImage) {
  return coreErrors.planChanged({
    message: `The image ${shortImageId(id)}, which ran as ${name}, is not on the engine.`,
    next: 'Restore again: the new plan shows how to get the image, or to run another.',
  });
}

/**
 * Returns a container of the backup as it is created, with its image on this engine. Sets the image's tag if that is
 * absent.
 */
export async function withEngineImage(
  container: Definition,
  engine: DockerEngine,
  input: Input,
  { signal, log }: Pick<RunContext, 'signal' | 'log'>,
): Promise<Definition> {
  const recorded = recordedImage(container.value);
  const name = nameToRun(recorded, input);
  let tagged = await inspectImage(engine, name, signal);
  const isTagRight =
    tagged !== undefined && (wantsTag(recorded, input) || isSameImage(tagged, recorded));
  let image = isTagRight ? tagged : await findImage(engine, recorded, signal);
  if (image === undefined) {
    if (tagged === undefined || !allowsTag(recorded, input)) throw imageLostError(recorded);
    log.warn(`${container.name} runs today's ${name}, not ${shortImageId(recorded.id)}.`);
    image = tagged;
  }
  if (tagged === undefined && isTag(name, recorded.id) && !leavesTagToNewer(container, input)) {
    await tagImage(engine, image.id, name, signal);
    tagged = image;
  }
  const value = withImageId(container.value as JsonObject, image.id);
  const named = { ...value, Config: { ...objectAt(value, 'Config'), Image: name } };
  return { ...container, value: tagged?.id === image.id ? named : pinnedToImage(named, image.id) };
}
