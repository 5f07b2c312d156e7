import { textToShown } from '../../../core/util/fileName';
import type { RestoreChoices } from '../../../core/model/model';
import type { PlanLine, PlannedChange } from '../../../core/model/plan';
import { info, warning } from '../../../core/model/planLines';
import { isActiveChange } from '../../../core/model/restoreChoices';
import { isWithin } from '../../../core/util/posixPaths';
import { contentAt, type Content, type ExportHead } from '../archive/layout';
import type { Survey } from '../export/survey';
import { targetOf } from './targets';

/** A mount in a folder of a restored one, in which nothing is deleted. */
export interface SparedMount {
  id: string;
  path: string;
  /** The export is older than this mount, and has its files only in the outer one. */
  isWritten: boolean;
}

/** Returns the nested mounts that a content's restore would reach, although they were not selected. */
export function sparedMounts(
  content: Content,
  changes: readonly PlannedChange[],
  { head, survey, choices }: { head: ExportHead; survey: Survey; choices: RestoreChoices },
): SparedMount[] {
  const target = targetOf(content, head, survey, choices);
  if (target?.type !== 'mount') return [];
  const active = changes.filter(isActiveChange).map(({ id }) => id);
  const written = active.filter((id) => contentAt(head, id) === content);
  return target.nested.flatMap((mount) => {
    const folder = `${content.id}/${textToShown(mount.path)}`;
    if (!written.some((id) => folder.startsWith(`${id}/`))) return [];
    const own = head.contents.find(
      (other) => targetOf(other, head, survey, choices)?.id === mount.id,
    );
    if (own && active.includes(own.id)) return [];
    const isExported = own !== undefined || head.contents.some(({ id }) => id === mount.id);
    return { ...mount, isWritten: !isExported && head.only === undefined };
  });
}

export function sparedLine({ id, path, isWritten }: SparedMount, outer: Content): PlanLine {
  const detail = `It is the folder ${path} of ${outer.id}.`;
  return isWritten
    ? warning('upsun.nestedMount', `Files of ${id} may be overwritten, but none is deleted`, detail)
    : info('upsun.nestedMount', `${id} stays as it is`, detail, { prominent: true });
}

/** @param path in the outer mount, as `ls` prints it */
export function isSpared(path: string, spared: readonly SparedMount[]): boolean {
  return spared.some((mount) => {
    const folder = textToShown(mount.path);
    return mount.isWritten ? path === folder : isWithin(path, folder);
  });
}
