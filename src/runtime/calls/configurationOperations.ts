import { stat } from 'node:fs/promises';
import { type ClusterConfig, resolveConfigPath } from '../../core/config/parse';
import { isRemote } from '../../core/copies/copyAddress';
import { coreErrors, messageOf } from '../../core/errors';
import type { RunContext } from '../../core/ports';
import { loadSystems } from '../../systems/catalog';
import { userFolders } from '../../host/environment/userFolders';
import type { ClusterAtLocation, OpenedCluster } from '../newMachine/findClusters';
import type { RecoveryAnswers } from '../newMachine/recoveredCluster';
import { changeConfigFile, readConfigText } from '../setup/configFiles';
import { findNewClusters } from '../setup/findNewClusters';
import { parseWithTypes } from '../setup/parseWithTypes';
import {
  findRemovedClusters,
  forgetRemovedCluster,
  recordRemovedCluster,
} from '../setup/removedClusters';
import type { Runtime } from './runtime';
import { openNewClusters } from '../storage/newClusters';
import { countAsScheduled } from '../setup/countAsScheduled';

interface RecoveredClusterParams {
  /** The text of the configuration. */
  before: string;
  at: string;
  found: ClusterAtLocation;
  opened: OpenedCluster;
  answers: RecoveryAnswers;
}

const loadRelocation = () => import('../setup/relocateCluster');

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
      parseWithTypes(text, file, defaultBackupFolder()),

    /** Returns the address of a location as the configuration file would mean it. */
    resolveAddress: ({ file, address }: { file: string; address: string }, _: RunContext) =>
      Promise.resolve(isRemote(address) ? address : resolveConfigPath(file, address)),

    /** Undefined if the file does not exist. */
    modifiedTime: ({ path }: { path: string }, _: RunContext) => modifiedTimeOf(path),

    possibleFormats: async ({ path }: { path: string }, _: RunContext) =>
      (await import('../../systems/formats')).possibleFormats(path),

    async findNewClusters(
      { configured, only }: { configured: readonly ClusterConfig[]; only?: string | undefined },
      { log }: RunContext,
    ) {
      const found = await findNewClusters({
        systems: await loadSystems(),
        configured,
        only,
        env,
        onError: ({ title }, error) =>
          log.warn(`The search for ${title} failed: ${messageOf(error)}`),
      });
      return found.map(({ system, cluster }) => ({ system: system.id, cluster }));
    },

    countAsScheduled,
    findRemovedClusters,
    recordRemovedCluster,
    forgetRemovedCluster,

    testBackupFolder: async (
      p: { config: ClusterConfig; folder: string; isNew: boolean },
      { log }: RunContext,
    ) => (await loadRelocation()).testBackupFolder(p, userFolders(env), log),

    moveCluster: async (
      p: { config: ClusterConfig; to: string; switchOver: () => Promise<void> },
      context: RunContext,
    ) => (await loadRelocation()).moveToFolder(p, userFolders(env), context),

    prepareRename: async ({ config }: { config: ClusterConfig }, { log }: RunContext) =>
      (await loadRelocation()).prepareRename(config, userFolders(env), log),

    followRenames: async ({ file }: { file: string }, { log }: RunContext) =>
      (await loadRelocation()).followRenamesIn(file, userFolders(env), log),

    recordNewCluster: ({ name, backupFolder }: { name: string; backupFolder: string }) =>
      openNewClusters(userFolders(process.env).state, backupFolder).add(name),

    async keyEncryption(
      p: { file: string; cluster: string; privateKeyFile: string },
      _: RunContext,
    ) {
      const { keyEncryption } = await import('../newMachine/recoveredCluster');
      return keyEncryption(p.file, p.cluster, p.privateKeyFile);
    },

    /** Writes nothing. */
    async withRecoveredCluster(
      { before, at, found, opened, answers }: RecoveredClusterParams,
      _: RunContext,
    ) {
      const { proposeCluster, withRecoveredCluster } =
        await import('../newMachine/recoveredCluster');
      const proposed = proposeCluster(at, found, opened);
      return withRecoveredCluster(before, proposed, answers, defaultBackupFolder());
    },
  };
}

async function modifiedTimeOf(path: string): Promise<number | undefined> {
  return (await stat(path).catch(() => undefined))?.mtimeMs;
}
