import { listText } from '../../../text/figures';
import type { Definition } from '../archive/layout';
import { nameMapOf } from '../archive/portable';
import { bindMounts } from './facts';
import { fileName } from './mountedFiles';
import { isTransient, neededBy } from './order';
import { networksOf, volumesOf } from './references';

/** Lists the volumes, networks, mounted files and other containers that a container needs. */
export function containerNeeds(container: Definition, all: readonly Definition[]): Definition[] {
  const names = nameMapOf(all).container ?? new Map<string, string>();
  const networks = networksOf(container.value);
  const volumes = volumesOf(container.value);
  const files = bindMounts([container]).map(({ source }) => fileName(source));
  const others = all.filter(({ kind }) => kind === 'container');
  return [
    ...all.filter(({ kind, name, node }) => {
      const isHere = node === undefined || node === container.node;
      if (kind === 'network') return isHere && networks.includes(name);
      if (kind === 'config' || kind === 'secret') {
        return node !== undefined && isHere && files.includes(name);
      }
      return kind === 'volume' && isHere && volumes.includes(name);
    }),
    ...neededBy(container, others, names),
  ];
}

/**
 * Selects the definitions for a backup of the whole cluster. Leaves out `--rm` containers, and the networks of engines
 * with no other containers. Those networks are unused, and would stop versions without container support from opening
 * the backup.
 */
export function lasting(all: readonly Definition[]): {
  definitions: Definition[];
  notes: string[];
} {
  const isGone = ({ kind, value }: Definition) => kind === 'container' && isTransient(value);
  const busy = new Set(
    all.flatMap((one) => (one.kind === 'container' && !isGone(one) ? [one.node] : [])),
  );
  const names = all.filter(isGone).map(({ name }) => name);
  return {
    definitions: all.filter((one) =>
      one.kind === 'network' && one.node !== undefined ? busy.has(one.node) : !isGone(one),
    ),
    notes:
      names.length === 0
        ? []
        : [
            `Left out, because they are removed as soon as they stop (\`--rm\`): ${listText(names)}.`,
          ],
  };
}
