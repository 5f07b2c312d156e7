import type { ClusterConfig } from '../../../core/config/parse';
import type { SystemDefinition } from '../../../core/ports';
import type { SetupCaller } from '../caller';
import { askNewConnection } from './askNewConnection';
import { askBackupFolder, askNewName } from './askPlace';
import { askLocationToRemove, askRecipientToRemove } from './askRemoval';
import type { Revision } from './revision';
import { saveRevision } from './saveRevision';

/** There is no summary to go back to. */
const ONLY_STEP = { canGoBack: false };

interface Setting {
  ask(caller: SetupCaller, revision: Revision, config: ClusterConfig): Promise<Revision>;
  /** Saving already reports a move and a new name. */
  result?: string;
}

const SETTINGS = {
  connection: { ask: askNewConnection, result: 'The new connection works, and is saved.' },
  name: { ask: (...given) => askNewName(...given, ONLY_STEP) },
  backupFolder: { ask: (...given) => askBackupFolder(...given, ONLY_STEP) },
  location: {
    ask: (caller, revision) => askLocationToRemove(caller, revision, ONLY_STEP),
    result: 'Removed the location.',
  },
  recipient: {
    ask: (caller, revision) => askRecipientToRemove(caller, revision, ONLY_STEP),
    result: 'Removed the recipient.',
  },
} satisfies Record<string, Setting>;

export type SettingName = keyof typeof SETTINGS;

/** Asks the questions of one row of the set-up's summary, and saves the answer at once. Returns the cluster afterwards. */
export async function changeSetting(
  caller: SetupCaller,
  config: ClusterConfig,
  system: SystemDefinition,
  name: SettingName,
): Promise<ClusterConfig> {
  const setting: Setting = SETTINGS[name];
  const unchanged = { name: config.name, file: config.file, system };
  const revision = await setting.ask(caller, unchanged, config);
  if (revision === unchanged) return config;
  const saved = await saveRevision(caller, revision);
  if (setting.result !== undefined) caller.dialog.note(setting.result);
  return saved;
}
