import { readFile } from 'node:fs/promises';
import { dirname } from 'node:path';
import { type ClusterEntry, createClusterEntry } from '../../src/runtime/cluster/clusterEntry';
import { resolveCluster } from '../../src/runtime/cluster/resolvedCluster';
import { dependsOnPlatform, judgedCluster } from '../../src/runtime/cluster/verdictSources';
import type { OperationsClient } from '../../src/servers/workers/operationsClient';
import { parseConfig } from '../../src/core/config/parse';
import { systems } from '../../src/systems/registry';
import type { ToolContext } from '../../src/vscode/assistant/tool';

/** Returns what the assistant's tools need, without the editor. Secrets come from `env`. */
export async function toolContextOf(
  configFile: string,
  env: Readonly<Record<string, string>>,
  client: OperationsClient,
): Promise<Omit<ToolContext, 'zone'>> {
  const options = { systems, defaultBackupFolder: dirname(configFile) };
  const { clusters } = parseConfig(await readFile(configFile, 'utf8'), configFile, options);
  const types = { systems, judgedCluster, dependsOnPlatform };
  const resolve = ({ config, definition }: ClusterEntry) =>
    resolveCluster(config, definition, ({ reference }) =>
      Promise.resolve('env' in reference ? env[reference.env] : undefined),
    );
  return {
    entries: clusters.flatMap((config) => createClusterEntry(config, types, []) ?? []),
    configProblems: [],
    call: (_, method, params) => client.call(method, params),
    resolve,
    decryptionOf: async (entry) => (await resolve(entry)).decryption,
    logProblem: () => undefined,
    safetyBackup: true,
    now: new Date(),
  };
}
