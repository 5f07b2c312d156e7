import { textAt, type JsonObject } from '../../../shared/jsonValues';
import type { Definition } from '../../archive/layout';
import { composeService } from '../../objects/containers/order';
import { BLOCKER_CODES, type ObjectBlocker, type PlanInput } from '../model';
import { isSameImage } from '../../images/engineImages';
import { isTag, shortImageId, shortImageName } from '../../engine/imageNames';
import { recordedImage, withImageId } from '../../images/imageRecord';
import type { ImageLocation } from './imageLocation';
import { allowsTag, nameToRun, wantsTag } from './locateImage';

type Input = Pick<PlanInput, 'source' | 'choices' | 'facts'>;

/** Returns the blocker of a container whose image can't be had. */
export function imageBlockers({ id, value }: Definition, input: Input): ObjectBlocker[] {
  const location = input.facts.containerImages?.get(id);
  if (location === undefined || location.source !== undefined) return [];
  const { tag, registryTag, storedTag, loginAdvice } = location;
  const image = recordedImage(value);
  const name = nameToRun(image, input);
  const code = BLOCKER_CODES.imageMissing;
  const hasTag = tag !== 'absent' || registryTag !== undefined || storedTag !== undefined;
  if (hasTag && wantsTag(image, input)) return [];
  const advice = loginAdvice ?? 'Its registry does not provide it. Load or build the image first.';
  if (!hasTag) return [{ code, reason: `The engine lacks the image ${name}. ${advice}` }];
  const reason = `It ran the image ${shortImageId(image.id)}, which neither the engine nor the backup has. ${advice} If you accept this, it runs ${otherImageText(name, location)}, which may not read its data.`;
  return [{ code, acceptable: true, reason }];
}

function otherImageText(name: string, { storedTag }: ImageLocation): string {
  return storedTag === undefined ? `today's ${name}` : `the backup's ${name}`;
}

/** Says if a container's tag has moved, and what follows from that. */
export function imageNote({ id, value }: Definition, input: Input): string | undefined {
  const location = input.facts.containerImages?.get(id);
  if (location === undefined) return undefined;
  const { source, tag, registryTag } = location;
  const image = recordedImage(value);
  const name = nameToRun(image, input);
  if (source === undefined) {
    if (!wantsTag(image, input) || tag === 'same') return undefined;
    return `It runs ${otherImageText(name, location)}, which may not be the image that it ran.`;
  }
  if (source.from === 'tag') {
    return `The backup has no digest of ${name}. The tag is pulled first, and the restore stops if it has moved.`;
  }
  const runs = `It gets the image that it ran (${shortImageId(image.id)})`;
  const isInProject = composeService(value) !== undefined;
  if (tag === 'other' && isTag(name, image.id)) {
    const next = isInProject ? ' The next `docker compose up -d` upgrades the container.' : '';
    return `The tag ${name} has moved on the engine. ${runs}, and the tag is not changed.${next}`;
  }
  if (registryTag === 'other') return `The tag ${name} has moved in the registry. ${runs}.`;
  if (source.from === 'backup') return `The image ${name} is loaded from the backup.`;
  if (source.from !== 'registry') return undefined;
  return `The image ${shortImageName(source.name)} is pulled first.`;
}

/** Whether an existing container runs another image than a restore would give it. */
export function runsOtherImage({ id, value }: Definition, live: Definition, input: Input): boolean {
  const image = recordedImage(value);
  if (image.id === '' || isSameImage(image, recordedImage(live.value))) return false;
  const source = input.facts.containerImages?.get(id)?.source;
  return source !== undefined || !allowsTag(image, input);
}

/** Returns a container of the backup as it would be with the image of an existing one, to compare their settings. */
export function withImageOf(definition: Definition, live: Definition, input: Input) {
  const value = withImageId(definition.value as JsonObject, textAt(live.value, 'Image') ?? '');
  const isRenamed = recordedImage(live.value).name === nameToRun(recordedImage(value), input);
  if (!isRenamed) return { ...definition, value };
  const Config = { ...(value.Config as JsonObject), Image: recordedImage(live.value).name };
  return { ...definition, value: { ...value, Config } };
}
