import * as vscode from 'vscode';
import { type Protection, protectCluster } from '../../flows/setup/protectCluster';
import { commands } from '../../ids';
import type { ClusterEntry } from '../../runtime/cluster/clusterEntry';
import type { Machine } from '../machines/machine';
import { startServerSchedules } from '../schedules/serverSchedules';
import type { Services } from '../services';
import { areSchedulesEnabled } from '../settings';
import { unlessDismissed } from '../ui/dismissal';
import { currentEntry } from './chooseFolders';
import { editorCaller, withAddedEntry } from './editorCaller';
import { setUpSchedules } from '../schedules/setUpSchedules';

/** Shows the summary of what a cluster lacks. */
export async function protectInEditor(services: Services, added: ClusterEntry): Promise<void> {
  const machine = services.machines.of(added);
  const caller = await editorCaller(services, machine, 'Finish Setup');
  const { config, definition } = currentEntry(services, added);
  await protectCluster(caller, editorProtection(services, machine), config, definition);
}

export function editorProtection(services: Services, machine: Machine): Protection {
  const withEntry = withAddedEntry(services, machine);
  return {
    backUp: (config) =>
      withEntry(config, (entry) =>
        vscode.commands.executeCommand(commands.createBackup, { entry }),
      ),
    startSchedules: (config, { mayStart }) =>
      withEntry(config, async (entry) => {
        if (!mayStart || !config.policy?.schedules?.length || areSchedulesEnabled(entry)) return;
        const starting =
          entry.server === undefined
            ? setUpSchedules(services, { entry }, { mayStop: false })
            : startServerSchedules(services, services.machines.serverNamed(entry.server));
        // If the user declines the schedules, the set-up still says what its first backup contains.
        await unlessDismissed(starting);
      }),
  };
}
