import { dirname } from 'node:path';
import { open } from '../host/fs/retryingFs';
import type { Operations } from '../runtime/operations';
import type { ActivityStore } from '../core/operations/activity';
import type { Clock, Log, SystemDefinition, BackupFolder, BackupReader } from '../core/ports';
import type { UserFolders } from '../host/environment/userFolders';
import type { ParsedConfig } from '../core/config/parse';
import { loadSystem, loadSystems } from '../systems/catalog';
import type { Terminal } from './terminal/terminal';

/** What runs an operation, for the activity log. */
export type Runner = 'command line' | 'agent';

export type EncryptionKind = 'none' | 'passphrase' | 'openpgp';

/** The dependencies of the commands. Each loads when it is first used, so that `--help` is fast. */
export interface Services {
  readonly clock: Clock;
  folders(): Promise<UserFolders>;
  /** Returns undefined if this version does not support the type. */
  system(id: string | undefined): Promise<SystemDefinition | undefined>;
  /** @param ids default: all types */
  systems(ids?: readonly string[]): Promise<readonly SystemDefinition[]>;
  /**
   * Returns undefined if the file does not exist.
   *
   * @param log receives problems with the default backup folder
   */
  readConfig(file: string, log: Log): Promise<ParsedConfig | undefined>;
  /**
   * @param runner recorded in the activity log
   * @param file the configuration file that the operations use
   */
  operations(runner: Runner, file: string): Promise<Operations>;
  /** Loads much faster than all operations. */
  statusOperation(): Promise<Operations['status']>;
  openFolder(folder: string, log: Log): Promise<BackupFolder>;
  /** @param location a folder, or the address of copies */
  openFolderOrCopies(location: string, log: Log): Promise<BackupReader>;
  /** Whether the address is a bucket's, and neither the environment, a profile nor a role has keys for it. */
  lacksBucketKeys(address: string): Promise<boolean>;
  activities(): Promise<ActivityStore>;
  /** Detects a file's encryption from its first bytes. */
  detectEncryption(path: string): Promise<EncryptionKind>;
  /** Describes who runs this process, for the activity log. */
  owner(runner?: Runner): Promise<string>;
  /** Makes SIGHUP call the listener instead of cancelling. Returns a function that undoes this. */
  onHangUp(listener: () => void, options?: Pick<HangUpHandler, 'alsoIfClosed'>): () => void;
}

/** Enough to recognize an OpenPGP message. */
const HEAD_BYTES = 4096;

/** The listener for SIGHUP. Without one, SIGHUP cancels the command. */
export interface HangUpHandler {
  listener: (() => void) | undefined;
  /** Otherwise, closing the terminal cancels despite the listener. */
  alsoIfClosed?: boolean | undefined;
}

/** @param user who runs the command from another machine, for the activity log */
export function createServices(terminal: Terminal, hangUp: HangUpHandler, user?: string): Services {
  const clock = { now: () => new Date() };
  const folders = async () =>
    (await import('../host/environment/userFolders')).userFolders(terminal.env);
  const owner = async (runner: Runner = 'command line') =>
    user ?? (await import('../host/state/activityOwnerLabel')).activityOwnerLabel(runner);
  return {
    clock,
    folders,
    system: loadSystem,
    systems: loadSystems,
    owner,
    readConfig: async (file, log) =>
      (await import('./readConfig')).readConfig(file, terminal.env, log),
    async operations(runner, file) {
      const { createOperations } = await import('../runtime/operations');
      const { activities, state } = await folders();
      const by = await owner(runner);
      const from = dirname(file);
      return createOperations({ activities, state, by, from, env: terminal.env });
    },
    async statusOperation() {
      const { createStatusOperation } = await import('../runtime/calls/statusOperation');
      return createStatusOperation({ state: (await folders()).state, env: terminal.env });
    },
    openFolder: async (folder, log) =>
      (await import('../runtime/storage/openFolderOrCopies')).openFolder(folder, log),
    openFolderOrCopies: async (folder, log) =>
      (await import('../runtime/storage/openFolderOrCopies')).openFolderOrCopies(folder, log),
    lacksBucketKeys: async (address) =>
      (await import('../runtime/storage/copyRemotes')).lacksBucketKeys(address),
    async activities() {
      const { openActivityFolder } = await import('../host/state/activityFolder');
      return openActivityFolder({ folder: (await folders()).activities, clock });
    },
    onHangUp(listener, options) {
      hangUp.alsoIfClosed = options?.alsoIfClosed;
      hangUp.listener = listener;
      return () => (hangUp.listener = undefined);
    },
    async detectEncryption(path) {
      const { loadEncryptor } = await import('../runtime/cluster/createClusterDependencies');
      const file = await open(path, 'r');
      try {
        const { buffer, bytesRead } = await file.read(Buffer.alloc(HEAD_BYTES), 0, HEAD_BYTES, 0);
        return (await (await loadEncryptor()).detect(buffer.subarray(0, bytesRead))).kind;
      } finally {
        await file.close();
      }
    },
  };
}
