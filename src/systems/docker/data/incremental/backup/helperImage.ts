import { messageOf, throwIfCancelled } from '../../../../../core/errors';
import { incrementalSettingsOf } from '../../../../../core/incremental/settings';
import type { RunContext } from '../../../../../core/ports';
import { defined } from '../../../../../core/util/defined';
import { resticErrors } from '../../../../../restic/errors';
import type { DockerConnections } from '../../../cluster/connections';
import { inspectImage, isPodman } from '../../../images/engineImages';
import { pullImage } from '../../../engine/pullImage';
import { askRegistry } from '../../../engine/registry';
import type { HelperHost } from './resticHelper';

/** Pulls the image if the engine lacks it. @throws `restic.noHelper` */
export async function ensureHelperImage(
  { engine, node, image }: Pick<HelperHost, 'engine' | 'node' | 'image'>,
  context: RunContext,
): Promise<void> {
  if ((await inspectImage(engine, image, context.signal)) !== undefined) return;
  await pullImage(engine, image, context).catch((cause: unknown) => {
    throwIfCancelled(context.signal);
    const message = `${node} lacks the image for incremental backups. ${messageOf(cause).replace(/\.?$/, '.')}`;
    throw resticErrors.noHelper({ message, cause });
  });
}

/** Changes nothing. @throws `restic.noHelper` if a node of an incremental cluster lacks the image, and can't pull it */
export async function assertHelperImage(
  connections: DockerConnections,
  { signal, log }: RunContext,
): Promise<void> {
  const { image } = incrementalSettingsOf(connections.connection.incremental) ?? {};
  if (image === undefined) return;
  for (const on of (await connections.reach(signal, log)).all) {
    if (isPodman(on) || (await inspectImage(on.engine, image, signal)) !== undefined) continue;
    const { digest, loginAdvice } = await askRegistry(on.engine, image, signal);
    if (digest !== undefined) continue;
    throw resticErrors.noHelper({
      message: `${on.node} lacks the image ${image} for incremental backups, and does not find it in its registry.`,
      ...defined({ next: loginAdvice }),
    });
  }
}
