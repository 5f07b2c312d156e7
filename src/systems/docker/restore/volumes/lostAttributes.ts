import { isAcl, isExtraAttribute } from '../../../../archives/tar/extraAttributes';
import type { RestoreChoices } from '../../../../core/model/model';
import type { PlanLine } from '../../../../core/model/plan';
import { blocker, unlessAccepted } from '../../../../core/model/planLines';
import { truncatedListText } from '../../../../text/figures';
import { acceptsBlocker, type SourceContent } from '../../changes/model';
import type { NodeEngine } from '../../cluster/engines';
import { isPodman } from '../../images/engineImages';
import { ATTRIBUTES_LOST } from '../contents/attributeAdvice';

interface WrittenContent {
  id: string;
  content: SourceContent | undefined;
  on: NodeEngine | undefined;
}

/** Podman ignores ACLs. With `userns-remap`, Docker would not translate the users that they name. */
function setsAcls(on: NodeEngine): boolean {
  return !isPodman(on) && !String(on.info['SecurityOptions']).includes('name=userns');
}

/** Returns the test for the attributes that an engine is not given. */
export function leftOutAttributes(
  on: NodeEngine,
  choices: RestoreChoices,
): (name: string) => boolean {
  if (acceptsBlocker(choices, ATTRIBUTES_LOST)) return isExtraAttribute;
  return setsAcls(on) ? () => false : isAcl;
}

/** Blocks a restore that would lose ACLs. */
export function lostAttributeLines(
  written: readonly WrittenContent[],
  { accept }: RestoreChoices,
): PlanLine[] {
  const losing = written.filter(({ content, on }) => content?.acls && on && !setsAcls(on));
  if (losing.length === 0) return [];
  const line = blocker(
    ATTRIBUTES_LOST,
    `The ACLs of ${truncatedListText(losing.map(({ id }) => id))} would be lost`,
    'Podman, and Docker with userns-remap, can’t set them. Restore to another engine, or accept this and set them yourself.',
    { acceptable: true },
  );
  return [unlessAccepted(line, accept)];
}
