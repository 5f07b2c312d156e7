import { advise, terminalCommand } from '../../core/advice';
import type { ClusterConfig } from '../../core/config/parse';
import { secretNeeds } from '../../core/config/secretNeeds';
import type { SecretNeed } from '../../core/config/secrets';
import { type ErrorInfo, throwIfCancelled, toErrorInfo } from '../../core/errors';
import { isCredentialError } from '../../core/verdict/failureCause';
import { readAgentSecrets, storeAgentSecrets } from '../../servers/agentSecrets';
import type { SystemDefinition } from '../../core/ports';
import type { Cli } from '../cli';
import { EXIT } from '../cliErrors';
import {
  forgetSecret,
  promptHidden,
  rememberSecret,
  requireSystem,
  resolveClusterSecrets,
  variableOf,
} from '../secrets';

/**
 * Tests the login of a restored cluster, because a restore can replace the cluster's tokens or passwords. It asks for a
 * secret that works, or else says what to change and sets the exit code.
 *
 * @returns false if the cluster still refuses the login
 */
export async function renewLogin(cli: Cli, config: ClusterConfig): Promise<boolean> {
  const system = await requireSystem(cli, config);
  if ((await refusalOf(cli, config, system)) === undefined) return true;
  const { name } = config;
  const need = secretNeeds(config, system).find(({ field }) => system.secretFields.includes(field));
  const secret = need?.field ?? 'login';
  cli.out.alert(`The restore has replaced the ${secret} in use, so "${name}" can't be backed up.`);
  if (need !== undefined && (await askUntilAccepted(cli, config, system, need))) return true;
  const wanted = `a ${secret} from the time of the backup`;
  const init = { ...terminalCommand('init', name), needs: 'config' } as const;
  const change =
    need === undefined ? `Give "${name}" ${wanted}` : `Set ${variableOf(need)} to ${wanted}`;
  cli.out.announce(cli.out.adviceText(advise`${change}. Then finish the setup with ${init}.`));
  cli.outcome.exit ||= EXIT.incomplete;
  return false;
}

/** Asks only for a secret that was typed or stored. A variable of the shell would still be wrong for the next command. */
async function askUntilAccepted(
  cli: Cli,
  config: ClusterConfig,
  system: SystemDefinition,
  need: SecretNeed,
): Promise<boolean> {
  const { env } = cli.terminal;
  const variable = variableOf(need);
  const { configFile } = await cli.services.folders();
  const given = env[variable];
  const isStored = Boolean(given) && (await readAgentSecrets(configFile))[variable] === given;
  if ('env' in need.reference || env[`${variable}_FILE`] || (given && !isStored)) return false;
  const question = `Enter a ${need.field} from the time of the backup (empty: later): `;
  for (;;) {
    forgetSecret(cli, need);
    const typed = (await promptHidden(cli, question))?.trim();
    if (!typed) return false;
    rememberSecret(cli, need, typed);
    const terminal = { ...cli.terminal, env: { ...env, [variable]: undefined } };
    const refusal = await refusalOf({ ...cli, terminal }, config, system);
    if (refusal !== undefined) {
      cli.out.alert(refusal.message);
      continue;
    }
    if (!isStored) return true;
    await storeAgentSecrets(configFile, () => Promise.resolve({ [variable]: typed }));
    Object.assign(env, { [variable]: typed });
    return true;
  }
}

/** The backup that follows reports any other failure. */
async function refusalOf(
  cli: Cli,
  config: ClusterConfig,
  system: SystemDefinition,
): Promise<ErrorInfo | undefined> {
  try {
    const cluster = await resolveClusterSecrets(cli, { ...config, encryption: 'none' });
    const test = { cluster, testAccess: true, mode: config.policy?.mode };
    await (await cli.operations()).status(test, cli.context);
    return undefined;
  } catch (thrown) {
    throwIfCancelled(cli.context.signal);
    const error = toErrorInfo(thrown);
    return isCredentialError(error.code, system) ? error : undefined;
  }
}
