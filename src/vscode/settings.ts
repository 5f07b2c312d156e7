import * as vscode from 'vscode';
import { defined } from '../core/util/defined';
import { settings } from '../ids';
import { proxyVariablesFor } from '../host/network/editorProxy';
import type { OnMachine } from '../runtime/cluster/clusterEntry';
import type { Environment } from '../core/util/environment';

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

/** VS Code applies its proxy only to its own process, so ours get it as variables. */
export function editorProxyVariables(): Environment {
  const isOff = readSetting<string>('http.proxySupport', 'override') === 'off';
  const proxy = readSetting<unknown>('http.proxy', '');
  const noProxy = readSetting<unknown>('http.noProxy', []);
  return proxyVariablesFor(
    {
      proxy: !isOff && typeof proxy === 'string' ? proxy : '',
      noProxy: isOff ? [] : [noProxy].flat().filter((entry) => typeof entry === 'string'),
    },
    process.env,
  );
}

/** The environment for whatever reaches the network. */
export const networkEnvironment = (): NodeJS.ProcessEnv => ({
  ...process.env,
  ...defined(editorProxyVariables()),
});
