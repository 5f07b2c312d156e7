import type { ItemSelector } from '../../../../core/model/model';
import { swarmErrors } from '../../errors';
import { normalizedPath } from './mounts';

/** Parses the name in a selector of a folder: `node1/srv/shop`, or `/srv/shop`, whose node is empty. */
export function parseFolderName(name: string): { node: string; path: string } {
  const [node = '', ...names] = name.split('/');
  return { node, path: normalizedPath(`/${names.join('/')}`) };
}

/** Finds the node and the path that a selector means. @throws `swarm.unknownItem` */
export function namedPath({ name }: ItemSelector, nodes: readonly string[]) {
  const { node: named, path } = parseFolderName(name);
  const node = named === '' && nodes.length === 1 ? nodes[0] : nodes.find((one) => one === named);
  if (node !== undefined) return { node, path };
  throw swarmErrors.unknownItem({
    message: `The folder "${name}" does not start with the name of a connected machine.`,
    next: `Write it like folder/${nodes[0] ?? 'node1'}/srv/shop.`,
  });
}
