import * as vscode from 'vscode';
import { settings } from '../ids';
import type { OnMachine } from '../runtime/cluster/clusterEntry';

function readSetting<T>(id: string, fallback: T): T {
  const dot = id.lastIndexOf('.');
  return vscode.workspace.getConfiguration(id.slice(0, dot)).get<T>(id.slice(dot + 1), fallback);
}

/** Seconds between health checks while the view is visible. 0 checks only on demand. */
export const healthIntervalSeconds = () => readSetting<number>(settings.healthInterval, 60);

/** Whether a restore first makes a safety backup. */
export const isSafetyBackupEnabled = () => readSetting<boolean>(settings.safetyBackup, true);

/** Whether this editor runs a machine's schedules while it is open. It never runs a server's. */
export const areSchedulesEnabled = ({ server }: OnMachine) =>
  server === undefined && readSetting<boolean>(settings.runSchedules, false);

/** The file with the keys of the values that are encrypted inside a snapshot. Empty if none is set. */
export const encryptionConfigPath = () => readSetting<string>(settings.encryptionConfig, '');

/** Turns on running schedules in the user settings. */
export async function enableSchedules(): Promise<void> {
  const { Global } = vscode.ConfigurationTarget;
  await vscode.workspace.getConfiguration().update(settings.runSchedules, true, Global);
}
