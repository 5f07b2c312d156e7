import type { ClusterConfig } from '../../../core/config/parse';
import { newPassphraseProblem, previousValuesVariable } from '../../../core/config/secrets';
import { coreErrors } from '../../../core/errors';
import { applicableEntries } from '../../../core/model/sheet';
import * as journey from '../../../flows/encryption/changePassphrase';
import { hasScheduleWithEarlierFile } from '../../../host/environment/earlierSecretFiles';
import { findInstalledAgent } from '../../../host/environment/installedAgent';
import { readSecretStore } from '../../../host/environment/secretStore';
import { storedSecretsFile } from '../../../host/environment/userFolders';
import {
  readEnvironmentSecret,
  readPreviousSecrets,
} from '../../../runtime/secrets/environmentSecret';
import { loadedVariables } from '../../../runtime/secrets/loadedVariables';
import { readAgentSecrets, storePassphrase } from '../../../servers/agentSecrets';
import { isAgentPod } from '../../agent/startSchedules';
import type { Cli } from '../../cli';
import { cliErrors, EXIT } from '../../cliErrors';
import type { EncryptOptions } from '../../encryptFiles';
import { clustersThatRefuse } from '../../init/serverSecrets';
import { passphraseVariable } from '../../passphraseAdvice';
import { readSecretVariable, requireSystem } from '../../secrets';
import { setupCommand } from '../../terminal/laptop';
import { terminalDialog } from '../../terminal/terminalDialog';

/**
 * Stores a new passphrase together with the previous ones. Returns the clusters that use it.
 *
 * @throws `config.weakPassphrase`, `config.otherPassphrase`, `cli.variableMissing`
 */
export async function changePassphrase(
  cli: Cli,
  config: ClusterConfig,
  { passphraseEnv }: EncryptOptions,
): Promise<ClusterConfig[]> {
  const { env, laptop } = cli.terminal;
  const variable = requireChangeable(cli, config);
  const others = (await cli.configuration()).clusters.filter(
    (cluster) => cluster.name !== config.name && passphraseVariable(cluster) === variable,
  );
  const clusters = [config, ...others];
  const { configFile } = await cli.services.folders();
  const { store } = await readSecretStore(configFile);
  const otherFiles = store.configurations.filter((file) => file !== config.file);
  const elsewhere = await clustersUsing(cli, variable, otherFiles);
  const isLoaded = [variable, `${variable}_FILE`].some((name) => loadedVariables.has(name));
  const ofShell = isLoaded
    ? undefined
    : await readEnvironmentSecret(laptop?.variables ?? env, variable);
  const given = cli.interactive ? undefined : requireGiven(cli, ofShell, variable);
  const known = applicableEntries([
    passphraseEnv !== undefined && readSecretVariable(cli, passphraseEnv, '--passphrase-env'),
    ...(store.replaced[variable] ?? []),
  ]);
  for (const source of [store.variables, env]) {
    const current = await readEnvironmentSecret(source, variable);
    known.push(...applicableEntries([current]), ...(await readPreviousSecrets(source, variable)));
  }
  const caller: journey.PassphraseCaller = {
    dialog: terminalDialog(cli),
    given,
    known,
    isLocked: async (cluster, passphrases) =>
      (await clustersThatRefuse(cli, { encrypts: [cluster] }, passphrases)).length > 0,
    async store(value, entered) {
      const previous = [...known, ...entered];
      await storePassphrase(configFile, { variable, value, previous, config: config.file });
      // The rest of this command uses them too.
      const previousName = previousValuesVariable(variable);
      const stored = await readAgentSecrets(configFile);
      Object.assign(env, { [variable]: value, [previousName]: stored[previousName] ?? '' });
    },
  };
  const sharing: journey.SharingCluster[] = [];
  for (const cluster of [...clusters, ...elsewhere]) {
    const { passphraseRule: rule, capabilities } = await requireSystem(cli, cluster);
    sharing.push({
      config: cluster,
      rule,
      capabilities,
      isInOtherFile: elsewhere.includes(cluster),
    });
  }
  await journey.changePassphrase(caller, sharing);
  cli.out.note(
    `It is stored with the previous ones in ${storedSecretsFile(configFile)}, which only you can read.`,
  );
  await reportUnreachedSchedules(cli, config.file, variable);
  return clusters;
}

/** All configurations of a user share the stored secrets, so these clusters get the new passphrase too. */
async function clustersUsing(cli: Cli, variable: string, files: readonly string[]) {
  const clusters: ClusterConfig[] = [];
  for (const file of files) {
    const parsed = await cli.services.readConfig(file, cli.context.log).catch(() => undefined);
    clusters.push(...(parsed?.clusters ?? []));
  }
  return clusters.filter((cluster) => passphraseVariable(cluster) === variable);
}

function requireChangeable({ terminal }: Cli, config: ClusterConfig): string {
  const variable = passphraseVariable(config);
  if (variable === undefined)
    throw coreErrors.unsupported({
      message: `Backups of "${config.name}" are not encrypted with a passphrase.`,
      next:
        config.encryption === 'none'
          ? 'To encrypt new backups with a passphrase, add --turn-on.'
          : 'Change the public keys in the configuration.',
    });
  if (isAgentPod(terminal.env, config.file))
    throw coreErrors.unsupported({
      message: 'The agent in a pod takes its passphrase from the Secret of its deployment.',
      next: `Change ${variable} there, and put the previous passphrase into ${previousValuesVariable(variable)}.`,
    });
  return variable;
}

function requireGiven({ out }: Cli, value: string | undefined, variable: string): string {
  if (value === undefined)
    throw cliErrors.variableMissing({
      message: 'No new passphrase was given. A previous one does not count.',
      next: `Run this command in a terminal, or set ${variable} on the machine that backs up.`,
    });
  // Masking a refused one, such as "a", would garble the error.
  if (newPassphraseProblem(value) === undefined) out.maskSecret(value);
  return value;
}

async function reportUnreachedSchedules(cli: Cli, file: string, variable: string): Promise<void> {
  const { env, laptop } = cli.terminal;
  const userConfigFile = (await cli.services.folders()).configFile;
  const agent = await findInstalledAgent(file, { userConfigFile, env });
  if (agent === undefined) return;
  const report = (next: string) => {
    cli.out.alert(
      `The schedules have their own secrets, and may still use the previous passphrase. ${next}`,
    );
    cli.outcome.exit ||= EXIT.incomplete;
  };
  if (!agent.secrets.has(variable) || agent.definition.includes(`LoadCredential=${variable}:`))
    report("Run this command as the user of the agent's service, or change its credentials.");
  else if (await hasScheduleWithEarlierFile(userConfigFile))
    report(`Run "${setupCommand(laptop)}" for each configuration that has schedules.`);
}
