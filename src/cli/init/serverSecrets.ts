import type { ClusterConfig } from '../../core/config/parse';
import { secretNeeds, webhookNeeds } from '../../core/config/secretNeeds';
import {
  newPassphraseProblem,
  previousValuesText,
  previousValuesVariable,
  type SecretNeed,
  secretProblem,
} from '../../core/config/secrets';
import { coreErrors, hasCode, messageOf, throwIfCancelled } from '../../core/errors';
import {
  assertPassphraseOpensNewest,
  assertPassphraseOpensRecovered,
} from '../../core/operations/backup/passphraseCheck';
import {
  readEnvironmentSecret,
  readPreviousSecrets,
} from '../../runtime/secrets/environmentSecret';
import { readAgentSecrets, storeAgentSecrets } from '../../servers/agentSecrets';
import type { Cli } from '../cli';
import { EXIT } from '../cliErrors';
import {
  findTypedPassphrase,
  opensNewestBackup,
  promptHidden,
  rememberPassphrase,
  requireSystem,
  variableOf,
} from '../secrets';
import { keepPassphraseText } from '../../flows/encryption/askNewPassphrase';
import { isAgentPod } from '../agent/startSchedules';
import { capitalised } from '../../text/figures';
import { actionCommand, programCall } from '../terminal/programCall';

// How a user at a laptop enters and replaces the secrets that this server stores.

interface Secret extends Pick<SecretNeed, 'title' | 'opens' | 'rule'> {
  variable: string;
  /** The clusters whose backups it encrypts. */
  encrypts: ClusterConfig[];
}

const BUCKET_KEYS = ['AWS_ACCESS_KEY_ID', 'AWS_SECRET_ACCESS_KEY', 'AWS_SESSION_TOKEN'];

/**
 * Asks for the missing secrets, and stores all answers or none. Warns about a passphrase that a backup would refuse.
 *
 * @param replaceable the stored variables to ask for too
 */
export async function askServerSecrets(
  cli: Cli,
  clusters: readonly ClusterConfig[],
  replaceable: readonly string[] = [],
): Promise<void> {
  // The agent in a pod reads only the Secret of its deployment.
  const isPod = isAgentPod(cli.terminal.env, await cli.configurationFile());
  const { configFile } = await cli.services.folders();
  const stored = await readAgentSecrets(configFile);
  const env = { ...cli.terminal.env, ...stored };
  const changes: Record<string, string> = {};
  for (const secret of await secretsOf(cli, clusters, replaceable)) {
    const { variable, encrypts } = secret;
    const present = await readEnvironmentSecret(env, variable);
    const known = [...(present ? [present] : []), ...(await readPreviousSecrets(env, variable))];
    const [refused] = present ? await clustersThatRefuse(cli, secret, known) : [];
    if (refused)
      cli.out.alert(
        `The server's passphrase does not open the newest backup of "${refused}", so new backups fail.`,
      );
    const asks = cli.interactive && !isPod && (!present || replaceable.includes(variable));
    const typed = asks ? await askValue(cli, secret, present, known) : undefined;
    if (typed !== undefined) {
      changes[variable] = typed;
      if (present && encrypts.length > 0)
        changes[previousValuesVariable(variable)] = previousValuesText(
          known.filter((value) => value !== typed),
        );
    } else if (refused !== undefined || !present) {
      const isSetElsewhere = isPod || (present !== undefined && !(variable in stored));
      cli.out.alert(
        isSetElsewhere
          ? `Set ${variable} in the environment of the server's agent.`
          : `To enter the ${secret.title}, run "${programCall()} agent start" in a terminal.`,
      );
      cli.outcome.exit ||= EXIT.incomplete;
    }
  }
  if (Object.keys(changes).length === 0) return;
  await storeAgentSecrets(configFile, () => Promise.resolve(changes));
  // The rest of this command uses them too.
  Object.assign(cli.terminal.env, changes);
}

async function secretsOf(cli: Cli, clusters: readonly ClusterConfig[], stored: readonly string[]) {
  const secrets = new Map<string, Secret>();
  const implied = [...BUCKET_KEYS];
  for (const cluster of clusters) {
    const system = await requireSystem(cli, cluster);
    implied.push(...(system.secretVariables ?? []));
    for (const need of [...secretNeeds(cluster, system), ...webhookNeeds(cluster)]) {
      const variable = variableOf(need);
      const secret: Secret = secrets.get(variable) ?? { ...need, variable, encrypts: [] };
      if (need.opens !== undefined) secret.encrypts.push(cluster);
      secrets.set(variable, secret);
    }
  }
  for (const variable of implied)
    if (stored.includes(variable) && !secrets.has(variable))
      secrets.set(variable, { variable, title: variable, encrypts: [] });
  return secrets.values();
}

/** Returns undefined if the user changes nothing. */
async function askValue(cli: Cli, secret: Secret, present: string | undefined, known: string[]) {
  const typedBefore = present ? undefined : await findTypedPassphrase(cli, secret.opens);
  if (typedBefore !== undefined) return typedBefore;
  const question = `${capitalised(secret.title)}${present ? ' (Enter keeps the stored one)' : ''}: `;
  for (;;) {
    const typed = await promptHidden(cli, question);
    if (typed === undefined) throw coreErrors.cancelled({ message: 'Cancelled.' });
    if (typed === '' || typed === present) return undefined;
    const problem = await problemOf(cli, secret, typed, known);
    if (problem === undefined) {
      cli.out.maskSecret(typed);
      if (secret.opens !== undefined) rememberPassphrase(cli, secret.variable, typed);
      return typed;
    }
    cli.out.alert(problem);
  }
}

async function problemOf(cli: Cli, secret: Secret, typed: string, known: string[]) {
  const unusable = secretProblem(typed);
  if (unusable !== undefined) return `Your input ${unusable}. Enter it again.`;
  if (secret.encrypts.length === 0) return undefined;
  const [refused] = await clustersThatRefuse(cli, secret, [typed, ...known]);
  if (refused !== undefined)
    return `This passphrase does not open the newest backup of "${refused}". Enter the passphrase of that backup. If it is lost, first run "${actionCommand('backUp', refused, '--new-passphrase')}".`;
  if (await opensNewestBackup(cli, secret.opens, typed)) return undefined;
  const weakness = newPassphraseProblem(typed, secret.rule);
  if (weakness !== undefined) return `This can't be a new passphrase. ${weakness}`;
  if (known.length > 0) {
    const systems = await Promise.all(secret.encrypts.map((config) => requireSystem(cli, config)));
    const reminder = keepPassphraseText(...systems.map(({ capabilities }) => capabilities));
    cli.out.note(
      `This changes the passphrase. The server keeps the previous one for older backups. ${reminder}`,
    );
  }
  const repeated = await promptHidden(cli, 'Enter the new passphrase again: ');
  return repeated === typed ? undefined : 'The passphrases did not match. Try again.';
}

/** Applies the check that each backup begins with. */
export async function clustersThatRefuse(
  cli: Cli,
  { encrypts }: Pick<Secret, 'encrypts'>,
  [passphrase = '', ...previousPassphrases]: string[],
): Promise<string[]> {
  const { storageDependencies } = await import('../../runtime/cluster/createClusterDependencies');
  const { context } = cli;
  const names: string[] = [];
  for (const config of encrypts) {
    const { name, system, backupFolder } = config;
    const cluster = {
      connected: { name, system, connection: {}, secrets: {} },
      backupFolder,
      config,
      encryption: { kind: 'passphrase', passphrase } as const,
      decryption: { passphrase, previousPassphrases },
    };
    try {
      const deps = await storageDependencies(cluster, context.log);
      await assertPassphraseOpensNewest(deps);
      await assertPassphraseOpensRecovered(deps, context);
    } catch (error) {
      throwIfCancelled(context.signal);
      if (hasCode(error, 'config.otherPassphrase')) names.push(name);
      else cli.out.alert(`The passphrase of "${name}" could not be tested: ${messageOf(error)}`);
    }
  }
  return names;
}
