import * as z from 'zod';
import { rawToText } from '../../../core/util/fileName';
import type { RunContext } from '../../../core/ports';
import type { LeftOutTest } from '../../../databases/rehearse/site';
import type { DockerConnections } from '../cluster/connections';
import type { NodeEngine } from '../cluster/engines';
import { NodeRestic } from '../data/incremental/restore/nodeRestic';
import { isHardware, type ResticPlace } from '../data/incremental/restore/resticPlace';
import type { SavedBackup } from '../data/incremental/restore/walkBackup';
import { callEngine } from '../engine/callEngine';
import { TARGET } from '../helperContainers/helperMounts';
import type { RunHelpers } from '../helperContainers/runHelpers';

const mountsSchema = z.looseObject({
  Mounts: z.array(z.looseObject({ Name: z.string().optional(), Destination: z.string() })),
});

interface Target {
  engines: DockerConnections;
  helpers: RunHelpers;
  on: NodeEngine;
  /** A temporary database's, whose volume gets the files. */
  container: string;
}

/**
 * Lets restic write some files of an incremental backup. Unlike a tar, that reads no other data.
 *
 * @param files.folder the content's, in the archive
 * @returns false if restic can't run on the node
 */
export async function unpackOnNode(
  { backup, folder, isLeftOut }: { backup: SavedBackup; folder: string; isLeftOut: LeftOutTest },
  { engines, helpers, on, container }: Target,
  context: RunContext,
): Promise<boolean> {
  const { Mounts } = await callEngine(
    on.engine,
    (docker) => docker.getContainer(container).inspect(),
    { purpose: 'run a temporary database', signal: context.signal },
    mountsSchema,
  );
  const volume = Mounts.find(({ Destination }) => Destination === TARGET)?.Name;
  if (volume === undefined) return false;
  const place: ResticPlace = {
    store: { volume },
    isLeftAlone: (name, _live, saved) =>
      isHardware(saved) || isLeftOut(rawToText(name), saved?.size ?? 0),
  };
  const restic = new NodeRestic(engines, helpers, backup.inRepositories, context);
  try {
    const onNode = await restic.find(on, folder, { volumes: [{ volume, folder }], writes: true });
    await onNode?.unpack(place);
    return onNode !== undefined;
  } finally {
    await engines.preparation.release(on.engine.where, volume);
  }
}
