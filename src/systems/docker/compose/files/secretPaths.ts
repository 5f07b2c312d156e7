import type { PlanInput } from '../../changes/model';
import { isMountedFile } from '../../objects/mountedFiles';
import { targetNodeFor } from '../../changes/targetNode';

/**
 * Lists a backup's secret files as `NODE/PATH` on the target. A safety backup can't find them itself after
 * `docker compose down`, and would store them as the data of a folder.
 */
export function secretFilesOf(input: Pick<PlanInput, 'source' | 'target' | 'choices'>): string[] {
  return input.source.definitions.flatMap((one) => {
    if (one.kind !== 'secret' || !isMountedFile(one)) return [];
    const node = targetNodeFor(one.node ?? '', input);
    return node === undefined ? [] : `${node.name}/${one.name}`;
  });
}
