import { isCancellation, messageOf } from '../../../core/errors';
import type { RunContext } from '../../../core/ports';
import type { RunHelpers } from '../../shared/docker/cluster/helperContainers';
import type { DockerEngine } from '../../shared/docker/engine/engine';
import type { Definition } from '../archive/layout';
import { secretFiles } from '../containers/mountedFiles';
import { MAX_SECRET_BYTES, type SecretValues } from './readMounted';

/**
 * Reads the files with secrets that Compose projects mount from an engine's machine.
 *
 * @param engines by the name of their node
 */
export async function readSecretFiles(
  definitions: readonly Definition[],
  engines: ReadonlyMap<string, DockerEngine>,
  helpers: RunHelpers,
  { signal }: RunContext,
): Promise<SecretValues> {
  const result: SecretValues = { values: new Map(), missing: new Map() };
  for (const { id, node, path } of secretFiles(definitions)) {
    const engine = engines.get(node);
    if (engine === undefined) continue;
    try {
      const helper = await helpers.on(engine);
      const file = await helper.smallFile(path, MAX_SECRET_BYTES, signal);
      if (file === undefined) result.missing.set(id, `${path} is no file, or too large.`);
      else result.values.set(id, file.bytes);
    } catch (error) {
      if (signal.aborted || isCancellation(error)) throw error;
      result.missing.set(id, messageOf(error));
    }
  }
  return result;
}
