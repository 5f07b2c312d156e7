/* A service without a digest starts what its tag refers to on a node. So its build returns only if the tag is moved. */
import { conflictPolicyOf } from '../../../../core/model/restoreChoices';
import { objectAt } from '../../../shared/jsonValues';
import type { Definition } from '../../archive/layout';
import { shortListText } from '../../changes/decideNetwork';
import type { WrongTag } from '../../changes/images/imageLocation';
import {
  acceptsBlocker,
  BLOCKER_CODES,
  type ObjectBlocker,
  type Planning,
} from '../../changes/model';
import { parseImageName, shortImageId, withTag } from '../../engine/imageNames';
import { tagOf } from '../../images/serviceBuilds';
import { allowedNodes } from './constraints';

export interface TagDecision {
  /** Set if the existing service runs another build, or would start one. */
  difference?: string | undefined;
  blockers: ObjectBlocker[];
  /** The nodes on which the tag is set. */
  moves: WrongTag[];
  note?: string | undefined;
}

/** The name under which a build stays on its node when it loses its tag, so that going back finds it. */
export function keptName(tag: string, id: string): string {
  return `${parseImageName(tag).repository}:replaced-${shortImageId(id)}`;
}

/** @param target the service's name on the target */
export function decideTag(service: Definition, target: string, planning: Planning): TagDecision {
  const location = planning.facts.builds?.get(service.id);
  if (location === undefined) return { blockers: [], moves: [] };
  const { tag, folder, runsOther, losesBuild } = location;
  const allowed = allowedNodes(objectAt(service.value, 'Spec'), planning);
  const wrong = location.wrongTags.filter(({ node }) => allowed.some(({ name }) => name === node));
  const taken = wrong.filter(({ current }) => current !== undefined);
  const possible = wrong.filter(({ hasBuild }) => hasBuild || folder !== undefined);
  const lacking = nodesOf(wrong.filter((node) => !possible.includes(node)));
  const unreached = taken.length > 0 ? allowed.flatMap((n) => (n.reached ? [] : n.name)) : [];
  // The objects of a renamed stack already have their new names.
  const renamed = Object.keys(planning.choices.rename ?? {});
  const isClone = target !== service.name || renamed.some((path) => path.startsWith('stack/'));
  const mayMove = !isClone && conflictPolicyOf(planning.choices, service.id) === 'replace';
  const moves = possible.filter(({ current }) => mayMove || current === undefined);

  const reasons = [
    losesBuild &&
      `It ran an older build of ${tag} than another service, and a tag refers to only one build. Leave out one of these services.`,
    lacking.length > 0 &&
      `The build of ${tag} that it ran is neither in the backup nor on ${shortListText(lacking)}.`,
    unreached.length > 0 &&
      `The tag ${tag} refers to another build, and can't be moved back on ${shortListText(unreached)}. Set "relay": true, or list each node under "engines".`,
    !mayMove &&
      possible.length > moves.length &&
      `The tag ${tag} refers to another build on ${shortListText(nodesOf(taken))}. ` +
        (isClone
          ? 'A restore under another name does not move a tag.'
          : 'To move the tag back, restore with `--conflict replace`.'),
  ].filter((reason) => reason !== false);
  const reason = `${reasons.join(' ')} If you accept this, it runs what the tag refers to.`;
  const code = BLOCKER_CODES.imageMissing;
  // If another build is accepted, a service differs only where its own can be had.
  const isOtherAccepted =
    (lacking.length > 0 || (isClone && taken.length > 0)) && acceptsBlocker(planning.choices, code);
  const differs = isOtherAccepted
    ? !isClone && taken.some((node) => possible.includes(node))
    : runsOther || taken.length > 0;
  return {
    difference: differs ? `Image (another build of ${tag})` : undefined,
    blockers: reasons.length > 0 ? [{ code, acceptable: true, reason }] : [],
    moves,
    note: moves.length > 0 ? moveText(tag, moves, service, planning) : undefined,
  };
}

const nodesOf = (tags: readonly WrongTag[]) => tags.map(({ node }) => node);

function moveText(tag: string, moves: WrongTag[], service: Definition, { target }: Planning) {
  const nodes = shortListText(nodesOf(moves));
  const kept = new Set(moves.flatMap(({ current }) => (current ? keptName(tag, current) : [])));
  if (kept.size === 0) return `The tag ${tag} is set to the build that it ran, on ${nodes}.`;
  const others = target.definitions.flatMap((live) =>
    live.id !== service.id && withTag(tagOf(live) ?? '') === withTag(tag) ? live.name : [],
  );
  const shared = others.length > 0 ? ` It is also the tag of ${shortListText(others)}.` : '';
  return `The tag ${tag} is moved back on ${nodes}.${shared} Its present build is kept as ${shortListText([...kept])}.`;
}
