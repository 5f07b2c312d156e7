import type { NodeEngine } from '../../cluster/engines';
import { askRegistry } from '../../engine/registry';
import { inspectImage } from '../../images/engineImages';
import type { LiveTarget } from '../target';

/**
 * Returns the nodes that need a service's image from the backup, with their engines. Each node may get tasks, and
 * nodes do not share images, so these are all that lack it and can't pull it.
 */
export async function nodesToLoad(
  image: string,
  { engines, reached }: LiveTarget,
  signal: AbortSignal,
): Promise<Map<string, NodeEngine>> {
  const lacking = new Map<string, NodeEngine>();
  for (const [node, on] of engines) {
    if ((await inspectImage(on.engine, image, signal)) === undefined) lacking.set(node, on);
  }
  if (lacking.size === 0) return lacking;
  const { digest } = await askRegistry(reached.main.engine, image, signal);
  return digest === undefined ? lacking : new Map();
}
