import { findDefinition } from '../../archive/layout';
import { withoutDigest } from '../../engine/imageNames';
import { BLOCKER_CODES, type ObjectBlocker, type PlanInput } from '../model';
import { storedByName } from './locateImage';

type Input = Pick<PlanInput, 'source' | 'target' | 'facts'>;

/**
 * Returns the blocker of a service whose tasks would not get their image.
 *
 * @param service its name on the target
 */
export function serviceImageBlockers(
  image: string | undefined,
  service: string,
  input: Input,
): ObjectBlocker[] {
  const reason = image === undefined ? undefined : obstacleOf(image, service, input);
  if (reason === undefined) return [];
  return [{ code: BLOCKER_CODES.imageMissing, acceptable: true, reason }];
}

function obstacleOf(image: string, service: string, input: Input): string | undefined {
  const state = input.facts.images.get(image);
  const advice = storedTagAdvice(image, input);
  if (state === 'missing') {
    return `The image ${image} is on no engine, and its registry does not provide it, so no task can start.${advice}`;
  }
  if (typeof state !== 'object' || storedByName(image, input.source.manifest)) return undefined;
  const { engines, loginAdvice } = state;
  if (!exists(service, input)) {
    // Docker pins the digest of a private image only for a service that gets a login.
    if (engines === 'all')
      return image === withoutDigest(image) ? undefined : laterNodeText(loginAdvice);
    const where = engines === 'none' ? 'on no engine' : 'not on all nodes';
    return `The image ${image} is ${where}. ${loginAdvice}${advice}`;
  }
  if (engines !== 'none') return undefined;
  return `The image ${image} is on no engine. ${loginAdvice} If you accept this, the service keeps the login that it has.${advice}`;
}

function laterNodeText(loginAdvice: string): string {
  return `Each node has its image, but a node that joins later can't pull it. ${loginAdvice}`;
}

/** Says that a service is created without a login. Without a digest, the backup does not show that it had one. */
export function serviceLoginNote(
  image: string | undefined,
  service: string,
  input: Input,
): string | undefined {
  if (image === undefined || image !== withoutDigest(image)) return undefined;
  const state = input.facts.images.get(image);
  if (typeof state !== 'object' || state.engines !== 'all') return undefined;
  if (exists(service, input) || storedByName(image, input.source.manifest)) return undefined;
  return laterNodeText(state.loginAdvice);
}

/** An update without a login keeps that of the service, which the engine does not report. */
function exists(service: string, { target }: Input): boolean {
  return findDefinition(target.definitions, 'service', service) !== undefined;
}

/** A backup stores the image of a service under its tag, which may refer to another image than the digest does. */
function storedTagAdvice(image: string, { source }: Input): string {
  const tag = withoutDigest(image);
  if (!storedByName(tag, source.manifest)) return '';
  return ` The backup contains ${tag}, without the digest. To run that image, restore with \`--answer stripDigest=yes\`.`;
}
