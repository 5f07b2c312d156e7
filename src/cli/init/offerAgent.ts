import { spawn } from 'node:child_process';
import { once } from 'node:events';
import type { ClusterConfig } from '../../core/config/parse';
import { bucketIdOf, enteredKeys } from '../../core/copies/bucketKeys';
import { locationsOf } from '../../core/copies/copyAddress';
import { throwIfCancelled } from '../../core/errors';
import { DEFAULT_LISTEN_ADDRESS, parseListenAddress } from '../agent/listenAddress';
import type { Cli } from '../cli';
import { EXIT } from '../cliErrors';
import { typedSecretVariables } from '../secrets';
import { askYesOrNo } from '../terminal/questions';
import { configOption } from './noteSchedules';

const QUESTION = 'Start the schedule now, and store its secrets in a private file?';

/**
 * Offers to run the script of `agent setup` with the secrets that were typed, so that they are not asked for again. Only
 * for the first cluster: another may already have an agent, or need other keys.
 *
 * @returns whether the script was run
 */
export async function offerAgent(cli: Cli, config: ClusterConfig): Promise<boolean> {
  const typed = { ...typedSecretVariables(cli), ...typedKeyVariables(config) };
  if (Object.keys(typed).length === 0) return false;
  const { clusters, problems } = await cli.configuration();
  if (clusters.length + problems.length > 1) return false;
  if (!(await askYesOrNo(cli, QUESTION))) return false;
  const { setupScript } = await import('../agent/units/setupScript');
  const script = await setupScript(cli, parseListenAddress(DEFAULT_LISTEN_ADDRESS));
  const env = { ...cli.terminal.env, ...typed };
  const shell = spawn('/bin/sh', { env, stdio: ['pipe', 'inherit', 'inherit'] });
  // A shell that ends early is reported by its exit code.
  shell.stdin.on('error', () => undefined).end(script);
  await once(shell, 'close');
  throwIfCancelled(cli.context.signal);
  if (shell.exitCode !== 0) {
    cli.out.alert(
      `The setup did not succeed. To repeat it, run "cluster-backup agent setup${await configOption(cli, config)} | sh".`,
    );
    cli.outcome.exit = EXIT.failed;
  }
  return true;
}

export function typedKeyVariables(config: ClusterConfig): Record<string, string> {
  const [keys] = locationsOf(config).flatMap(
    (at) => enteredKeys.current[bucketIdOf(at) ?? ''] ?? [],
  );
  return keys
    ? { AWS_ACCESS_KEY_ID: keys.accessKeyId, AWS_SECRET_ACCESS_KEY: keys.secretAccessKey }
    : {};
}
