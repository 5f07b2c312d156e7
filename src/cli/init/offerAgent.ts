import type { ClusterConfig } from '../../core/config/parse';
import { bucketIdOf, enteredKeys } from '../../core/copies/bucketKeys';
import { locationsOf } from '../../core/copies/copyAddress';
import { throwIfCancelled, toErrorInfo } from '../../core/errors';
import { DEFAULT_LISTEN_ADDRESS } from '../agent/listenAddress';
import type { Cli } from '../cli';
import { EXIT } from '../cliErrors';
import { typedSecretVariables } from '../secrets';
import { askYesOrNo } from '../terminal/questions';
import { configOption } from '../configuration';
import { SETUP_COMMAND } from '../../core/schedule/scheduleRunner';

const QUESTION = 'Start the schedule now, and store its secrets in a private file?';

/**
 * Offers to start the schedules with the secrets that were typed, so that they are not asked for again.
 *
 * @returns whether the user has accepted
 */
export async function offerAgent(cli: Cli, clusters: readonly ClusterConfig[]): Promise<boolean> {
  if (!(await askYesOrNo(cli, QUESTION, { enterMeans: 'yes' }))) return false;
  await startAfterSetup(cli, clusters);
  return true;
}

/** Starts this machine's schedules with the secrets that were typed, and prints the result. A failure only sets the exit code. */
async function startAfterSetup(cli: Cli, clusters: readonly ClusterConfig[]): Promise<void> {
  const { startLocalSchedules } = await import('../agent/localSchedules');
  const { context, out } = cli;
  const env = { ...cli.terminal.env, ...typedSecretVariables(cli) };
  for (const cluster of clusters) Object.assign(env, typedKeyVariables(cluster));
  const terminal = { ...cli.terminal, env };
  try {
    await startLocalSchedules({ ...cli, terminal }, { defaultListen: DEFAULT_LISTEN_ADDRESS });
  } catch (error) {
    throwIfCancelled(context.signal);
    out.error(toErrorInfo(error));
    const option = clusters[0] ? await configOption(cli, clusters[0]) : '';
    out.note(`To repeat the setup, run "${SETUP_COMMAND}${option}".`);
    cli.outcome.exit = EXIT.failed;
  }
}

export function typedKeyVariables(config: ClusterConfig): Record<string, string> {
  const [keys] = locationsOf(config).flatMap(
    (at) => enteredKeys.current[bucketIdOf(at) ?? ''] ?? [],
  );
  return keys
    ? { AWS_ACCESS_KEY_ID: keys.accessKeyId, AWS_SECRET_ACCESS_KEY: keys.secretAccessKey }
    : {};
}
