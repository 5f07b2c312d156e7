import type { ClusterConfig } from '../../../core/config/parse';
import { fromErrorInfo } from '../../../core/errors';
import { clusterNameProblem } from '../../../core/model/model';
import type { SystemDefinition } from '../../../core/ports';
import type { Cli } from '../../cli';
import { cliErrors } from '../../cliErrors';
import { invalidConfigError } from '../../configuration';
import { checkConnection } from '../../doctor/checkCluster';
import { queryClusterStatuses } from '../../lookup/clusterStatuses';
import { createSecretLookup, requireSystem, tryOnNewestBackup, variableOf } from '../../secrets';
import { clusterChoices, type ClusterOptions } from '../../init/clusterChoices';
import { programCall } from '../../terminal/programCall';
import type { DecryptionOptions } from '../../lookup/source';
import { addCluster } from '../../../flows/setup/addCluster';
import type { AddingCaller } from '../../../flows/setup/addingCaller';
import { storeSecrets } from '../../../flows/setup/caller';
import { folderCaller } from '../../init/decideFolders';
import { printAdded } from '../../init/printAdded';
import { terminalCaller } from '../../init/terminalCaller';
import { protectCluster, whileAdded } from '../../../flows/setup/protectCluster';
import { findUnfinished } from '../../../flows/setup/setupState';
import { terminalProtection } from './terminalProtection';
import { configErrors } from '../../../core/config/configErrors';
import { secretNeeds } from '../../../core/config/secretNeeds';
import { keepSecretsOnServer } from '../../init/serverSchedules';

export interface InitOptions extends ClusterOptions, DecryptionOptions {
  machine?: string;
  encrypt?: boolean;
  from?: string;
  sameConnection?: boolean;
  backupFolder?: string;
  test?: boolean;
  yes?: boolean;
}

const TEST_TIMEOUT_SECONDS = 10;

/** `init`: adds a cluster or takes one that is already added, and offers what it lacks. */
export async function runInit(
  cli: Cli,
  givenName: string | undefined,
  options: InitOptions,
): Promise<void> {
  if (!cli.interactive && (givenName === undefined || options.encrypt === undefined)) {
    throw cliErrors.usage({
      message: cli.argv.includes('--json')
        ? 'The questions of "init" can\'t be used with --json.'
        : 'The questions of "init" need a terminal.',
      next: `Answer them with options: "${programCall()} init NAME --encrypt", or with --no-encrypt.`,
    });
  }
  const existing = await readExistingClusters(cli);
  const caller = terminalCaller(cli, existing.file);
  // An option describes a new cluster, and would be ignored.
  const mayFinish =
    cli.interactive && (options.system ?? options.set ?? options.encrypt) === undefined;
  const named = mayFinish ? existing.clusters.find(({ name }) => name === givenName) : undefined;
  if (named !== undefined) {
    cli.out.note(`"${named.name}" is already added. Its setup continues.`);
    const system = await requireSystem(cli, named);
    return whileAdded(named, () => protectCluster(caller, terminalProtection(cli), named, system));
  }
  const unfinished =
    mayFinish && givenName === undefined
      ? await findUnfinished(caller.machine, existing.clusters)
      : [];
  await askAndAdd(cli, { ...existing, unfinished }, givenName, options);
}

interface Existing {
  file: string;
  clusters: readonly ClusterConfig[];
  unfinished: readonly ClusterConfig[];
  taken: readonly string[];
}

async function askAndAdd(
  cli: Cli,
  { file, clusters, unfinished, taken }: Existing,
  givenName: string | undefined,
  options: InitOptions,
): Promise<void> {
  const problem = givenName === undefined ? undefined : clusterNameProblem(givenName, taken);
  if (problem !== undefined) {
    throw cliErrors.usage({ message: problem, next: 'Choose another name.' });
  }

  const caller = terminalCaller(cli, file);
  const { given: cluster, ...choices } = await clusterChoices(cli, caller, clusters, options);
  const adding: AddingCaller = {
    ...caller,
    ...choices,
    configured: clusters,
    unfinished,
    takenNames: taken,
    given: { cluster, name: givenName, encrypt: options.encrypt },
    async test(config, system, typed) {
      await storeSecrets(caller, config, system, typed);
      // The name may still change, and the secrets with it.
      return testConnection(cli, config, system).finally(() => cli.typedSecrets.clear());
    },
    checkPassphrase: (config, system, typed) => checkPassphrase(cli, config, system, typed),
    askFolders: (question) => folderCaller(cli).askFolders(question),
    async showAdded(config, added) {
      await keepSecretsOnServer(cli, [config]);
      printAdded(cli, config, added);
    },
  };
  await addCluster(adding, terminalProtection(cli));
}

/** @throws `config.invalid` if the file as a whole is invalid */
export async function readExistingClusters(cli: Cli) {
  const file = await cli.configurationFile();
  // Not `cli.configuration()`, which would keep the file as it is now for the first backup.
  const { clusters = [], problems = [] } =
    (await cli.services.readConfig(file, cli.context.log)) ?? {};
  const fileProblem = problems.find(({ cluster }) => cluster === undefined);
  if (fileProblem !== undefined) throw invalidConfigError(file, fileProblem);
  const taken = [...clusters.map(({ name }) => name), ...problems.flatMap((p) => p.cluster ?? [])];
  return { file, clusters, taken };
}

/** The name may already have a passphrase or backups. */
async function checkPassphrase(
  cli: Cli,
  config: ClusterConfig,
  system: SystemDefinition,
  typed: string,
): Promise<string> {
  const need = secretNeeds(config, system).find(({ opens }) => opens !== undefined);
  if (need === undefined) return typed;
  const present = await createSecretLookup(cli, false)(need).catch(() => undefined);
  if (present !== undefined && present !== typed) {
    throw cliErrors.usage({
      message: `${variableOf(need)} already has another passphrase, which the backups would use.`,
      next: 'Enter that passphrase, or choose another name.',
    });
  }
  const newest = await tryOnNewestBackup(cli, need.opens, typed);
  if (newest === undefined || newest.opens === 'present') return typed;
  throw configErrors.otherPassphrase({
    message: `This passphrase does not open the newest backup of that name, ${newest.file}.`,
    next: 'Enter the passphrase of that backup, or choose another name.',
  });
}

async function testConnection(cli: Cli, config: ClusterConfig, system: SystemDefinition) {
  const [result = {}] = await queryClusterStatuses(cli, [config], TEST_TIMEOUT_SECONDS);
  if (result.error !== undefined) throw fromErrorInfo(result.error);
  // The summary shows the result.
  if (cli.interactive) return result.status;
  const { state, message } = checkConnection(config.name, result, system);
  if (state === 'ok') cli.out.note(message);
  else cli.out.alert(message);
  return result.status;
}
