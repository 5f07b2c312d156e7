import type { RunContext } from '../../../core/ports';
import { nameMapOf, portable, portableText } from '../objects/portable';
import type { DockerConnections } from '../cluster/connections';
import { addProjectFiles } from '../compose/files/addProjectFiles';
import { isMountedFileId } from '../objects/mountedFiles';
import { readDefinitions } from '../inventory/readDefinitions';

/** Reads the current state of a definition, in a form comparable with a backup's. Undefined if it does not exist. */
export async function readLiveText(
  connections: DockerConnections,
  id: string,
  context: RunContext,
): Promise<string | undefined> {
  const reached = await connections.reach(context.signal, context.log);
  const cluster = await readDefinitions(reached, context.signal);
  const { definitions } = isMountedFileId(id)
    ? await addProjectFiles(cluster, { reached, connections }, context)
    : cluster;
  const definition = definitions.find((one) => one.id === id);
  if (definition === undefined) return undefined;
  return portableText(portable(definition, nameMapOf(definitions)));
}
