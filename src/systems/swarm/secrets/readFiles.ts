import { posix } from 'node:path';
import { isCancellation } from '../../../core/errors';
import type { RunContext } from '../../../core/ports';
import type { RunHelpers } from '../../shared/docker/cluster/helperContainers';
import type { DockerEngine } from '../../shared/docker/engine/engine';
import type { Definition } from '../archive/layout';
import { onlyFile } from '../../shared/docker/engine/onlyFile';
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
      const container = await helper.create({ folder: posix.dirname(path) }, signal);
      try {
        const body = await helper.readFile(container, posix.basename(path), signal);
        const file = await onlyFile(body, MAX_SECRET_BYTES);
        if (file === undefined) result.missing.set(id, `${path} is no file, or too large.`);
        else result.values.set(id, file.bytes);
      } finally {
        await helper.remove(container);
      }
    } catch (error) {
      if (signal.aborted || isCancellation(error)) throw error;
      result.missing.set(id, error instanceof Error ? error.message : String(error));
    }
  }
  return result;
}
