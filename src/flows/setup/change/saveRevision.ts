import { renameEntry, setBackupFolder } from '../../../core/config/edit';
import type { ClusterConfig } from '../../../core/config/parse';
import { secretNeeds } from '../../../core/config/secretNeeds';
import { coreErrors } from '../../../core/errors';
import type { SetupCaller } from '../caller';
import { readProposed } from '../proposal';
import { giveToSchedules } from '../recipientSecrets';
import { saveProposal } from '../saveProposal';
import type { Revision } from './revision';

/** Saves the settings, then moves the backups, and then renames the cluster. Each step leaves it complete and usable. */
export async function saveRevision(
  caller: SetupCaller,
  revision: Revision,
): Promise<ClusterConfig> {
  const { name, file, system, newFolder, newName } = revision;
  await storeLogin(caller, revision);
  let config = await saveProposal(caller, revision);
  if (newFolder !== undefined) {
    await moveBackups(caller, config, newFolder);
    config = await readProposed(caller, { name, file, system });
  }
  if (newName === undefined) return config;
  await rename(caller, config, newName);
  return readProposed(caller, { name: newName, file, system });
}

/** The secrets come first, because running schedules use a connection as soon as its file changes. */
async function storeLogin(caller: SetupCaller, revision: Revision): Promise<void> {
  const { file, system, login } = revision;
  if (login === undefined) return;
  const config = await readProposed(caller, revision);
  const before = await caller.readConfig(file);
  for (const need of secretNeeds(config, system)) {
    const value = login[need.field];
    if (value === undefined || !('secret' in need.reference)) continue;
    const stored = await caller.secrets.stored(need).catch(() => undefined);
    if (stored !== value) await caller.secrets.store(need, value);
    const { secret } = need.reference;
    if (!before.includes(`"${secret}"`)) await giveToSchedules(caller, config, secret, value);
  }
}

async function moveBackups(
  caller: SetupCaller,
  config: ClusterConfig,
  { written, path }: NonNullable<Revision['newFolder']>,
): Promise<void> {
  const { name, file } = config;
  const switchOver = async () => {
    await caller.copyApproval?.(config, { name, backupFolder: path });
    await caller.changeConfig(file, (text) => setBackupFolder(text, name, written));
  };
  await caller.dialog.busy(`Moving the backups of ${name}`, (context) =>
    caller.machine.call('moveCluster', { config, to: path, switchOver }, { ...context, own: true }),
  );
  caller.dialog.note(`The backups of "${name}" are now in ${path}.`);
}

/** The file changes first, because whoever reads it next completes the move, also after a crash. */
async function rename(caller: SetupCaller, config: ClusterConfig, to: string): Promise<void> {
  const { machine } = caller;
  const { name, file, backupFolder } = config;
  await machine.call('prepareRename', { config });
  await caller.copyApproval?.(config, { name: to, backupFolder });
  await caller.changeConfig(file, (text) => renameEntry(text, name, to));
  if (await machine.call('followRenames', { file })) {
    throw coreErrors.unsupported({
      message: `"${name}" is now "${to}", but its backups could not be moved to that name yet.`,
      next: 'They are moved when the cluster is no longer in use, and its backup folder can be written.',
    });
  }
}
