import { textAt, type JsonObject } from '../../../shared/jsonValues';
import type { Definition } from '../../archive/layout';
import { composeService } from '../../objects/containers/order';
import { BLOCKER_CODES, type ObjectBlocker, type PlanInput } from '../model';
import { isSameImage } from '../../images/engineImages';
import { isTag, shortImageId, shortImageName } from '../../engine/imageNames';
import { recordedImage, withImageId } from '../../images/imageRecord';
import { allowsTag, nameToRun, wantsTag } from './locateImage';

type Input = Pick<PlanInput, 'source' | 'choices' | 'facts'>;

/** Returns the blocker of a container whose image can't be had. */
export function imageBlockers(
  { id, value }: Definition,
  { facts, choices }: Input,
): ObjectBlocker[] {
  const location = facts.containerImages?.get(id);
  if (location === undefined || location.source !== undefined) return [];
  const image = recordedImage(value);
  const name = nameToRun(image, choices);
  const code = BLOCKER_CODES.imageMissing;
  const hasTag = location.tag !== 'absent' || location.registryTag !== undefined;
  if (hasTag && wantsTag(choices)) return [];
  const [digest] = wantsTag(choices) ? [name] : image.digests;
  const advice =
    digest === undefined
      ? 'Load or build the image first.'
      : `If the registry needs a login, run \`docker pull ${digest}\` on the machine first. Otherwise, load or build the image.`;
  if (!hasTag) {
    const reason = `The engine lacks the image ${name}, and its registry does not provide it. ${advice}`;
    return [{ code, reason }];
  }
  const reason = `It ran the image ${shortImageId(image.id)}, which neither the engine, its registry nor the backup provides. ${advice} If you accept this, it runs today's ${name}, which may not read its data.`;
  return [{ code, acceptable: true, reason }];
}

/** Says if a container's tag has moved, and what follows from that. */
export function imageNote(
  { id, value }: Definition,
  { facts, choices }: Input,
): string | undefined {
  const location = facts.containerImages?.get(id);
  if (location === undefined) return undefined;
  const { source, tag, registryTag } = location;
  const image = recordedImage(value);
  const name = nameToRun(image, choices);
  if (source === undefined) {
    const isOther = wantsTag(choices) && tag !== 'same';
    return isOther ? `It runs today's ${name}, which may not be the image that it ran.` : undefined;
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
export function withImageOf(definition: Definition, live: Definition, { choices }: Input) {
  const value = withImageId(definition.value as JsonObject, textAt(live.value, 'Image') ?? '');
  const isRenamed = recordedImage(live.value).name === nameToRun(recordedImage(value), choices);
  if (!isRenamed) return { ...definition, value };
  const Config = { ...(value.Config as JsonObject), Image: recordedImage(live.value).name };
  return { ...definition, value: { ...value, Config } };
}
