import type { ClusterConfig } from '../../core/config/parse';
import { secretNeeds } from '../../core/config/secretNeeds';
import type { SecretLookup, SecretNeed } from '../../core/config/secrets';
import type { KeySource, SystemDefinition } from '../../core/ports';
import { defined } from '../../core/util/defined';
import type { Connection } from '../../servers/workers/caller';
import type { ConfigWriter } from '../configWriter';
import type { LocationPrompts } from '../copies/findLocation';
import type { Choice, Dialog, SetupDialog, WizardStep } from '../dialog';

export type Fields = Readonly<Record<string, unknown>>;

/** By the field that refers to them. */
export type TypedSecrets = Readonly<Record<string, string>>;

export type BackupPlace = Pick<ClusterConfig, 'name' | 'backupFolder'>;

export interface TargetFile extends Choice {
  file: string;
}

/** What the editor and the command line supply for a set-up on one machine. */
export interface SetupCaller extends ConfigWriter {
  dialog: SetupDialog;
  machine: Connection;
  /** That of the person who answers, also if `machine` is a server. */
  timeZone: string;
  /** The configuration files that a cluster can be added to. */
  files: readonly TargetFile[];
  readConfig(file: string): Promise<string>;
  locationPrompts(config: ClusterConfig): LocationPrompts;
  secrets: {
    stored: SecretLookup;
    storedOrPrompt: SecretLookup;
    store(need: SecretNeed, value: string): void | Promise<void>;
    keyFile: (path: string) => Promise<KeySource>;
  };
  /** Lets what the user has allowed for a cluster's backups also apply under another name or backup folder. */
  copyApproval?: (from: BackupPlace, to: BackupPlace) => Promise<void>;
  /** This machine's schedules, which read secrets from a file. Not set if `secrets.store` reaches the schedules. */
  schedules?: () => Promise<{
    userConfigFile: string;
    /** A secret would be lost without that file, so it is also written before the schedules are set up. */
    isOnlyStore: boolean;
  }>;
}

/** Returns the valid clusters of a file, as they are now. */
export async function readClusters(caller: SetupCaller, file: string) {
  const text = await caller.readConfig(file);
  return (await caller.machine.call('parseConfiguration', { file, text })).clusters;
}

export async function askFile(
  dialog: Pick<Dialog, 'pick'>,
  files: readonly TargetFile[],
  step?: WizardStep,
) {
  const { file } = await dialog.pick({
    id: 'file',
    title: 'Configuration File',
    prompt: 'Select where to save the settings of the cluster',
    choices: files,
    ...defined({ step }),
    given: files.length === 1 ? files[0] : undefined,
  });
  return file;
}

/** Call this before the configuration is written, because the editor checks a cluster as soon as its file changes. */
export async function storeSecrets(
  { secrets }: SetupCaller,
  config: ClusterConfig,
  system: SystemDefinition,
  typed: TypedSecrets,
): Promise<void> {
  for (const need of secretNeeds(config, system)) {
    const value = typed[need.field];
    if (value !== undefined && 'secret' in need.reference) await secrets.store(need, value);
  }
}
