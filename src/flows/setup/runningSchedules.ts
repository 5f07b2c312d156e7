// Running schedules back up a cluster as soon as it is in their file, so they need its secrets before that.
import { secretNeeds } from '../../core/config/secretNeeds';
import { secretVariable } from '../../core/config/secrets';
import { hasScheduledWork } from '../../core/schedule/scheduledWork';
import type { ClusterConfig } from '../../core/config/parse';
import type { SystemDefinition } from '../../core/ports';
import { findInstalledAgent, type InstalledAgent } from '../../host/environment/installedAgent';
import { storeAgentSecrets } from '../../servers/agentSecrets';
import type { SetupCaller } from './caller';
import { type Proposal, readProposed, typedSecretsOf } from './proposal';

/** By configuration file. */
export type RunningSchedules = ReadonlyMap<string, InstalledAgent>;

export async function findRunningSchedules({ schedules, files }: SetupCaller) {
  const running = new Map<string, InstalledAgent>();
  if (schedules === undefined) return running;
  const { userConfigFile } = await schedules();
  for (const { file } of files) {
    const agent = await findInstalledAgent(file, { userConfigFile, env: process.env });
    if (agent !== undefined) running.set(file, agent);
  }
  return running;
}

function lackingSecrets(
  running: RunningSchedules,
  config: ClusterConfig,
  system: SystemDefinition,
) {
  const agent = running.get(config.file);
  if (agent === undefined || !hasScheduledWork(config)) return [];
  return secretNeeds(config, system).flatMap((need) => {
    if (!('secret' in need.reference)) return [];
    const variable = secretVariable(need.reference.secret);
    return agent.lacks(variable, `${variable}_FILE`) ? { need, variable } : [];
  });
}

/** The sentence of a summary that announces `giveLackingSecrets`. */
export function lackingSecretsText(...cluster: Parameters<typeof lackingSecrets>) {
  return (
    lackingSecrets(...cluster).length > 0 &&
    'For the schedules, its secrets are copied to an unencrypted file that only you can read.'
  );
}

export async function giveLackingSecrets(
  caller: SetupCaller,
  running: RunningSchedules,
  proposal: Proposal,
): Promise<void> {
  if (running.size === 0 || caller.schedules === undefined) return;
  const config = await readProposed(caller, proposal);
  const typed = typedSecretsOf(proposal);
  const variables: Record<string, string> = {};
  for (const { need, variable } of lackingSecrets(running, config, proposal.system)) {
    const value = typed[need.field] ?? (await caller.secrets.stored(need).catch(() => undefined));
    if (value !== undefined) variables[variable] = value;
  }
  if (Object.keys(variables).length === 0) return;
  const { userConfigFile } = await caller.schedules();
  await storeAgentSecrets(userConfigFile, () => Promise.resolve(variables));
}
