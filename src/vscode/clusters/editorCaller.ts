import { existsSync } from 'node:fs';
import * as vscode from 'vscode';
import type { ClusterConfig } from '../../core/config/parse';
import { isInside } from '../../core/util/paths';
import type { SetupCaller, TargetFile } from '../../flows/setup/caller';
import { changeConfigText, readConfigText } from '../configText';
import { newLocationPrompts } from '../copies/addLocation';
import type { Machine } from '../machines/machine';
import { copyApproval } from '../secrets/approvals';
import type { Services } from '../services';
import type { ClusterEntry } from '../store/clusterStore';
import { editorDialog } from '../ui/editorDialog';
import { machineZone } from '../../core/time/timeZone';

/** Runs a set-up on this machine or on a server. */
export async function editorCaller(
  services: Services,
  machine: Machine,
  title: string,
): Promise<SetupCaller> {
  const { server, secrets } = machine;
  const schedules: SetupCaller['schedules'] = () =>
    Promise.resolve({
      userConfigFile: services.machines.local.folders.configFile,
      isOnlyStore: false,
    });
  return {
    dialog: editorDialog(services.ui, title, machine),
    machine,
    timeZone: machineZone(),
    secrets,
    ...(server === undefined && { schedules }),
    copyApproval: (from, to) => copyApproval(services, from, to),
    files: await targetFiles(machine),
    readConfig: (file) => readConfigText(services, { server, file }),
    changeConfig: (file, change) => changeConfigText(services, { server, file }, change),
    locationPrompts: (config) => newLocationPrompts(services, machine, config),
  };
}

export function addedEntry({ store }: Services, machine: Machine, { name, file }: ClusterConfig) {
  return store
    .entriesOn(machine)
    .find(({ config }) => config.name === name && config.file === file);
}

/** The returned function skips a step if the cluster was removed in the meantime. */
export function withAddedEntry(services: Services, machine: Machine) {
  return async (config: ClusterConfig, step: (entry: ClusterEntry) => PromiseLike<unknown>) => {
    const entry = addedEntry(services, machine, config);
    if (entry !== undefined) await step(entry);
  };
}

/** Lists the files that a cluster can be added to. A folder without a configuration comes after the user's file. */
export async function targetFiles(machine: Machine): Promise<TargetFile[]> {
  const configFiles = await machine.configFiles();
  if (machine.server !== undefined) return configFiles.map((file) => ({ label: file, file }));
  const folders = vscode.workspace.workspaceFolders ?? [];
  const folderOf = (file: string) => folders.find((f) => isInside(f.uri.fsPath, file));
  const isNewInFolder = (file: string) => Number(folderOf(file) !== undefined && !existsSync(file));
  return configFiles
    .toSorted((a, b) => isNewInFolder(a) - isNewInFolder(b))
    .map((file) => {
      const folder = folderOf(file);
      return {
        ...(folder === undefined
          ? { icon: 'account', label: 'User configuration', description: 'for every window' }
          : { icon: 'folder', label: folder.name, description: 'only while this folder is open' }),
        detail: file,
        file,
      };
    });
}
