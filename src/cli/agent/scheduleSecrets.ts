import { coreErrors } from '../../core/errors';
import { hasPreviousValues } from '../../host/environment/secretStore';
import { storedSecretsFile } from '../../host/environment/userFolders';
import { installErrors } from '../../runtime/program/errors';
import {
  dropOutdatedProxies,
  readAgentSecrets,
  storeAgentSecrets,
} from '../../servers/agentSecrets';
import { capitalised } from '../../text/figures';
import type { Cli } from '../cli';
import { cliErrors } from '../cliErrors';
import { configOption } from '../configuration';
import { passphraseVariable } from '../passphraseAdvice';
import {
  findTypedPassphrase,
  opensNewestBackup,
  promptHidden,
  rememberPassphrase,
} from '../secrets';
import { type CronOptions, cronSecrets } from './units/cron';
import type { RequiredSecret } from './units/requirements';

/**
 * Stores the secrets that the schedules lack, from the environment or from a prompt.
 *
 * @param replace the variables whose stored value is replaced, or that are added for hooks
 * @throws `install.schedules` if one is missing
 */
export async function storeScheduleSecrets(
  cli: Cli,
  options: CronOptions,
  replace: readonly string[] = [],
): Promise<void> {
  const { out, terminal } = cli;
  const { configFile } = await cli.services.folders();
  const replaced = [...replace, ...options.proxyVariables.map(([name]) => name)];
  const stored = await readAgentSecrets(configFile);
  const added: Record<string, string> = {};
  const needed = cronSecrets(options);
  const neededNames = needed.flatMap(({ variable }) => variable.split(', '));
  const further = replace.filter((name) => !neededNames.includes(name));
  if (further.some((name) => !/^\w+$/.test(name)))
    throw cliErrors.usage({ message: 'Give only the name of a variable, without its value.' });
  const secrets: RequiredSecret[] = [
    ...needed,
    ...further.map((variable) => ({ variable, title: `value of ${variable}` })),
  ];
  for (const secret of secrets) {
    for (const name of secret.variable.split(', ')) {
      const given = terminal.env[name];
      const isKept = !replaced.includes(name) && !hasPreviousValues(name);
      if ((stored[name] || stored[`${name}_FILE`]) && isKept) {
        if (given && stored[name] && given !== stored[name])
          out.warn(
            `The schedules keep their stored ${name}, which differs from yours. To change it, run "${await changeCommand(cli, name)}".`,
          );
        continue;
      }
      if (secret.isUnscheduled && !given && !replace.includes(name)) continue;
      const value = given || (cli.interactive && (await askSecret(cli, name, secret)));
      if (value) added[name] = value;
      else if (secret.isOptional) break;
      else
        throw installErrors.schedules({
          message: `The schedules need the ${secret.title}, but ${name} is not set.`,
          next: 'Set it and try again, or run this command in a terminal.',
        });
    }
  }
  await storeAgentSecrets(configFile, () => Promise.resolve(added), options.config);
  if (secrets.length > 0)
    out.note(`The secrets are in ${storedSecretsFile(configFile)}, which only you can read.`);
  for (const name of await dropOutdatedProxies(configFile, terminal.env))
    if (!terminal.env[name])
      out.note(`The schedules no longer use ${name}, because it is not set.`);
}

/** A passphrase that is only replaced would open no earlier backup, and that stops new ones. */
async function changeCommand(cli: Cli, variable: string): Promise<string> {
  const { clusters } = await cli.configuration();
  const encrypted = clusters.find((cluster) => passphraseVariable(cluster) === variable);
  const [cluster] = clusters;
  const config = cluster === undefined ? '' : await configOption(cli, cluster);
  return encrypted === undefined
    ? `cluster-backup agent secrets ${variable}${config}`
    : `cluster-backup manage passphrase ${encrypted.name} --change${config}`;
}

async function askSecret(cli: Cli, name: string, secret: RequiredSecret): Promise<string> {
  const { variable, title, isOptional, opens } = secret;
  const typedBefore = await findTypedPassphrase(cli, opens);
  if (typedBefore !== undefined) return typedBefore;
  const subject = name === variable ? capitalised(title) : `${name}, of the ${title}`;
  for (;;) {
    const typed = await promptHidden(
      cli,
      `${subject}${isOptional ? ' (Enter to use ~/.aws)' : ''}: `,
    );
    if (typed === undefined) throw coreErrors.cancelled({ message: 'Cancelled.' });
    if (typed === '' && !isOptional) continue;
    if (opens === undefined) return typed;
    const isProven = await opensNewestBackup(cli, opens, typed);
    if (isProven || typed === (await promptHidden(cli, 'Enter it again: '))) {
      rememberPassphrase(cli, name, typed);
      return typed;
    }
    cli.out.alert('The passphrases did not match. Try again.');
  }
}
