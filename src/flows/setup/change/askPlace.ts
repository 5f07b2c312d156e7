// The name and the backup folder, which together say where a cluster's backups are.
import { setBackupFolder } from '../../../core/config/edit';
import { folderProblem } from '../../../core/config/folderProblem';
import type { ClusterConfig } from '../../../core/config/parse';
import { coreErrors } from '../../../core/errors';
import { clusterNameProblem } from '../../../core/model/model';
import { counted } from '../../../text/figures';
import type { Dialog, WizardStep } from '../../dialog';
import type { SetupCaller } from '../caller';
import { readProposed } from '../proposal';
import { type Revision, withEdit } from './revision';

export function askName(
  dialog: Dialog,
  proposed: string,
  taken: readonly string[],
  step: WizardStep,
): Promise<string> {
  return dialog.input({
    id: 'name',
    title: 'Name',
    prompt: 'Enter a name for the cluster. Its backups are stored under this name.',
    inline: 'Name for the cluster',
    proposed,
    step,
    problemOf: (text) => clusterNameProblem(text, taken),
  });
}

/** @throws if the name has backups of another cluster, which this one's policy would prune */
export async function askNewName(
  caller: SetupCaller,
  revision: Revision,
  config: ClusterConfig,
  step: WizardStep,
): Promise<Revision> {
  const { dialog, machine } = caller;
  const { name, file } = config;
  const text = await caller.readConfig(file);
  const { clusters, problems } = await machine.call('parseConfiguration', { file, text });
  const names = [
    ...clusters.map((other) => other.name),
    ...problems.flatMap((p) => p.cluster ?? []),
  ];
  const taken = names.filter((other) => other !== name);
  const newName = await askName(dialog, revision.newName ?? name, taken, step);
  if (newName === name) return { ...revision, newName: undefined };
  const idsUnder = async (cluster: ClusterConfig, signal: AbortSignal) => {
    const list = await machine.call('clusterBackups', { cluster, locations: 'always' }, { signal });
    return list.backups.map(({ id }) => id);
  };
  const others = await dialog.wait('Looking for backups with that name…', async (signal) => {
    const ids = await idsUnder({ ...config, name: newName }, signal);
    const own = new Set(ids.length === 0 ? [] : await idsUnder(config, signal));
    return ids.filter((id) => !own.has(id)).length;
  });
  if (others === 0) return { ...revision, newName };
  throw coreErrors.unsupported({
    message: `The name "${newName}" already has ${counted(others, 'backup')} of another cluster.`,
    next: 'Choose another name.',
  });
}

/** @throws if the folder can't take the cluster's backups */
export async function askBackupFolder<P extends Revision>(
  caller: SetupCaller,
  revision: P,
  config: ClusterConfig,
  step: WizardStep,
): Promise<P> {
  const { dialog, machine } = caller;
  const isNew = revision.entry !== undefined;
  const written = await dialog.input({
    id: 'backupFolder',
    title: 'Backup Folder',
    prompt: `Enter a folder on the machine that makes the backups.${isNew ? '' : ' The existing backups are moved there.'}`,
    inline: isNew ? 'Backup folder' : 'Move the backups to',
    proposed: revision.newFolder?.written ?? config.backupFolder,
    step,
    problemOf: (text) => (text === '' ? 'Enter the path of a folder.' : folderProblem(text)),
  });
  const edited = withEdit(revision, (text, cluster) => setBackupFolder(text, cluster, written));
  const { backupFolder: path } = await readProposed(caller, edited);
  if (path === config.backupFolder) return { ...revision, newFolder: undefined };
  await dialog.wait('Testing the folder…', (signal) =>
    machine.call('testBackupFolder', { config, folder: path, isNew }, { signal }),
  );
  return isNew ? edited : { ...revision, newFolder: { written, path } };
}
