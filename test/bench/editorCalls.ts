import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseConfig } from '../../src/core/config/parse';
import type { BackupChoices } from '../../src/core/model/model';
import { userFolders } from '../../src/host/environment/userFolders';
import { resolveCluster, type ResolvedCluster } from '../../src/runtime/cluster/resolvedCluster';
import { OperationsClient } from '../../src/servers/workers/operationsClient';
import { systemById, systems } from '../../src/systems/registry';
import type { CliWorkspace } from '../integration/cli/support/cliWorkspace';
import { silentLog } from '../integration/operations/support';
import { repositoryRoot } from '../programs/folders';
import { run } from '../programs/processes';
import type { Measured } from './measure';

/** Nobody confirms at once, so the rows are counted again. This time is not measured. */
const READING_MS = 1000;

/** A cluster of a workspace, as the editor has it. */
export interface EditorCluster {
  at: CliWorkspace;
  /** Default: the first. */
  name?: string;
  passphrase?: string;
}

/** Times the editor's calls, in its processes. Drawing the result is not included, and memory is not measured. */
export async function timeEditorCalls(
  editor: EditorCluster,
  calls: (client: OperationsClient, cluster: ResolvedCluster) => Promise<unknown>,
): Promise<Measured> {
  const env = editor.at.environment();
  const { state, activities } = userFolders(env);
  const workers = join(repositoryRoot, 'dist', 'workers');
  const client = new OperationsClient(workers, { state, activities, by: 'bench', env }, silentLog);
  const cluster = await clusterOf(editor);
  try {
    // The tree has started the shared process, whether the cluster responds or not.
    await client.call('status', { cluster }).catch(() => undefined);
    await run('sync', []);
    const start = performance.now();
    await calls(client, cluster);
    return { ms: performance.now() - start, rss: NaN };
  } finally {
    await client.dispose();
  }
}

export function backUpAsEditor(editor: EditorCluster, choices: BackupChoices = {}) {
  return timeEditorCalls(editor, async (client, cluster) => {
    await client.call('planBackup', { cluster, ...choices });
    await client.call('backup', { cluster, ...choices }, { own: true });
  });
}

/** The first plan, and the one after the choice to replace. */
export function planAsEditor(editor: EditorCluster, id: string): Promise<Measured> {
  return timeEditorCalls(editor, (client, cluster) => planToReplace(client, cluster, id));
}

export async function restoreAsEditor(editor: EditorCluster, id: string): Promise<Measured> {
  const measured = await timeEditorCalls(editor, async (client, cluster) => {
    const planned = await planToReplace(client, cluster, id);
    await sleep(READING_MS);
    await client.call('restore', { ...planned, cluster, keepsToPlan: true }, { own: true });
  });
  return { ...measured, ms: measured.ms - READING_MS };
}

async function planToReplace(client: OperationsClient, cluster: ResolvedCluster, id: string) {
  const source = { kind: 'backup', backupFolder: cluster.backupFolder, id } as const;
  const planning = { source, cluster, safetyBackup: true };
  const known = await client.call('planRestore', planning, { own: true });
  const choices = { conflict: 'replace' } as const;
  return { source, plan: await client.call('planRestore', { ...planning, choices, known }) };
}

async function clusterOf({ at, name, passphrase }: EditorCluster) {
  const text = await readFile(at.config, 'utf8');
  const options = { systems, defaultBackupFolder: at.backupFolder };
  const { clusters } = parseConfig(text, at.config, options);
  const config = clusters.find((cluster) => name === undefined || cluster.name === name);
  const system = config && systemById(config.system);
  assert.ok(config && system);
  return resolveCluster(config, system, () => Promise.resolve(passphrase));
}
