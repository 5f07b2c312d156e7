import { createHash } from 'node:crypto';
import { DATA_ROOT } from '../../../../../core/ports';
import { excludePatterns, literalPattern } from '../../../../../restic/patterns';
import type { Definition } from '../../../archive/layout';
import { isPlannedFolder } from '../../folders/backup/planFolders';
import { machinePathOf } from '../../../objects/folders/folder';
import { dumpedPatternsOf } from '../../databases/serverFiles';
import { resticPatternsOf } from '../../../../shared/excludedPaths';
import { excludedOf } from '../../volumePaths';

/** Each mounted folder has a root of its own, because one may lie inside another that leaves it out. */
function folderRootOf({ name }: Definition): string {
  return `${DATA_ROOT}/folder/${createHash('sha256').update(name).digest('hex').slice(0, 12)}`;
}

/** Returns where a volume or a mounted folder is in the helper container, and so in the snapshot. */
export function dataPathOf(content: Definition): string {
  return content.kind === 'folder'
    ? folderRootOf(content) + machinePathOf(content)
    : `${DATA_ROOT}/volume/${content.name}`;
}

/** Returns restic's patterns for what a content lacks on purpose. */
export function exclusionsOf(content: Definition): string[] {
  const dumped = dumpedPatternsOf(content, dataPathOf(content));
  if (!isPlannedFolder(content))
    return [...resticPatternsOf(dataPathOf(content), excludedOf(content) ?? []), ...dumped];
  const { Exclude, Without } = content.source.folder;
  const root = folderRootOf(content);
  return [
    ...excludePatterns(root, Exclude),
    ...Without.map((path) => literalPattern(root + path)),
    ...dumped,
  ];
}
