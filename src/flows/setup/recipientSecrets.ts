import type { ClusterConfig } from '../../core/config/parse';
import { secretVariable } from '../../core/config/secrets';
import { findInstalledAgent } from '../../host/environment/installedAgent';
import { readAgentSecrets, storeAgentSecrets } from '../../servers/agentSecrets';
import type { SetupCaller } from './caller';
import { readSetupState } from './setupState';

export async function isUsedBySchedules({ schedules }: SetupCaller, secret: string) {
  if (schedules === undefined) return false;
  const { userConfigFile } = await schedules();
  return secretVariable(secret) in (await readAgentSecrets(userConfigFile));
}

/**
 * Gives a new secret to the schedules, and warns if running ones may not read it.
 *
 * @param hasAnswered an agent of this user has sent the test, so it reads this user's stored secrets
 */
export async function giveToSchedules(
  { schedules, dialog, machine }: SetupCaller,
  cluster: ClusterConfig,
  secret: string,
  value: string,
  hasAnswered = false,
): Promise<void> {
  if (schedules === undefined) return;
  const { userConfigFile, isOnlyStore } = await schedules();
  const variable = secretVariable(secret);
  const findAgent = () => findInstalledAgent(cluster.file, { userConfigFile, env: process.env });
  if (isOnlyStore || hasAnswered || (await findAgent()) !== undefined) {
    const added = () => Promise.resolve({ [variable]: value });
    await storeAgentSecrets(userConfigFile, added, hasAnswered ? cluster.file : undefined);
    dialog.note('Stored the secret for the schedules, in a private file.');
  }
  if (hasAnswered) return;
  const agent = await findAgent();
  const mayLack = agent
    ? !agent.secrets.has(variable)
    : (await readSetupState(machine, { cluster })).hasAgent;
  if (mayLack)
    dialog.note(
      `The schedules can't use this secret yet. Set ${variable} where they are started.`,
      'warning',
    );
}
