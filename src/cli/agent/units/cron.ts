import { agentArguments } from '../../../host/environment/installedAgent';
import { commentText, cronWord } from '../../../text/escape';
import { cliErrors } from '../../cliErrors';
import { environmentFileSecrets, type RequiredSecret } from './requirements';
import { hasProxyLogin, proxySecrets, storeSecretsCommand, type SystemdOptions } from './systemd';

export type CronOptions = Pick<
  SystemdOptions,
  'needs' | 'program' | 'config' | 'environment' | 'proxyVariables'
>;

export const CRON_MINUTES = 15;

/** Vixie cron's MAX_COMMAND is 1,000 bytes. BusyBox cuts a longer line without a message. */
const MAX_LINE_BYTES = 990;

export function cronSecrets({ needs, proxyVariables }: CronOptions): RequiredSecret[] {
  return [...environmentFileSecrets(needs, false), ...proxySecrets(proxyVariables)];
}

/** Returns the agent's variables that contain no secret. */
export function publicVariables({ needs, environment, proxyVariables }: CronOptions) {
  return [
    ...Object.entries({ ...environment, ...needs.shell.settings, ...needs.shell.paths }),
    ...proxyVariables.filter((variable) => !hasProxyLogin(variable)),
  ];
}

/** The variables are part of the command, because a line like `PATH=…` would also change the user's other jobs. */
export function cronCommand(options: CronOptions): string {
  const { program, config } = options;
  const words = [
    ...publicVariables(options).map(([name, value]) => `${name}=${cronWord(value)}`),
    ...program.map(cronWord),
  ];
  return `${words.join(' ')}${agentArguments(config, cronWord)} --quiet`;
}

/** @throws `cli.usage` if cron could not read the line */
export function cronLine(options: CronOptions): string {
  const line = `*/${CRON_MINUTES} * * * * ${cronCommand(options)}`;
  if (Buffer.byteLength(line) <= MAX_LINE_BYTES && !line.includes('\n')) return line;
  throw cliErrors.usage({
    message: 'The paths and variables of this shell do not fit on one line of a crontab.',
    next: 'Run the command again with a shorter PATH.',
  });
}

/** Returns a line for a crontab, with instructions as comments. */
export function renderCrontab(options: CronOptions): string {
  const secrets = cronSecrets(options).map(({ variable, title }) => `  ${variable}: ${title}`);
  const comments = [
    'Add the last line with "crontab -e". Each run does only what is due, and prints only problems.',
    ...(secrets.length > 0
      ? [`Store these secrets with: ${storeSecretsCommand(options)}`, ...secrets]
      : []),
  ];
  return `${comments.map((text) => `# ${commentText(text).trim()}\n`).join('')}${cronLine(options)}\n`;
}
