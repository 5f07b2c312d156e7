import { stat } from 'node:fs/promises';
import { type ClusterConfig, parseConfig, resolveConfigPath } from '../../core/config/parse';
import { isRemote } from '../../core/copies/copyAddress';
import { coreErrors, messageOf } from '../../core/errors';
import type { RunContext } from '../../core/ports';
import { possibleFormats } from '../../systems/formats';
import { systems } from '../../systems/registry';
import { userFolders } from '../environment/userFolders';
import type { ClusterAtLocation, OpenedCluster } from '../newMachine/findClusters';
import {
  type RecoveryAnswers,
  keyEncryption,
  proposeCluster,
  withRecoveredCluster,
} from '../newMachine/recoveredCluster';
import { changeConfigFile, readConfigText } from '../setup/configFiles';
import { findNewClusters } from '../setup/findNewClusters';
import type { Runtime } from './runtime';

interface RecoveredClusterParams {
  /** The text of the configuration. */
  before: string;
  at: string;
  found: ClusterAtLocation;
  opened: OpenedCluster;
  answers: RecoveryAnswers;
}

/** Operations on a machine's configuration. Only that machine can say what a path in it means. */
export function createConfigurationOperations({ options: { env } }: Runtime) {
  const defaultBackupFolder = () => userFolders(env).backupFolder;
  return {
    /** The text is empty if the file does not exist. */
    async readConfiguration({ file }: { file: string }, _: RunContext) {
      const modified = await modifiedTimeOf(file);
      return { text: (await readConfigText(file))?.text ?? '', modified };
    },

    /** @throws `core.planChanged` if the file's text is no longer `before` */
    writeConfiguration: (
      { file, before, after }: { file: string; before: string; after: string },
      _: RunContext,
    ) =>
      changeConfigFile(file, (text) => {
        if (text === before) return after;
        throw coreErrors.planChanged({
          message: `Someone else has changed ${file} meanwhile, so nothing was saved.`,
          next: 'Make your change again in the current file.',
        });
      }),

    parseConfiguration: ({ file, text }: { file: string; text: string }, _: RunContext) =>
      Promise.resolve(
        parseConfig(text, file, { systems, defaultBackupFolder: defaultBackupFolder() }),
      ),

    /** Returns the address of a location as the configuration file would mean it. */
    resolveAddress: ({ file, address }: { file: string; address: string }, _: RunContext) =>
      Promise.resolve(isRemote(address) ? address : resolveConfigPath(file, address)),

    /** Undefined if the file does not exist. */
    modifiedTime: ({ path }: { path: string }, _: RunContext) => modifiedTimeOf(path),

    possibleFormats: ({ path }: { path: string }, _: RunContext) => possibleFormats(path),

    async findNewClusters(
      { configured }: { configured: readonly ClusterConfig[] },
      { log }: RunContext,
    ) {
      const found = await findNewClusters({
        systems,
        configured,
        env,
        onError: ({ title }, error) =>
          log.debug(`Looking for clusters of ${title}: ${messageOf(error)}`),
      });
      return found.map(({ system, cluster }) => ({ system: system.id, cluster }));
    },

    keyEncryption: (p: { file: string; cluster: string; privateKeyFile: string }, _: RunContext) =>
      Promise.resolve(keyEncryption(p.file, p.cluster, p.privateKeyFile)),

    /** Writes nothing. */
    withRecoveredCluster: (
      { before, at, found, opened, answers }: RecoveredClusterParams,
      _: RunContext,
    ) =>
      Promise.resolve(
        withRecoveredCluster(
          before,
          proposeCluster(at, found, opened),
          answers,
          defaultBackupFolder(),
        ),
      ),
  };
}

async function modifiedTimeOf(path: string): Promise<number | undefined> {
  return (await stat(path).catch(() => undefined))?.mtimeMs;
}
